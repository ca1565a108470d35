// What a class and its clients say to each other about the upload of a file.

/** The file that is going to be uploaded. */
export interface UploadWish {
  /** Its exact length in bytes. */
  readonly size: number;
  /** What downloads answer as Content-Type. Default application/octet-stream. */
  readonly contentType?: string | undefined;
}

/** A PUT that creates one blob. It must begin within 15 minutes. */
export interface Upload {
  /** What the entry is set to afterwards. */
  readonly name: string;
  readonly url: string;
  /** The headers that the request must have. */
  readonly headers: Readonly<Record<string, string>>;
}
