// A bad document and the field that the server's message must name.

/** An invalid document that the API server must refuse. */
export interface Refusal {
  readonly name: string;
  readonly spec: unknown;
  /** Path that the message must contain. */
  readonly field: string;
  /** Further text that the refusal message must contain. */
  readonly says?: string;
}
