// A class with a native package, from `oaas build` to calls on its image, and deploys of images
// that cannot serve it.
import { exec } from "node:child_process";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";

import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { makeFolder, runProgram, writeFiles } from "#test/integration/cli/project-folder.ts";
import { SHELL_ENV } from "#test/support/oaas-dev.ts";

import { loadProjectImage } from "./support/dockerfile-image.ts";
import { GatewayClient } from "./support/gateway.ts";
import { condition } from "./support/kube.ts";
import { openWorld, type World } from "./support/world.ts";

const NAMESPACE = "e2e-class-image";
const PHOTO = `import { readFile } from "node:fs/promises";
import { method, OaaSObject } from "oaas";
import sharp from "sharp";

export default class Photo extends OaaSObject {
  count = 0;

  @method()
  async shrink(width: number) {
    const png = await sharp(await readFile("art/red.svg")).resize(width).png().toBuffer();
    const { data, info } = await sharp(png).raw().toBuffer({ resolveWithObject: true });
    return { height: info.height, pixel: [...data.subarray(0, 3)], count: ++this.count };
  }
}
`;
const SVG =
  '<svg xmlns="http://www.w3.org/2000/svg" width="80" height="40">' +
  '<rect width="80" height="40" fill="red"/></svg>';

let world: World;
let home: string;
let project: string;
let image: string;

const shell = (text: string, cwd: string) => promisify(exec)(text, { cwd, env: SHELL_ENV });

function oaas(...args: readonly string[]) {
  const env = { KUBECONFIG: world.cluster.kubeconfigPath };
  return runProgram("bin/oaas.mjs", args, { cwd: project, env });
}

const deploy = (reference: string) => oaas("deploy", "-n", NAMESPACE, "--image", reference);

async function shrink(): Promise<unknown> {
  const gateway = new GatewayClient(world.gateway.url, NAMESPACE);
  const { status, text } = await gateway.invokeOn("gallery.Photo", "a", "shrink", "20");
  return status === 200 ? JSON.parse(text) : text;
}

async function readiness(): Promise<unknown> {
  return condition(await world.kube.get("opackage", "gallery"), "Ready")?.status;
}

beforeAll(async () => {
  world = await openWorld(NAMESPACE);
  home = await makeFolder();
  project = join(home, "gallery");
  // The nodes have few disks of the default size.
  const settings = { spec: { classes: [{ name: "Photo", storage: { size: "128Mi" } }] } };
  await writeFiles(project, {
    "package.json": JSON.stringify({ name: "gallery", type: "module", oaas: { assets: ["art"] } }),
    "oaas.yaml": JSON.stringify(settings),
    "art/red.svg": SVG,
    "photo.ts": PHOTO,
  });
  await shell("npm install sharp@0.35.6", project);
}, 420_000);

afterAll(async () => {
  await world.dispose();
  await rm(home, { recursive: true });
}, 300_000);

it("a class that uses sharp runs from its image", async () => {
  expect(await oaas("build")).toMatchObject({ code: 0, stderr: "" });
  const context = { project: join(project, ".oaas/build"), home, shell, hasAddons: true };
  image = await loadProjectImage(world.cluster, "gallery", context);
  expect(await deploy(image)).toMatchObject({
    code: 0,
    stderr: expect.not.stringContaining("error"),
  });
  expect(await shrink()).toEqual({ height: 10, pixel: [255, 0, 0], count: 1 });
}, 420_000);

it("an image that cannot be pulled is named, and the previous version serves", async () => {
  // Nothing listens at this port of the node.
  expect(await deploy("127.0.0.1:1/gallery:absent")).toMatchObject({
    code: 1,
    stderr: expect.stringContaining("image 127.0.0.1:1/gallery:absent"),
  });
  expect([await readiness(), await shrink()]).toMatchObject(["False", { count: 2 }]);
}, 240_000);

it("an image with older code is refused, and the previous version serves", async () => {
  await writeFiles(project, { "photo.ts": PHOTO.replace("++this.count", "-1") });
  expect(await deploy(image)).toMatchObject({
    code: 1,
    stderr: expect.stringMatching(/does not hold this version of the class.*"oaas build"/),
  });
  expect([await readiness(), await shrink()]).toMatchObject(["False", { count: 3 }]);
}, 240_000);
