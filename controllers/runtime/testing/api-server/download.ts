// Downloads release files and checks them against their published SHA-256. Downloads use the proxy
// from the environment, and time out when no data arrives.
import { execFile } from "node:child_process";
import { createHash } from "node:crypto";
import { createWriteStream } from "node:fs";
import { chmod, mkdtemp, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import type { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { promisify } from "node:util";
import { EnvHttpProxyAgent, request } from "undici";
import type { ReleaseFile } from "./releases.ts";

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
    if (wanted === undefined) throw new Error(`${file.checksumUrl} has no SHA-256 for ${file.url}`);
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
    if (found !== wanted)
      throw new Error(`${file.url} has SHA-256 ${found}, published is ${wanted}`);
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
      throw new Error(`${at} answers ${statusCode}`);
    }
    at = new URL(location, at).href;
  }
  throw new Error(`${url} redirects more than ${REDIRECTS_MAX} times`);
}

async function textOf(stream: Readable): Promise<string> {
  const chunks: Buffer[] = [];
  for await (const chunk of stream) chunks.push(chunk as Buffer);
  return Buffer.concat(chunks).toString();
}

/** Uses the system's tar, because a library would add 7 MB to every operator's project. */
async function unpack(archive: string, member: string, path: string): Promise<void> {
  const folder = await mkdtemp(`${path}-`);
  try {
    await promisify(execFile)("tar", ["--no-same-owner", "-xzf", archive, "-C", folder]);
    await rename(join(folder, member), path);
  } finally {
    await rm(folder, { recursive: true });
    await rm(archive);
  }
}

/** Finds the SHA-256 of this URL's file in the text of a checksum file. */
function checksumIn(text: string, url: string): string | undefined {
  const name = url.slice(url.lastIndexOf("/") + 1);
  const lines = text.split(/\r?\n/).filter((line) => line.trim() !== "");
  const only = lines.length === 1 ? lines[0] : undefined;
  const line = lines.find((one) => one.trimEnd().endsWith(name)) ?? only;
  return /^[0-9a-f]{64}(?=\s|$)/i.exec(line?.trim() ?? "")?.[0].toLowerCase();
}
