// Takes one connection through the NBD handshake: STARTTLS, TLS with a pre-shared key, and the
// options up to GO. The caller limits its time by destroying the socket.
import { constants } from "node:crypto";
import type { Socket } from "node:net";
import { createServer } from "node:tls";

import type { NbdExportInfo, OptionStep } from "#workloads/core/rawstor/nbd/index.ts";
import {
  decodeClientFlags,
  decodeOptionHead,
  encodeGreeting,
  nbdBytes,
  planOption,
  planPlainOption,
} from "#workloads/core/rawstor/nbd/index.ts";

import { ConnectionEnded, SocketReader } from "./socket-reader.ts";

/** Bounds the replies that a client which never reads can pile up. */
const OPTIONS_MAX = 64;
/** An external key works with SHA-256 suites only. All of these have forward secrecy. */
const CIPHERS = [
  "TLS_AES_128_GCM_SHA256",
  "TLS_CHACHA20_POLY1305_SHA256",
  "ECDHE-PSK-CHACHA20-POLY1305",
].join(":");

/** A client that has proved the key and asks to use the export. */
export interface Applicant {
  readonly socket: Socket;
  readonly reader: SocketReader;
  /** GO or EXPORT_NAME, which is still unanswered. */
  readonly option: number;
  readonly wantsPadding: boolean;
  /** The name that the client gave itself as part of the export name. */
  readonly clientName?: string | undefined;
}

/** The dependencies of the handshake. */
export interface NegotiationOptions {
  /** Pre-shared keys by user name. */
  readonly keys: ReadonlyMap<string, Uint8Array>;
  /** Called once, after the client has proved a key. */
  readonly describe: () => Promise<NbdExportInfo>;
}

/** Throws ConnectionEnded if the client leaves, and another Error if it breaks the protocol. */
export async function negotiate(
  plain: Socket,
  { keys, describe }: NegotiationOptions,
): Promise<Applicant> {
  const plainReader = new SocketReader(plain);
  plain.write(encodeGreeting());
  const client = decodeClientFlags(await plainReader.read(nbdBytes.clientFlags));
  if (client === undefined) throw new Error("the client does not speak fixed newstyle NBD");
  await answerOptions(plain, plainReader, planPlainOption);
  // Bytes that were sent in clear text must not count as part of the TLS session.
  if (!plainReader.release()) throw new Error("the client sent data before TLS had started");
  const socket = await startTls(plain, keys);
  const reader = new SocketReader(socket);
  const info = await describe();
  const entry = await answerOptions(socket, reader, (one, data) => planOption(one, data, info));
  return { socket, reader, ...entry, wantsPadding: client.wantsPadding };
}

/** Answers options until one starts TLS or asks for the export, and returns that one. */
async function answerOptions(
  socket: Socket,
  reader: SocketReader,
  plan: (option: number, data: Uint8Array) => OptionStep,
): Promise<Pick<Applicant, "option" | "clientName">> {
  for (let count = 0; count < OPTIONS_MAX; count += 1) {
    const head = decodeOptionHead(await reader.read(nbdBytes.optionHead));
    if (head === undefined) throw new Error("an option is malformed or too long");
    const step = plan(head.option, await reader.read(head.lengthBytes));
    if (step.kind === "enter") return { option: head.option, clientName: step.clientName };
    await new Promise((resolve) => socket.write(Buffer.concat(step.replies), resolve));
    if (step.kind === "start-tls") return { option: head.option };
    if (step.kind === "close") throw new ConnectionEnded();
  }
  throw new Error(`the client sent more than ${String(OPTIONS_MAX)} options`);
}

/** The server has no certificate and resumes no session, so only a key completes the handshake. */
function startTls(plain: Socket, keys: NegotiationOptions["keys"]): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const tls = createServer({
      ciphers: CIPHERS,
      minVersion: "TLSv1.2",
      secureOptions: constants.SSL_OP_NO_TICKET | constants.SSL_OP_NO_RENEGOTIATION,
      pskCallback: (_socket, user) => keys.get(user) ?? null,
    });
    tls.on("secureConnection", (socket) => {
      // The reader sees the close that follows an error.
      socket.on("error", () => socket.destroy());
      resolve(socket);
    });
    tls.on("tlsClientError", (cause: NodeJS.ErrnoException) => {
      const why = cause.code ?? cause.message;
      reject(new Error(`TLS failed (${why}); the client's key or user name may be wrong`));
    });
    if (plain.destroyed) reject(new ConnectionEnded());
    else {
      plain.once("close", () => reject(new ConnectionEnded()));
      tls.emit("connection", plain);
    }
  });
}
