// Public face: pure builders of Kubernetes objects, shared by all kinds.
export { networkPolicy, service } from "./network.ts";
export type { NetworkPolicyInput, PeerInput, PortInput, ServiceInput } from "./network.ts";
export { atOrigins, refusalAtOrigins, refusedFields, statusProblems } from "./field-origins.ts";
export type { FieldOrigin, FieldRefusal } from "./field-origins.ts";
export { classIdIn, NEEDS_COLLECTION, outputProblems, referenceProblems } from "./class-model.ts";
export {
  HAND_MADE_ENDPOINTS,
  judgeFunctionUrl,
  SERVICE_NAME_LABEL,
  serviceNameIn,
  withExternalRoutes,
} from "./function-urls.ts";
export type { FunctionUrlSettings, UrlScope } from "./function-urls.ts";
export { groupProblems, memoryProblem } from "./group-problems.ts";
export { lastWords, oneLine } from "./one-line.ts";
export { durableCallsWarnings, optionWarnings, specWarning } from "./options.ts";
export { lastRefusal } from "./pod-refusal.ts";
export type { PodRefusal } from "./pod-refusal.ts";
export { lastingCrash, podTrouble, refusedPods } from "./pod-trouble.ts";
export type { PodTrouble } from "./pod-trouble.ts";
export { container, mergeEnv, podTemplate, pullPolicyOf } from "./pods.ts";
export type { ContainerInput, PodInput } from "./pods.ts";
export {
  configMap,
  horizontalPodAutoscaler,
  podDisruptionBudget,
  serviceAccount,
} from "./policy.ts";
export type { AutoscalerInput, DisruptionInput } from "./policy.ts";
export { compareText, nonEmpty, nonEmptyMap, present } from "./present.ts";
export type { Present } from "./present.ts";
export { fileProblems } from "./files.ts";
export { LIVENESS_PACE, probe } from "./probes.ts";
export type { ProbePace, ProbeTarget } from "./probes.ts";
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
export { canonicalQuantity, parseQuantity, sumQuantities } from "#api/meta/index.ts";
export type { ParsedQuantity } from "#api/meta/index.ts";
export { haltAt, metadataOf, renderHalt, sortObjects } from "./rendered.ts";
export type { Halt, MetadataInput, Rendered, RenderedHalt, RenderResult } from "./rendered.ts";
export {
  accessProblems,
  ADD_RULES,
  callerProblems,
  OPEN_TO_ALL,
  protectedCondition,
  ruleProblems,
  rulesOf,
  rulesRequired,
} from "./rules.ts";
export { mergeResources, resourceProblems } from "./resources.ts";
export { mirrorRetainedData, retainedDataStatus } from "./retained-data.ts";
export { NONROOT_ID, restrictedContainerSecurity, restrictedPodSecurity } from "./security.ts";
export { servedClassFields, servedFunctionFields } from "./served-fields.ts";
export { classEgress, RELAY_EGRESS } from "./egress.ts";
export { CONNECTION_ADVICE, connectionsFailing } from "./failing-connections.ts";
export { mirrorPodFaults } from "./pod-faults.ts";
export { failingCallsOf, mirrorFailingCalls } from "./failing-calls.ts";
export type { FailingCallsEvent } from "./failing-calls.ts";
export { spreadOverNodes } from "./spread.ts";
export type { SpreadInput } from "./spread.ts";
export { deployment, PROGRESS_DEADLINE_SECONDS, statefulSet } from "./workloads.ts";
export type { DeploymentInput, StatefulSetInput } from "./workloads.ts";
export { warningsOf } from "./warnings.ts";
export type { Warning } from "./warnings.ts";
