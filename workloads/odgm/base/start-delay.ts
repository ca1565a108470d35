/** How long due background work has waited for its start, with the function that it calls. */
export interface StartDelay {
  readonly cls: string;
  readonly fn: string;
  /** Negative if a wrong clock has stored the call. */
  readonly delayMs: number;
}
