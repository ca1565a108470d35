// The documents in the ConfigMaps oaas-site and oaas-peers (docs/design/sites.md). Another cluster
// writes them, so every value is checked. Unknown fields are ignored, because the operators of two
// clusters may differ by a release.
import { X509Certificate } from "node:crypto";

import { parsePeers, type Peer } from "#api/workload/oaas/programs/peers.ts";
import { PROBE_OUTCOMES, type ProbeOutcome } from "#api/workload/oaas/programs/relay-probe.ts";
import type { EnvironmentReport } from "#controllers/environment/plan/site.ts";

/** Key of the document in both ConfigMaps. */
export const DOCUMENT_KEY = "document.json";

const VERSION = 1;
/** A CA in rotation has three certificates of 600 bytes. */
const BUNDLE_CHARS_MAX = 16_384;
const MESSAGE_CHARS_MAX = 1_024;

/** A cluster as the hub describes it to its peers. */
export interface KnownCluster extends Omit<Peer, "isHub"> {
  /** Names of its Environments at the hub. */
  readonly environments: readonly string[];
}

/** The clusters that trust one CA of `cluster`. */
export interface Acknowledgement {
  readonly cluster: string;
  /** The CA's id, from `authorityIdsOf`. */
  readonly authority: string;
  readonly by: readonly string[];
}

/** The document that a hub writes to oaas-peers at each of its sites. */
export interface PeersOffer {
  /** UID of the cluster that wrote it. */
  readonly hub: string;
  readonly clusters: readonly KnownCluster[];
  /** Environments that are given up, and whose cluster this hub has never known. */
  readonly lostEnvironments: readonly string[];
  /** Absent while no CA is in rotation, and from a hub of an earlier release. */
  readonly acknowledgements?: readonly Acknowledgement[];
}

/** What a cluster has found at the relay address of one of its peers. */
export interface RelayResult extends Pick<Peer, "cluster" | "relay"> {
  readonly outcome: ProbeOutcome;
}

/** The report on its cluster that an operator writes to oaas-site. */
export interface SiteReport {
  readonly cluster: string;
  readonly namespace: string;
  readonly caBundle: string;
  readonly operatorVersion: string;
  /** UID of this cluster's hub; its own UID if it has none. */
  readonly hub: string;
  readonly environments: readonly EnvironmentReport[];
  /** The other clusters that it trusts or has revoked. */
  readonly peers: readonly KnownCluster[];
  /** Its probes of their relays. Absent in a release that neither sends nor answers probes. */
  readonly relays?: readonly RelayResult[] | undefined;
}

/** A document that cannot be used. */
export class DocumentError extends Error {
  override readonly name = "DocumentError";
}

type Fields = Readonly<Record<string, unknown>>;

/** The text of either document. */
export function encodeDocument(document: PeersOffer | SiteReport): string {
  return `${JSON.stringify({ version: VERSION, ...document }, undefined, 2)}\n`;
}

/** Parses the document in oaas-peers. Throws DocumentError. */
export function parsePeersOffer(source: string | undefined): PeersOffer {
  const fields = parseDocument(source);
  return {
    hub: text(fields, "hub", 64),
    clusters: parseClusters(list(fields, "clusters")),
    lostEnvironments: names(fields, "lostEnvironments"),
    ...(fields["acknowledgements"] === undefined
      ? {}
      : { acknowledgements: list(fields, "acknowledgements").map(parseAcknowledgement) }),
  };
}

/** Parses the document in oaas-site. Throws DocumentError. */
export function parseSiteReport(source: string | undefined): SiteReport {
  const fields = parseDocument(source);
  const own = parseCluster({ ...fields, environments: [], relay: "", isRevoked: false });
  return {
    cluster: own.cluster,
    namespace: own.namespace,
    caBundle: own.caBundle,
    operatorVersion: text(fields, "operatorVersion", 64),
    hub: text(fields, "hub", 64),
    environments: list(fields, "environments").map((one) => parseEnvironment(fieldsOf(one))),
    peers: parseClusters(list(fields, "peers")),
    relays: "relays" in fields ? list(fields, "relays").flatMap(parseRelayResult) : undefined,
  };
}

function parseDocument(source: string | undefined): Fields {
  let value: unknown;
  try {
    value = JSON.parse(source ?? "");
  } catch (cause) {
    throw new DocumentError(`${DOCUMENT_KEY} is missing or not JSON`, { cause });
  }
  const fields = fieldsOf(value);
  if (fields["version"] === VERSION) return fields;
  throw new DocumentError(`version is not ${VERSION}; upgrade the operator that reads it`);
}

function parseAcknowledgement(entry: unknown): Acknowledgement {
  const fields = fieldsOf(entry);
  return {
    cluster: text(fields, "cluster", 64),
    authority: text(fields, "authority", 64),
    by: names(fields, "by"),
  };
}

function parseClusters(entries: readonly unknown[]): readonly KnownCluster[] {
  const clusters = entries.map((one) => parseCluster(fieldsOf(one)));
  if (new Set(clusters.map(({ cluster }) => cluster)).size === clusters.length) return clusters;
  throw new DocumentError("a cluster is listed twice");
}

/** Accepts only what the programs will accept, so that one faulty entry cannot spread to them. */
function parseCluster(fields: Fields): KnownCluster {
  const read = parsePeers(JSON.stringify({ version: 1, peers: [fields] }));
  const peer = read.kind === "ok" ? read.peers[0] : undefined;
  if (peer === undefined) {
    throw new DocumentError(
      read.kind === "ok" ? "no cluster" : read.problem.replace(/^.*?\]\./, ""),
    );
  }
  const { namespace, relay, isRevoked } = peer;
  const caBundle = text(fields, "caBundle", BUNDLE_CHARS_MAX);
  if (!isRevoked) checkBundle(caBundle);
  const environments = names(fields, "environments");
  return {
    cluster: text(fields, "cluster", 64),
    namespace,
    caBundle,
    relay,
    isRevoked,
    environments,
  };
}

function checkBundle(bundle: string): void {
  try {
    for (const pem of bundle.trim().split(/(?<=-----END CERTIFICATE-----)/)) {
      // The key is decoded only when it is read.
      new X509Certificate(pem).publicKey.export({ format: "der", type: "spki" });
    }
  } catch (cause) {
    throw new DocumentError("caBundle must consist of PEM certificates", { cause });
  }
}

function parseEnvironment(fields: Fields): EnvironmentReport {
  const observedAvailability = text(fields, "observedAvailability", 11);
  if (!/^(0(\.\d{1,9})?|1(\.0{1,9})?)?$/.test(observedAvailability)) {
    throw new DocumentError("observedAvailability must be a ratio");
  }
  return {
    name: text(fields, "name", 253),
    isReady: fields["isReady"] === true,
    message: text(fields, "message", Infinity).slice(0, MESSAGE_CHARS_MAX),
    nodes: count(fields, "nodes"),
    readyNodes: count(fields, "readyNodes"),
    observedAvailability,
  };
}

/** An outcome that only a later release knows is left out. */
function parseRelayResult(entry: unknown): readonly RelayResult[] {
  const fields = fieldsOf(entry);
  const outcome = PROBE_OUTCOMES.find((one) => one === fields["outcome"]);
  if (outcome === undefined) return [];
  return [{ cluster: text(fields, "cluster", 64), relay: text(fields, "relay", 260), outcome }];
}

function fieldsOf(value: unknown): Fields {
  if (typeof value === "object" && value !== null) return value as Fields;
  throw new DocumentError("an entry is not an object");
}

function text(fields: Fields, name: string, charsMax: number): string {
  const value = fields[name];
  if (typeof value === "string" && value.length <= charsMax) return value;
  throw new DocumentError(`${name} is missing, not text or too long`);
}

function count(fields: Fields, name: string): number {
  const value = fields[name];
  if (typeof value === "number" && value === (value | 0) && value >= 0) return value;
  throw new DocumentError(`${name} must be a count`);
}

function list(fields: Fields, name: string): readonly unknown[] {
  const value = fields[name];
  if (Array.isArray(value)) return value;
  throw new DocumentError(`${name} must be a list`);
}

function names(fields: Fields, name: string): readonly string[] {
  const values = list(fields, name);
  if (values.every((one) => typeof one === "string")) return values;
  throw new DocumentError(`${name} must be a list of names`);
}
