// The caller in TestWorld. This repository sets noPropertyAccessFromIndexSignature, so the classes
// here write this["caller"]; test/conformance/runner/callers.test.ts has `this.caller`.
import { expect, it } from "@jest/globals";

import type { Caller, MethodOptions } from "../index.ts";
import { currentCaller, method, OaaSObject, TestWorld } from "../index.ts";

class Witness extends OaaSObject {
  seen: string[] = [];

  static callerId(): string | undefined {
    return currentCaller()?.id;
  }

  note(): string {
    const caller: Caller | undefined = this["caller"];
    this.seen.push(caller?.id ?? "anonymous");
    return caller?.id ?? "anonymous";
  }

  async relay(target: string): Promise<unknown> {
    await this.object(target).send("note");
    this.setAlarm("note", { after: 1 });
    return await this.object(target).invoke("note");
  }

  describe(): unknown {
    // @ts-expect-error The caller has its type, and may be undefined.
    const id: string = this["caller"].id;
    const roles = this["caller"]?.claims["roles"];
    return [id, Witness.callerId(), roles, [this["caller"], roles].every(Object.isFrozen)];
  }
}

function expose(target: { prototype: object }, name: string, options?: MethodOptions): void {
  const descriptor = Object.getOwnPropertyDescriptor(target.prototype, name);
  method(options)(target.prototype, name, descriptor);
}

expose(Witness, "note");
expose(Witness, "relay");
expose(Witness, "describe", { stateless: true });

const makeWorld = () =>
  new TestWorld({ "shop.A": Witness, "shop.B": Witness, "bank.C": Witness }, { namespace: "prod" });

it.each([
  { who: "login:alice", target: "shop.B", want: "login:alice" },
  { who: undefined, target: "shop.B", want: "anonymous" },
  { who: "login:alice", target: "bank.C", want: "class:prod/shop.A" },
])("a call and a send of $who reach $target as $want", async ({ who, target, want }) => {
  const world = makeWorld();
  const first = world.as(who).object("shop.A", "x");
  expect(await first.invoke("relay", `${target}/0/y`)).toBe(want);
  await world.pass(1);
  expect(await world.object(target, "y").get("seen")).toEqual([want, want]);
  // The alarm runs as the class itself.
  expect(await first.getAll()).toEqual({ seen: ["class:prod/shop.A"] });
});

it("keeps the callers of concurrent calls apart", async () => {
  const world = makeWorld();
  const views = [world.as("login:a"), world, world.as("key:b")];
  const answers = await Promise.all(views.map((view) => view.object("shop.A", "x").invoke("note")));
  expect(answers).toEqual(["login:a", "anonymous", "key:b"]);
});

it("gives stateless and static methods a frozen copy of the caller", async () => {
  const claims = { roles: ["admin"] };
  const object = makeWorld().as({ id: "login:a:b", claims }).object("shop.A", "x");
  expect(await object.invoke("describe")).toEqual(["login:a:b", "login:a:b", ["admin"], true]);
  expect(Object.isFrozen(claims.roles)).toBe(false);
});

it("refuses an id without an issuer", () => {
  expect(() => makeWorld().as("alice")).toThrow('an id is "ISSUER:SUBJECT"');
});

class WithField extends OaaSObject {
  private caller = 1;
  next(): number {
    return (this.caller += 1);
  }
}

class WithAssignment extends OaaSObject {
  declare caller: number;
  constructor() {
    super();
    this.caller ??= 1;
  }
  next(): number {
    return (this.caller += 1);
  }
}

class WithMethod extends OaaSObject {
  count = 1;
  caller(): number {
    return (this.count += 1);
  }
  next(): number {
    return this.caller();
  }
}

it.each([WithField, WithAssignment, WithMethod])("%p keeps its own `caller`", async (target) => {
  expose(target, "next");
  const object = new TestWorld({ "p.C": target }).as("login:a").object("p.C", "x");
  expect([await object.invoke("next"), await object.invoke("next")]).toEqual([2, 3]);
});
