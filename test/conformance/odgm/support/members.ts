// Runs the members of one collection as real processes with mutual TLS, and acts as their operator.
import { join } from "node:path";

import { create, type MessageInitShape } from "@bufbuild/protobuf";

import { CollectionSpecSchema, OdgmAdmin, type CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { CALL_FORMAT } from "#api/workload/oaas/calls/call-format.ts";
import { freePort } from "#test/support/free-ports.ts";
import { evenSlots } from "#workloads/core/grid/slots/index.ts";
import type { GrpcClient, TlsFolder } from "#workloads/platform/index.ts";
import { createGrpcClient, openTlsFolder, silentLogger } from "#workloads/platform/index.ts";

import { makeAuthority, writeLeaf, type Authority } from "./certificates.ts";
import { scratch, startOdgm, type LaunchOptions, type OdgmProcess } from "./odgm-process.ts";

/** URI SAN of the operator. */
export const OPERATOR = "spiffe://c/ns/oaas-system/operator";
/** URI SAN of a gateway. */
export const GATEWAY = "spiffe://c/ns/oaas-system/gateway";
/** The collection that all members serve. */
export const COLLECTION = "shop.Cart";
/** URI SAN of every member. */
export const MEMBER = "spiffe://c/ns/shop/odgm/cart";

/** One member. Its folders survive restarts of its process. */
export interface MemberPod {
  readonly ordinal: number;
  readonly dataDir: string;
  odgm: OdgmProcess;
  admin: GrpcClient<typeof OdgmAdmin>;
}

/** The program to run as a member instead of the current sources. */
export type MemberProgram = Omit<LaunchOptions, "args"> & {
  /** Whether the members communicate without any encryption. */
  readonly isPlain?: boolean;
};

/** Call options of the operator. */
export const options = { timeoutMs: 10_000 };

/**
 * A test grid: a certificate authority, the certificates of all parties, and the started members.
 */
export class Grid {
  readonly #authority: Authority;
  readonly #home: string;
  readonly #folders: TlsFolder[] = [];
  readonly #clients: GrpcClient<typeof OdgmAdmin>[] = [];
  readonly #program: MemberProgram;
  readonly pods: MemberPod[] = [];

  private constructor(authority: Authority, home: string, program: MemberProgram) {
    this.#authority = authority;
    this.#home = home;
    this.#program = program;
  }

  /** The certificates expire after `validMs`. */
  static async make(program: MemberProgram = {}, validMs = 3_600_000): Promise<Grid> {
    const grid = new Grid(await makeAuthority("test", validMs), scratch(), program);
    for (const uri of [OPERATOR, GATEWAY, MEMBER]) {
      await writeLeaf(grid.tlsDir(uri), { uri, by: grid.#authority, validMs });
    }
    return grid;
  }

  /** The folder with the certificate of this identity. */
  tlsDir(uri: string): string {
    return join(this.#home, encodeURIComponent(uri));
  }

  /** The certificates of an identity, for a client. */
  async tls(uri: string): Promise<TlsFolder> {
    const folder = await openTlsFolder(this.tlsDir(uri), { log: silentLogger });
    this.#folders.push(folder);
    return folder;
  }

  /** Issues a certificate for an unknown identity, or from another authority. */
  async stranger(uri: string, authority?: Authority): Promise<TlsFolder> {
    const folder = join(scratch(), "tls");
    await writeLeaf(folder, {
      uri,
      by: authority ?? this.#authority,
      trusted: [this.#authority],
    });
    const opened = await openTlsFolder(folder, { log: silentLogger });
    this.#folders.push(opened);
    return opened;
  }

  /** The member with this ordinal. Throws if it was never started. */
  pod(ordinal: number): MemberPod {
    const found = this.pods.find((pod) => pod.ordinal === ordinal);
    if (found === undefined) throw new Error(`no member ${ordinal}`);
    return found;
  }

  /** Kills the member's process abruptly, like a power cut, and waits until it is gone. */
  async kill(ordinal: number): Promise<void> {
    const { odgm } = this.pod(ordinal);
    odgm.kill("SIGKILL");
    await odgm.ended;
  }

  /** Starts a process for this ordinal; its store is kept if it had one, or lies in `folder`. */
  async start(ordinal: number, args: readonly string[] = [], folder?: string): Promise<MemberPod> {
    const known = this.pods.find((pod) => pod.ordinal === ordinal);
    const dataDir = known?.dataDir ?? folder ?? scratch();
    // Tests restart a member on its ports. Another socket could take an ephemeral one meanwhile.
    const listen: string[] = [];
    for (const flag of ["--listen", "--link-listen", "--admin-listen"])
      listen.push(flag, `127.0.0.1:${await freePort()}`);
    const odgm = await startOdgm({
      ...this.#program,
      args: [...this.args(ordinal, dataDir), ...listen, ...args],
    });
    const admin = await this.adminAt(odgm.at("admin"));
    if (known !== undefined) return Object.assign(known, { odgm, admin });
    const pod = { ordinal, dataDir, odgm, admin };
    this.pods.push(pod);
    return pod;
  }

  /** Command line of a member on free ports. */
  args(ordinal: number, dataDir: string): readonly string[] {
    return [
      ...["--member", COLLECTION, "--ordinal", String(ordinal), "--data", dataDir],
      ...["--listen", "127.0.0.1:0", "--link-listen", "127.0.0.1:0"],
      ...["--admin-listen", "127.0.0.1:0", "--health-listen", "127.0.0.1:0"],
      ...(this.#program.isPlain === true
        ? ["--insecure"]
        : [
            ...["--tls-dir", this.tlsDir(MEMBER), "--admin-identity", OPERATOR],
            ...["--link-identities", `${MEMBER},${GATEWAY}`],
          ]),
    ];
  }

  /** The operator's client of an admin port; another certificate if one is given. */
  async adminAt(address: string, as?: TlsFolder): Promise<GrpcClient<typeof OdgmAdmin>> {
    const tls =
      this.#program.isPlain === true
        ? {}
        : { tls: { folder: as ?? (await this.tls(OPERATOR)), serverIdentity: MEMBER } };
    const client = createGrpcClient(OdgmAdmin, { address, ...tls });
    this.#clients.push(client);
    return client;
  }

  /** Formats every empty member, and returns the incarnations by ordinal. */
  async format(): Promise<readonly string[]> {
    const incarnations: string[] = [];
    for (const { admin, ordinal } of this.pods) {
      const request = { collection: COLLECTION, ordinal, identity: "identity-1" };
      incarnations[ordinal] = (await admin.format(request, options)).incarnation;
    }
    return incarnations;
  }

  /**
   * Returns a generation's spec for the current members, with `partitions` assigned round-robin.
   */
  spec(
    partitions: number,
    more: MessageInitShape<typeof CollectionSpecSchema> = {},
  ): CollectionSpec {
    const ids = this.pods.map((pod) => BigInt(pod.ordinal + 1));
    return create(CollectionSpecSchema, {
      collection: COLLECTION,
      package: "shop",
      partitioning: "Hashed",
      hashVersion: 1,
      shardType: "Basic",
      persistent: true,
      callFormat: CALL_FORMAT,
      members: this.pods.map(({ ordinal, odgm }) => ({
        id: BigInt(ordinal + 1),
        environment: "default",
        ordinal,
        linkAddress: odgm.at("link"),
        dataUrl: `http://${odgm.at("grpc")}`,
      })),
      partitions: Array.from({ length: partitions }, (_, partition) => ({
        partition,
        members: [ids[partition % ids.length] ?? 1n],
      })),
      slots: [...evenSlots(partitions)],
      ...more,
    });
  }

  /** Proposes a generation at member 0, applies it on all members, and returns it. */
  async rollOut(expectedGeneration: bigint, wanted: CollectionSpec): Promise<bigint> {
    const voter = this.pods.find((pod) => pod.ordinal === 0);
    if (voter === undefined) throw new Error("no ordinal 0");
    const { generation } = await voter.admin.propose({ expectedGeneration, wanted }, options);
    const spec = create(CollectionSpecSchema, { ...wanted, generation });
    for (const { admin } of this.pods) await admin.apply({ spec }, options);
    return generation;
  }

  close(): void {
    for (const client of this.#clients) client.close();
    for (const folder of this.#folders) folder.close();
  }
}
