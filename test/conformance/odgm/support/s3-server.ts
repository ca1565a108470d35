// A bucket in memory that speaks as much of S3 as backups use: objects, uploads in parts, listings
// of two entries a page. Requests that are signed with another key are refused.
import { createHash } from "node:crypto";
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import { createServer as createTlsServer } from "node:https";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";

const PAGE = 2;
/** The credentials with which tests sign their requests. */
export const S3_KEYS = { accessKeyId: "test", secretAccessKey: "secret" };

interface Tls {
  readonly key: Buffer;
  readonly cert: Buffer;
}

/** The server. It also answers as STS, and as the agent of EKS Pod Identity. */
export class S3Server {
  readonly objects = new Map<string, Buffer>();
  /** The number of upcoming requests that are answered with 503. */
  busy = 0;
  readonly #uploads = new Map<string, Buffer[]>();
  /** Simulates Object Lock: uploads need a checksum, and deletes are refused. */
  isLocked = false;
  /** The session token of the last signed request. */
  sessionToken: string | undefined;
  readonly #server: Server;
  readonly #scheme: string;

  private constructor(tls: Tls | undefined) {
    const answer = (request: IncomingMessage, response: ServerResponse): void =>
      void this.#answer(request, response);
    this.#server = tls === undefined ? createServer(answer) : createTlsServer(tls, answer);
    this.#scheme = tls === undefined ? "http" : "https";
  }

  static async start(tls?: Tls): Promise<S3Server> {
    const server = new S3Server(tls);
    await new Promise<void>((resolve) => server.#server.listen(0, "127.0.0.1", resolve));
    return server;
  }

  get endpoint(): string {
    return `${this.#scheme}://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  close(): void {
    this.#server.close();
    this.#server.closeAllConnections();
  }

  async #answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const body = await buffer(request);
    const url = new URL(request.url ?? "", this.endpoint);
    const end = (code: number, text: string | Buffer = "", headers = {}): void => {
      response.writeHead(code, headers).end(text);
    };
    if (this.busy > 0) {
      this.busy -= 1;
      end(503);
    } else if (url.pathname === "/agent") {
      end(200, JSON.stringify(temporaryKeys("Token", request.headers.authorization)));
    } else if (url.pathname.startsWith("/sts")) {
      end(200, assumedRole(new URLSearchParams(body.toString()).get("WebIdentityToken") ?? ""));
    } else if (this.isLocked && request.method === "DELETE") {
      end(403, "<Error><Code>AccessDenied</Code><Message>object is locked</Message></Error>");
    } else if (this.isLocked && request.method === "PUT" && !hasChecksum(request, body)) {
      end(400, "<Error><Code>InvalidRequest</Code><Message>no checksum</Message></Error>");
    } else if (!isSigned(request)) {
      end(403, "<Error><Code>InvalidAccessKeyId</Code><Message>no such key</Message></Error>");
    } else {
      this.sessionToken = request.headers["x-amz-security-token"]?.toString();
      this.#serve({ method: request.method ?? "", url, body }, end);
    }
  }

  #serve(
    { method, url, body }: { method: string; url: URL; body: Buffer },
    end: (code: number, text?: string | Buffer, headers?: object) => void,
  ): void {
    const { searchParams: query } = url;
    const key = url.pathname.split("/").slice(2).join("/");
    const upload = this.#uploads.get(query.get("uploadId") ?? "");
    if (method === "GET" && key === "") end(200, this.#page(query));
    else if (method === "POST" && query.has("uploads")) {
      this.#uploads.set(`upload of ${key}`, []);
      end(
        200,
        `<InitiateMultipartUploadResult><UploadId>upload of ${key}</UploadId></InitiateMultipartUploadResult>`,
      );
    } else if (upload !== undefined && method === "PUT") {
      upload[Number(query.get("partNumber")) - 1] = body;
      end(200, "", { etag: `"${query.get("partNumber")}"` });
    } else if (upload !== undefined && method === "POST") {
      this.objects.set(key, Buffer.concat(upload));
      end(200, "<CompleteMultipartUploadResult/>");
    } else if (method === "PUT") {
      this.objects.set(key, body);
      end(200);
    } else if (method === "DELETE") {
      this.objects.delete(key);
      end(204);
    } else {
      const found = this.objects.get(key);
      end(found === undefined ? 404 : 200, found ?? "<Error><Code>NoSuchKey</Code></Error>");
    }
  }

  #page(query: URLSearchParams): string {
    const prefix = query.get("prefix") ?? "";
    const keys = [...this.objects.keys()].filter((key) => key.startsWith(prefix));
    const folders = keys.map((key) => key.slice(0, key.indexOf("/", prefix.length) + 1) || key);
    const isFolded = query.has("delimiter");
    const all = [...new Set(isFolded ? folders : keys)].toSorted();
    const after = query.get("continuation-token") ?? "";
    const left = all.filter((name) => name > after);
    const entries = left.slice(0, PAGE).map((name) => {
      return isFolded && name.endsWith("/")
        ? `<CommonPrefixes><Prefix>${name}</Prefix></CommonPrefixes>`
        : `<Contents><Key>${name}</Key></Contents>`;
    });
    const next = left.length > PAGE ? left[PAGE - 1] : undefined;
    const token =
      next &&
      `<IsTruncated>true</IsTruncated><NextContinuationToken>${next}</NextContinuationToken>`;
    return `<ListBucketResult>${entries.join("")}${token ?? ""}</ListBucketResult>`;
  }
}

function isSigned({ headers }: IncomingMessage): boolean {
  return headers.authorization?.includes(`Credential=${S3_KEYS.accessKeyId}/`) === true;
}

function hasChecksum({ headers }: IncomingMessage, body: Buffer): boolean {
  return headers["content-md5"] === createHash("md5").update(body).digest("base64");
}

/** Returns temporary keys whose session token shows which proof of identity was presented. */
function temporaryKeys(tokenField: string, proof = ""): Readonly<Record<string, string>> {
  return {
    AccessKeyId: S3_KEYS.accessKeyId,
    SecretAccessKey: S3_KEYS.secretAccessKey,
    [tokenField]: `for-${proof}`,
    Expiration: new Date(Date.now() + 3_600_000).toISOString(),
  };
}

function assumedRole(proof: string): string {
  const element = (name: string, text: string): string => `<${name}>${text}</${name}>`;
  const keys = Object.entries(temporaryKeys("SessionToken", proof)).map((one) => element(...one));
  const result = element("AssumeRoleWithWebIdentityResult", element("Credentials", keys.join("")));
  return element("AssumeRoleWithWebIdentityResponse", result);
}
