// Sites in clusters of their own, as real processes on loopback: each has a CA, one member, a relay
// and an uplink. All traffic between two sites crosses both uplinks and the receiver's relay. Site
// 0 is the hub; the generation is written by hand.
import { create, type MessageInitShape } from "@bufbuild/protobuf";

import type { CollectionSpec, ShardStatus } from "#api/gen/oaas-admin_pb.ts";
import { CollectionSpecSchema, OdgmAdmin, RaftRole, ShardState } from "#api/gen/oaas-admin_pb.ts";
import { formatHostPort, type HostPort } from "#api/workload/host-port.ts";
import { firstOrdinalOf } from "#api/workload/oaas/programs/odgm-sites.ts";
import { CALL_FORMAT } from "#api/workload/oaas/calls/call-format.ts";
import { freePortRange } from "#test/support/free-ports.ts";
import { SlowLink, type LinkShape } from "#test/support/slow-link.ts";
import { waitUntil } from "#test/support/wait.ts";
import { evenSlots } from "#workloads/core/grid/slots/index.ts";
import { createGrpcClient, type GrpcClient, type TlsFolder } from "#workloads/platform/index.ts";

import { DataClient } from "../odgm/support/data-client.ts";
import { COLLECTION } from "../odgm/support/members.ts";
import { scratch, startOdgm, stopOdgm, type OdgmProcess } from "../odgm/support/odgm-process.ts";
import { COLLECTION_KEY, startRelayProgram, TestCluster, type RelayProgram } from "./cluster.ts";

/** Options of a call of an operator. */
export const ADMIN_CALL = { timeoutMs: 20_000 };

/** Returns the options for `waitUntil`. */
export function soon(what: string) {
  return { what, deadlineMs: 60_000 };
}

const PORTS = ["grpc", "link", "admin", "relay"] as const;

type Admin = GrpcClient<typeof OdgmAdmin>;

/** One site. Its ports and its store stay over restarts. */
export class Site {
  readonly number: number;
  readonly cluster: TestCluster;
  readonly uplink: SlowLink;
  /** A client of the member's data port, in the same site. */
  readonly data: DataClient;
  /** Where the other sites' proxies send new connections. `replaceRelay` changes the port. */
  readonly balanced: { readonly host: string; port: number };
  readonly #firstPort: number;
  readonly #dataDir = scratch();
  readonly #clients: Admin[] = [];
  #admin: Promise<Admin> | undefined;
  #running: { readonly odgm: OdgmProcess; readonly relay: RelayProgram } | undefined;

  constructor(
    number: number,
    parts: { cluster: TestCluster; firstPort: number; uplink: SlowLink },
  ) {
    this.number = number;
    this.cluster = parts.cluster;
    this.uplink = parts.uplink;
    this.#firstPort = parts.firstPort;
    this.balanced = this.at("relay");
    this.data = new DataClient(this.address("grpc"), COLLECTION);
  }

  get ordinal(): number {
    return firstOrdinalOf(this.number);
  }

  /** The member's log since its last start. */
  get log(): string {
    return this.#running?.odgm.log() ?? "";
  }

  at(port: (typeof PORTS)[number]): HostPort {
    return { host: "127.0.0.1", port: this.#firstPort + PORTS.indexOf(port) };
  }

  address(port: (typeof PORTS)[number]): string {
    return formatHostPort(this.at(port));
  }

  /** Starts the member and the relay. */
  async start(): Promise<void> {
    const { member, gateway, operator } = this.cluster;
    const args = [
      ...["--member", COLLECTION, "--ordinal", String(this.ordinal), "--data", this.#dataDir],
      ...["--listen", this.address("grpc"), "--link-listen", this.address("link")],
      ...["--admin-listen", this.address("admin"), "--health-listen", "127.0.0.1:0"],
      ...["--tls-dir", await this.cluster.secret(member), "--admin-identity", operator],
      ...["--link-identities", `${member},${gateway}`],
    ];
    const odgm = await startOdgm({ args, env: { ODGM_STOP_WAIT_SECONDS: "270" } });
    const listed = [this.address("link"), this.address("admin")];
    this.#running = { odgm, relay: await startRelayProgram(listed, this.balanced.port) };
  }

  /** Starts a second relay, which gets all new connections. The caller ends the returned one. */
  async replaceRelay(): Promise<RelayProgram> {
    const before = this.#running;
    if (before === undefined) throw new Error("the site does not run");
    const relay = await startRelayProgram([this.address("link"), this.address("admin")]);
    this.#running = { odgm: before.odgm, relay };
    this.balanced.port = relay.port;
    return before.relay;
  }

  /** Sends SIGTERM to the member, and ends the relay after it. Returns the member's log. */
  async evict(): Promise<string> {
    if (this.#running !== undefined) await stopOdgm(this.#running.odgm);
    const { log } = this;
    await this.kill();
    return log;
  }

  /** Kills the member and the relay abruptly, like a power cut. */
  async kill(): Promise<void> {
    const running = this.#running;
    this.#running = undefined;
    running?.odgm.kill("SIGKILL");
    await Promise.all([running?.odgm.ended, running?.relay.kill()]);
  }

  /** The admin port, for a client with these certificates and peers. */
  adminFor(folder: TlsFolder): Admin {
    const tls = { folder, serverIdentity: this.cluster.member };
    const client = createGrpcClient(OdgmAdmin, { address: this.address("admin"), tls });
    this.#clients.push(client);
    return client;
  }

  /** The admin port, for the site's own operator. */
  admin(): Promise<Admin> {
    this.#admin ??= this.cluster.open(this.cluster.operator).then((own) => this.adminFor(own));
    return this.#admin;
  }

  /** The replica of the one partition. */
  async shard(): Promise<ShardStatus | undefined> {
    return (await (await this.admin()).getStatus({}, ADMIN_CALL)).shards[0];
  }

  async close(): Promise<void> {
    for (const client of [this.data, ...this.#clients]) client.close();
    this.cluster.close();
    await Promise.all([this.kill(), this.uplink.close()]);
  }
}

/** The fields of a generation that a test chooses. */
export interface Content {
  readonly shardType: "Raft" | "Mst";
  readonly options?: Readonly<Record<string, string>>;
}

/** Sites that hold one partition, with a replica in each. */
export class Sites {
  readonly all: Site[] = [];

  /** Starts the sites and rolls out the generation. A round trip crosses `uplink` four times. */
  async start(count: number, uplink: LinkShape, content: Content): Promise<CollectionSpec> {
    for (let number = 0; number < count; number += 1) {
      const cluster = await TestCluster.make(`cluster-${number}`);
      const firstPort = await freePortRange(PORTS.length);
      this.all.push(new Site(number, { cluster, firstPort, uplink: new SlowLink(uplink) }));
    }
    for (const site of this.all) await this.#introduce(site);
    await Promise.all(this.all.map((site) => site.start()));
    const spec = await this.#rollOut(content);
    const isReady = async (site: Site): Promise<boolean> =>
      (await site.shard())?.state === ShardState.READY;
    for (const site of this.all) await waitUntil(() => isReady(site), soon("a ready replica"));
    return spec;
  }

  /** Throws if there is no such site. */
  site(number: number): Site {
    const site = this.all[number];
    if (site === undefined) throw new Error(`no site ${number}`);
    return site;
  }

  /** Waits until one of these sites leads the partition. */
  leader(among: readonly Site[] = this.all): Promise<Site> {
    return waitUntil(async () => {
      const shards = await Promise.all(among.map((site) => site.shard()));
      return among[shards.findIndex((shard) => shard?.raft?.role === RaftRole.LEADER)];
    }, soon("a leader"));
  }

  async close(): Promise<void> {
    await Promise.all(this.all.splice(0).map((site) => site.close()));
  }

  /** Tells a site its peers, each at a proxy that leads over both uplinks. */
  async #introduce(site: Site): Promise<void> {
    const peers = this.all
      .filter((other) => other !== site)
      .map(async (other) => {
        const entrance = await other.uplink.proxy(other.balanced, { from: "far" });
        const relay = formatHostPort(await site.uplink.proxy(entrance));
        return other.cluster.asPeer({ relay, isHub: other.number === 0 });
      });
    await site.cluster.setPeers(await Promise.all(peers));
  }

  /**
   * Each site's operator formats its own store. The hub's operator proposes the generation, and
   * applies it through the relays.
   */
  async #rollOut(content: Content): Promise<CollectionSpec> {
    const incarnations: string[] = [];
    for (const site of this.all) {
      const request = { collection: COLLECTION, ordinal: site.ordinal, identity: site.cluster.uid };
      incarnations.push((await (await site.admin()).format(request, ADMIN_CALL)).incarnation);
    }
    const hub = this.site(0);
    const fields = generationOf(this.all, incarnations, content);
    const proposal = { expectedGeneration: 0n, wanted: create(CollectionSpecSchema, fields) };
    const { generation } = await (await hub.admin()).propose(proposal, ADMIN_CALL);
    const spec = create(CollectionSpecSchema, { ...fields, generation });
    const folder = await hub.cluster.open(hub.cluster.operator);
    await Promise.all(this.all.map((site) => site.adminFor(folder).apply({ spec }, ADMIN_CALL)));
    return spec;
  }
}

function generationOf(
  sites: readonly Site[],
  incarnations: readonly string[],
  { shardType, options = {} }: Content,
) {
  const ids = sites.map(({ ordinal }) => BigInt(ordinal + 1));
  const isRaft = shardType === "Raft";
  return {
    collection: COLLECTION,
    package: "shop",
    partitioning: "Hashed",
    hashVersion: 1,
    shardType,
    persistent: true,
    callFormat: CALL_FORMAT,
    options,
    resolvedClassJson: JSON.stringify({ consistency: isRaft ? "Strong" : "None" }),
    sites: sites.map(({ number, cluster: { uid } }) => {
      return { number, environment: uid, cluster: uid, ...COLLECTION_KEY };
    }),
    nextSite: sites.length,
    founder: sites[0]?.cluster.uid ?? "",
    members: sites.map((site) => ({
      id: BigInt(site.ordinal + 1),
      environment: site.cluster.uid,
      ordinal: site.ordinal,
      incarnation: incarnations[site.number] ?? "",
      linkAddress: site.address("link"),
      dataUrl: `http://${site.address("grpc")}`,
    })),
    metaVoters: ids,
    partitions: [
      { partition: 0, members: ids, founded: 1n, founders: isRaft ? [...incarnations] : [] },
    ],
    slots: [...evenSlots(1)],
  } satisfies MessageInitShape<typeof CollectionSpecSchema>;
}
