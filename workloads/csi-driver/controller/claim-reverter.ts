// Passes the annotation rawstor.io/revert-to of claims on to their maps, and reports on the claims.
// The map remembers each value, so every replica of the controller runs this, and a value that is
// left in place or applied again does nothing. mds does the work (docs/design/snapshots.md).
import { errorMessage, type Logger } from "#api/base/index.ts";
import { ANNOTATIONS } from "#api/meta/index.ts";
import type { RawstorMap } from "#api/rawstor/v1alpha1/index.ts";
import { CSI_DRIVER_NAME } from "#api/workload/rawstor/csi.ts";
import { attachmentOf } from "#api/workload/rawstor/volume/volume-attachment.ts";
import type { RevertRequest } from "#api/workload/rawstor/volume/volume-revert.ts";
import { GrpcFailure } from "#workloads/platform/grpc/index.ts";
import { KubeError, type KubeClient } from "#workloads/platform/kube/index.ts";

import { attemptAll } from "./attempt-all.ts";
import type { Claim, Stored } from "./kube-objects.ts";
import { failureOf, listAll, listClaims, orMissing } from "./kube-objects.ts";
import { locate, type PersistentVolume } from "./locate.ts";
import { openRequestOf, revertIdOf, revertReportOf, type RevertReport } from "./revert-report.ts";
import { findSnapshotId, safetySnapshotOf, showSafetySnapshot } from "./revert-snapshots.ts";
import { changeEntry } from "./snapshot-entries.ts";

/** The interval at which all claims are listed. In between, only open requests are followed. */
const LIST_MS = 10_000;
const FOLLOW_MS = 1_000;
/** How long a request waits for a volume whose pods are stopping. */
const DETACH_MS = 120_000;

interface Pod {
  readonly metadata: { readonly deletionTimestamp?: string };
  readonly spec: {
    readonly volumes?: readonly {
      readonly persistentVolumeClaim?: { readonly claimName: string };
    }[];
  };
  readonly status?: { readonly phase?: string };
}

/** A request without a final report. */
interface Request {
  readonly claim: Claim;
  readonly value: string;
  /** When this process first saw it. */
  readonly sinceMs: number;
}

/** The reverts of one controller process. */
export class ClaimReverter {
  readonly #kube: KubeClient;
  /** The open requests as of the last pass, which replaces the list. */
  #open: readonly Request[] = [];
  #listedAtMs = -Infinity;

  constructor(kube: KubeClient) {
    this.#kube = kube;
  }

  /** Runs passes until the returned function is called. */
  start(log: Logger): () => void {
    let isRunning = false;
    const pass = async (): Promise<void> => {
      if (isRunning) return;
      isRunning = true;
      try {
        await this.pass(performance.now());
      } catch (cause: unknown) {
        log.warn("checking the reverts of claims failed", { error: errorMessage(cause) });
      }
      isRunning = false;
    };
    const timer = setInterval(() => void pass(), FOLLOW_MS).unref();
    return () => clearInterval(timer);
  }

  /** Takes the next step of each open request. `nowMs` is monotonic. Rejects with GrpcFailure. */
  async pass(nowMs: number): Promise<void> {
    this.#open = (await this.#readClaims(nowMs)).flatMap((claim) => {
      const value = openRequestOf(claim);
      if (value === undefined || claim.spec.volumeName === undefined) return [];
      const known = this.#open.find(
        (one) => one.claim.metadata.uid === claim.metadata.uid && one.value === value,
      );
      return { claim, value, sinceMs: known?.sinceMs ?? nowMs };
    });
    await attemptAll(this.#open.map((request) => () => this.#follow(request, nowMs)));
  }

  async #readClaims(nowMs: number): Promise<readonly Claim[]> {
    if (nowMs - this.#listedAtMs >= LIST_MS) {
      this.#listedAtMs = nowMs;
      return await listClaims(this.#kube);
    }
    const claims: Claim[] = [];
    for (const { claim } of this.#open) {
      const found = await orMissing(this.#kube({ method: "GET", path: pathOf(claim) }));
      if (found !== undefined) claims.push(found as Claim);
    }
    return claims;
  }

  async #follow(request: Request, nowMs: number): Promise<void> {
    const kube = this.#kube;
    const path = `/api/v1/persistentvolumes/${request.claim.spec.volumeName ?? ""}`;
    const volume = (await orMissing(kube({ method: "GET", path }))) as PersistentVolume | undefined;
    const { csi, claimRef } = volume?.spec ?? {};
    // A claim can name any volume; only the volume says whose it is.
    if (volume === undefined || claimRef?.uid !== request.claim.metadata.uid) return;
    const { map } = csi?.driver === CSI_DRIVER_NAME ? await locate(kube, csi.volumeHandle) : {};
    if (csi === undefined || map === undefined) {
      await this.#report(request, { phase: "Failed", message: "The volume has no RawstorMap" });
      return;
    }
    try {
      await this.#step(request, map, csi.volumeHandle, nowMs);
    } catch (cause: unknown) {
      if (!(cause instanceof GrpcFailure)) throw cause;
      // An accepted request can no longer be withdrawn, and its next step is the VolumeSnapshot.
      const isAccepted = map.spec.reverts?.last?.id === revertIdOf(request.value);
      const message = `The safety snapshot has no VolumeSnapshot yet: ${cause.message}`;
      const pending = { phase: "Pending", message: cause.message } as const;
      await this.#report(request, isAccepted ? { phase: "Reverting", message } : pending);
    }
  }

  async #step(request: Request, map: Stored<RawstorMap>, owner: string, nowMs: number) {
    const { claim, value } = request;
    const id = revertIdOf(value);
    const { requests = [], last } = map.spec.reverts ?? {};
    // No request becomes final, or replaces a revert, before its safety snapshot is visible.
    if (last?.state === "Preparing" && last.id !== id) return;
    await showSafetySnapshot(this.#kube, claim, map);
    if (requests.includes(id)) {
      await this.#report(request, revertReportOf(map, id));
      return;
    }
    const change = await this.#changeFor(request, map.metadata.name, owner);
    const node = attachmentOf(map.spec)?.node;
    const mayWait = change.kind === "request-revert" && nowMs - request.sinceMs < DETACH_MS;
    if (mayWait && node !== undefined && !(await this.#hasPod(claim))) {
      const message = `Waiting for node ${node} to detach the volume`;
      await this.#report(request, { phase: "Pending", message });
      return;
    }
    // The report keeps the request open even if the user removes the annotation.
    const isShown = claim.metadata.annotations?.[ANNOTATIONS.revertStatus] === `${value}: Pending`;
    if (isShown || (await this.#report(request, { phase: "Pending", message: "Checking" }))) {
      await changeEntry(this.#kube, { mapId: map.metadata.name, id }, () => change);
    }
  }

  async #changeFor(
    { claim, value }: Request,
    mapId: string,
    owner: string,
  ): Promise<RevertRequest> {
    const id = revertIdOf(value);
    const [name = ""] = value.split("/");
    const found =
      claim.metadata.annotations?.[ANNOTATIONS.revertTo] === undefined
        ? { message: "the annotation was removed" }
        : await findSnapshotId(this.#kube, claim, mapId, name);
    if ("message" in found) return { kind: "refuse-revert", id, ...found };
    const safety = { ...safetySnapshotOf(claim, mapId, id), owner };
    return { kind: "request-revert", id, ...found, safety };
  }

  /** Whether a pod that is not stopping uses the claim. */
  async #hasPod({ metadata: { namespace, name } }: Claim): Promise<boolean> {
    const pods = await listAll<Pod>(this.#kube, `/api/v1/namespaces/${namespace}/pods`);
    return pods.some(
      ({ metadata, spec: { volumes = [] }, status }) =>
        metadata.deletionTimestamp === undefined &&
        !["Succeeded", "Failed"].includes(status?.phase ?? "") &&
        volumes.some((one) => one.persistentVolumeClaim?.claimName === name),
    );
  }

  /** Returns false if the claim has changed since it was read. The next pass then reports. */
  async #report({ claim, value }: Request, { phase, message }: RevertReport): Promise<boolean> {
    const { metadata } = claim;
    const annotations = {
      ...metadata.annotations,
      [ANNOTATIONS.revertStatus]: `${value}: ${phase}`,
      [ANNOTATIONS.revertMessage]: message,
    };
    if (JSON.stringify(annotations) === JSON.stringify(metadata.annotations)) return true;
    const body = { ...claim, metadata: { ...metadata, annotations } };
    try {
      await this.#kube({ method: "PUT", path: pathOf(claim), body });
      return true;
    } catch (cause: unknown) {
      if (cause instanceof KubeError && [404, 409].includes(cause.status)) return false;
      throw failureOf(cause);
    }
  }
}

function pathOf({ metadata: { namespace, name } }: Claim): string {
  return `/api/v1/namespaces/${namespace}/persistentvolumeclaims/${name}`;
}
