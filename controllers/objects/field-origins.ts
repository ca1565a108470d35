// A child is rendered from a document that its user wrote. A problem with a field of the child is
// told with the path of the field that it came from.

/** Where a field of a child came from; what lies below it came from below `to`. */
export interface FieldOrigin {
  /** Path in the child. */
  readonly from: string;
  /** Path in the user's document. */
  readonly to: string;
  /** What lies below `from` is not written below `to`, which only brought it in. */
  readonly isWhole?: boolean;
}

/** How messages of all kinds write a field: `spec.functions[0].scale`. */
const PATH = /\bspec(?:\.\w+(?:\[\d+\])?)+/g;

/** `message` with every path of the child replaced by that of its closest origin. */
export function tellOrigins(message: string, origins: readonly FieldOrigin[]): string {
  return message.replace(PATH, (path) => {
    const [closest] = origins
      .filter(({ from }) => isWithin(path, from))
      .toSorted((a, b) => b.from.length - a.from.length);
    if (closest === undefined) return path;
    return closest.isWhole === true ? closest.to : closest.to + path.slice(closest.from.length);
  });
}

function isWithin(path: string, parent: string): boolean {
  return path === parent || path.startsWith(`${parent}.`) || path.startsWith(`${parent}[`);
}
