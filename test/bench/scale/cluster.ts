// Three members, a gateway and a runner as processes on loopback. This file also plays the
// operator.
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { mkdir, rm } from "node:fs/promises";
import { connect } from "node:net";

import type { MemberStatus } from "#api/gen/oaas-admin_pb.ts";
import type { BackupJob, JobCollection } from "#api/workload/oaas/programs/backup.ts";
import { BACKUP_JOB_ENV } from "#api/workload/oaas/programs/backup.ts";
import { CALL_FORMAT } from "#api/workload/oaas/calls/call-format.ts";
import { FUNCTION_ENV, renderFunctionEnv } from "#api/workload/oaas/programs/function.ts";
import { RUNNER_ENV } from "#api/workload/oaas/programs/runner.ts";
import { withMethods } from "#controllers/class-runtime/plan/methods.ts";
import { present } from "#controllers/objects/index.ts";
import { routedFunctions } from "#controllers/odgm-collection/plan/functions.ts";
import { tail } from "#hack/cluster/run.ts";
import { Expander, type Shape } from "#test/conformance/odgm/support/expansion.ts";
import { writeRoutesOf } from "#test/conformance/odgm/support/generation-routes.ts";
import { COLLECTION, GATEWAY, Grid, MEMBER } from "#test/conformance/odgm/support/members.ts";
import { launch, type Ended } from "#test/conformance/odgm/support/odgm-process.ts";
import { freePorts } from "#test/support/free-ports.ts";
import { waitUntil } from "#test/support/wait.ts";
import { GrpcFailure } from "#workloads/platform/index.ts";

import { hasPreferredLeaders } from "./elections.ts";
import { GatewayClient } from "./gateway-client.ts";
import type { Kept, KeptState } from "./kept.ts";
import { Probes, type Role } from "./probes.ts";
import type { CompiledClass, Program, Programs } from "./programs.ts";
import { BACKUP_NAME } from "./seed.ts";

/** The ordinals of the members. */
export const ORDINALS = [0, 1, 2] as const;
/** The listeners of a member whose ports `KeptState.ports` holds, in this order. */
export const LISTENERS = ["--listen", "--link-listen", "--admin-listen"] as const;

const CERTIFICATE_MS = 30 * 86_400_000;
const PASS_MS = 200;
const STATUS_CALL = { timeoutMs: 2_000 };

/** Options of the benchmark's cluster. */
export interface ClusterOptions {
  readonly programs: Programs;
  readonly kept: Kept;
  readonly state: KeptState;
  /** For members of an older release. Default: the newest format. */
  readonly callFormat?: number;
  /** The timeout of each wait. */
  readonly deadlineMs: number;
  /** Ends the run. It is called if a process ends by itself or a call fails for good. */
  readonly fail: (cause: unknown) => void;
}

interface Parts {
  readonly grid: Grid;
  readonly probes: Probes;
  readonly env: Readonly<Record<string, string>>;
  readonly gatewayPort: number;
  readonly runnerPort: number;
}

/** The processes that serve one kept class. */
export class Cluster {
  readonly grid: Grid;
  readonly probes: Probes;
  readonly gateway: GatewayClient;
  readonly fail: ClusterOptions["fail"];
  readonly #options: ClusterOptions;
  readonly #parts: Parts;
  /** The processes that must not end. `#kill` removes a process before it ends it. */
  readonly #serving = new Set<ChildProcess>();
  /** The class that the runner serves, and its revision. `deploy` replaces both. */
  #code: CompiledClass & { readonly revision: number };
  /** Set by `restartRunner`. */
  #runner: ChildProcess | undefined;

  private constructor(options: ClusterOptions, parts: Parts) {
    this.#options = options;
    this.#parts = parts;
    this.#code = { ...options.programs.compiled, revision: 1 };
    this.grid = parts.grid;
    this.probes = parts.probes;
    this.gateway = new GatewayClient(parts.gatewayPort);
    this.fail = options.fail;
  }

  /** Starts all processes on the kept stores, which may be empty. */
  static async start(options: ClusterOptions): Promise<Cluster> {
    const probes = new Probes();
    const env = await probes.listen();
    const grid = await Grid.make({ ...options.programs.odgm, env }, CERTIFICATE_MS);
    const [gatewayPort = 0, runnerPort = 0] = await freePorts(2);
    const cluster = new Cluster(options, { grid, probes, env, gatewayPort, runnerPort });
    await cluster.startMembers(ORDINALS);
    await cluster.settle();
    await cluster.#startServing();
    await cluster.awaitPreferredLeaders();
    return cluster;
  }

  async startMembers(ordinals: readonly number[]): Promise<void> {
    const { kept, state } = this.#options;
    const start = async (ordinal: number): Promise<void> => {
      const ports = state.ports.slice(ordinal * LISTENERS.length);
      const args = LISTENERS.flatMap((flag, at) => [flag, `127.0.0.1:${ports[at] ?? 0}`]);
      const folder = kept.at(`member-${ordinal}`);
      await mkdir(folder, { recursive: true });
      this.#supervise(`member ${ordinal}`, (await this.grid.start(ordinal, args, folder)).odgm);
    };
    await Promise.all(ordinals.map(start));
    this.grid.pods.sort((one, two) => one.ordinal - two.ordinal);
  }

  /** Ends the members with SIGKILL. */
  async killMembers(ordinals: readonly number[]): Promise<void> {
    await this.#kill(ordinals.map((ordinal) => this.grid.pod(ordinal).odgm.child));
  }

  /** Ends the runner with SIGKILL if there is one, starts another, and waits until it listens. */
  async restartRunner(): Promise<void> {
    if (this.#runner !== undefined) await this.#kill([this.#runner]);
    const { runnerPort: port, gatewayPort } = this.#parts;
    const odgmService = this.grid.pod(0).odgm.at("grpc");
    const env = {
      ...renderFunctionEnv({ host: "127.0.0.1", port, odgmService, class: COLLECTION }),
      [RUNNER_ENV.gateway]: `127.0.0.1:${gatewayPort}`,
      [FUNCTION_ENV.revision]: String(this.#code.revision),
    };
    const args = ["serve", this.#code.folder];
    const runner = this.#launch("runner", this.#options.programs.runner, args, env);
    this.#runner = runner.child;
    this.#supervise("runner", runner);
    await this.until("the runner to listen", () => accepts(port));
  }

  /** Replaces the code of the class, and gives the members its revision. */
  async deploy(compiled: CompiledClass): Promise<void> {
    this.#code = { ...compiled, revision: this.#code.revision + 1 };
    await this.restartRunner();
    await this.settle();
  }

  /** Deletes the store of a member that was killed. */
  async eraseMember(ordinal: number): Promise<void> {
    await rm(this.grid.pod(ordinal).dataDir, { recursive: true });
  }

  /**
   * Formats empty stores, and runs the operator's plan until the class has the layout of the state
   * and every replica has caught up.
   */
  async settle(): Promise<void> {
    const routes = this.#options.kept.at("routes.json");
    const incarnations = await this.until("the stores", () => this.grid.format());
    const shape = this.#shape();
    /** The generation that has these stores and this runner, once the gateway was given it. */
    let routed: bigint | undefined;
    const expander = new Expander(this.grid, incarnations, {
      shape,
      onGeneration: async (spec) => {
        await writeRoutesOf(routes, spec);
        routed = spec.generation;
      },
    });
    expander.start(PASS_MS);
    const isSettled = (): boolean => expander.isDone && expander.committed?.generation === routed;
    await this.until("every replica to catch up", isSettled).finally(() => expander.stop());
  }

  /** Waits until no transfer of leadership is pending. */
  async awaitPreferredLeaders(): Promise<void> {
    await this.until("the preferred leaders", async () =>
      hasPreferredLeaders(await this.statuses()),
    );
  }

  /** The status of each member that answers. */
  async statuses(): Promise<readonly MemberStatus[]> {
    const asked = this.grid.pods.map(({ admin }) =>
      admin.getStatus({}, STATUS_CALL).catch((cause: unknown) => {
        if (cause instanceof GrpcFailure) return [];
        throw cause;
      }),
    );
    return (await Promise.all(asked)).flat();
  }

  /** The collection as a backup or restore addresses it. */
  get collection(): JobCollection {
    const members = this.grid.pods.map(({ odgm }) => odgm.at("link"));
    const tls = { folder: this.grid.tlsDir(MEMBER), identity: MEMBER };
    return { name: BACKUP_NAME, collection: COLLECTION, members, tls };
  }

  /** Runs a backup or restore in a process of its own. Throws with its log if it fails. */
  async runJob(job: BackupJob): Promise<void> {
    const env = { [BACKUP_JOB_ENV]: JSON.stringify(job) };
    const { code, log } = await this.#launch("job", this.#options.programs.odgm, ["job"], env)
      .ended;
    if (code !== 0) throw new Error(`the ${job.kind} failed:\n${tail(log)}`);
  }

  /** Runs the command line, whose memory counts as that of a job. Throws if it fails. */
  async runOaas(args: readonly string[]): Promise<void> {
    const { code, log } = await this.#launch("job", this.#options.programs.oaas, args, {}).ended;
    if (code !== 0) throw new Error(`oaas ${args.join(" ")} failed:\n${tail(log)}`);
  }

  /** Polls the condition; see `waitUntil`. */
  until<T>(what: string, condition: () => T | Promise<T>) {
    const { deadlineMs } = this.#options;
    return waitUntil(condition, { what, deadlineMs, intervalMs: PASS_MS });
  }

  /** The last lines that each member has logged. */
  logs(): string {
    const logs = this.grid.pods.map(
      ({ ordinal, odgm }) => `member ${ordinal}:\n${tail(odgm.log())}`,
    );
    return [...logs, `last refusal: ${this.gateway.lastRefusal}`].join("\n");
  }

  /** Ends all processes. The stores stay. */
  async close(): Promise<void> {
    await this.gateway.close();
    this.grid.close();
    await this.#kill([...this.#serving]);
    this.probes.close();
  }

  /** Starts gateway and runner, and waits until both listen. */
  async #startServing(): Promise<void> {
    const { programs, kept } = this.#options;
    const gateway = `127.0.0.1:${this.#parts.gatewayPort}`;
    const flags = [
      ...["--listen", gateway, "--health-listen", "127.0.0.1:0"],
      ...["--tls-dir", this.grid.tlsDir(GATEWAY), "--routes", kept.at("routes.json")],
    ];
    this.#supervise("gateway", this.#launch("gateway", programs.gateway, flags, {}));
    await this.restartRunner();
    await this.until("the gateway to listen", () => accepts(this.#parts.gatewayPort));
  }

  #shape(): Shape {
    const { shardType, partitions } = this.#options.state.layout;
    const url = `http://127.0.0.1:${this.#parts.runnerPort}`;
    const { methods, indexes = [] } = this.#code.report;
    const codeRevision = String(this.#code.revision);
    const routes = methods.map(({ name, durable = false, workflow = false, timeoutMs }) => {
      return present({ name, url, method: true, durable, workflow, timeoutMs, codeRevision });
    });
    const resolvedClass = { functions: withMethods([], "code", methods) };
    return {
      shardType,
      partitions,
      replicas: shardType === "Raft" ? ORDINALS.length : 1,
      callFormat: this.#options.callFormat ?? CALL_FORMAT,
      resolvedClassJson: JSON.stringify({ consistency: "Strong", indexes }),
      options: {},
      functions: routedFunctions({ collection: COLLECTION, routes, resolvedClass }),
    };
  }

  #launch(role: Role, program: Program, args: readonly string[], env: Parts["env"]) {
    const launched = launch({ ...program, args, env: { ...this.#parts.env, ...env } });
    this.probes.watch(launched.child.pid ?? 0, role);
    return launched;
  }

  #supervise(name: string, { child, ended }: { child: ChildProcess; ended: Promise<Ended> }): void {
    this.#serving.add(child);
    ended.then(({ code, signal, log }) => {
      if (!this.#serving.delete(child)) return;
      this.fail(new Error(`${name} ended with ${String(code ?? signal)}:\n${tail(log)}`));
    }, this.fail);
  }

  async #kill(children: readonly ChildProcess[]): Promise<void> {
    const ends = children.map((child) => once(child, "close"));
    for (const child of children) {
      this.#serving.delete(child);
      child.kill("SIGKILL");
    }
    await Promise.all(ends);
  }
}

/** Throws if the connection is refused. */
async function accepts(port: number): Promise<true> {
  const socket = connect(port, "127.0.0.1");
  await once(socket, "connect").finally(() => socket.destroy());
  return true;
}
