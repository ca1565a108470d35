// Assembles the rawstor operator: its controllers and their ports.
import { assert } from "#api/base/index.ts";
import { ostIdentity } from "#api/workload/rawstor/ost.ts";
import type { TargetPort } from "#controllers/ost-target/port.ts";
import { ostTargetController } from "#controllers/ost-target/reconcile.ts";
import type { VolumePort } from "#controllers/rawstor-volume/port.ts";
import { rawstorVolumeController } from "#controllers/rawstor-volume/reconcile.ts";
import type { AnyController, OperatorParts } from "#controllers/runtime/index.ts";
import {
  readOwnImage,
  requireImageBeside,
  systemClock,
  systemTimers,
  withLeaveMesh,
  withUserIds,
} from "#controllers/runtime/index.ts";
import { disabledControllers } from "#controllers/s3/disabled.ts";

import { keepAttachments } from "./attachments.ts";
import { addCertificates } from "./certificates.ts";
import { restoreClaimVolumes } from "./claim-volumes.ts";
import type { OperatorOptions } from "./options.ts";
import { ensureKey } from "./key.ts";
import { OperatorVolumePort } from "./map-port.ts";
import { keepRetainedVolumes } from "./retained-volumes.ts";
import { s3ControllersOf } from "./s3.ts";
import { keepSnapshotReaders } from "./snapshot-readers.ts";
import { keepStripeMaps } from "./stripe-maps.ts";
import { OperatorTargetPort, realTargetWorld } from "./target-port.ts";

/** The options that the controllers need, with the image resolved. */
export interface ControllerSettings extends Pick<
  OperatorOptions,
  "namespace" | "allowedPathPrefixes" | "replaceAfterSeconds" | "imagePullSecrets"
> {
  readonly ostImage: string;
  readonly targetPriorityClass?: string;
  readonly publishedProtocol?: boolean;
  readonly requireAdoptableBy?: boolean;
  readonly rebalance?: boolean;
}

/** The controllers of this operator; RBAC is generated from what they declare. */
export function controllersOf(
  settings: ControllerSettings,
  clusterUid: string,
  ports: { readonly target: TargetPort; readonly volume: VolumePort },
): readonly AnyController[] {
  const { ostImage: image, namespace, allowedPathPrefixes, replaceAfterSeconds } = settings;
  const { imagePullSecrets, targetPriorityClass: priorityClassName } = settings;
  const { publishedProtocol, requireAdoptableBy = false, rebalance = false } = settings;
  return [
    ostTargetController(
      {
        image,
        namespace,
        clusterUid,
        allowedPathPrefixes,
        imagePullSecrets,
        priorityClassName,
        publishedProtocol,
      },
      ports.target,
    ),
    rawstorVolumeController(
      {
        replaceAfterMs: replaceAfterSeconds * 1_000,
        namespace,
        exportImage: image,
        imagePullSecrets,
        requireAdoptableBy,
        rebalance,
      },
      ports.volume,
    ),
  ];
}

/** The image that the flag names, or the one beside the operator's own. */
async function ostImageOf({ manager, options }: OperatorParts<OperatorOptions>): Promise<string> {
  const { ostImage, pod } = options;
  if (ostImage !== undefined) return ostImage;
  assert(pod !== undefined, "options name an image or a pod");
  return requireImageBeside(await readOwnImage(manager.client, pod), "ost", "--ost-image");
}

/**
 * Adds the controllers and background tasks to the manager, and runs it until the signal aborts.
 */
export async function start(parts: OperatorParts<OperatorOptions>): Promise<void> {
  const { manager, options, log, signal } = parts;
  const clusterUid = options.disksOfCluster ?? parts.clusterUid;
  const settings = { ...options, ostImage: await ostImageOf(parts) };
  log.info("images", { ost: settings.ostImage });
  await ensureKey(manager.client, options.namespace);
  const tls = { ownLeaf: addCertificates(parts), targetIdentity: ostIdentity(parts.clusterUid) };
  const ports = {
    target: new OperatorTargetPort(manager.client, log, realTargetWorld(tls)),
    volume: new OperatorVolumePort(manager.client),
  };
  const s3 = options.s3 ? await s3ControllersOf(parts, tls.ownLeaf) : disabledControllers();
  for (const controller of [...controllersOf(settings, clusterUid, ports), ...s3]) {
    manager.add(withLeaveMesh(withUserIds(controller, options.userIds), options.leaveMesh));
  }
  const replaceAfterMs = options.replaceAfterSeconds * 1_000;
  const { watchNamespaces, forceDeletePods } = options;
  const common = { port: ports.volume, log, clock: systemClock, timers: systemTimers };
  keepRetainedVolumes(manager, { ...common, replaceAfterMs, watchNamespaces });
  keepStripeMaps(manager, common);
  keepSnapshotReaders(manager, common);
  // The pods of NBD exports run in the operator's namespace.
  const withOwn = watchNamespaces && [...new Set([...watchNamespaces, options.namespace])];
  keepAttachments(manager, { ...common, watchNamespaces: withOwn, forceDeletePods });
  restoreClaimVolumes(manager, { ...common, watchNamespaces });
  await manager.run(signal);
  log.info("stopped");
}
