// The types of the test services: their names, their sources, and the handle of a running service.

/** The name of a server that tests can start. */
export type ServiceName = "etcd" | "prometheus";

/** A service that answers at `url` until `stop` is called. */
export interface RunningService {
  /** `http://127.0.0.1:PORT`. */
  readonly url: string;
  /** Ends the service and removes its data; returns when both are gone. Safe to call twice. */
  stop(): Promise<void>;
}

/** Thrown if a service is unavailable or did not start. The message suggests a remedy. */
export class ServiceError extends Error {
  override readonly name = "ServiceError";
}
