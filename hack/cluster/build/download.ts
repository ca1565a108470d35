// Downloads release files and checks them against their published SHA-256. Downloads use the proxy
// from the environment, and time out when no data arrives.
import { createHash } from "node:crypto";
import { createWriteStream } from "node:fs";
import { chmod, readFile } from "node:fs/promises";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { createGunzip } from "node:zlib";
import { extract } from "tar-stream";
import { EnvHttpProxyAgent, request } from "undici";
import { ClusterError } from "../run.ts";
import { checksumIn, type ReleaseFile } from "./releases.ts";

/** The timeouts of a download, in milliseconds. */
export interface DownloadLimits {
  /** The timeout for establishing the connection. */
  readonly connectMs: number;
  /** The longest silence between two chunks of a response. */
  readonly silenceMs: number;
  /** The timeout for the whole file. */
  readonly totalMs: number;
}

const LIMITS: DownloadLimits = { connectMs: 5_000, silenceMs: 10_000, totalMs: 240_000 };
const REDIRECTS_MAX = 5;

/** Downloads a release file and writes its program to `path`. Refuses a wrong checksum. */
export async function download(
  file: ReleaseFile,
  path: string,
  limits: DownloadLimits = LIMITS,
): Promise<void> {
  const agent = new EnvHttpProxyAgent({
    connect: { timeout: limits.connectMs },
    headersTimeout: limits.silenceMs,
    bodyTimeout: limits.silenceMs,
  });
  const signal = AbortSignal.timeout(limits.totalMs);
  try {
    const wanted = checksumIn(await textOf(await get(file.checksumUrl, agent, signal)), file.url);
    if (wanted === undefined) throw refused(`${file.checksumUrl} has no SHA-256 for ${file.url}`);
    const packed = file.member === undefined ? path : `${path}.tar.gz`;
    const hash = createHash("sha256");
    await pipeline(
      await get(file.url, agent, signal),
      async function* (chunks: AsyncIterable<Buffer>) {
        for await (const chunk of chunks) {
          hash.update(chunk);
          yield chunk;
        }
      },
      createWriteStream(packed),
    );
    const found = hash.digest("hex");
    if (found !== wanted) throw refused(`${file.url} has SHA-256 ${found}, published is ${wanted}`);
    if (file.member !== undefined) await unpack(packed, file.member, path);
    await chmod(path, 0o755);
  } finally {
    await agent.destroy();
  }
}

async function get(url: string, agent: EnvHttpProxyAgent, signal: AbortSignal): Promise<Readable> {
  let at = url;
  for (let hops = 0; hops <= REDIRECTS_MAX; hops += 1) {
    const { statusCode, headers, body } = await request(at, { dispatcher: agent, signal });
    if (statusCode === 200) return body;
    await body.dump();
    const { location } = headers;
    if (statusCode < 300 || statusCode > 399 || typeof location !== "string") {
      throw refused(`${at} answers ${statusCode}`);
    }
    at = new URL(location, at).href;
  }
  throw refused(`${url} redirects more than ${REDIRECTS_MAX} times`);
}

async function textOf(stream: Readable): Promise<string> {
  const chunks: Buffer[] = [];
  for await (const chunk of stream) chunks.push(chunk as Buffer);
  return Buffer.concat(chunks).toString();
}

async function unpack(archive: string, member: string, path: string): Promise<void> {
  const entries = extract();
  const bytes = Readable.from([await readFile(archive)]).pipe(createGunzip());
  const reading = pipeline(bytes, entries);
  let found = false;
  for await (const entry of entries) {
    if (entry.header.name.replace(/^\.\//, "") === member) {
      found = true;
      await pipeline(entry, createWriteStream(path));
    } else entry.resume();
  }
  await reading;
  if (!found) throw refused(`${archive} has no file ${member}`);
}

function refused(message: string): ClusterError {
  return new ClusterError("CLUSTER_HOST", message);
}
