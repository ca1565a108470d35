// Tests that the real driver exits when it must, and only then. Needs root, /dev/fuse and loop
// devices.
import { execFile, type ChildProcess } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { readFile, writeFile } from "node:fs/promises";
import { connect, createServer, type AddressInfo, type Server } from "node:net";
import { join } from "node:path";
import { Transform } from "node:stream";
import { promisify } from "node:util";

import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { Node, VolumeCapability_AccessMode_Mode as Mode } from "#api/gen/csi_pb.ts";
import { freePorts } from "#test/support/free-ports.ts";
import { waitUntil } from "#test/support/wait.ts";
import { publishedVolumes } from "#workloads/csi-driver/controller/published.ts";
import { IDLE_MS } from "#workloads/csi-driver/device/exit-wait.ts";
import { mountAt } from "#workloads/csi-driver/node/mount-table.ts";
import { createGrpcClient, type GrpcClient } from "#workloads/platform/grpc/index.ts";

import type { OstProcess } from "../../conformance/ost/ost-process.ts";
import { end, NodeOfTest } from "./driver-process.ts";

const MAIN = join(import.meta.dirname, "..", "..", "..", "workloads", "csi-driver", "main.ts");
const PATIENT = { timeoutMs: 60_000 };
const SOON = { deadlineMs: 30_000, intervalMs: 20 };

it.each(["keeper", "controller"])("a %s that cannot listen exits", async (mode) => {
  const args = [MAIN, "--mode", mode, "--kubelet-dir=/nonexistent", "--health-listen=127.0.0.1:0"];
  await expect(
    promisify(execFile)(process.execPath, args, { timeout: 60_000 }),
  ).rejects.toMatchObject({
    code: 1,
    killed: false,
    stderr: expect.stringContaining("/nonexistent/plugins/csi.rawstor.io/"),
  });
});

describe("a driver with a mounted volume", () => {
  let node: NodeOfTest;
  let target: OstProcess;
  let relay: Server;
  /** The target is stopped as soon as this text is sent to it. */
  let stopAt: string | undefined;
  /** While this is set, the relay passes on only so many bytes a second. */
  let bytesPerSecond: number | undefined;
  let driver: ChildProcess;
  let client: GrpcClient<typeof Node>;
  let volume: { readonly volumeId: string; readonly stagingTargetPath: string };

  beforeAll(async () => {
    node = new NodeOfTest();
    [target] = await Promise.all([node.target(), node.keeper()]);
    const parameters = { location: `ost://127.0.0.1:${String(await startRelay())}` };
    const made = await publishedVolumes().create({ name: "a", sizeBytes: 16 << 20, parameters });
    volume = { volumeId: made.volumeId, stagingTargetPath: `${node.folder}/staged` };
    await startAndStage();
  });

  afterAll(async () => {
    target.kill("SIGCONT");
    try {
      // Unstage here, because the synchronous unmount in `clear` would block the relay.
      await client.nodeUnstageVolume(volume, PATIENT);
    } finally {
      client.close();
      relay.close();
      await node.clear();
    }
  });

  async function startRelay(): Promise<number> {
    relay = createServer({ noDelay: true }, (near) => {
      const far = connect({ host: "127.0.0.1", port: target.port, noDelay: true });
      near.on("data", (chunk: Buffer) => {
        if (stopAt === undefined || !chunk.includes(stopAt)) return;
        stopAt = undefined;
        target.kill("SIGSTOP");
      });
      const throttle = new Transform({
        transform(chunk: Buffer, _encoding, done) {
          if (bytesPerSecond === undefined) done(null, chunk);
          else setTimeout(done, (1000 * chunk.length) / bytesPerSecond, null, chunk);
        },
      });
      near
        .on("error", () => far.destroy())
        .pipe(throttle)
        .pipe(far);
      far.on("error", () => near.destroy()).pipe(near);
    });
    await once(relay.listen(0, "127.0.0.1"), "listening");
    return (relay.address() as AddressInfo).port;
  }

  async function startAndStage(flags: readonly string[] = []): Promise<void> {
    driver = await node.driver(flags);
    client = createGrpcClient(Node, { address: `unix:${node.socket}` });
    const volumeCapability = {
      accessMode: { mode: Mode.SINGLE_NODE_WRITER },
      accessType: { case: "mount" as const, value: { fsType: "ext4" } },
    };
    await client.nodeStageVolume({ ...volume, volumeCapability }, PATIENT);
  }

  /** Begins an unstage whose target stops in the middle of the write-back, and hangs up. */
  async function beginUnmount(text: string): Promise<void> {
    await writeFile(`${volume.stagingTargetPath}/${text}`, `<${text}>`);
    stopAt = `<${text}>`;
    await expect(client.nodeUnstageVolume(volume, { timeoutMs: 500 })).rejects.toThrow();
    client.close();
    const isWaiting = (): boolean => stopAt === undefined && states().includes("D");
    await waitUntil(isWaiting, { ...SOON, what: "the write-back to wait" });
  }

  /** Returns the states of the driver's threads. */
  function states(): readonly string[] {
    const tasks = `/proc/${String(driver.pid)}/task`;
    return readdirSync(tasks).map(
      (id) => /^State:\s+(\w)/m.exec(readFileSync(`${tasks}/${id}/status`, "utf8"))?.[1] ?? "",
    );
  }

  it("goes on after SIGSTOP and SIGCONT, which interrupt its system calls", async () => {
    driver.kill("SIGSTOP");
    await waitUntil(() => states().every((state) => state === "T"), { ...SOON, what: "the stop" });
    driver.kill("SIGCONT");
    await writeFile(`${volume.stagingTargetPath}/synced`, "kept", { flush: true });
    expect(driver.exitCode).toBeNull();
  });

  it("syncs a file system without pods on SIGTERM; the next driver is ready once it has it", async () => {
    await writeFile(`${volume.stagingTargetPath}/cached`, "<cached>");
    const exited = once(driver, "exit");
    driver.kill("SIGTERM");
    expect(await exited).toEqual([0, null]);
    await promisify(execFile)("grep", ["-rqF", "<cached>", node.disk]);

    target.kill("SIGSTOP");
    const address = `127.0.0.1:${String((await freePorts(1))[0])}`;
    driver = await node.driver([`--health-listen=${address}`]);
    const statusOf = async (path: string): Promise<number> =>
      (await fetch(`http://${address}${path}`)).status;
    const adopting = [await statusOf("/healthz"), await statusOf("/readyz")];
    target.kill("SIGCONT");
    expect(adopting).toEqual([200, 503]);
    await waitUntil(async () => (await statusOf("/readyz")) === 200, { ...SOON, what: "ready" });
    client.close();
    client = createGrpcClient(Node, { address: `unix:${node.socket}` });
  });

  it("finishes an unmount after SIGTERM", async () => {
    await beginUnmount("written back");
    const exited = once(driver, "exit");
    driver.kill("SIGTERM");
    await waitUntil(() => !existsSync(node.socket), { ...SOON, what: "the socket to close" });
    target.kill("SIGCONT");
    expect(await exited).toEqual([0, null]);
    await startAndStage();
    const found = await readFile(`${volume.stagingTargetPath}/written back`, "utf8");
    expect(found).toBe("<written back>");
  });

  it("finishes a slow write-back after SIGTERM", async () => {
    const [path, content] = [`${volume.stagingTargetPath}/slow`, randomBytes(2 << 20)];
    await writeFile(path, content);
    bytesPerSecond = (1000 * content.length) / (1.5 * IDLE_MS);
    await expect(client.nodeUnstageVolume(volume, { timeoutMs: 500 })).rejects.toThrow();
    client.close();
    await end(driver, "SIGTERM");
    bytesPerSecond = undefined;
    expect(await mountAt(volume.stagingTargetPath)).toBeUndefined();
    await startAndStage();
    expect(content.equals(await readFile(path))).toBe(true);
  }, 120_000);

  it("exits after SIGKILL during an unmount, and keeps what was synced", async () => {
    await beginUnmount("not synced");
    driver.kill("SIGKILL");
    await waitUntil(() => driver.signalCode, { ...SOON, what: "the driver to exit" });
    target.kill("SIGCONT");
    await startAndStage();
    expect(await readFile(`${volume.stagingTargetPath}/synced`, "utf8")).toBe("kept");
  });

  it("leaves a write-back that outlasts --exit-seconds to the next driver, which reports it", async () => {
    client.close();
    await end(driver, "SIGTERM");
    await startAndStage(["--exit-seconds=3"]);
    await beginUnmount("aborted");
    await end(driver, "SIGTERM");
    target.kill("SIGCONT");
    // This driver notices the loss, and ends before the kubelet calls it.
    await end(await node.driver(), "SIGTERM");
    driver = await node.driver();
    client = createGrpcClient(Node, { address: `unix:${node.socket}` });
    await expect(client.nodeUnstageVolume(volume, PATIENT)).rejects.toThrow(
      /cached writes may be lost: the driver had to exit/,
    );
    await client.nodeUnstageVolume(volume, PATIENT);
  }, 90_000);

  it("unstages a volume that no pod has had for --unused-seconds", async () => {
    client.close();
    await end(driver, "SIGTERM");
    await startAndStage(["--unused-seconds=1"]);
    const isGone = async () => (await mountAt(volume.stagingTargetPath)) === undefined;
    expect(await waitUntil(isGone, { ...SOON, what: "the unstage" })).toBe(true);
  });
});
