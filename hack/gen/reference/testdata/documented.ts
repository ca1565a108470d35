type Key<Name extends string> = `${Name}${string}` & `${string}${Name}`;

/** The settings of {@link upload}. */
export interface Upload {
  /** The size in bytes, or its text. */
  readonly size?: number | string;
}

/**
 * Sends a file.
 *
 * @example
 * ```ts
 * upload({ size: 1 });
 * ```
 */
export function upload(settings: Upload): Upload {
  return settings;
}

/** A bucket. */
export class Bucket {
  /** The last upload. */
  readonly [name: Key<"last">]: [this] extends [unknown] ? any : Upload;

  /** Removes all files. */
  clear(): void {}

  /** @internal */
  compact(): void {}
}
