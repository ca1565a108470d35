// Connects to mds with mutual TLS if there are certificates, and otherwise in clear text.
import { readFile } from "node:fs/promises";
import { join } from "node:path";

import { mdsTls } from "#api/workload/rawstor/mds.ts";
import { isNoSuchFile } from "#workloads/platform/files/index.ts";
import type { DialTarget } from "#workloads/platform/http2/index.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";
import { openTlsFolder, type TlsFolder } from "#workloads/platform/tls/index.ts";

/** The connection target of mds, and how to release its resources. */
export interface MdsDial {
  readonly target: DialTarget;
  close(): void;
}

const POLL_MS = 60_000;

/**
 * `tlsFolder` has ca.crt, tls.crt, tls.key, and the identity of mds; an empty folder means that the
 * optional Secret was not created. Throws TlsError if the files do not belong together.
 */
export async function dialMds(address: string, tlsFolder: string | undefined): Promise<MdsDial> {
  const serverIdentity = tlsFolder === undefined ? undefined : await peerIn(tlsFolder);
  if (tlsFolder === undefined || serverIdentity === undefined) {
    return { target: { address }, close: () => undefined };
  }
  const folder: TlsFolder = await openTlsFolder(tlsFolder, { log: silentLogger, pollMs: POLL_MS });
  return { target: { address, tls: { folder, serverIdentity } }, close: () => folder.close() };
}

async function peerIn(folder: string): Promise<string | undefined> {
  try {
    return (await readFile(join(folder, mdsTls.peer), "utf8")).trim();
  } catch (cause: unknown) {
    if (isNoSuchFile(cause)) return undefined;
    throw cause;
  }
}
