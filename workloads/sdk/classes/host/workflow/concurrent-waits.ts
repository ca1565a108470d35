// The waits of a workflow of call format 3. A wait, and a child that its target has stored, is an
// open task that rests until waker.ts wakes it, so it combines with steps like any promise.
import { endMarkOf, INTERRUPT_FUNCTION, startMarkOf } from "#api/workload/oaas/calls/marks.ts";
import type { WorkflowTerms } from "#api/workload/oaas/calls/workflows.ts";

import { Later } from "../../api/deferred-effects.ts";
import { ObjectRef } from "../../api/object-ref.ts";
import { Interrupted } from "../../errors.ts";
import { messageOf } from "../error-codec.ts";
import type { MethodCall } from "../method-call.ts";
import { shielded, type Run } from "../run.ts";
import type { Steps } from "../steps/steps.ts";
import { stopNameOf, type Task, type TaskNames } from "../steps/task.ts";
import { watchCombinators } from "./combinators.ts";
import { Inbox } from "./inbox.ts";
import { Interruption, type OpenRequest } from "./interruption.ts";
import type { Rest } from "./rests.ts";
import { watchingStored } from "./stored-calls.ts";
import { PATIENCE_MS, Suspended, type Wait, type WaitRules } from "./wait-rules.ts";
import { Waker, type Turn } from "./waker.ts";

const STARTED = { kind: "started", note: "", json: "null" } as const;

interface Request extends OpenRequest {
  readonly wait: Wait | undefined;
  /** Of a nested call: resolves when its target has stored it, or it has settled. */
  readonly known: PromiseWithResolvers<void> | undefined;
  /** Set when the method itself interrupts this child. */
  isStopped?: true;
}

/** The waits and children of one attempt. */
export class ConcurrentWaits implements WaitRules {
  readonly interruption: Interruption;
  readonly #ctx: MethodCall;
  readonly #run: Run;
  readonly #steps: Steps;
  readonly #inbox: Inbox;
  readonly #waker: Waker;
  readonly #mustAsk: boolean;
  /** The requests by the promise that the method has, and by `site`, which a paired task keeps. */
  readonly #requests = new Map<unknown, Request>();
  /** Set by `request` until `ask` gets its task, which happens synchronously. */
  #onAsk: ((task: Task, isNew: boolean) => void) | undefined;
  /** The number of outcomes that the method has got. */
  #epoch = 0;
  /**
   * Set when a task throws, and reset by the next wait. Meanwhile a step or call may be a
   * compensation, which an interruption must not refuse.
   */
  #hasFailed = false;
  /** The value of `#epoch` at the latest outcome of a top-level task. */
  #topEpoch = -1;
  /** Whether another top-level task has ended while the latest one was open, and may have won. */
  #wasOvertaken = false;
  /** Whether the latest outcome was that of a step or call. */
  #isAfterEffect = false;
  /**
   * A lone wait that follows the winner of a race. It begins when the losing steps have ended, so
   * that the code after it cannot overtake them. A request that is made together with it unsets it,
   * and so does a combinator that takes its promise.
   */
  #afterRace: Request | undefined;
  /** Set by the first step or call of a later attempt. */
  #caughtUp: Promise<void> | undefined;

  constructor(ctx: MethodCall, run: Run, steps: Steps, news: NonNullable<WorkflowTerms["news"]>) {
    const inbox = (this.#inbox = new Inbox(ctx, steps, news));
    const interruption = (this.interruption = new Interruption(steps.journal, inbox));
    const { patienceMs = PATIENCE_MS } = ctx.world;
    this.#ctx = ctx;
    this.#run = run;
    this.#steps = steps;
    this.#mustAsk = news.mustAsk;
    this.#waker = new Waker({ run, steps, inbox, interruption, patienceMs, mustAsk: news.mustAsk });
  }

  get resting(): number {
    return this.#waker.size;
  }

  request<T>(start: () => Promise<T>, wait?: Wait): Promise<T> {
    let request: Request | undefined;
    this.#onAsk = (task, isNew) => (request = this.#open(task, isNew, wait));
    const started = start();
    this.#onAsk = undefined;
    const asked = request;
    if (asked === undefined) return shielded(started);
    started.then(
      () => this.#close(asked, false),
      () => this.#close(asked, true),
    );
    const result = shielded(started);
    if (asked.known !== undefined) {
      this.#requests.set(result, asked);
      // The method may await a child long after it has failed. The failure is in its records.
      result.catch(() => undefined);
    }
    return result;
  }

  wait(wait: Wait): Promise<unknown> {
    const { name: slot, label, kind: role } = wait;
    const effect = (): Promise<null> => Promise.resolve(null);
    return this.request(() => this.#steps.perform({ slot, label, role, effect }), wait);
  }

  /** Returns the promise that the method gets for this wait. */
  promiseOf<T>(name: string, wait: Promise<T>): Promise<T> {
    if (this.#afterRace?.slot !== name) return wait;
    return watchCombinators(wait, () => (this.#afterRace = undefined));
  }

  /** Interrupts the child of this promise; undefined if it is not that of a nested call. */
  interrupt(child: unknown): Promise<unknown> | undefined {
    const request = this.#requests.get(child);
    if (request === undefined) return undefined;
    request.isStopped = true;
    const { slot, callee } = request.task;
    const title = `interruption of ${callee?.method} on ${callee?.target}`;
    const effect = async (): Promise<null> => {
      await request.known?.promise;
      await request.tell?.();
      return null;
    };
    const own = this.#steps.nextSlot(["interrupt", slot]);
    return this.#steps.perform({ slot: own, label: `the ${title}`, title, effect });
  }

  ask(task: Task, isNew: boolean): void {
    this.#onAsk?.(task, isNew);
    this.#onAsk = undefined;
  }

  settled(): void {
    this.#waker.changed();
  }

  /** The method's timer pauses during a step or call, which has a time limit of its own. */
  async perform(task: Task, effect: () => Promise<unknown>, names: TaskNames): Promise<unknown> {
    const request = this.#requests.get(task.site);
    const resume = request?.wait === undefined ? this.#run.pause() : undefined;
    try {
      if (request && this.interruption.hits(request.slot)) throw new Interrupted();
      if (request?.wait !== undefined) return await this.#wait(task, request.wait);
      if (request?.known !== undefined) return await this.#call(request, effect, names);
      if (this.#ctx.call.durable?.attempt !== 1) await this.#catchUp();
      return await effect();
    } catch (cause: unknown) {
      if (cause instanceof Interrupted && request !== undefined) await this.#stopBranch(request);
      throw cause;
    } finally {
      resume?.();
    }
  }

  /**
   * Stops waiting, because the method has ended. Before a retry, new waits get their deadlines, or
   * else every attempt would begin them anew.
   */
  async end(isRetried: boolean): Promise<void> {
    const { abandonment, signal } = this.#run;
    const isKept = isRetried && !signal.aborted && !(abandonment?.error instanceof Suspended);
    const suspension = isKept ? this.#waker.suspension : undefined;
    this.#waker.release();
    if (suspension?.open?.starts[0] === undefined) return;
    const { world, ref } = this.#ctx;
    this.#inbox.stop();
    await this.#inbox.listen(suspension).catch((cause: unknown) => {
      world.log("warn", `the next attempt begins the waits anew: ${messageOf(cause)}`, ref);
      this.#inbox.stop();
    });
    this.#waker.changed();
  }

  close(): void {
    this.#waker.close();
  }

  #open(task: Task, isNew: boolean, wait: Wait | undefined): Request {
    const { slot, parent, callee } = task;
    const isWait = wait !== undefined;
    if (isWait) this.#hasFailed = false;
    const isPending = this.interruption.pendingSinceMs !== undefined;
    const wasStopped = isPending && this.#steps.journal.get(stopNameOf(slot)) !== undefined;
    const isRefused = wasStopped || (isPending && isNew && !parent && !this.#hasFailed);
    const known = callee && Promise.withResolvers<void>();
    const isSpared = this.#hasFailed && task.role === "step";
    const epoch = (parent && this.interruption.requests.get(parent.root)?.epoch) ?? this.#epoch;
    const request = { task, slot, wait, isWait, epoch, isRefused, isSpared, known };
    if (this.#afterRace?.epoch === this.#epoch && parent === undefined) this.#afterRace = undefined;
    else if (isWait && this.#hasOnlyLosers) this.#afterRace = request;
    const { requests, isForked } = this.interruption;
    const isBesideOlder = () => [...requests.values()].some((one) => one.epoch < this.#epoch);
    this.interruption.isForked = (isForked || this.#wasOvertaken) && isBesideOlder();
    this.#requests.set(task.site, request);
    this.interruption.requests.set(slot, request);
    this.#waker.progress(isWait);
    return request;
  }

  get #hasOnlyLosers(): boolean {
    const open = [...this.interruption.requests.values()];
    const isLoser = ({ isWait, epoch }: OpenRequest): boolean => !isWait && epoch < this.#epoch;
    return this.#isAfterEffect && open.length > 0 && open.every(isLoser);
  }

  #close({ slot, known, task, isWait, epoch }: Request, hasFailed: boolean): void {
    known?.resolve();
    this.interruption.requests.delete(slot);
    if (task.parent === undefined) this.#wasOvertaken = epoch <= this.#topEpoch;
    if (task.parent === undefined) this.#topEpoch = this.#epoch;
    this.#epoch += 1;
    this.#isAfterEffect = !isWait;
    this.#hasFailed ||= hasFailed && task.parent === undefined;
    this.#waker.progress(false);
  }

  /** Resolves when this task may throw `Interrupted`, which ends a pending interruption. */
  async #stopBranch(request: Request): Promise<void> {
    const { interruption } = this;
    const { task, slot, isStopped } = request;
    if (interruption.isForked && interruption.pendingSinceMs !== undefined && !task.parent) {
      request.isRefused = true;
      // The workflow may suspend, and the task must not run when it resumes.
      const { journal } = this.#steps;
      if (!journal.get(stopNameOf(slot))) await journal.add(stopNameOf(slot), task.label, STARTED);
      (await this.#waker.rest({ task })).end();
    }
    if (isStopped !== true || interruption.reaches(slot)) await interruption.decide();
  }

  /** A task that runs again must not win a race against an event that came before. */
  async #catchUp(): Promise<void> {
    if (this.#steps.replay.now.isBehind) return;
    await (this.#caughtUp ??= this.#waker.catchUp());
    this.#run.assertAlive(true);
  }

  async #wait(task: Task, { kind, name, atMs, afterMs, check }: Wait): Promise<unknown> {
    const isHeld = (): boolean =>
      this.#afterRace?.slot === name && !this.#inbox.mark(startMarkOf(name));
    // While the replay is behind, it holds the other tasks until this wait rests.
    if (isHeld() && !this.#steps.replay.now.isBehind) await this.#waker.awaitRunning(isHeld);
    const rest: Rest = { task, start: { kind, name, atMs, afterMs, isPolled: false }, check };
    const turn = await this.#waker.rest(rest);
    await turn.begun;
    turn.end();
    if (this.interruption.hits(task.slot)) throw new Interrupted();
    const { outcome = { value: null } } = rest;
    if ("error" in outcome) throw outcome.error;
    return outcome.value;
  }

  /** Makes a nested call. Once its target has stored it, it is repeated only when it is due. */
  async #call<T>(request: Request, effect: () => Promise<T>, names: TaskNames): Promise<T> {
    const { name, key } = names;
    const inbox = this.#inbox;
    let turn: Turn | undefined;
    let position = 0;
    const rest = async (isPolled: boolean, mustAsk: boolean): Promise<void> => {
      turn?.end();
      request.tell ??= this.#teller(request.task, names);
      request.known?.resolve();
      // While the interruption is pending, the waker passes it on.
      const isDecided = this.interruption.pendingSinceMs === undefined;
      if (isDecided && this.interruption.reaches(request.slot) && !inbox.mark(endMarkOf(key)))
        await request.tell();
      const start = { kind: "call" as const, name, atMs: 0, afterMs: 0, isPolled };
      const child = { key, position, askedAtMs: mustAsk ? undefined : inbox.news.nowMs };
      turn = await this.#waker.rest({ task: request.task, start, child });
      position = inbox.mark(endMarkOf(key))?.position ?? 0;
    };
    const mark = inbox.mark(startMarkOf(name)) ?? inbox.mark(endMarkOf(key));
    if (mark !== undefined) await rest(mark.isPolled, mark.isPolled || this.#mustAsk);
    else if (this.#ctx.call.durable?.attempt !== 1) await this.#catchUp();
    try {
      const result = await watchingStored((announces) => rest(!announces, false), effect);
      request.tell = undefined;
      return result;
    } finally {
      await turn?.begun;
      turn?.end();
    }
  }

  /** Returns the function that sends a child its interruption, once in all attempts. */
  #teller({ callee, label }: Task, { name, key }: TaskNames): () => Promise<void> {
    const { journal } = this.#steps;
    const send = async (): Promise<void> => {
      const sent = `${name}.interrupted`;
      if (journal.get(sent) !== undefined) return;
      const later = new Later(this.#ctx.ref, this.#ctx.world);
      later.send(ObjectRef.parse(callee?.target ?? ""), INTERRUPT_FUNCTION, { key }, undefined);
      await journal.add(sent, label, STARTED, later.calls[0]);
    };
    let sending: Promise<void> | undefined;
    return () => (sending ??= send());
  }
}
