import { expect, it } from "@jest/globals";

import {
  READ_VERSION_HEADER,
  SHAREABLE_HEADER,
  WATCH_OPTION,
} from "#api/workload/oaas/calls/watch.ts";

import { runFor } from "../../call-context.ts";
import { classHandlers } from "./host.ts";
import { currentCaller, OaaSError, OaaSObject, TestWorld } from "../index.ts";
import { expose } from "../testing/expose.ts";
import { callHandler } from "../testing/invocation.ts";

class Room extends OaaSObject {
  count = 0;
  add(): void {
    this.count += 1;
  }
  plain(): number {
    return this.count;
  }
  member(): unknown {
    return this["caller"]?.id;
  }
  context(): unknown {
    return currentCaller()?.id;
  }
  nested(): Promise<unknown> {
    return this.object("p.C/0/b").invoke("plain");
  }
  other(): Promise<unknown> {
    return this.object("p.C/0/b").get("count");
  }
  refuse(): never {
    throw new OaaSError("closed");
  }
}
const readonly = { readonly: true };
expose(Room, { add: {}, plain: readonly, member: readonly, context: readonly });
expose(Room, { nested: readonly, other: readonly, refuse: readonly });

function watch(world: TestWorld, name: string) {
  const context = { deadlineAtMs: Number.POSITIVE_INFINITY, header: () => undefined };
  const options = { [WATCH_OPTION]: "true" };
  return runFor(context, () => callHandler(classHandlers(Room, world), name, { options }));
}

it.each([
  ["plain", "true"],
  ["member", "false"],
  ["context", "false"],
  ["nested", "false"],
  ["other", "false"],
])("the result of %s is shareable: %s", async (name, want) => {
  const answer = await watch(new TestWorld({ "p.C": Room }), name);
  expect(answer?.headers).toMatchObject({ [SHAREABLE_HEADER]: want, [READ_VERSION_HEADER]: "0" });
});

it("reports the version, also with an application error, and 0 after a deletion", async () => {
  const world = new TestWorld({ "p.C": Room });
  const room = world.object("p.C", "a");
  await room.invoke("add");
  await room.invoke("add");
  expect((await watch(world, "plain"))?.headers?.[READ_VERSION_HEADER]).toBe("2");
  await expect(watch(world, "refuse")).rejects.toMatchObject({
    code: "APP_ERROR",
    answer: { headers: { [READ_VERSION_HEADER]: "2", [SHAREABLE_HEADER]: "true" } },
  });
  await room.delete();
  expect((await watch(world, "plain"))?.headers?.[READ_VERSION_HEADER]).toBe("0");
});

it("adds no headers to other calls, and refuses to watch a method that writes", async () => {
  const world = new TestWorld({ "p.C": Room });
  const answer = await callHandler(classHandlers(Room, world), "plain");
  expect(answer?.headers).toEqual({ "content-type": "application/json" });
  await expect(watch(world, "add")).rejects.toMatchObject({ code: "INVALID_REQUEST" });
  expect(await world.object("p.C", "a").getAll()).toEqual({});
});
