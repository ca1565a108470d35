// Links to the other members of the collection, one per member, opened when first needed.
import type { CollectionMember, CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import type { Logger } from "#api/base/index.ts";
import { siteIdentityOf, siteOf } from "#api/workload/oaas/programs/odgm-sites.ts";
import type { Peer } from "#api/workload/oaas/programs/peers.ts";
import type { DialTarget } from "#workloads/platform/http2/index.ts";
import type { GrpcFailure, ServerCall, TlsFolder } from "#workloads/platform/index.ts";
import { StreamClient } from "#workloads/platform/index.ts";

import { refuse } from "../base/errors.ts";
import { nodeTime } from "../base/timers.ts";
import { askOverLink, SiteContacts } from "./site-contacts.ts";

/** Metadata of a link: the incarnation of the store that the caller expects at the other end. */
const STORE_HEADER = "oaas-store";

/** Metadata of a link: the founder of the generation that the caller serves. */
export const FOUNDER_HEADER = "oaas-founder";

/**
 * The refusal for a link that expects another store than this one, or that comes from another
 * history. Groups of two histories have the same numbers, so their messages must never meet.
 */
export function refusalOfLink(
  stream: Pick<ServerCall, "header">,
  { incarnation, founder }: { readonly incarnation: string; readonly founder: string },
): GrpcFailure | undefined {
  const theirs = stream.header(FOUNDER_HEADER);
  if (theirs !== undefined && founder !== "" && theirs !== founder) {
    return refuse("STORE_FOREIGN", `a member serves the history of ${founder}, not of ${theirs}`);
  }
  const expected = stream.header(STORE_HEADER);
  if (expected === undefined || expected === incarnation) return undefined;
  return refuse("STORE_FOREIGN", `a member runs without its store ${expected}`);
}

/** How members authenticate each other. */
export interface PeerOptions {
  /** The TLS settings. If they are undefined, connections use plaintext. */
  readonly tls: { readonly folder: TlsFolder; readonly identity: string } | undefined;
  readonly log: Logger;
  /** Each link names the store that it expects, because no operator checks the stores. */
  readonly namesStores?: boolean;
}

/** The links of one collection's member. */
export class Peers {
  readonly #options: PeerOptions;
  readonly #links = new Map<string, StreamClient>();
  readonly #known = new Map<string, CollectionMember>();
  /** URI SANs of the members of generations with sites, by link address. Filled by `learn`. */
  readonly #identities = new Map<string, string>();
  /** Set by `learn`; empty until a generation names its founder. */
  #founder = "";
  /** Tracks which of the other sites answer. */
  readonly contacts = new SiteContacts(nodeTime, (member, answered) =>
    askOverLink(this.linkTo(member), member, answered),
  );

  constructor(options: PeerOptions) {
    this.#options = options;
  }

  /** Adds the members of a generation. Those of earlier generations are kept. */
  learn(spec: Pick<CollectionSpec, "members" | "sites" | "founder">): void {
    this.#founder = spec.founder;
    for (const member of spec.members) {
      if (member.incarnation !== "") this.#known.set(member.incarnation, member);
      const site = siteOf(spec, member.ordinal);
      if (site !== undefined) this.#identities.set(member.linkAddress, siteIdentityOf(site));
    }
  }

  /** The other clusters, as the folder of certificates lists them now. */
  get clusters(): readonly Peer[] {
    return this.#options.tls?.folder.peers() ?? [];
  }

  /** Whether callers should prefer another member: its link is down, or its site is silent. */
  isAway(member: CollectionMember): boolean {
    return this.linkTo(member).isAway || this.contacts.isSilent(member);
  }

  /** The member whose store has this incarnation, as of the last generation that named it. */
  memberOf(incarnation: string): CollectionMember | undefined {
    return this.#known.get(incarnation);
  }

  /** The link to this member's address. */
  linkTo(member: CollectionMember): StreamClient {
    const address = member.linkAddress;
    const key = this.#keyOf(member);
    const known = this.#links.get(key);
    if (known !== undefined) return known;
    const { log, namesStores } = this.#options;
    const link = new StreamClient({
      service: "Link",
      target: this.targetOf(address),
      metadata: [
        ...(namesStores === true ? [STORE_HEADER, member.incarnation] : []),
        ...(this.#founder === "" ? [] : [FOUNDER_HEADER, this.#founder]),
      ],
      log: calm(log.child({ peer: address })),
    });
    this.#links.set(key, link);
    return link;
  }

  /** How the link port of a member is dialed. */
  targetOf(address: string): DialTarget {
    const { tls } = this.#options;
    if (tls === undefined) return { address };
    const serverIdentity = this.#identities.get(address) ?? tls.identity;
    return { address, tls: { folder: tls.folder, serverIdentity } };
  }

  /** Closes links to members that are not in the generation any more. */
  retain(members: readonly CollectionMember[]): void {
    const wanted = new Set(members.map((member) => this.#keyOf(member)));
    for (const [key, link] of this.#links) {
      if (wanted.has(key)) continue;
      this.#links.delete(key);
      link.close();
    }
  }

  close(): void {
    this.contacts.close();
    this.retain([]);
  }

  #keyOf({ linkAddress, incarnation }: CollectionMember): string {
    return this.#options.namesStores === true ? `${linkAddress} ${incarnation}` : linkAddress;
  }
}

/** An absent member is retried several times a second, so its log lines are rate-limited. */
const CALM_MS = 10_000;

function calm(log: Logger): Logger {
  let nextAtMs = 0;
  let untold = 0;
  return {
    debug: (message, fields) => log.debug(message, fields),
    info: (message, fields) => log.info(message, fields),
    error: (message, fields) => log.error(message, fields),
    child: (fields) => log.child(fields),
    warn: (message, fields) => {
      const nowMs = performance.now();
      if (nowMs < nextAtMs) {
        untold += 1;
        return;
      }
      nextAtMs = nowMs + CALM_MS;
      log.warn(message, { ...fields, ...(untold === 0 ? {} : { untold }) });
      untold = 0;
    },
  };
}
