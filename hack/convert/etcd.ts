// Reads the records of upstream's Package Manager from etcd. The only requests are Authenticate and
// Range. All pages are read at the revision of the first, so upstream may keep running.
import { Etcd3, Range, type KVClient } from "etcd3";

import { errorMessage } from "#api/base/index.ts";
import { STORED_FOLDERS, type StoredRecord } from "#api/convert/index.ts";
import { allowAddressesAsServerNames } from "#workloads/platform/tls/index.ts";

import type { EtcdSettings } from "./etcd-settings.ts";
import { textOf } from "./text.ts";

const PAGE_KEYS = 100;
const TOTAL_MIB_MAX = 256;
const TOTAL_BYTES_MAX = TOTAL_MIB_MAX * 2 ** 20;

/** The remedy for each message of etcd, gRPC or TLS. The first match counts. */
const REMEDIES: readonly (readonly [RegExp, string])[] = [
  [/authentication failed/, "the user or the password is wrong"],
  [/authentication is not enabled/, "it has no users: leave out --user"],
  [/user name is empty/, "it needs a login: give --user and a password"],
  [/permission denied/, "the user may not read these keys: check --prefix and the user's role"],
  [/has been compacted/, "it was compacted during the read: run the command again"],
  [/DEADLINE_EXCEEDED/, "the time is up: check the URL, or raise --timeout-seconds"],
  [/ECONNREFUSED|Name resolution failed/, "it cannot be reached: check the host and the port"],
  [/altnames/, "its certificate is for another host: use a name that the certificate lists"],
  [/self.signed|unable to (verify|get)/, "its certificate is not trusted: give its CA as --cacert"],
  [
    /UNAVAILABLE: (?!etcdserver)/,
    "the connection failed: check http or https, --cacert, --cert and --key",
  ],
];

/** The records of one revision. Those of a folder are in the order of their keys. */
export interface EtcdSnapshot {
  readonly revision: string;
  readonly records: readonly StoredRecord[];
}

/** Connects, reads all records and disconnects. Throws an Error whose message is for the user. */
export async function readEtcd(settings: EtcdSettings): Promise<EtcdSnapshot> {
  const { url, prefix, timeoutSeconds, access } = settings;
  allowAddressesAsServerNames();
  const client = new Etcd3({
    hosts: url,
    ...access,
    // One deadline for all calls also bounds the library's retries and its repeated logins.
    defaultCallOptions: { deadline: Date.now() + timeoutSeconds * 1000 },
    grpcOptions: { "grpc.max_receive_message_length": TOTAL_BYTES_MAX },
  });
  try {
    return await readRecords(client.kv, prefix);
  } catch (cause: unknown) {
    const detail = errorMessage(cause).replaceAll(/\s+/g, " ").trim();
    const remedy = REMEDIES.find(([pattern]) => pattern.test(detail))?.[1];
    const message = remedy === undefined ? detail : `${remedy} (${detail})`;
    throw new Error(`etcd at ${url}: ${message}`, { cause });
  } finally {
    client.close();
  }
}

/** Reads the folders below `prefix` in pages. Throws if they hold no package, or over 256 MiB. */
export async function readRecords(
  kv: Pick<KVClient, "range">,
  prefix: string,
): Promise<EtcdSnapshot> {
  const records: StoredRecord[] = [];
  // Revision 0 asks for the newest one.
  let revision = "0";
  let totalBytes = 0;
  for (const folder of STORED_FOLDERS) {
    const { start, end } = Range.prefix(`${prefix}/${folder}`);
    let from = start;
    for (let hasMore = true; hasMore;) {
      const page = await kv.range({ key: from, range_end: end, limit: PAGE_KEYS, revision });
      if (revision === "0") revision = page.header.revision;
      for (const { key, value } of page.kvs) {
        const name = key.toString();
        records.push({ key: name.slice(prefix.length + 1), text: textOf(value) });
        totalBytes += key.length + value.length;
        from = Buffer.concat([key, Buffer.of(0)]);
      }
      if (totalBytes > TOTAL_BYTES_MAX) {
        throw new Error(`the records are larger than ${TOTAL_MIB_MAX} MiB: check --prefix`);
      }
      hasMore = page.more;
    }
  }
  if (!records.some(({ key }) => key.startsWith("packages/"))) {
    throw new Error(`there is no key below ${prefix}/packages/: set --prefix to ETCD_KEY_PREFIX`);
  }
  return { revision, records };
}
