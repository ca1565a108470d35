import { existsSync } from "node:fs";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { addKind, initProject } from "./init.ts";
import { parseKindNames, parseOperatorName } from "./names.ts";
import { readProject } from "./project.ts";

describe("names", () => {
  it.each([
    ["Site", "sites", "site", "site"],
    ["BackupPolicy", "backuppolicies", "backup-policy", "backupPolicy"],
    ["HTTPGateway", "httpgateways", "http-gateway", "httpGateway"],
    ["S3Class", "s3classes", "s3-class", "s3Class"],
  ])("are derived from the kind %s", (kind, plural, dashed, camel) => {
    expect(parseKindNames(kind, "a.io")).toMatchObject({ plural, dashed, camel });
  });

  it.each([
    ["site", "a.io", "sites", "begins with a capital"],
    ["Site/..", "a.io", "sites", "letters and digits"],
    ["Site", "apps", "sites", "--group apps: use a domain"],
    ["Site", 'a.io"', "sites", "use a domain"],
    ["Site", "web.k8s.io", "sites", "reserves"],
    ["Site", "a.io", "Sites", "--plural Sites"],
  ])("are refused for %s %s %s", (kind, group, plural, says) => {
    expect(() => parseKindNames(kind, group, plural)).toThrow(says);
  });

  it("of operators are valid for a Service", () => {
    expect(parseOperatorName("3d_print.er_")).toBe("operator-3d-print-er");
    expect(() => parseOperatorName("My Operator")).toThrow("lower-case letters");
  });
});

describe("a new project", () => {
  const site = parseKindNames("WebSite", "a.io");
  const pack = (out: string): Promise<string> => Promise.resolve(join(out, "framework.tgz"));
  let home: string;
  let folder: string;
  const read = (path: string): Promise<string> => readFile(join(folder, path), "utf8");

  beforeAll(async () => {
    home = await mkdtemp(join(tmpdir(), "scaffold-"));
    folder = join(home, "sites");
    await initProject(folder, site, pack);
  });

  afterAll(() => rm(home, { recursive: true }));

  it("depends on its own copy of the framework, and not on a name in a registry", async () => {
    expect(await read("package.json")).toContain('"oaas-operator": "file:vendor/framework.tgz"');
  });

  it("records its name and group for later commands", async () => {
    expect(await readProject(folder)).toEqual({ name: "sites", group: "a.io" });
    await expect(readProject(home)).rejects.toThrow('a folder that "init" has made');
  });

  it("is never overwritten", async () => {
    const before = await read("src/controllers.ts");
    await rm(join(folder, "samples"), { recursive: true });
    await expect(initProject(folder, site, pack)).rejects.toThrow("is not empty");
    await expect(addKind(folder, "sites", site)).rejects.toThrow("exists already");
    expect(await read("src/controllers.ts")).toBe(before);
    expect(existsSync(join(folder, "samples"))).toBe(false);
  });
});
