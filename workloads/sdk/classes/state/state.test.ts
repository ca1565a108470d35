// Tests fields with values that JSON would change or lose, and renamed fields.
import { expect, it } from "@jest/globals";

import { OaaSObject, Table, TestWorld } from "../index.ts";
import { expose } from "../testing/expose.ts";

function open(initial: () => unknown, change = (value: unknown) => value) {
  class Holder extends OaaSObject {
    value = initial();
    rows = new Table();
    change(): unknown {
      return (this.value = change(this.value));
    }
  }
  expose(Holder, { change: {} });
  const world = new TestWorld({ "p.Holder": Holder });
  const warnings = () => world.lines.map(({ message }) => message);
  return { world, holder: world.object("p.Holder", "a"), warnings };
}

class Decimal {
  toJSON(): string {
    return "19.99";
  }
}

it.each([
  ["Decimal", "string", () => new Decimal(), undefined],
  ["URL", "string", () => ({}), () => new URL("http://localhost/")],
  ["Object", "array", () => ({}), () => ({ toJSON: () => [] })],
  ["Number", "number", () => Object(1), undefined],
])("refuses to store a %s that would be loaded as %s", async (cls, type, initial, change) => {
  const { world, holder } = open(initial, change);
  await expect(holder.invoke("change")).rejects.toThrow(
    `field value is an instance of ${cls}, which would return as ${type}: declare the field as`,
  );
  expect(await world.read(holder.ref)).toBeUndefined();
});

it("keeps the bytes of an ArrayBuffer, and copies the initial one", async () => {
  const initial = Uint8Array.of(1, 2, 3).buffer;
  const { holder, warnings } = open(
    () => initial,
    (value) => {
      const bytes = new Uint8Array(value as ArrayBuffer);
      return bytes.fill((bytes[0] ?? 0) + 1, 0, 1).buffer;
    },
  );
  await holder.invoke("change");
  expect([...new Uint8Array((await holder.invoke("change")) as ArrayBuffer)]).toEqual([3, 2, 3]);
  expect([[...new Uint8Array(initial)], warnings()]).toEqual([[1, 2, 3], []]);
});

it.each([
  new Blob(["a"]),
  new File(["a"], "a.txt"),
  new DataView(new ArrayBuffer(1)),
  new SharedArrayBuffer(1),
])("refuses to lose the bytes of %p", async (bytes) => {
  const { holder } = open(
    () => null,
    () => [bytes],
  );
  await expect(holder.invoke("change")).rejects.toThrow(/value\[0\] .* bytes would be lost: use /);
});

it("warns that a Response inside a result loses its content", async () => {
  const { holder, warnings } = open(
    () => null,
    () => [new Response("a")],
  );
  await holder.invoke("change");
  expect(warnings()[0]).toMatch(/Response and returns as \{\}, without its content/);
});

it("warns of a rename only if both an entry lacks its field and a field lacks its entry", async () => {
  const { world, holder, warnings } = open(() => 0);
  await holder.setMany({ value: 1, label: "written over REST" });
  await holder.invoke("change");
  expect(warnings()).toEqual([]);
  const renamed = world.object("p.Holder", "b");
  await renamed.set("amount", 7);
  await renamed.invoke("change");
  expect(warnings()).toEqual([expect.stringMatching(/entry amount has no field, and value is/)]);
});
