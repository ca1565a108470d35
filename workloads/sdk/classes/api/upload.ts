// The types that a class and its clients exchange for the upload of a file.

/** The file that is going to be uploaded. */
export interface UploadWish {
  /** The exact length of the file in bytes. */
  readonly size: number;
  /** The Content-Type of its downloads. Default application/octet-stream. */
  readonly contentType?: string | undefined;
}

/** A signed PUT request that creates one blob. It must begin within 15 minutes. */
export interface Upload {
  /** The name of the blob. Set the field to it after the upload. */
  readonly name: string;
  /** The URL of the request, at the bucket. */
  readonly url: string;
  /** The headers that the request must have. */
  readonly headers: Readonly<Record<string, string>>;
}
