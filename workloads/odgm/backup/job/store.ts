// Where backups lie, as the programs use it: files in folders, one folder a backup.

/** The storage of one backup target. The parts of a path are separated by `/`. */
export interface BackupStore {
  /** The target's location, for messages. */
  readonly place: string;
  /** Names of the folders. */
  folders(): Promise<readonly string[]>;
  /** Names of the files directly in a folder. */
  files(folder: string): Promise<readonly string[]>;
  /** The text of a small file; undefined if there is none. */
  readText(path: string): Promise<string | undefined>;
  read(path: string): AsyncIterable<Uint8Array>;
  /** Durable when it resolves. The file is there whole or not at all. */
  write(path: string, chunks: AsyncIterable<Uint8Array>): Promise<void>;
  /** Removes one file, if it exists. */
  removeFile(path: string): Promise<void>;
  /** Removes the folder. The manifest goes first, so that a partly removed backup is not used. */
  remove(folder: string): Promise<void>;
}

/** A text as the content of a file. */
export async function* textChunks(text: string): AsyncGenerator<Uint8Array> {
  yield await Promise.resolve(Buffer.from(text, "utf8"));
}
