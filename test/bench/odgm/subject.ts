// The grid under test: real members on loopback with mutual TLS, started from the same bundle as in
// the image. Their CPU time and memory are read from the kernel.
import { readFileSync, rmSync } from "node:fs";
import { basename, join } from "node:path";

import { build } from "esbuild";

import { RaftRole, ShardState } from "#api/gen/oaas-admin_pb.ts";
import { ENTRYPOINT, parseDockerfile } from "#hack/images/dockerfile.ts";
import { PROGRAM_OPTIONS } from "#hack/images/program.ts";
import { cpuSeconds, memoryMb } from "#test/bench/operator/proc.ts";
import { GATEWAY, Grid, options, type MemberPod } from "#test/conformance/odgm/support/members.ts";
import { waitUntil } from "#test/support/wait.ts";

/** Kinds of shards. */
export type ShardType = "Basic" | "Mst" | "Raft";

const ROOT = join(import.meta.dirname, "..", "..", "..");

/** The folder for the bundles of this run. Native packages can be resolved from it. */
const BUNDLES = join(ROOT, ".build", `bench-odgm-${process.pid}`);

/** Removes what {@link bundle} has made. */
export function removeBundles(): void {
  rmSync(BUNDLES, { recursive: true, force: true });
}

/** A workload that has an image, named by its folder below `workloads`. */
type Workload = "odgm" | "gateway" | "runner" | "sdk/samples/echo";

/**
 * Bundles a workload's program as for its image, and returns the path of its main file. `root` is
 * that of the repository, or of another commit.
 */
export async function bundle(workload: Workload, root = ROOT): Promise<string> {
  const outdir = join(BUNDLES, root === ROOT ? "" : basename(root), workload);
  await build({
    ...PROGRAM_OPTIONS,
    absWorkingDir: root,
    entryPoints: [join(root, "workloads", workload, "main.ts")],
    outdir,
    logLevel: "error",
  });
  return join(outdir, "main.mjs");
}

/** Returns the Node flags that the workload's image passes before the program. */
export function nodeArgs(workload: Workload, root = ROOT): readonly string[] {
  const path = join(root, "workloads", workload, "Dockerfile");
  const { entrypoint } = parseDockerfile(readFileSync(path, "utf8"), path);
  return entrypoint.slice(1, entrypoint.indexOf(ENTRYPOINT[1]));
}

/** A grid with one partition, which has one replica on each member. */
export class GridSubject {
  readonly #grid: Grid;
  readonly #isPlain: boolean;
  readonly shard: ShardType;

  private constructor(grid: Grid, shard: ShardType, isPlain: boolean) {
    this.#grid = grid;
    this.shard = shard;
    this.#isPlain = isPlain;
  }

  /**
   * Starts empty members and waits until they serve. `main` is the result of {@link bundle}.
   * `isPlain` turns off the mutual TLS that members use on a cluster.
   */
  static async start(
    main: string,
    shard: ShardType,
    replicas: number,
    isPlain = false,
  ): Promise<GridSubject> {
    const grid = await Grid.make({ main, nodeArgs: nodeArgs("odgm"), isPlain });
    for (let ordinal = 0; ordinal < replicas; ordinal += 1) await grid.start(ordinal);
    const incarnations = await grid.format();
    const members = grid.spec(1).members.map((member) => ({
      ...member,
      incarnation: incarnations[member.ordinal] ?? "",
    }));
    const partition = { partition: 0, members: members.map(({ id }) => id), founded: 1n };
    const founders = shard === "Raft" ? [...incarnations] : [];
    const spec = grid.spec(1, {
      members,
      shardType: shard,
      resolvedClassJson: JSON.stringify({ consistency: shard === "Mst" ? "None" : "Strong" }),
      partitions: [{ ...partition, founders }],
    });
    await grid.rollOut(0n, spec);
    const subject = new GridSubject(grid, shard, isPlain);
    await subject.whenReady();
    return subject;
  }

  get members(): readonly MemberPod[] {
    return this.#grid.pods;
  }

  /** Waits until every replica answers and, if the shard type has a leader, one of them leads. */
  async whenReady(): Promise<void> {
    const ready = async ({ admin }: MemberPod): Promise<boolean> =>
      (await admin.getStatus({}, options)).shards[0]?.state === ShardState.READY;
    const wait = { what: "every replica to serve", deadlineMs: 60_000, intervalMs: 20 };
    await waitUntil(async () => (await Promise.all(this.members.map(ready))).every(Boolean), wait);
    if (this.shard === "Raft") await this.leader();
  }

  /** The member that leads; waits until one does. */
  async leader(): Promise<MemberPod> {
    return waitUntil(
      async () => {
        for (const pod of this.members) {
          if (pod.odgm.child.exitCode !== null || pod.odgm.child.signalCode !== null) continue;
          const { shards } = await pod.admin.getStatus({}, options);
          if (shards[0]?.raft?.role === RaftRole.LEADER) return pod;
        }
        return undefined;
      },
      { what: "a leader", deadlineMs: 60_000, intervalMs: 20 },
    );
  }

  /**
   * Waits until the first member, the preferred leader, leads. It takes over seconds after startup,
   * and calls to the previous leader would be forwarded from then on.
   */
  async whenSettled(): Promise<void> {
    const wait = { what: "the first member to lead", deadlineMs: 60_000, intervalMs: 100 };
    await waitUntil(async () => (await this.leader()).ordinal === 0, wait);
  }

  /**
   * Returns the addresses to call: the leader for Raft, and every replica for other shard types.
   */
  async addresses(): Promise<readonly string[]> {
    if (this.shard === "Raft") return [(await this.leader()).odgm.at("grpc")];
    return this.members.map(({ odgm }) => odgm.at("grpc"));
  }

  /** The members' link addresses, and the arguments that a gateway needs to connect to them. */
  get gatewayAccess(): { readonly links: readonly string[]; readonly args: readonly string[] } {
    const members = this.#grid.spec(1).members;
    return {
      links: members.map(({ linkAddress }) => linkAddress),
      args: this.#isPlain ? ["--insecure"] : ["--tls-dir", this.#grid.tlsDir(GATEWAY)],
    };
  }

  /** CPU seconds of all members since they began. */
  cpuSeconds(): number {
    return this.members.reduce((sum, { odgm }) => sum + cpuSeconds(odgm.child.pid ?? 0), 0);
  }

  /** Resident memory of one member. */
  memoryMb(member: MemberPod): { readonly now: number; readonly peak: number } {
    return memoryMb(member.odgm.child.pid ?? 0);
  }

  async kill({ odgm }: MemberPod): Promise<void> {
    odgm.kill("SIGKILL");
    await odgm.ended;
  }

  /** Sends SIGTERM, and throws unless the member exits cleanly. */
  async stop({ odgm }: MemberPod): Promise<void> {
    odgm.kill("SIGTERM");
    const { code, log } = await odgm.ended;
    if (code !== 0) throw new Error(`odgm ended with ${String(code)}:\n${log}`);
  }

  /** Restarts a member on its previous ports. */
  async restart(member: MemberPod): Promise<void> {
    const { ports } = member.odgm;
    const at = (name: string, port: number): readonly string[] => [name, `127.0.0.1:${port}`];
    await this.#grid.start(member.ordinal, [
      ...at("--listen", ports.grpc),
      ...at("--link-listen", ports.link),
      ...at("--admin-listen", ports.admin),
    ]);
  }

  /** Ends all members. `clearAll` removes their folders at the end of the program. */
  async end(): Promise<void> {
    this.#grid.close();
    for (const { odgm } of this.members) odgm.kill("SIGKILL");
    await Promise.all(this.members.map(({ odgm }) => odgm.ended));
  }
}
