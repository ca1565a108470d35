// The course of a seed with a bad call. Healthy calls surround each of its runs, and time skips its
// pauses until it is given up.
import { OprcFunction, ResponseStatus } from "#api/gen/oprc-invoke_pb.ts";
import { IDEMPOTENCY_HEADER, PREFER_HEADER } from "#workloads/core/grid/call-metadata/index.ts";
import { createGrpcClient, GrpcFailure } from "#workloads/platform/grpc/index.ts";

import { crashViolationsOf, lossesMaxOf, SENDER } from "../check/crashes.ts";
import { machine } from "../machine/globals.ts";
import { BAD, crashClassOf, type Task } from "../program/crash-class.ts";
import { WAYS, type CrashPlan, type Way } from "../program/crash-plan.ts";
import type { History } from "../program/history.ts";
import type { Stage } from "../program/interpreter.ts";
import { addressOf } from "../program/plan.ts";
import { Client } from "./client.ts";
import { Cluster } from "./cluster.ts";
import { GATEWAY } from "./layout.ts";
import { loggerOf } from "./pod.ts";
import { eventually, orFailure } from "./polling.ts";
import type { Versions } from "./product.ts";
import { LINE, Supervisor } from "./supervisor.ts";

/** Longer than the first two pauses of a marked call. */
const SKIP_MS = 125_000;
const ROUNDS_MAX = 30;
/** The rounds that have new healthy calls. */
const BUSY_ROUNDS = 3;
const HOPS: Partial<Record<Way, Task["hops"]>> = {
  send: ["send"],
  alarm: ["alarm"],
  nested: ["relay", "invoke"],
};

/** Directs one seed, and notes its violations in the history. */
export class CrashDirector {
  readonly #plan: CrashPlan;
  readonly #history: History;
  readonly #cluster: Cluster;
  readonly #client: Client;
  readonly #supervisor: Supervisor;
  readonly #functions = createGrpcClient(OprcFunction, { address: GATEWAY });
  readonly #tasks: Task[] = [];
  /** The number of tasks whose client has no final answer yet. */
  #unanswered = 0;

  constructor(versions: Versions, plan: CrashPlan, history: History, showsLogs: boolean) {
    this.#plan = plan;
    this.#history = history;
    this.#supervisor = new Supervisor(plan, history);
    const stage: Stage = {
      kernel: machine().kernel,
      history,
      calls: new Map(),
      reached: new Map(),
      onRun: () => undefined,
      classOf: (product) => crashClassOf(product, history, () => this.#harm()),
      watch: (product, handlers) => this.#supervisor.watch(product, handlers),
    };
    const log = loggerOf(showsLogs ? (line) => history.note(line) : undefined);
    this.#cluster = new Cluster(versions, plan, stage, log);
    this.#client = new Client(history);
  }

  /** Makes the calls, waits for their ends, and checks what is stored. */
  async direct(): Promise<void> {
    const history = this.#history;
    await this.#cluster.ready();
    this.#start(this.#plan.badWay);
    for (let round = 0; round < ROUNDS_MAX && !this.#isHopeless; round += 1) {
      if (round > 0) await this.#skip();
      const share = round === 0 ? 0.7 : 0.25;
      const ways = round < BUSY_ROUNDS ? ([...WAYS, "send", "durable"] as const) : [];
      for (const way of ways) if (Math.random() < share) this.#start(way);
      await this.#rest();
      if (round === 0 && this.#plan.failsOver) await this.#failOver();
      if (await this.#hasEnded()) break;
      await this.#rest();
    }
    history.listed = await eventually("the calls", () => this.#client.listed());
    for (const object of new Set([SENDER, ...this.#tasks.map((task) => task.object)])) {
      history.objects[object] = await eventually("an object", () => this.#client.stored(object));
    }
    const seen = { tasks: this.#tasks, losses: this.#supervisor.losses, line: LINE };
    history.problems.push(...crashViolationsOf(this.#plan, history, seen));
  }

  get #isHopeless(): boolean {
    return this.#supervisor.losses > lossesMaxOf(this.#plan);
  }

  async #hasEnded(): Promise<boolean> {
    if (this.#unanswered > 0) return false;
    return (await eventually("the calls", () => this.#client.pending())).length === 0;
  }

  #harm(): Promise<never> {
    this.#history.faults.push({ kind: "bad-call", object: 0, startMs: performance.now() });
    return this.#supervisor.harm(this.#cluster.of(0).runners);
  }

  async #failOver(): Promise<void> {
    const { members } = this.#cluster.of(0);
    const member = members[Math.floor(Math.random() * members.length)];
    this.#history.note(`FAULT kill-member ${member?.process.name}`);
    member?.kill();
    member?.start();
    await this.#rest();
  }

  /** Skips while no request is on its way, because a trial that takes minutes is no evidence. */
  async #skip(): Promise<void> {
    const { kernel } = machine();
    while (kernel.quietAtMs >= kernel.nowMs && !this.#isHopeless) {
      await kernel.sleep(1);
      if (!this.#supervisor.isIdle) await this.#rest();
    }
    kernel.skip(SKIP_MS);
  }

  /** Waits until the runners have been idle for a while, so that a skip times out no method. */
  async #rest(): Promise<void> {
    for (let idle = 0; idle < 6 && !this.#isHopeless;) {
      await machine().kernel.sleep(100);
      idle = this.#supervisor.isIdle ? idle + 1 : 0;
    }
  }

  #start(way: Way): void {
    const { kernel } = machine();
    const id = this.#tasks.length;
    // An alarm would replace another of its object, and a durable call holds its object.
    const isAlone = way === "alarm" || (way === "durable" && id === BAD);
    const shared = way === "durable" ? 4 : 2 * Math.floor(kernel.between(0, 2));
    const object = isAlone ? 10 + 2 * id : shared;
    const ms = Math.round(kernel.between(20, 300));
    const task = { id, path: String(id), way, object, ms, hops: HOPS[way] ?? [] };
    this.#tasks.push(task);
    this.#unanswered += 1;
    this.#call(task).then(() => (this.#unanswered -= 1), kernel.onCrash);
  }

  /** Repeats the call under its key until it has an answer. A bad one is repeated until refused. */
  async #call(task: Task): Promise<void> {
    const { kernel } = machine();
    const { id, way } = task;
    const isDurable = way === "durable" || way === "flow";
    // The caller of a nested task is in either class.
    const first = way === "send" ? SENDER : way === "nested" ? 100 + id : task.object;
    const request = {
      ...addressOf(first),
      fnId: isDurable ? way : "ordinary",
      options: { "content-type": "application/json" },
      payload: Buffer.from(JSON.stringify(task)),
    };
    const later = isDurable || way === "queued" ? { [PREFER_HEADER]: "respond-async" } : {};
    const options = { timeoutMs: 30_000, headers: { ...later, [IDEMPOTENCY_HEADER]: `k${id}` } };
    for (;;) {
      await kernel.sleep(kernel.between(100, 400));
      const answer = await orFailure(this.#functions.invokeObj(request, options));
      if (!(answer instanceof GrpcFailure)) {
        if (answer.status !== ResponseStatus.OKAY)
          this.#history.problems.push(`spared: ${id} failed`);
        return;
      }
      this.#history.note(`client ${id}: ${answer.code} ${answer.message}`);
      if (answer.code !== "CALL_CRASHED") continue;
      if (id === BAD && answer.details.crash?.isHeldBack === true) return;
      if (id !== BAD && this.#plan.trailers !== "wrong") {
        this.#history.problems.push(`spared: ${id} got ${answer.message}`);
      }
    }
  }
}
