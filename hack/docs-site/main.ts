// `npm run docs`: builds the documentation as a site with search, and serves it on loopback.
import { dirname, join } from "node:path";

import { Command, InvalidArgumentError } from "commander";
import { preview } from "vite";

import { readTree, ROOT } from "#hack/scripts/runner/tree.ts";

import { buildSite } from "./build.ts";
import { distantPages } from "./depth.ts";

function parsePort(text: string): number {
  if (/^\d+$/.test(text) && Number(text) <= 65_535) return Number(text);
  throw new InvalidArgumentError("A port is a number from 0 to 65535.");
}

const { check, port } = new Command("npm run docs --")
  .description("Builds the documentation into .build/docs/site, and serves it on 127.0.0.1.")
  .option("--check", "only build the site, and fail if it has a dead link", false)
  .option("--port <port>", "the port, or the next free one after it", parsePort, 4173)
  .parse()
  .opts<{ check: boolean; port: number }>();

const tree = readTree();
const { folder, problems: ofSite } = await buildSite(tree, join(ROOT, ".build", "docs"));
const problems = [...ofSite, ...distantPages(tree)];
for (const problem of problems) console.error(problem);
if (check) process.exitCode = problems.length === 0 ? 0 : 1;
else {
  // VitePress's own preview server listens on all addresses, so Vite serves the files.
  const server = await preview({
    root: dirname(folder),
    configFile: false,
    appType: "mpa",
    build: { outDir: folder },
    preview: { host: "127.0.0.1", port },
  });
  server.printUrls();
}
