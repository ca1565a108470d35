// Decides which TLS client may call which method. The decision can change on an open connection
// when a site joins or leaves, so it is made for each call and reviewed for running calls.
import type { TLSSocket } from "node:tls";

import { fieldOf, type FieldList } from "#workloads/core/net/http2/index.ts";

import { uriNames } from "../tls/index.ts";
import type { CallOptions } from "./call.ts";
import { GrpcFailure } from "./failure.ts";
import { status } from "./status.ts";

/**
 * Either the URI SANs that may call every method, or a function that decides by URI SAN and
 * `/package.Service/Method`.
 */
export type Admit = readonly string[] | ((identity: string, path: string) => boolean);

/** The TLS clients of one server. */
export class Admissions {
  readonly #admits: (identity: string, path: string) => boolean;
  readonly #calls: CallOptions;
  /** Per open connection, the methods that it has called, and the name that admitted it to each. */
  readonly #used = new Map<TLSSocket, Map<string, string>>();

  constructor(admit: Admit, calls: CallOptions) {
    this.#admits = typeof admit === "function" ? admit : (identity) => admit.includes(identity);
    this.#calls = calls;
  }

  /** Registers a verified connection, and returns a function that gives each request's options. */
  add(socket: TLSSocket): (fields: FieldList) => CallOptions {
    const { subjectaltname } = socket.getPeerCertificate();
    const names = uriNames(subjectaltname);
    const { services, maxMessageBytes } = this.#calls;
    const used = new Map<string, string>();
    this.#used.set(socket, used);
    socket.once("close", () => this.#used.delete(socket));
    return (fields) => {
      const path = fieldOf(fields, ":path") ?? "";
      const peer = names.find((name) => this.#admits(name, path));
      if (peer === undefined) {
        const text = `${subjectaltname ?? "a peer without a name"} is not admitted here`;
        const refusal = new GrpcFailure(status.PERMISSION_DENIED, "PEER_NOT_ADMITTED", text);
        return { services, maxMessageBytes, refusal };
      }
      if (services.find(path) !== undefined) used.set(path, peer);
      return this.#calls;
    };
  }

  /** Closes each connection that has made a call which would be refused now. */
  review(): void {
    for (const [socket, used] of this.#used) {
      if ([...used].some(([path, name]) => !this.#admits(name, path))) socket.destroy();
    }
  }
}
