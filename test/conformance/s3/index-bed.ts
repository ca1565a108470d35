// Real members of a private collection, and clients of the S3 index on them.
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { create } from "@bufbuild/protobuf";

import { CollectionSpecSchema, RaftRole, type ShardStatus } from "#api/gen/oaas-admin_pb.ts";
import { SERVER_IDENTITY_FILE } from "#api/workload/oaas/programs/odgm-names.ts";
import type { MemberProgram } from "#test/conformance/odgm/support/members.ts";
import {
  COLLECTION,
  GATEWAY,
  Grid,
  MEMBER,
  options,
} from "#test/conformance/odgm/support/members.ts";
import { clearAll } from "#test/conformance/odgm/support/odgm-process.ts";
import { waitUntil } from "#test/support/wait.ts";
import { GrpcFailure, silentLogger } from "#workloads/platform/index.ts";
import type { IndexFeed } from "#workloads/s3/index/feed.ts";
import { openOdgmIndex } from "#workloads/s3/index/odgm-index.ts";
import type { Index } from "#workloads/s3/index/port.ts";

/**
 * The members of the index. The bed acts as their operator, and only the grid's GATEWAY is
 * admitted.
 */
export class IndexBed {
  readonly grid: Grid;
  readonly #options: Readonly<Record<string, string>>;
  readonly #clients: Index[] = [];
  #incarnations: string[] = [];
  #founders: readonly string[] = [];
  #generation = 0n;

  private constructor(grid: Grid, collectionOptions: Readonly<Record<string, string>>) {
    this.grid = grid;
    this.#options = collectionOptions;
  }

  /** Resolves when the partition has a leader. */
  static async start(
    collectionOptions: Readonly<Record<string, string>>,
    program: MemberProgram = {},
    members = 3,
  ): Promise<IndexBed> {
    const grid = await Grid.make({ ...program, env: { ...program.env, ODGM_PRIVATE: "true" } });
    await Promise.all(Array.from({ length: members }, (_, ordinal) => grid.start(ordinal)));
    const bed = new IndexBed(grid, collectionOptions);
    bed.#incarnations = [...(await grid.format())];
    bed.#founders = [...bed.#incarnations];
    await bed.#rollOut();
    await bed.leader();
    return bed;
  }

  /** A client with the certificate of this identity, which knows these members. */
  async open(
    identity = GATEWAY,
    timeoutMs = 60_000,
    ordinals = [...this.#founders.keys()],
  ): Promise<Index & IndexFeed> {
    const tlsDir = this.grid.tlsDir(identity);
    const identityFile = join(tlsDir, SERVER_IDENTITY_FILE);
    // A second write would empty the file while another client reads it.
    if (!existsSync(identityFile)) writeFileSync(identityFile, MEMBER);
    const addresses = ordinals.map((ordinal) => this.grid.pod(ordinal).odgm.at("link"));
    const collection = COLLECTION;
    const index = await openOdgmIndex({
      addresses,
      collection,
      tlsDir,
      log: silentLogger,
      timeoutMs,
    });
    this.#clients.push(index);
    return index;
  }

  /** The partition as a member reports it; undefined if the member does not answer. */
  async shardOf(ordinal: number): Promise<ShardStatus | undefined> {
    try {
      return (await this.grid.pod(ordinal).admin.getStatus({}, options)).shards[0];
    } catch (cause: unknown) {
      if (cause instanceof GrpcFailure) return undefined;
      throw cause;
    }
  }

  /** Waits for a leader, and returns its ordinal. */
  async leader(): Promise<number> {
    let leader = -1;
    const isLed = async (): Promise<boolean> => {
      const shards = await Promise.all(this.#founders.map((_, ordinal) => this.shardOf(ordinal)));
      leader = shards.findIndex((shard) => shard?.raft?.role === RaftRole.LEADER);
      return leader >= 0;
    };
    await waitUntil(isLed, { what: "a leader", deadlineMs: 60_000 });
    return leader;
  }

  /** Starts a killed member again, at its former link address. */
  async restart(ordinal: number): Promise<void> {
    await this.grid.start(ordinal, ["--link-listen", this.grid.pod(ordinal).odgm.at("link")]);
  }

  /** Replaces member 2 with an empty one. Resolves when that has the whole state and votes. */
  async replaceMember(deadlineMs: number): Promise<void> {
    const { grid } = this;
    await grid.kill(2);
    grid.pods.splice(grid.pods.indexOf(grid.pod(2)), 1);
    const { admin } = await grid.start(2);
    const request = { collection: COLLECTION, ordinal: 2, identity: "identity-1" };
    this.#incarnations[2] = (await admin.format(request, options)).incarnation;
    await this.#rollOut();
    const hasReached = async (): Promise<boolean> =>
      (await this.shardOf(await this.leader()))?.raft?.reachedGeneration === this.#generation;
    await waitUntil(hasReached, { what: "the new member votes", deadlineMs });
  }

  /** Ends clients and processes, and removes their folders. */
  async close(): Promise<void> {
    for (const client of this.#clients) await client.close();
    this.grid.close();
    await clearAll();
  }

  async #rollOut(): Promise<void> {
    const { grid } = this;
    const members = grid.spec(1).members.toSorted((a, b) => a.ordinal - b.ordinal);
    for (const member of members) member.incarnation = this.#incarnations[member.ordinal] ?? "";
    const founders = [...this.#founders];
    const wanted = create(CollectionSpecSchema, {
      collection: COLLECTION,
      package: "shop",
      partitioning: "Explicit",
      shardType: "Raft",
      persistent: true,
      resolvedClassJson: "{}",
      options: this.#options,
      members,
      partitions: [{ partition: 0, members: members.map(({ id }) => id), founded: 1n, founders }],
    });
    this.#generation = await grid.rollOut(this.#generation, wanted);
  }
}
