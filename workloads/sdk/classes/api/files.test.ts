import { expect, it } from "@jest/globals";

import type { Files } from "./files.ts";
import { TestWorld } from "../test-world/memory-world.ts";
import { OaaSObject } from "./oaas-object.ts";
import { expose } from "../testing/expose.ts";
import type { Upload } from "./upload.ts";

class Profile extends OaaSObject {
  declare files: Files;
  picture: string | null = null;

  begin(size: number): Promise<Upload> {
    return this.files.upload("picture", { size });
  }

  async set(name: string): Promise<string | undefined> {
    await this.files.set("picture", name);
    return await this.files.url("picture");
  }
}
expose(Profile, { begin: { readonly: true }, set: {} });

class Folder extends OaaSObject {
  files: string[] = [];

  add(name: string): string[] {
    this.files.push(name);
    return this.files;
  }
}
expose(Folder, { add: {} });

it("a field takes the name of its own upload for an hour, and keeps it afterwards", async () => {
  const world = new TestWorld({ "album.Profile": Profile });
  const [anna, ben] = [world.object("album.Profile", "anna"), world.object("album.Profile", "ben")];
  const begin = async (): Promise<string> => ((await anna.invoke("begin", 1)) as Upload).name;
  const [first, second] = [await begin(), await begin()];
  expect(await anna.invoke("set", first)).toContain(first);
  for (const name of [first, "", null, 7]) {
    await expect(ben.invoke("set", name)).rejects.toThrow("is not from an upload for field");
  }
  await world.pass(3_700_000);
  await expect(anna.invoke("set", second)).rejects.toThrow("older than an hour");
  await anna.invoke("set", first);
  expect(await anna.get("picture")).toBe(first);
  await expect(anna.invoke("begin", -1)).rejects.toThrow("size must be the length");
});

it("a class keeps its own field named files", async () => {
  const folder = new TestWorld({ "album.Folder": Folder }).object("album.Folder", "a");
  await folder.invoke("add", "one");
  expect(await folder.invoke("add", "two")).toEqual(["one", "two"]);
});
