// One node inside the guest: the programs ost, keeper and driver as their images have them, and the
// map service for one volume in this process.
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { mkdir, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";

import { CSI_DRIVER_NAME, csiPaths } from "#api/workload/rawstor/csi.ts";
import { MDS_TOKEN_FILE, mdsPorts } from "#api/workload/rawstor/mds.ts";
import { newMap } from "#api/workload/rawstor/volume/volume-map.ts";
import { OneMapStore } from "#test/support/one-map-store.ts";
import { addMds } from "#workloads/mds/services.ts";
import { targetObjects } from "#workloads/mds/target-objects.ts";
import { startGrpcServer } from "#workloads/platform/grpc/index.ts";
import { volumeKeyOf } from "#workloads/platform/hash/index.ts";

/** The id of the only volume that the map service knows. */
export const MAP_ID = "0195f6c2-7a1e-7c3d-9b40-5e2f10a4c6d8";
/** Where the target listens. */
export const TARGET = "127.0.0.1:7777";
/** The kubelet's folder, which is not the default one. */
export const KUBELET = join(tmpdir(), "kubelet");
/** Where the driver answers. */
export const SOCKET = join(KUBELET, "plugins", CSI_DRIVER_NAME, csiPaths.socket);

const KEY = Buffer.alloc(32, "k");
const keyOf = (volumeId: string): Uint8Array => volumeKeyOf(KEY, volumeId);

/** Starts the target, the map service with a volume of `sizeBytes`, and the keeper. */
export async function startNode(sizeBytes: number): Promise<OneMapStore> {
  const [data, keyFile] = [join(tmpdir(), "target"), join(tmpdir(), "key")];
  for (const folder of [data, dirname(SOCKET), dirname(MDS_TOKEN_FILE)]) {
    await mkdir(folder, { recursive: true });
  }
  await writeFile(keyFile, KEY);
  await writeFile(MDS_TOKEN_FILE, "token");
  await start("ost", ["--data", data, "--key-file", keyFile, "--format", "--listen", TARGET]);
  await start("csi-driver", ["--mode", "keeper", "--kubelet-dir", KUBELET]);
  const spec = newMap({
    sizeBytes,
    policy: { copies: 1, minCopies: 1, failureDomain: "Host" },
    copies: [{ target: "target", address: TARGET }],
  });
  const maps = new OneMapStore(MAP_ID, spec, { target: "node-1" });
  for (const copy of spec.copies) await targetObjects(keyOf).make(copy, MAP_ID, spec);
  await maps.change(MAP_ID, { kind: "made" });
  await startGrpcServer({ listen: { host: "127.0.0.1", port: mdsPorts.grpc } }, (services) =>
    addMds(services, { maps, keyOf }),
  );
  return maps;
}

/** Starts the node's driver and resolves when it serves. */
export function startDriver(): Promise<ChildProcess> {
  // The guest writes at the staging path, without a pod.
  const flags = ["--kubelet-dir", KUBELET, "--unused-seconds", "3600"];
  return start("csi-driver", ["--mode", "node", "--node", "node-1", ...flags]);
}

/** Ends a program and returns its exit code. */
export async function stop(child: ChildProcess, signal: NodeJS.Signals): Promise<number | null> {
  child.kill(signal);
  await once(child, "exit");
  return child.exitCode;
}

function start(program: string, args: readonly string[]): Promise<ChildProcess> {
  // The bundles of all programs lie beside each other.
  const main = join(import.meta.dirname, "..", program, "main.mjs");
  const child = spawn(process.execPath, [main, ...args], { stdio: ["ignore", "ignore", "pipe"] });
  let log = "";
  return new Promise((resolve, reject) => {
    child.stderr.setEncoding("utf8").on("data", (text: string) => {
      process.stderr.write(text);
      log += text;
      if (/ serving (mode|host)=/.test(log)) resolve(child);
    });
    child.once("exit", (code) => reject(new Error(`${program} ended with ${String(code)}`)));
  });
}
