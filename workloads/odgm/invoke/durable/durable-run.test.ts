// Tests the attempts of an alarm on in-memory records, with commands that race or are refused.
import { afterEach, expect, it, jest } from "@jest/globals";
import { create, toBinary } from "@bufbuild/protobuf";

import { CollectionFunctionSchema } from "#api/gen/oaas-admin_pb.ts";
import {
  InvocationResponseSchema,
  ObjectInvocationRequestSchema,
  ResponseStatus,
} from "#api/gen/oprc-invoke_pb.ts";
import type { InvocationCommand } from "#workloads/core/grid/invocations/index.ts";
import {
  deadCallOf,
  findInvocation,
  findPendingCall,
  laterId,
  queueLater,
  RecordLayer,
  runInvocation,
  SEND_FUNCTION,
} from "#workloads/core/grid/invocations/index.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";

import { refuse } from "../../base/errors.ts";
import { BasicFormat } from "../../shards/basic/format-gate.ts";
import type { ShardInvocations } from "../../shards/invocations.ts";
import type { CallEnded, Job } from "../function-call.ts";
import { KEY_OPTION } from "../inner/send.ts";
import type { DurableCall, DurableHost } from "./durable-call.ts";
import { DurableRun } from "./durable-run.ts";
import { FailedAttempts } from "./failed-attempts.ts";
import { storedRequestOf } from "./stored-request.ts";

const NAME = "alarm remind";
const ID = laterId("cart", NAME);

class Partition {
  readonly records = new RecordLayer({ number: 0, get: () => undefined, scan: () => [] });
  readonly sent: Uint8Array[] = [];
  /** The idempotency key in each dead letter that was stored. */
  readonly letterKeys: (string | undefined)[] = [];
  refused: InvocationCommand["kind"] | undefined;

  setAlarm(key: string, afterMs = 0): Uint8Array {
    const message = create(ObjectInvocationRequestSchema, { options: { [KEY_OPTION]: key } });
    const request = toBinary(ObjectInvocationRequestSchema, message);
    queueLater([{ name: NAME, afterMs, request }], { object: "cart", slot: 0 }, this.records, 0);
    return request;
  }

  /** Makes an attempt with the request that the queue has read. The target answers `status`. */
  attempt(request: Uint8Array, status: ResponseStatus): Promise<unknown> {
    const answer = toBinary(InvocationResponseSchema, create(InvocationResponseSchema, { status }));
    const send = ({ call }: Job, done: CallEnded): void => {
      this.sent.push(call.request);
      done(answer, "decided");
    };
    const host = {
      member: { observeInvocation: () => undefined },
      runs: { note: () => undefined },
      inner: { call: send },
      events: {
        recordEnd: (_end: unknown, done: () => void) => done(),
        deadCallStored: () => undefined,
      },
      log: silentLogger,
      failures: new FailedAttempts(() => undefined),
    } as unknown as DurableHost;
    const call = {
      collection: { name: "shop.Cart", spec: {} },
      shard: { partition: 0 },
      invocations: {
        reader: this.records,
        run: this.#run,
        format: new BasicFormat(0, 1),
      },
      fn: create(CollectionFunctionSchema, { name: SEND_FUNCTION, builtin: "Send" }),
      id: ID,
      object: "cart",
      request,
      headers: {},
    } as unknown as DurableCall;
    return new Promise((end) => {
      new DurableRun(host, call, { kind: "start", id: ID, atMs: 0 }, end).start();
    });
  }

  readonly #run: ShardInvocations["run"] = ({ command }, done) => {
    if (command.kind === this.refused) {
      done(refuse("OVERLOADED", "the log is full"));
      return;
    }
    const outcome = runInvocation(command, this.records, 0);
    const letter =
      command.kind === "open" ? findInvocation(this.records, command.id, 0) : undefined;
    const dead = deadCallOf(letter);
    if (dead !== undefined) this.letterKeys.push(storedRequestOf(dead.call).options[KEY_OPTION]);
    done(outcome);
  };
}

afterEach(() => {
  jest.useRealTimers();
});

it("keeps an alarm that was set again while the queue started the earlier one", async () => {
  const partition = new Partition();
  const earlier = partition.setAlarm("first");
  const later = partition.setAlarm("second", 60_000);
  await partition.attempt(earlier, ResponseStatus.OKAY);
  expect(findPendingCall(partition.records, ID)).toMatchObject({ atMs: 60_000 });
  await partition.attempt(later, ResponseStatus.OKAY);
  expect(partition.sent).toEqual([later]);
  expect(findPendingCall(partition.records, ID)).toBeUndefined();
});

it("stores a letter later if a full log has accepted only the end of its call", async () => {
  jest.useFakeTimers();
  const partition = new Partition();
  partition.refused = "open";
  await partition.attempt(partition.setAlarm("first"), ResponseStatus.SYSTEM_ERROR);
  jest.advanceTimersByTime(2_000);
  partition.refused = undefined;
  jest.runAllTimers();
  expect(partition.letterKeys).toHaveLength(1);
});

it("gives all letters of one call the same new key, and another call another", async () => {
  const keys = [];
  for (const key of ["first", "first", "second"]) {
    const partition = new Partition();
    await partition.attempt(partition.setAlarm(key), ResponseStatus.SYSTEM_ERROR);
    keys.push(...partition.letterKeys);
  }
  expect(keys[0]).toBe(keys[1]);
  expect(new Set([...keys, "first", "second"]).size).toBe(4);
});
