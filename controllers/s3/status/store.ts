// The status of a store. DataReady: a gateway answers from an initialized index. Ready adds that
// writes work, all data can be read, and no rollout is under way. A store that serves with fewer
// gateways than it should have is Ready with the reason Degraded.
import { conditions, REASONS, type ConditionDraft } from "#api/meta/index.ts";
import type { S3StoreStatus } from "#api/rawstor/v1alpha1/index.ts";
import { S3_NAMESPACE } from "#api/workload/s3/s3.ts";
import { counted, oneLine, present } from "#controllers/objects/index.ts";

import { RUNBOOK } from "../plan/disks.ts";
import { conditionOf, storeEndpoint, storeNames, timeOf, type Trouble } from "../plan/model.ts";
import { hasHadData, isIndexReady, type ObservedStore, type StorePlan } from "../plan/store.ts";
import { gatewayShortage, passphraseTrouble, podsTrouble, rolloutTrouble } from "./gateways.ts";
import { passphraseConditions, secretTrouble } from "./passphrase.ts";
import type { PassOutcome } from "./ready.ts";
import { conditionFor, degradedReady, readyConditions, troubleOf } from "./ready.ts";
import { foreignJournals, lostIndex, recoveredOf, recoveryConditions } from "./recovery.ts";
import { redundantCondition, unreadableData } from "./redundancy.ts";
import { usageOf, type Draft } from "./tenant.ts";

const CHILD_MESSAGE_MAX = 2_000;

/** Computes the status of the S3Store. */
export function storeStatus(
  observed: ObservedStore,
  plan: StorePlan,
  outcome: PassOutcome,
): Draft<S3StoreStatus> {
  const { store, deployment, segments, report } = observed;
  const scan = report.kind === "known" ? report.value.scan : undefined;
  const data = dataTrouble(observed, plan);
  const trouble =
    troubleOf(outcome) ??
    data ??
    foreignJournals(observed) ??
    serviceTrouble(observed) ??
    refusedStorage(observed);
  const backedUp = backupCondition(observed);
  const served = `${counted(deployment?.status?.readyReplicas ?? 0, "gateway")} ready`;
  const isQuiet = backedUp.status === "True" || backedUp.reason === REASONS.NoBackup;
  const well = isQuiet ? served : `${served}; ${backedUp.message}`;
  const shortage = trouble === undefined ? gatewayShortage(observed) : undefined;
  return {
    fields: present({
      endpoint: hasServed(observed)
        ? storeEndpoint(store.metadata.name, store.spec.tls)
        : undefined,
      readyReplicas: deployment?.status?.readyReplicas ?? 0,
      indexSurvives: observed.index?.status?.survives,
      segments: present({
        ...segments,
        unknown: scan?.unknownSegments,
        missing: scan?.missingSegments,
      }),
      usage: scan && usageOf(scan),
      damagedObjects: report.kind === "known" ? report.value.damagedObjects : undefined,
      lastScanAt: timeOf(scan?.finishedMs),
      lastBackupAt: lastBackupAtOf(observed),
      recovered: recoveredOf(observed),
    }),
    conditions: [
      ...(shortage === undefined ? readyConditions(trouble, well) : [degradedReady(shortage)]),
      conditionFor(conditions.DATA_READY, data, "a gateway answers from the index"),
      redundantCondition(observed),
      ...recoveryConditions(observed, data),
      backedUp,
      ...passphraseConditions(observed),
    ],
  };
}

/** The endpoint fixes the encryption, so it appears only once this S3Store has served its index. */
function hasServed(observed: ObservedStore): boolean {
  const wasShown = observed.store.status?.endpoint !== undefined;
  return isIndexReady(observed) || (wasShown && hasHadData(observed));
}

function dataTrouble(observed: ObservedStore, plan: StorePlan): Trouble | undefined {
  const { report, hasRecord } = observed;
  if (plan.restore === "Stopping" || plan.restore === "Running") return restoreTrouble(observed);
  if (plan.halt !== undefined && observed.index === undefined) return plan.halt;
  if (report.kind === "unknown") {
    // While one gateway is ready, the trouble of another pod is not the cause.
    const pods = report.reason === REASONS.Unreachable ? undefined : podsTrouble(observed);
    return indexTrouble(observed) ?? pods ?? report;
  }
  if (report.value.index === "Unavailable") {
    const message = `the index does not answer: ${oneLine(report.value.message ?? "")}`;
    return indexTrouble(observed) ?? { reason: REASONS.WaitingForData, message };
  }
  if (plan.isIndexLost) return lostIndex(observed, plan);
  // No bucket is created before the record exists, so an index that held one is never mistaken for
  // a new one.
  if (report.value.index === "Ready" && hasRecord) return undefined;
  return { reason: REASONS.Formatting, message: "the index is being initialized" };
}

function restoreTrouble({ restore }: ObservedStore): Trouble {
  const isCurrent = restore?.status?.observedGeneration === restore?.metadata.generation;
  const ready = isCurrent ? conditionOf(restore, conditions.READY) : undefined;
  const isStalled = isCurrent && conditionOf(restore, conditions.STALLED) !== undefined;
  const told = oneLine(ready?.message ?? "the restore begins", CHILD_MESSAGE_MAX);
  return {
    reason: isStalled ? REASONS.ChildStalled : REASONS.Restoring,
    message: `spec.index.restore: the gateways are stopped: ${told}`,
  };
}

function indexTrouble({ store, index }: ObservedStore): Trouble | undefined {
  if (conditionOf(index, conditions.DATA_READY)?.status === "True") return undefined;
  const told = conditionOf(index, conditions.READY)?.message ?? "waiting for the oaas operator";
  const isStalled = conditionOf(index, conditions.STALLED) !== undefined;
  const name = `${S3_NAMESPACE}/${storeNames(store.metadata.name).index}`;
  const remedy = `. If two or all members have lost their data, recover it instead (${RUNBOOK})`;
  const cause = `spec.index: OdgmCollection ${name}: ${oneLine(told, CHILD_MESSAGE_MAX)}`;
  return {
    reason: isStalled ? REASONS.ChildStalled : REASONS.WaitingForData,
    message: isStalled ? cause + remedy : cause,
  };
}

/** The index keeps serving while its size or its StorageClass is refused. */
function refusedStorage({ index }: ObservedStore): Trouble | undefined {
  const problem = index?.status?.problems?.find(({ path }) => path.startsWith("spec.storage."));
  if (problem === undefined) return undefined;
  const field = problem.path === "spec.storage.class" ? "storageClassName" : "size";
  return { reason: REASONS.ChildStalled, message: `spec.index.${field}: ${problem.message}` };
}

function serviceTrouble(observed: ObservedStore): Trouble | undefined {
  const { report, retained } = observed;
  const unreadable =
    passphraseTrouble(observed) ?? secretTrouble(observed) ?? unreadableData(observed);
  if (unreadable !== undefined) return unreadable;
  if (retained.length > 0) {
    const message = `restoring the RawstorVolumes of ${counted(retained.length, "segment")}`;
    return { reason: REASONS.Restoring, message };
  }
  const problem = report.kind === "known" ? report.value.writeProblem : undefined;
  if (problem !== undefined) {
    return {
      reason: REASONS.NotWritable,
      message: `uploads fail on at least one gateway: ${oneLine(problem)}`,
    };
  }
  return rolloutTrouble(observed);
}

/** Backups outlast their OdgmBackup, which goes with its namespace. */
function lastBackupAtOf({ store, backup }: ObservedStore): string | undefined {
  if (store.spec.index?.backup === undefined) return undefined;
  return backup?.status?.lastBackup?.startedAt ?? store.status?.lastBackupAt;
}

function backupCondition(observed: ObservedStore): ConditionDraft {
  const { store, backup, hasRecord } = observed;
  const type = conditions.BACKED_UP;
  const not = (reason: string, message: string) => conditionFor(type, { reason, message }, "");
  if (store.spec.index?.backup === undefined) {
    const message =
      "spec.index.backup is not set; the condition Recoverable reports on the journal";
    return not(REASONS.NoBackup, message);
  }
  const at = lastBackupAtOf(observed);
  if (hasRecord && (backup === undefined || backup.spec.suspend === true)) {
    const earlier =
      at === undefined ? "the target may hold earlier ones" : `the last began at ${at}`;
    const message = `backups wait until the index serves; ${earlier}`;
    return { type, status: "Unknown", reason: REASONS.WaitingForData, message };
  }
  const ready = conditionOf(backup, conditions.READY);
  const told = oneLine(ready?.message ?? "it begins once the index serves", CHILD_MESSAGE_MAX);
  if (ready?.status === "False") return not(ready.reason, `spec.index.backup: ${told}`);
  const last = backup?.status?.lastBackup;
  if (last === undefined) return not(REASONS.Pending, `waiting for the next backup: ${told}`);
  const message = `the last good backup of the index is ${last.name}`;
  return { type, status: "True", reason: REASONS.Succeeded, message };
}
