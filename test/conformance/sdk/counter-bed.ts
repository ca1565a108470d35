// A counter class in a real runner, with real members. Calls of other classes go to a mock.
import { join } from "node:path";

import { assert } from "#api/base/index.ts";
import { OprcFunction, ResponseStatus } from "#api/gen/oprc-invoke_pb.ts";
import { FUNCTION_ENV, renderFunctionEnv } from "#api/workload/oaas/programs/function.ts";
import { RUNNER_ENV } from "#api/workload/oaas/programs/runner.ts";
import { childrenOf } from "#test/support/child-processes.ts";
import { freePort } from "#test/support/free-ports.ts";
import { waitUntil } from "#test/support/wait.ts";
import type { GrpcClient } from "#workloads/platform/index.ts";
import { createGrpcClient, GrpcFailure, silentLogger } from "#workloads/platform/index.ts";
import { checkSource } from "#workloads/runner/check.ts";
import { serveFunctions, type FunctionServer } from "#workloads/sdk/index.ts";

import { startProgram, type Program } from "../gateway/support/process.ts";
import { BackupBed, type BedShape } from "../odgm/support/backup-bed.ts";
import { COLLECTION, type MemberProgram } from "../odgm/support/members.ts";
import { scratch } from "../odgm/support/odgm-process.ts";

/** The class. Most methods log `ran METHOD ID COUNT`. `more` is added to its module. */
export function counterSource(more = ""): string {
  return `import { method, OaaSError, OaaSObject } from "oaas";

export default class Counter extends OaaSObject {
  count = 0;
  text = "";

  ran(name: string) {
    console.error(["ran", name, this.ref.id, this.count].join(" "));
    return this.count;
  }

  @method() add() { this.count += 1; return this.ran("add"); }
  @method() addHalf() { this.count += 0.5; return this.ran("addHalf"); }
  @method() peek() { return this.ran("peek"); }
  @method() refuse() { throw new OaaSError("at " + this.ran("refuse")); }
  @method({ readonly: true }) read() { return this.count; }
  @method({ readonly: true }) note() { this.ran("note"); }
  @method() fill(length: number) { return (this.text += "x".repeat(length)).length; }
  @method() async tell() {
    const told = this.object("other.Class/0/o").invoke("hear", this.ran("tell"));
    return await told.then(() => "told", () => "caught");
  }
  @method() async addAndTell() { this.count += 1; return await this.tell(); }
}
${more}`;
}

/** The version that the runner names in its answers. */
export const REVISION = "5d8f7c9b6";

const WRITERS = ["add", "addHalf", "peek", "refuse", "fill", "tell", "addAndTell"];
const PATIENT = { deadlineMs: 60_000, intervalMs: 10 };

/** A member whose commits {@link CounterBed.holdCommits} can hold. */
export const HOLDING: MemberProgram = {
  nodeArgs: ["--import", join(import.meta.dirname, "sync-faults.ts")],
};

/** The programs, and a client of one member. */
export class CounterBed {
  readonly members: BackupBed;
  /** The payloads of the calls that have reached the mock. */
  readonly heard: string[] = [];
  /** The reason of each call that has ended as "failed". */
  readonly reasons: string[] = [];
  /** The mock waits for this callback before it answers. */
  onHear: () => Promise<void> = () => Promise.resolve();
  readonly #port: number;
  #runner: Program | undefined;
  #mock: FunctionServer | undefined;
  /** The member that the client and the runner use. */
  #ordinal = 0;
  #client: GrpcClient<typeof OprcFunction>;

  private constructor(members: BackupBed, port: number) {
    this.members = members;
    this.#port = port;
    this.#client = createGrpcClient(OprcFunction, { address: this.#member.at("grpc") });
  }

  /** Starts the members; by default one, with a Basic partition. `durable` names more methods. */
  static async start(
    program: MemberProgram,
    shape?: Partial<BedShape>,
    durable: readonly string[] = [],
  ): Promise<CounterBed> {
    const port = await freePort();
    const url = `http://127.0.0.1:${port}`;
    const writers = WRITERS.map((name) => ({ name, url, concurrency: "Exclusive" }));
    const readers = ["read", "note"].map((name) => ({ name, url, immutable: true }));
    const durables = durable.map((name) => ({
      name,
      url,
      concurrency: "Exclusive",
      durable: true,
    }));
    const functions = [...writers, ...readers, ...durables];
    const basic = { shardType: "Basic", members: 1, partitions: 1, functions } as const;
    return new CounterBed(await BackupBed.start({ ...basic, ...shape }, program), port);
  }

  get #member() {
    return this.members.grid.pod(this.#ordinal).odgm;
  }

  /** Uses this member from now on. Call before `serve`. */
  use(ordinal: number): void {
    this.#ordinal = ordinal;
    this.#client.close();
    this.#client = createGrpcClient(OprcFunction, { address: this.#member.at("grpc") });
  }

  /** Starts a runner in place of the running one. `main`: that of another release. */
  async serve(source: string, main?: string): Promise<void> {
    const hear = async ({ payload }: { readonly payload: Uint8Array }) => {
      this.heard.push(Buffer.from(payload).toString());
      await this.onHear();
      return {};
    };
    this.#mock ??= await serveFunctions(
      { hear },
      { host: "127.0.0.1", port: 0, log: silentLogger },
    );
    const folder = scratch();
    await checkSource(source, "counter.ts", join(folder, "class.mjs"));
    await this.#runner?.stop();
    const config = { port: this.#port, odgmService: this.#member.at("grpc"), class: COLLECTION };
    const gateway = `127.0.0.1:${this.#mock.port}`;
    const env = {
      ...renderFunctionEnv(config),
      [RUNNER_ENV.gateway]: gateway,
      [FUNCTION_ENV.revision]: REVISION,
    };
    const args = ["serve", folder];
    this.#runner = await startProgram("runner", args, "functions are served", env, main);
  }

  /** The payload of the answer, after its status unless that is OKAY; or "failed". */
  async call(
    objectId: string,
    fnId: string,
    argument = "",
    key?: string,
    signal?: AbortSignal,
  ): Promise<string> {
    const request = { clsId: COLLECTION, fnId, objectId, payload: Buffer.from(argument) };
    const headers = key === undefined ? {} : { "idempotency-key": key };
    try {
      const answer = await this.#client.invokeObj(request, {
        timeoutMs: 30_000,
        headers,
        ...(signal && { signal }),
      });
      const text = Buffer.from(answer.payload ?? []).toString();
      return answer.status === ResponseStatus.OKAY ? text : `status ${answer.status}: ${text}`;
    } catch (cause: unknown) {
      if (!(cause instanceof GrpcFailure)) throw cause;
      this.reasons.push(cause.code);
      return "failed";
    }
  }

  /** Waits until the member serves. The answers also tell it that the function is a runner. */
  async ready(): Promise<void> {
    const isServed = async () => (await this.call("warm", "peek")) === "0";
    await waitUntil(isServed, { what: "a call to succeed", ...PATIENT });
  }

  /** The lines of the runner's log that contain this text. */
  logged(text: string): readonly string[] {
    return this.#runner?.lines.filter((line) => line.includes(text)) ?? [];
  }

  async logs(text: string): Promise<void> {
    await waitUntil(() => this.logged(text).length > 0, { what: `"${text}"`, ...PATIENT });
  }

  /** How many reads and writes of objects the member has served on its ports. */
  async dataRequests(): Promise<number> {
    const text = await (await fetch(`http://${this.#member.at("health")}/metrics`)).text();
    const lines = text.matchAll(/^odgm_calls_total\{.*method="(?:get|batch)[^"]*".*\} (\d+)$/gim);
    return [...lines].reduce((sum, [, count]) => sum + Number(count), 0);
  }

  /** Holds the commits of a {@link HOLDING} member, or lets them go on. */
  holdCommits(isHeld: boolean): Promise<void> {
    return this.#toggle("SIGUSR2", "commits toggled", isHeld);
  }

  /** Makes a {@link HOLDING} member refuse writes as overloaded, or ends that. */
  overload(isOverloaded: boolean): Promise<void> {
    return this.#toggle("SIGWINCH", "overload toggled", isOverloaded);
  }

  async #toggle(signal: NodeJS.Signals, line: string, isOn: boolean): Promise<void> {
    const toggles = (): number => this.#member.log().split(line).length - 1;
    const before = toggles();
    if (before % 2 === Number(isOn)) return;
    this.#member.kill(signal);
    await waitUntil(() => toggles() > before, { what: "the signal", ...PATIENT });
  }

  /** Stops the runner's serving process while `meanwhile` runs. */
  async whileFrozen(meanwhile: () => Promise<void>): Promise<void> {
    const pid = this.#runner && childrenOf(this.#runner.pid)[0];
    assert(pid !== undefined, "a runner serves");
    process.kill(pid, "SIGSTOP");
    await meanwhile().finally(() => process.kill(pid, "SIGCONT"));
  }

  /** Kills the member and starts it again on its port. */
  async crash(): Promise<void> {
    const listen = ["--listen", this.#member.at("grpc")];
    await this.members.grid.kill(this.#ordinal);
    await this.members.grid.start(this.#ordinal, listen);
    await this.ready();
  }

  async close(): Promise<void> {
    this.#client.close();
    await this.#runner?.kill();
    await this.#mock?.close(0);
    this.members.close();
  }
}
