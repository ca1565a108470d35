// Real members that serve a class with durable functions, and their clients.
import { Events } from "#api/gen/oaas-events_pb.ts";
import { Invocations, InvocationState } from "#api/gen/oaas-invocation_pb.ts";
import { OprcFunction } from "#api/gen/oprc-invoke_pb.ts";
import { DURABLE_RETRY_MS } from "#api/workload/oaas/calls/durable.ts";
import { waitUntil } from "#test/support/wait.ts";
import { createGrpcClient } from "#workloads/platform/index.ts";

import { BackupBed, type BedShape } from "./backup-bed.ts";
import { DataClient } from "./data-client.ts";
import { DurableFunction, eventually } from "./durable-function.ts";
import { COLLECTION, options, type MemberProgram } from "./members.ts";

/** The options of a call, apart from its object. */
export interface CallOf {
  readonly fn?: string;
  readonly key?: string;
  readonly payload?: string;
  readonly timeoutMs?: number;
  readonly headers?: Readonly<Record<string, string>>;
  readonly options?: Readonly<Record<string, string>>;
  /** The ordinal of the member that is called. */
  readonly at?: number;
}

/** The headers of a caller that does not wait. */
export const ASYNC = { prefer: "respond-async" };

const CLOCK = new URL("../../../../workloads/odgm/base/member-clock.ts", import.meta.url);
const JUMPING_CLOCK = `import { memberClock } from ${JSON.stringify(CLOCK.href)};
  const now = Date.now; process.on("SIGUSR2", () => {
  Date.now = () => now() + ${DURABLE_RETRY_MS}; memberClock.guard(); console.log("a day later"); })`;
/** A member whose wall clock jumps a day ahead on SIGUSR2, and which accepts that time at once. */
export const JUMPING = {
  isPlain: true,
  nodeArgs: ["--import", `data:text/javascript,${encodeURIComponent(JUMPING_CLOCK)}`],
};

/** The class has the durable functions `pay`, `hold` and `brief`, and `plain` and `shared`. */
export class DurableBed {
  readonly bed: BackupBed;
  readonly fn: DurableFunction;

  private constructor(bed: BackupBed, fn: DurableFunction) {
    this.bed = bed;
    this.fn = fn;
  }

  static async start(shape: BedShape, program: MemberProgram = {}): Promise<DurableBed> {
    const fn = new DurableFunction();
    await fn.start();
    const plain = { name: "plain", url: fn.url, concurrency: "Exclusive" };
    const pay = { ...plain, name: "pay", durable: true, timeoutMs: 600_000 };
    const hold = { ...pay, name: "hold", hold: true };
    const shared = { name: "shared", url: fn.url };
    const methods = [
      { ...plain, name: "method", method: true },
      { ...hold, name: "thrice", method: true, attempts: 3 },
    ];
    const functions = [
      plain,
      shared,
      pay,
      hold,
      ...methods,
      { ...pay, name: "brief", timeoutMs: 1_000 },
      ...(shape.functions ?? []),
    ];
    return new DurableBed(await BackupBed.start({ ...shape, functions }, program), fn);
  }

  address(ordinal = 0): string {
    return this.bed.grid.pod(ordinal).odgm.at("grpc");
  }

  call(objectId: string, of: CallOf = {}) {
    const { fn = "pay", key, payload = "", timeoutMs = 60_000, at } = of;
    const headers = { ...of.headers, ...(key === undefined ? {} : { "idempotency-key": key }) };
    const argument = { payload: Buffer.from(payload), options: { ...of.options } };
    const request = { clsId: COLLECTION, fnId: fn, objectId, ...argument };
    const client = createGrpcClient(OprcFunction, { address: this.address(at) });
    return client.invokeObj(request, { timeoutMs, headers }).finally(() => client.close());
  }

  status(objectId: string, invocationId: string, at = 0) {
    const client = createGrpcClient(Invocations, { address: this.address(at) });
    const request = { clsId: COLLECTION, objectId, invocationId };
    return client.getInvocation(request, options).finally(() => client.close());
  }

  /** The status of an invocation, once it has ended. */
  ended(objectId: string, invocationId: string, at = 0) {
    const endedStatus = async () => {
      const status = await this.status(objectId, invocationId, at);
      return status.state >= InvocationState.DONE ? status : undefined;
    };
    return waitUntil(endedStatus, eventually(`the end of ${invocationId}`));
  }

  async deadLetters() {
    const client = createGrpcClient(Events, { address: this.address() });
    const listed = client.listDeadLetters({ clsId: COLLECTION }, options);
    return (await listed.finally(() => client.close())).letters;
  }

  /** The entries of an object, read through this member. */
  object(objectId: string, at = 0) {
    const data = new DataClient(this.address(at), COLLECTION, 0, {
      "x-oprc-consistency": "Strong",
    });
    return data.get(objectId).finally(() => data.close());
  }

  /** The ordinal of the member that leads partition 0. */
  async leader(): Promise<number> {
    const leading = async () => {
      for (const { admin, ordinal } of this.bed.grid.pods) {
        const { shards } = await admin.getStatus({}, options);
        if (shards.some(({ partition, leader }) => partition === 0 && leader)) return { ordinal };
      }
      return undefined;
    };
    return (await waitUntil(leading, eventually("a leader"))).ordinal;
  }

  /** Kills a member, and starts it again on its ports after `meanwhile`. */
  async strike(ordinal: number, meanwhile?: () => Promise<unknown>): Promise<void> {
    const { grid } = this.bed;
    const { ports } = grid.pod(ordinal).odgm;
    await grid.kill(ordinal);
    await meanwhile?.();
    await grid.start(ordinal, [
      ...["--listen", `127.0.0.1:${ports.grpc}`],
      ...["--link-listen", `127.0.0.1:${ports.link}`],
    ]);
  }

  close(): void {
    this.bed.close();
    this.fn.close();
  }
}
