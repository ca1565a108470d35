export function bare(): void {}

/** Unlike {@link hidden}, this is exported. */
export interface Settings {
  readonly size: number;
}

function hidden(): void {}
