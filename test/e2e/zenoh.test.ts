// A class through the chart's Zenoh router: from Node, from a page in Chromium and from the command
// line, across a restart of the router, and no longer once it has rules.
import { rm } from "node:fs/promises";
import { join } from "node:path";

import { afterAll, beforeAll, expect, it, jest } from "@jest/globals";

import { check } from "#hack/cluster/run.ts";
import { hostRunner } from "#hack/cluster/run-host.ts";
import {
  link,
  makeFolder,
  ROOT,
  runProgram,
  writeFiles,
} from "#test/integration/cli/project-folder.ts";
import { Chromium, CHROMIUM_SKIP_REASON } from "#test/support/chromium.ts";
import { startDaemon } from "#test/support/daemon.ts";
import { freePorts } from "#test/support/free-ports.ts";
import { describeOrSkip } from "#test/support/skip.ts";
import { waitUntil } from "#test/support/wait.ts";
import { connect } from "#workloads/sdk/zenoh/index.ts";

import { openZenohBed, type ZenohBed } from "./support/zenoh/bed.ts";
import { BRIDGE_SKIP_REASON } from "./support/zenoh/bridge.ts";
import { CLIENT, seenOf } from "./support/zenoh/lamp.ts";

const VITE = join(ROOT, "node_modules/vite/bin/vite.js");
const PROJECT = {
  "client.mjs": CLIENT,
  "main.mjs": `import { run } from "./client.mjs";
console.log(JSON.stringify(await run(...process.argv.slice(2))));`,
  "index.html": `<script type="module">
import { run } from "./client.mjs"; window.run = run;</script>`,
};
const soon = (what: string) => ({ what, deadlineMs: 120_000 });

jest.setTimeout(300_000);

describeOrSkip("a class behind a Zenoh router", BRIDGE_SKIP_REASON, () => {
  let bed: ZenohBed;
  let folder: string;

  beforeAll(async () => {
    folder = await makeFolder();
    await writeFiles(folder, PROJECT);
    await link(folder, "oaas", ROOT);
    bed = await openZenohBed();
  }, 1_800_000);

  afterAll(async () => {
    await rm(folder, { recursive: true, force: true });
    await bed?.dispose();
  });

  const invoke = (url: string, ...args: readonly string[]) =>
    runProgram("bin/oaas.mjs", ["invoke", "--zenoh", url, "home.Lamp/cli", ...args], {
      cwd: folder,
    });

  it("is called and followed from Node, which then exits", async () => {
    const argv = [process.execPath, "main.mjs", bed.url, "Node/*"];
    const { stdout } = await check(hostRunner, argv, { cwd: folder, timeoutMs: 120_000 });
    expect(JSON.parse(stdout.trim().split("\n").at(-1) ?? "")).toMatchObject(seenOf("Node/*"));
  });

  describeOrSkip("in Chromium", CHROMIUM_SKIP_REASON, () => {
    it("is called and followed from a page that Vite has built", async () => {
      await check(hostRunner, [process.execPath, VITE, "build", folder]);
      const [host, [port = 0]] = ["127.0.0.1", await freePorts(1)] as const;
      const argv = [
        process.execPath,
        VITE,
        "preview",
        folder,
        "--host",
        host,
        "--port",
        String(port),
      ] as const;
      const stop = await startDaemon({ argv, logPath: join(folder, "vite.log"), host, port });
      const browser = new Chromium(join(folder, "profile"), [new URL(bed.url).hostname]);
      try {
        const page = await browser.open(`http://${host}:${port}/`);
        await page.until("window.run");
        expect(await page.evaluate(`run("${bed.url}", "page")`)).toMatchObject(seenOf("page"));
      } finally {
        await browser.close();
        await stop();
      }
    });
  });

  it("is called by oaas invoke --zenoh, which prints only the answer", async () => {
    const raise = () => invoke(bed.url, "raise", "5", "--key", "once");
    expect(await raise()).toMatchObject({ code: 0, stdout: "5\n" });
    expect(await raise()).toMatchObject({ code: 0, stdout: "5\n" });
    expect((await invoke(bed.url, "nothing")).stderr).toContain("@method()");
    const [unused] = await freePorts(1);
    const { code, stderr } = await invoke(`ws://127.0.0.1:${unused}`, "raise", "1");
    expect([code, stderr]).toEqual([1, expect.stringContaining("no Zenoh remote API")]);
  });

  it("runs each call once while the router restarts, and is followed again", async () => {
    const client = connect({ url: bed.url, retryMs: 120_000 });
    const lamp = client.object<{ raise(by: number): number }>("home.Lamp", "busy");
    let [isBack, changesAfter, calls] = [false, 0, 0];
    const raise = async (): Promise<void> => {
      const endMs = performance.now() + 180_000;
      while (changesAfter < 10 && performance.now() < endMs) {
        calls += 1;
        await lamp.raise(1);
      }
    };
    try {
      const onReconnect = (): void => void (isBack = true);
      await client.subscribe("home.Lamp", () => void (changesAfter += Number(isBack)), {
        onReconnect,
      });
      const restart = waitUntil(() => calls > 20, soon("calls")).then(() => bed.restartRouter());
      await Promise.all([raise(), raise(), raise(), restart]);
      expect(changesAfter).toBeGreaterThanOrEqual(10);
      expect(await lamp.raise(0)).toBe(calls);
    } finally {
      client.close();
    }
  });

  it("is not served once it has rules", async () => {
    expect(await invoke(bed.url, "raise", "0")).toMatchObject({ code: 0 });
    await bed.protect();
    const isRefused = async () =>
      (await invoke(bed.url, "raise", "0")).stderr.includes("have no rules");
    await waitUntil(isRefused, soon("the keys to be withdrawn"));
  });
});
