// ODGM_NODE_ID and ODGM_MEMBERS: whether the program is a fixed member, and how it then starts.
import { randomUUID } from "node:crypto";

import { ANY_HOST, PlatformError, type Logger } from "#api/base/index.ts";
import type { HostPort } from "#api/workload/host-port.ts";
import { formatHostPort, isLoopbackHost, parseHostPort } from "#api/workload/host-port.ts";
import { ODGM_ENV, type OdgmRole } from "#api/workload/oaas/programs/odgm.ts";

import { FixedMember, fixedRecordOf } from "../member/fixed-member.ts";
import type { Member } from "../member/member.ts";
import type { FixedNode } from "../meta/fixed-layout.ts";
import { DataDirError, type Owner } from "../storage/data-dir.ts";
import { placeCollections, wantsReplicas, warnOfOptions } from "./standalone.ts";

/** The members cannot be used as given; the message names the variable. */
export class MembersError extends PlatformError {
  override readonly name = "MembersError";
  override readonly code = "ODGM_MEMBERS";
}

/** A checked ODGM_MEMBERS, and this member's place in it. */
export interface Membership {
  readonly nodes: readonly FixedNode[];
  readonly position: number;
  /** No other node id and no other kind of program opens a store of this owner. */
  readonly owner: Owner;
  readonly linkListen: HostPort;
  /** The TLS settings. Without them, plaintext is used, which is allowed only on loopback. */
  readonly tls: { readonly folder: string; readonly identity: string } | undefined;
  readonly replaces: string | undefined;
  /** The text of ODGM_COLLECTION. If undefined, the stored text applies. */
  readonly collections: string | undefined;
}

type Standalone = Extract<OdgmRole, { kind: "standalone" }>;
type GivenMembers = NonNullable<Standalone["members"]>;

const OWNER_PREFIX = "node ";
const NODE_ID = /^[\w.-]{1,64}$/;
const PORT_MAX = 65_535;

/**
 * Returns undefined if the program runs standalone. Upstream sets both variables for single nodes
 * too, so a list of members without addresses also means standalone, unless a collection asks for
 * replicas or the store belongs to a member. `storedOwner` is undefined for an empty folder. Throws
 * {@link MembersError}.
 */
export function membershipOf(
  { members, collections }: Standalone,
  storedOwner: Owner | undefined,
): Membership | undefined {
  if (members === undefined) return undefined;
  const isMember =
    members.list.includes("=") ||
    storedOwner?.collection.startsWith(OWNER_PREFIX) === true ||
    (collections !== undefined && wantsReplicas(collections));
  if (!isMember) return undefined;
  const listed = parseMembers(members);
  const position = listed.findIndex(({ id }) => id === members.nodeId);
  const own = listed[position];
  if (own === undefined) {
    const ids = listed.map(({ id }) => id).join(", ");
    throw new MembersError(`${ODGM_ENV.nodeId}: must be one of ${ids}`);
  }
  const { tlsDir, identity, replaces } = members;
  const host = isLoopbackHost(own.at.host) ? own.at.host : ANY_HOST;
  const linkListen = members.linkListen ?? { host, port: own.at.port };
  const open = [...listed.map(({ at }) => at), linkListen].find((at) => !isLoopbackHost(at.host));
  if (tlsDir === undefined && open !== undefined) {
    throw new MembersError(
      `${formatHostPort(open)} is not a loopback address, so members must authenticate each ` +
        `other: set ${ODGM_ENV.tlsDir}`,
    );
  }
  const nodes = listed.map(({ id, at }) => ({ id, address: formatHostPort(at) }));
  // The placement is validated before the folder is formatted.
  if (collections !== undefined) placeCollections(collections, nodes);
  const owner = { collection: `${OWNER_PREFIX}${own.id}`, ordinal: 0 };
  const tls = tlsDir === undefined ? undefined : { folder: tlsDir, identity };
  return { nodes, position, owner, linkListen, tls, replaces, collections };
}

/** Formats an empty folder. Throws {@link DataDirError} if the store cannot be this member's. */
export async function openFixedMember(
  member: Member,
  { nodes, position, owner, replaces, collections: given }: Membership,
  log: Logger,
): Promise<FixedMember> {
  // A new store holds no data until the roster names it.
  if (member.storeView.kind === "empty") await member.format(owner, randomUUID());
  const view = member.storeView;
  if (view.kind !== "ready") throw new DataDirError(view.message);
  const text = given ?? fixedRecordOf(member.store)?.collections;
  if (text === undefined) {
    throw new MembersError(`${ODGM_ENV.collection}: is required until this member has joined`);
  }
  const collections = placeCollections(text, nodes);
  for (const { content, holders } of collections) {
    warnOfOptions(content, log);
    if (content.shardType !== "Raft" || !holders.some(({ length }) => length === 2)) continue;
    log.warn("two Raft replicas survive no loss: both must run; use three", {
      collection: content.collection,
    });
  }
  return new FixedMember(member, { nodes, position, text, collections, replaces, log });
}

/**
 * Parses the members and sorts them by id, numeric ids by their value, so that the order in the
 * variable does not matter.
 */
function parseMembers({ list, basePort }: GivenMembers) {
  const fail = (problem: string): never => {
    throw new MembersError(`${ODGM_ENV.members}: ${problem}`);
  };
  const entries = list.split(",").map((entry) => {
    const [, id = "", address] = /^([^=]*)(?:=(.*))?$/s.exec(entry.trim()) ?? [];
    if (!NODE_ID.test(id)) fail(`"${entry}" is not ID or ID=HOST:PORT`);
    return { id, address };
  });
  if (new Set(entries.map(({ address }) => address === undefined)).size > 1) {
    fail("give an address for every member, or for none");
  }
  const members = entries
    .sort((a, b) => a.id.length - b.id.length || (a.id < b.id ? -1 : 1))
    .map(({ id, address }, position) => {
      const local = { host: "127.0.0.1", port: basePort + position };
      const at = address === undefined ? local : parseHostPort(address);
      const isUsable = at !== undefined && at.host !== ANY_HOST && at.port > 0;
      if (isUsable && at.port <= PORT_MAX) return { id, at };
      return fail(`"${address ?? formatHostPort(local)}" of node ${id} is not HOST:PORT`);
    });
  for (const names of [members.map(({ id }) => id), members.map(({ at }) => formatHostPort(at))]) {
    const twice = names.find((name, at) => names.indexOf(name) !== at);
    if (twice !== undefined) fail(`${twice} is named twice`);
  }
  return members;
}
