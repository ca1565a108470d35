// Our store: three odgm and three ost processes, and the gateway and mds in this process.
import { mkdirSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";

import { assert } from "#api/base/index.ts";
import { bundle, nodeArgs } from "#test/bench/odgm/subject.ts";
import { KEY as CLUSTER_KEY, Target } from "#test/conformance/mds/volume-bed.ts";
import { startOst, stopOst, type OstProcess } from "#test/conformance/ost/ost-process.ts";
import { IndexBed } from "#test/conformance/s3/index-bed.ts";
import { SegmentBed } from "#test/conformance/s3/segment-bed.ts";
import { createLogger } from "#workloads/platform/log/index.ts";
import { createS3Handler } from "#workloads/s3/http/index.ts";
import { Journal } from "#workloads/s3/journal/index.ts";
import { listen } from "#workloads/s3/listener.ts";
import { createMetrics } from "#workloads/s3/metrics.ts";
import { runStore } from "#workloads/s3/running-store.ts";
import { openVolumeSegments } from "#workloads/s3/segments/volume-segments.ts";

import { BUCKET, KEY, type Defer, type Subject } from "./subject.ts";

const NAME = "bench";
const log = createLogger({ service: "s3", level: "warn", format: "plain" });

/** A target that runs as a process, with further flags. */
export class TargetProcess extends Target {
  readonly #home: string;
  readonly #args: readonly string[];
  ost: OstProcess | undefined;

  constructor(folder: string, args: readonly string[] = []) {
    super(folder);
    this.#home = folder;
    this.#args = args;
  }

  override async start(): Promise<void> {
    const [dataDir, keyFile] = [join(this.#home, "data"), join(this.#home, "key")];
    mkdirSync(dataDir, { recursive: true });
    writeFileSync(keyFile, CLUSTER_KEY);
    this.ost = await startOst({ dataDir, args: ["--key-file", keyFile, ...this.#args] });
    this.port = this.ost.port;
  }

  override async stop(): Promise<void> {
    if (this.ost !== undefined) await stopOst(this.ost);
  }
}

/** Starts the store with three copies, its targets below `folder`. */
export async function startOurs(folder: string, defer: Defer): Promise<Subject> {
  const program = { main: await bundle("odgm"), nodeArgs: nodeArgs("odgm") };
  const members = await IndexBed.start({}, program);
  defer(() => members.close());
  const disks = new SegmentBed(folder, (path) => new TargetProcess(path));
  defer(() => disks.stop());
  await disks.start();
  const place = { kube: disks.kube, namespace: "rawstor-s3", mds: { address: disks.mds } };
  const segments = await openVolumeSegments({
    ...place,
    policy: { redundancy: { copies: 3 } },
    node: "n",
    store: NAME,
    log,
  });
  const index = await members.open();
  const journal = new Journal({ store: NAME, index, segments, log });
  const running = runStore({ name: NAME, index, segments, journal, log });
  defer(() => running.close());
  const { admin, objects: store } = running.store;
  await admin.initialize();
  await admin.putBucket(BUCKET, { owner: NAME, cors: [] });
  const bucket = await admin.getBucket(BUCKET);
  assert(bucket !== undefined, "the bucket exists");
  const grant = { bucket: BUCKET, bucketId: bucket.id, access: "ReadWrite" } as const;
  await admin.putKey(KEY.id, { owner: NAME, grants: [grant] });
  const { onRequest } = createMetrics(NAME, running);
  const handler = await createS3Handler({ store, secretOf: () => KEY.secret, log, onRequest });
  const listener = await listen(createServer(), handler, { host: "127.0.0.1", port: 0 });
  defer(() => listener.close(100));
  const pids = {
    gateway: [process.pid],
    index: members.grid.pods.flatMap(({ odgm }) => odgm.child.pid ?? []),
    targets: disks.targets.flatMap((one) =>
      one instanceof TargetProcess ? (one.ost?.pid ?? []) : [],
    ),
  };
  return { port: listener.port, pids };
}
