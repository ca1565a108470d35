// The log entry of a finished request, used by tests and to record the RBAC rights in use.

/** One line of the request log. It contains no bodies. */
export interface RequestLogEntry {
  /** The manager's name for the requested cluster; empty for its own cluster. */
  readonly cluster: string;
  readonly method: string;
  readonly path: string;
  readonly query: Readonly<Record<string, string>>;
  /** The HTTP status; 0 if there was no response. */
  readonly status: number;
  readonly watch: boolean;
}
