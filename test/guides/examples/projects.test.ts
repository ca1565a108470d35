// Tests every application in examples/ as a reader gets it, with the built package installed.
import { execFile } from "node:child_process";
import { existsSync, readdirSync } from "node:fs";
import { readFile, rm } from "node:fs/promises";
import { delimiter, join } from "node:path";
import { promisify } from "node:util";

import { afterAll, beforeAll, describe, expect, it, jest } from "@jest/globals";
import { parseAllDocuments } from "yaml";

import { link, makeFolder, ROOT } from "#test/integration/cli/project-folder.ts";
import { installPackage } from "#test/support/installed-package.ts";
import { SHELL_ENV } from "#test/support/oaas-dev.ts";

import { copySources, EXAMPLES, PACKAGES } from "./project.ts";

jest.setTimeout(240_000);

const NAMES = readdirSync(EXAMPLES, { withFileTypes: true })
  .filter((entry) => existsSync(join(EXAMPLES, entry.name, "oaas.yaml")))
  .map(({ name }) => name);

type Versions = Readonly<Record<string, string>>;

/** The projects lie in this folder and share its node_modules. */
let parent: string;

beforeAll(async () => {
  parent = await makeFolder();
  await installPackage(parent, "oaas");
  for (const name of PACKAGES) {
    await link(parent, name, join(ROOT, "node_modules", name));
  }
  // Two of our packages have a command `tsc`.
  await link(parent, ".bin/tsc", join(ROOT, "node_modules/typescript/bin/tsc"));
  for (const name of NAMES) await copySources(name, join(parent, name));
});

afterAll(() => rm(parent, { recursive: true }));

async function manifestOf(folder: string): Promise<Record<string, Versions | undefined>> {
  return JSON.parse(await readFile(join(folder, "package.json"), "utf8"));
}

/** Runs a command as `npm run` does. Throws with its output if it fails. */
async function shell(name: string, command: string): Promise<{ stdout: string; stderr: string }> {
  const path = [join(parent, "node_modules/.bin"), SHELL_ENV["PATH"]].join(delimiter);
  const options = {
    cwd: join(parent, name),
    env: { ...SHELL_ENV, PATH: path },
    maxBuffer: 2 ** 24,
  };
  return await promisify(execFile)("sh", ["-c", command], options).catch(
    (cause: Error & { readonly stdout?: string }) => {
      throw new Error(`${cause.message}\n${cause.stdout ?? ""}`);
    },
  );
}

describe.each(NAMES)("%s", (name) => {
  it("passes its own tests", async () => {
    expect((await shell(name, "oaas test")).stdout).toMatch(/^ℹ pass [1-9]/m);
  });

  it("has types that check against the package", async () => {
    expect((await shell(name, "tsc")).stdout).toBe("");
  });

  it("prints a package without a warning, in which every class has rules and a grid", async () => {
    const { stdout, stderr } = await shell(name, "oaas deploy --print");
    expect(stderr).toBe("");
    const { spec } = parseAllDocuments(stdout).at(-1)?.toJS();
    expect(spec.classes).not.toHaveLength(0);
    for (const { name: cls, allow } of spec.classes) {
      expect(allow).toEqual({ call: expect.any(String) });
      expect(spec.deployments).toContainEqual(
        expect.objectContaining({ class: cls, grid: "data" }),
      );
    }
  });

  it("names the versions of packages that it is tested with", async () => {
    const [own, root] = [await manifestOf(join(EXAMPLES, name)), await manifestOf(ROOT)];
    expect({ ...root["dependencies"], ...root["devDependencies"] }).toMatchObject({
      ...own["dependencies"],
      ...own["devDependencies"],
    });
  });
});

it.each([
  ["chat", "sign in first"],
  ["document", "you are not a member"],
  ["agent", "It is remembered"],
])("the page of the %s is built without the code of its class", async (name, textOfClass) => {
  const { scripts } = await manifestOf(join(EXAMPLES, name));
  await shell(name, scripts?.["build"] ?? "false");
  const built = await readFile(join(parent, name, "page/public/build/main.js"), "utf8");
  expect(built).toContain("idempotency-key");
  expect(built).not.toContain(textOfClass);
});
