// Sites of one collection in one cluster: each is one real member with an identity of its own.
import { join } from "node:path";

import { create, type MessageInitShape } from "@bufbuild/protobuf";

import { CollectionSpecSchema, OdgmAdmin, type CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { firstOrdinalOf, siteIdentityOf } from "#api/workload/oaas/programs/odgm-sites.ts";
import { CALL_FORMAT } from "#api/workload/oaas/calls/call-format.ts";
import type { GrpcClient, TlsFolder } from "#workloads/platform/index.ts";
import { createGrpcClient, openTlsFolder, silentLogger } from "#workloads/platform/index.ts";

import { freePort } from "../../../support/free-ports.ts";
import { SlowLink } from "../../../support/slow-link.ts";
import { writeLeaf, type Authority } from "./certificates.ts";
import { DataClient } from "./data-client.ts";
import { COLLECTION, OPERATOR } from "./members.ts";
import { scratch, startOdgm, type OdgmProcess } from "./odgm-process.ts";

/**
 * The options of calls. The timeout is long, because a member loads its library for documents with
 * the first Mst generation.
 */
export const options = { timeoutMs: 60_000 };

/** Environment variables of a member. */
type Environment = Readonly<Record<string, string>>;

/** One site and its member. The store and the link's port stay over restarts. */
export class Site {
  /** The link that carries the traffic from other members to this one. */
  readonly inbound = new SlowLink({ oneWayMs: 0 });
  readonly number: number;
  /** The identity that its store is formatted with. */
  readonly record: string;
  odgm!: OdgmProcess;
  admin!: GrpcClient<typeof OdgmAdmin>;
  data!: DataClient;
  incarnation = "";
  readonly #home = scratch();
  readonly #dataDir = scratch();
  readonly #env: Environment;
  #operator!: TlsFolder;
  #linkPort = 0;
  #linkAddress = "";

  private constructor(number: number, env: Environment) {
    this.#env = env;
    this.number = number;
    this.record = `record-${number}`;
  }

  /** Starts the member of site `number` and formats its store. */
  static async start(number: number, by: Authority, env: Environment = {}): Promise<Site> {
    const site = new Site(number, env);
    await writeLeaf(join(site.#home, "member"), { uri: siteIdentityOf(site.entry), by });
    await writeLeaf(join(site.#home, "operator"), { uri: OPERATOR, by });
    site.#operator = await openTlsFolder(join(site.#home, "operator"), { log: silentLogger });
    site.#linkPort = await freePort();
    const { host, port } = await site.inbound.proxy({ host: "127.0.0.1", port: site.#linkPort });
    site.#linkAddress = `${host}:${port}`;
    await site.#launch();
    const request = { collection: COLLECTION, ordinal: site.ordinal, identity: site.record };
    site.incarnation = (await site.admin.format(request, options)).incarnation;
    return site;
  }

  get ordinal(): number {
    return firstOrdinalOf(this.number);
  }

  /** The member's `CollectionMember.id`. */
  get id(): bigint {
    return BigInt(this.number + 1);
  }

  /** The site's CollectionSite entry, without functions. */
  get entry() {
    const { number } = this;
    const environment = `site-${number}`;
    return { number, environment, cluster: "c", namespace: "shop", name: `cart-${environment}` };
  }

  /** The site's CollectionMember entry. */
  get member() {
    const { id, ordinal, incarnation } = this;
    return { id, ordinal, incarnation, linkAddress: this.#linkAddress };
  }

  /** The value of the series that has this name and is about the other site. */
  async metric(name: string, other: Site): Promise<number | undefined> {
    const page = await (await fetch(`http://${this.odgm.at("health")}/metrics`)).text();
    const labels = `environment="site-${this.number}",peer_environment="site-${other.number}"`;
    const start = `${name}{collection="${COLLECTION}",${labels}} `;
    const line = page.split("\n").find((one) => one.startsWith(start));
    return line === undefined ? undefined : Number(line.slice(start.length));
  }

  /** Kills the process and starts another one on the same store. */
  async restart(): Promise<void> {
    this.odgm.kill("SIGKILL");
    await this.odgm.ended;
    this.admin.close();
    this.data.close();
    await this.#launch();
  }

  async close(): Promise<void> {
    this.admin.close();
    this.data.close();
    this.#operator.close();
    await this.inbound.close();
  }

  async #launch(): Promise<void> {
    const serverIdentity = siteIdentityOf(this.entry);
    this.odgm = await startOdgm({
      env: this.#env,
      args: [
        ...["--member", COLLECTION, "--ordinal", String(this.ordinal), "--data", this.#dataDir],
        ...["--listen", "127.0.0.1:0", "--link-listen", `127.0.0.1:${this.#linkPort}`],
        ...["--admin-listen", "127.0.0.1:0", "--health-listen", "127.0.0.1:0"],
        ...["--tls-dir", join(this.#home, "member"), "--admin-identity", OPERATOR],
        ...["--link-identities", serverIdentity],
      ],
    });
    const tls = { folder: this.#operator, serverIdentity };
    this.admin = createGrpcClient(OdgmAdmin, { address: this.odgm.at("admin"), tls });
    this.data = new DataClient(this.odgm.at("grpc"), COLLECTION);
  }
}

type SpecFields = Omit<MessageInitShape<typeof CollectionSpecSchema>, "$typeName">;

/** A generation over these sites with one Mst partition, of which `holders` have a replica. */
export function specOver(
  sites: readonly Site[],
  holders: readonly Site[],
  more: SpecFields,
): CollectionSpec {
  const fields: SpecFields = {
    collection: COLLECTION,
    package: "shop",
    partitioning: "Explicit",
    shardType: "Mst",
    persistent: true,
    callFormat: CALL_FORMAT,
    members: sites.map(({ member }) => member),
    sites: sites.map(({ entry }) => entry),
    nextSite: 10,
    partitions: [{ partition: 0, members: holders.map(({ id }) => id), founded: 1n }],
    ...more,
  };
  return create(CollectionSpecSchema, fields);
}
