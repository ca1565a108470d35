// Jest loads this file before each e2e test file. It fails a suite that starts an image which it
// does not declare, because a change of that program would not invalidate the suite's pass. The
// shared cluster has the images of all suites of a run, and pods may be short-lived, so it watches.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";

import { afterAll, afterEach, beforeAll } from "@jest/globals";

import type { Cluster } from "#hack/cluster/index.ts";
import { openE2eCluster } from "#hack/scripts/deploy/e2e-cluster.ts";
import { findUndeclared, POD_LINE } from "#hack/scripts/runner/started-images.ts";

import { thisSuite } from "./images.ts";

const GET_PODS = ["get", "pods", "--all-namespaces", "--output"];
const OPEN_MS = 600_000;

let before: readonly string[] = [];
/** The pods that the watch has reported since the last check. */
const seen: string[] = [];
const ended = new AbortController();
/** Resolves when the watch has ended; to an error if that was before the end of the suite. */
let watching: Promise<unknown> = Promise.resolve();

beforeAll(async () => {
  if (thisSuite().cluster !== undefined) return;
  const cluster = await openE2eCluster();
  const list = `jsonpath={range .items[*]}${POD_LINE}{"\\n"}{end}`;
  before = (await cluster.kubectl([...GET_PODS, list])).stdout.trim().split("\n");
  watching = watchPods(cluster).catch((cause: unknown) =>
    ended.signal.aborted ? undefined : cause,
  );
}, OPEN_MS);

afterEach(checkImages);

afterAll(async () => {
  ended.abort();
  const cause = await watching;
  if (cause !== undefined) throw new Error("the images of pods were not checked", { cause });
  checkImages();
});

/** Ends only by rejecting. The API server may close a watch; the next one lists all pods again. */
async function watchPods({ kubectlCommand, kubeconfigPath }: Cluster): Promise<never> {
  const [program = "", ...args] = kubectlCommand;
  const watch = [...args, ...GET_PODS, `jsonpath=${POD_LINE}{"\\n"}`, "--watch"];
  const env = { ...process.env, KUBECONFIG: kubeconfigPath };
  for (;;) {
    const child = spawn(program, watch, {
      env,
      signal: ended.signal,
      stdio: ["ignore", "pipe", "inherit"],
    });
    createInterface(child.stdout).on("line", (line) => seen.push(line));
    await once(child, "close");
    if (child.exitCode !== 0) throw new Error(`kubectl ended with code ${child.exitCode}`);
  }
}

function checkImages(): void {
  const suite = thisSuite();
  const found = findUndeclared(suite, before, seen.splice(0));
  if (found.length === 0) return;
  throw new Error(
    `${suite.name} started images that its entry in e2e-suites.ts lacks: ${found.join(", ")}`,
  );
}
