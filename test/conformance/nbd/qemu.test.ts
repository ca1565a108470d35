// qemu-img and qemu-io against the real program `ost nbd`, over a volume with two copies.
import { execFile, spawn, type ChildProcess } from "node:child_process";
import { randomBytes } from "node:crypto";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { once } from "node:events";
import { mkdir, writeFile } from "node:fs/promises";
import type { Socket } from "node:net";
import { join } from "node:path";
import { promisify } from "node:util";

import { afterEach, beforeAll, beforeEach, expect, it, jest } from "@jest/globals";

import { copiesIn } from "#api/workload/rawstor/volume/volume-map.ts";
import { ID, keyOf, startVolumeBed, type VolumeBed } from "#test/conformance/mds/volume-bed.ts";
import { MUTANT_NODE_ARGS } from "#test/conformance/ost/ost-process.ts";
import { ensureQemu, exportImage, keyArguments } from "#test/support/qemu.ts";
import { waitUntil } from "#test/support/wait.ts";
import { askTargets } from "#workloads/mds/witnesses.ts";
import { Volumes } from "#workloads/ost/volumes/volumes.ts";
import { NodeAttachments, openVolume } from "#workloads/rawstor/index.ts";
import type { StoredMap } from "#workloads/rawstor/volume/membership.ts";
import { connectWith, objectIdOf } from "#workloads/rawstor/volume/open-volume.ts";

import { nameData, RawClient } from "./raw-client.ts";

jest.setTimeout(120_000);

const MAIN = join(import.meta.dirname, "..", "..", "..", "workloads", "ost", "main.ts");
const SIZE = 40 << 20;
const KEY = randomBytes(32);
const run = promisify(execFile);
const until = <T>(what: string, look: () => T) => waitUntil(look, { what, deadlineMs: 60_000 });

let bed: VolumeBed;
let child: ChildProcess;
let exited: Promise<unknown[]>;
let log: string;
let port: number;
/** The connections that the targets and mds, which run in this process, have accepted. */
const accepted = new Set<Socket>();
const onAccept = (message: unknown): void =>
  void accepted.add((message as { socket: Socket }).socket);

async function keyFolder(name: string, text: string): Promise<string> {
  const folder = join(bed.folder, name);
  await mkdir(folder, { recursive: true });
  await writeFile(join(folder, "keys.psk"), text);
  return folder;
}

function launch(...flags: readonly string[]): void {
  const about = ["--volume-id", ID, "--mds", bed.mds, "--node", "node-1", "--pod", "system/nbd-0"];
  const listen = ["--listen", "127.0.0.1:0", "--health-listen", "127.0.0.1:0"];
  const key = ["--psk-file", join(bed.folder, "psk", "keys.psk")];
  const program = [...MUTANT_NODE_ARGS, MAIN, "nbd"];
  child = spawn(process.execPath, [...program, ...about, ...listen, ...key, ...flags]);
  exited = once(child, "close");
  log = "";
  child.stderr?.setEncoding("utf8").on("data", (text: string) => (log += text));
}

async function serving(): Promise<void> {
  port = Number(await until("the export", () => /serving.* port=(\d+)/.exec(log)?.[1]));
}

const image = (): string => exportImage("127.0.0.1", port);

async function qemuIo(commands: readonly string[], key = "psk"): Promise<string> {
  const args = [...keyArguments(join(bed.folder, key)), "--image-opts", `${image()},discard=unmap`];
  return (await run("qemu-io", [...args, ...commands.flatMap((one) => ["-c", one])])).stdout;
}

async function qemuImg(verb: string, ...args: readonly string[]): Promise<string> {
  return (await run("qemu-img", [verb, ...keyArguments(join(bed.folder, "psk")), ...args])).stdout;
}

/** Runs qemu-io as the client with this name. */
async function qemuAs(name: string, command: string): Promise<string> {
  const args = [...keyArguments(join(bed.folder, "psk")), "--image-opts"];
  return (await run("qemu-io", [...args, `${image()},export=/${name}`, "-c", command])).stdout;
}

/** A client that has written, and has neither flushed nor disconnected. */
async function writer(name: string, address?: string): Promise<RawClient> {
  const client = await new RawClient(port, address).secure(KEY);
  expect(await client.option(7, nameData(name))).toBe(1);
  expect(await client.request({ type: 1, data: Buffer.alloc(512, 1) })).toBe(0);
  return client;
}

async function restart(): Promise<void> {
  child.kill("SIGKILL");
  await exited;
  launch();
  await serving();
}

/** All targets drop their connections without notice, and report another boot from now on. */
function losePower(): void {
  const { hello } = Volumes.prototype;
  jest.spyOn(Volumes.prototype, "hello").mockImplementation(async function (this: Volumes) {
    return { ...(await hello.call(this)), incarnation: { boot: "next", failedSyncs: 0 } };
  });
  const ports = bed.targets.map((target) => target.port);
  for (const socket of accepted) if (ports.includes(socket.localPort ?? 0)) socket.destroy();
}

/** Whether the records of all current copies name the boot that {@link losePower} began. */
async function isBootStored(): Promise<boolean> {
  const connect = connectWith(() => keyOf(ID));
  const inquiry = { maps: bed.store, connect, volume: objectIdOf(ID) };
  const copies = copiesIn(bed.spec(), "Current");
  const witnesses = await askTargets(inquiry, { ...bed.spec(), copies });
  return witnesses.every(({ target, record }) => {
    const { incarnations } = (record?.map ?? {}) as Partial<StoredMap>;
    return incarnations?.[target]?.boot === "next";
  });
}

beforeAll(ensureQemu, 300_000);

beforeEach(async () => {
  subscribe("net.server.socket", onAccept);
  bed = await startVolumeBed(2, SIZE);
  await keyFolder("psk", `qemu:${KEY.toString("hex")}\n`);
});

afterEach(async () => {
  child.kill("SIGKILL");
  await exited;
  await bed.stop();
  unsubscribe("net.server.socket", onAccept);
  accepted.clear();
  jest.restoreAllMocks();
});

it("qemu-img copies an image, and a read-only successor shows the same bytes", async () => {
  launch();
  await serving();
  expect(bed.spec().attachment).toMatchObject({ node: "node-1", pod: "system/nbd-0" });
  await qemuIo([`write -P 255 0 32M`]);
  const content = Buffer.concat([
    randomBytes(3 << 20),
    Buffer.alloc(30 << 20),
    randomBytes(7 << 20),
  ]);
  const file = join(bed.folder, "image");
  await writeFile(file, content);
  await qemuImg("convert", "-n", "-f", "raw", file, "--target-image-opts", image());
  child.kill("SIGTERM");
  expect(await exited).toEqual([0, null]);
  expect(bed.spec().attachment).toBeUndefined();

  launch("--read-only");
  await serving();
  const compared = await qemuImg(
    "compare",
    "--image-opts",
    `driver=file,filename=${file}`,
    image(),
  );
  expect(compared).toContain("Images are identical");
  await expect(qemuIo(["write 0 512"])).rejects.toThrow(/Permission denied/);
});

it("qemu-io writes, trims and zeroes at any offset; other clients are told why not", async () => {
  launch();
  await serving();
  await qemuIo([
    ...["write -P 7 0 64k", "write -f -P 8 4001 300", "discard 8193 10000", "flush"],
    ...["write -z 20001 100", "write -z -u 30001 9000"],
    ...["read -P 7 0 4001", "read -P 8 4001 300", "read -P 7 4301 3892", "read -P 0 8193 10000"],
    ...["read -P 7 18193 1808", "read -P 0 20001 100", "read -P 0 30001 9000"],
    "read -P 7 39001 26535",
  ]);
  await expect(qemuIo(["read -P 9 0 512"])).rejects.toThrow();
  await keyFolder("other", `qemu:${randomBytes(32).toString("hex")}\n`);
  await expect(qemuIo(["read 0 512"], "other")).rejects.toThrow(/TLS handshake failed/);
  await until("the log", () => log.includes("key or user name may be wrong"));
  const plain = run("qemu-img", ["info", `nbd://127.0.0.1:${port}`]);
  await expect(plain).rejects.toThrow(/TLS negotiation required/);
  await (await new RawClient(port).secure(KEY)).option(7, nameData(""));
  await expect(qemuIo(["read 0 512"])).rejects.toThrow(/admits one writer/);
  expect(log).not.toContain(KEY.toString("hex"));
});

it("the export and a node exclude each other, and a revoked export fails", async () => {
  const node = { mds: bed.mds, node: "node-1" };
  const mount = () => openVolume({ ...node, volumeId: ID, attach: { kind: "new" } });
  const mounted = await mount();
  launch();
  await until("the refusal", () => log.includes("in use on node node-1"));
  await mounted.close();
  await new NodeAttachments(node).detach(ID, mounted.attachmentNumber);
  await serving();
  await expect(mount()).rejects.toThrow("by pod system/nbd-0");

  const client = await new RawClient(port).secure(KEY);
  await client.option(7, nameData(""));
  await bed.revoke();
  expect(await client.request({ type: 1, data: Buffer.alloc(512, 1) })).toBe(5);
  client.socket.destroy();
  expect(await exited).toEqual([1, null]);
});

async function exportVolume(): Promise<void> {
  await bed.store.change(ID, { kind: "export", export: { account: "system/nbd" } });
  launch();
  await serving();
}

it("a superseded client is refused after a restart of the export", async () => {
  await exportVolume();
  (await writer("/vm-1")).socket.destroy();
  await qemuAs("vm-2", "write -P 2 0 512");
  await restart();
  await expect(qemuAs("vm-1", "write -P 1 0 512")).rejects.toThrow("vm-1 was superseded");
  await qemuAs("vm-2", "read -P 2 0 512");
});

it("of two clients with one key and no name, the later one gets the restarted export", async () => {
  await exportVolume();
  (await writer("")).socket.destroy();
  await writer("", "127.0.0.2");
  await restart();
  await expect(qemuIo(["write 0 512"])).rejects.toThrow("this address was superseded");
  await writer("", "127.0.0.2");
});

it.each([
  ["the next export", async () => undefined],
  ["mds", () => bed.revoke()],
  ["the running export", undefined],
])("writes that %s finds lost keep clients out until that is acknowledged", async (_, between) => {
  await exportVolume();
  const client = await writer("/vm-1");
  if (between === undefined) {
    losePower();
    expect(await client.request({ type: 3 })).toBe(5);
    expect(bed.spec().export?.lostWritesEpoch).toBeGreaterThan(0);
  } else {
    child.kill("SIGKILL");
    await exited;
    losePower();
    await between();
  }
  await restart();
  // Until the targets have stored their new boot, each takeover would detect the loss again.
  await until("the new boot to be stored", isBootStored);
  const loss = bed.spec().export?.lostWritesEpoch ?? 0;
  await restart();
  await expect(qemuAs("vm-1", "read 0 512")).rejects.toThrow(`acknowledge-lost-writes=${loss}`);
  await expect(qemuIo(["read 0 512"])).rejects.toThrow("may have lost writes");

  await bed.store.change(ID, { kind: "acknowledge-loss", loss });
  await until("a new client", () => qemuAs("vm-2", "read 0 512").catch(() => undefined));
  await expect(qemuAs("vm-1", "read 0 512")).rejects.toThrow("vm-1 was superseded");
  await restart();
  await qemuAs("vm-2", "write 0 512");
});

it("a malformed key file ends the program, without being quoted", async () => {
  await keyFolder("psk", "qemu:not-hex-but-secret\n");
  launch();
  expect(await exited).toEqual([1, null]);
  expect(log).toContain("each line must be USER:KEY");
  expect(log).not.toContain("not-hex");
  expect(bed.spec().attachment).toBeUndefined();
});
