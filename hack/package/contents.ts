/** The parts of the repository that one package has. */
export interface Contents {
  readonly name: string;
  readonly description: string;
  /** Selects entries from the `exports` of the repository's package.json. */
  readonly entries: RegExp;
  /** Gives entries another name in this package. */
  readonly renamed?: Readonly<Record<string, string>>;
  /** The commands, each of which is started by `bin/<command>.mjs`. */
  readonly commands: readonly string[];
  /** Programs that commands and other programs start, without `.ts`. */
  readonly programs: readonly string[];
  /** Packages that are imported only on demand, and that a user who needs them installs. */
  readonly optionalPeers: RegExp;
  /**
   * The versions that a peer may have. By default, those compatible with the tested one. A range
   * keeps the version of the last release, or npm refuses to upgrade the projects that have it.
   */
  readonly peerRanges?: Readonly<Record<string, string>>;
  /** The file that becomes the package's README. */
  readonly frontPage: string;
  /** Patterns of the files and folders that are copied unchanged. */
  readonly copied: readonly string[];
  /** Maps a folder of the package to a function that builds it and returns where it is. */
  readonly built: Readonly<Record<string, (root: string) => Promise<string>>>;
}
