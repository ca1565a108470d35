// Public exports: pure builders of Kubernetes objects, shared by all kinds.
export { networkPolicy, service } from "./builders/network.ts";
export type { NetworkPolicyInput, PeerInput, PortInput, ServiceInput } from "./builders/network.ts";
export {
  atOrigins,
  refusalAtOrigins,
  refusedFields,
  statusProblems,
} from "./diagnostics/field-origins.ts";
export type { FieldOrigin, FieldRefusal } from "./diagnostics/field-origins.ts";
export {
  classIdIn,
  NEEDS_COLLECTION,
  outputProblems,
  referenceProblems,
} from "./classes/class-model.ts";
export {
  HAND_MADE_ENDPOINTS,
  judgeFunctionUrl,
  SERVICE_NAME_LABEL,
  serviceNameIn,
  withExternalRoutes,
} from "./classes/function-urls.ts";
export type { FunctionUrlSettings, UrlScope } from "./classes/function-urls.ts";
export { groupProblems, memoryProblem } from "./classes/group-problems.ts";
export { lastWords, oneLine } from "./diagnostics/one-line.ts";
export {
  durableCallsWarnings,
  optionWarnings,
  specWarning,
  strongMstWarnings,
} from "./classes/options.ts";
export { lastRefusal } from "./diagnostics/pod-refusal.ts";
export type { PodRefusal } from "./diagnostics/pod-refusal.ts";
export { lastingCrash, podTrouble, refusedPods } from "./diagnostics/pod-trouble.ts";
export type { PodTrouble } from "./diagnostics/pod-trouble.ts";
export { container, mergeEnv, podTemplate, pullPolicyOf } from "./builders/pods.ts";
export type { ContainerInput, PodInput } from "./builders/pods.ts";
export {
  configMap,
  horizontalPodAutoscaler,
  podDisruptionBudget,
  serviceAccount,
} from "./builders/policy.ts";
export type { AutoscalerInput, DisruptionInput } from "./builders/policy.ts";
export { compareText, nonEmpty, nonEmptyMap, present } from "./present.ts";
export type { Present } from "./present.ts";
export { fileProblems } from "./classes/files.ts";
export { LIVENESS_PACE, probe } from "./builders/probes.ts";
export type { ProbePace, ProbeTarget } from "./builders/probes.ts";
export {
  counted,
  describeProblems,
  invalid,
  RAFT_PERSISTENT,
  timerProblems,
  refusalOf,
  unsupported,
  unsupportedFunctionValues,
  bindingProblems,
  defaultRoutes,
  keyProblems,
} from "./problems.ts";
export type { Problem } from "./problems.ts";
export { ready } from "./ready.ts";
export { canonicalQuantity, parseQuantity, sumQuantities } from "#api/meta/index.ts";
export type { ParsedQuantity } from "#api/meta/index.ts";
export { haltAt, metadataOf, renderHalt, sortObjects } from "./builders/rendered.ts";
export type {
  Halt,
  MetadataInput,
  Rendered,
  RenderedHalt,
  RenderResult,
} from "./builders/rendered.ts";
export {
  accessProblems,
  ADD_RULES,
  callerProblems,
  OPEN_TO_ALL,
  protectedCondition,
  ruleProblems,
  rulesOf,
  rulesRequired,
} from "./classes/rules.ts";
export { mergeResources, resourceProblems } from "./builders/resources.ts";
export { mirrorRetainedData, retainedDataStatus } from "./diagnostics/retained-data.ts";
export {
  NONROOT_ID,
  restrictedContainerSecurity,
  restrictedPodSecurity,
} from "./builders/security.ts";
export { servedClassFields, servedFunctionFields } from "./classes/served-fields.ts";
export {
  DEFAULT_POD_ALLOWANCE,
  forbiddenPodSettings,
  isAllowanceEntry,
  RESTRICTED_POD_FIELDS,
} from "./classes/pod-allowance.ts";
export type { PodAllowance } from "./classes/pod-allowance.ts";
export { callableNames, eventCalls, macroCalls } from "./classes/unknown-calls.ts";
export { unknownCallWarnings, type Callable, type NamedCall } from "./classes/unknown-calls.ts";
export { podSettingsProblems } from "./classes/pod-settings.ts";
export { classEgress, classServiceSelector, RELAY_EGRESS } from "./builders/egress.ts";
export { CONNECTION_ADVICE, connectionsFailing } from "./diagnostics/failing-connections.ts";
export { mirrorPodFaults } from "./diagnostics/pod-faults.ts";
export { failingCallsOf, mirrorFailingCalls } from "./diagnostics/failing-calls.ts";
export { judgeRuns } from "./diagnostics/failing-runs.ts";
export type { CountedRuns } from "./diagnostics/failing-runs.ts";
export { spreadOverNodes } from "./builders/spread.ts";
export type { SpreadInput } from "./builders/spread.ts";
export { deployment, PROGRESS_DEADLINE_SECONDS, statefulSet } from "./builders/workloads.ts";
export type { DeploymentInput, StatefulSetInput } from "./builders/workloads.ts";
export { warningsOf } from "./diagnostics/warnings.ts";
export type { Warning } from "./diagnostics/warnings.ts";
export { withCrowding } from "./diagnostics/crowding.ts";
export {
  DATA_KEPT,
  erasurePollMs,
  finishWrites,
  keptDataEvents,
  planErasure,
} from "./erasure/plan.ts";
export type { DataUsers, Erasure, StampedData } from "./erasure/plan.ts";
export { isCondemned, parentOf, rootLabel, stampsOf, withStamps } from "./erasure/stamps.ts";
export type { Stamp, Stored } from "./erasure/stamps.ts";
export {
  confirmWrite,
  keepWrites,
  metadataValues,
  patchWrite,
  releaseWrites,
  retainWrites,
} from "./erasure/writes.ts";
export type { DataWrite } from "./erasure/writes.ts";
export { sizeText } from "./size-text.ts";
