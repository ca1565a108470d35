/** An Environment has no children. */
export function render(): readonly [] {
  return [];
}
