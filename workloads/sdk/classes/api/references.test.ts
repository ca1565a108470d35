import { expect, it } from "@jest/globals";

import { OaaSObject, TestWorld } from "../index.ts";
import { expose } from "../testing/expose.ts";

class Person extends OaaSObject {
  boss: string | null = null;
  age = 0;

  reportTo(name: string) {
    this.boss = name;
  }

  name() {
    return this.ref.id;
  }

  async above(reference: string) {
    const top = this.boss === null ? undefined : await this.object(this.boss).follow(reference);
    return (await top?.invoke("name")) ?? "nobody";
  }
}
expose(Person, { reportTo: {}, name: {}, above: {} });

it("follows a reference of another object", async () => {
  const world = new TestWorld({ "staff.Person": Person });
  const [anna, ben] = [world.object("staff.Person", "anna"), world.object("staff.Person", "ben")];
  await anna.invoke("reportTo", "staff.Person/0/ben");
  expect(await anna.invoke("above", "boss")).toBe("nobody");
  await ben.invoke("reportTo", "staff.Person/0/cleo");
  expect(await anna.invoke("above", "boss")).toBe("cleo");
  await expect(anna.invoke("above", "age")).rejects.toThrow("is not a reference");
});
