// Maps upstream's enum values to ours. Java writes UPPER_CASE and oaas-rs either case, so lookups
// ignore case.

import type {
  Access,
  Consistency,
  EnforcementDimension,
  EnforcementMode,
  FunctionState,
  FunctionType,
  ImagePullPolicy,
  KeyType,
  LogLevel,
  ShardType,
  StateType,
  StorageProvider,
  Template,
} from "../oaas/v1alpha1/index.ts";

/** Maps the values of upstream's `OClass.stateType` to ours. */
export const STATE_TYPES: Readonly<Record<string, StateType>> = {
  NORMAL: "Normal",
  COLLECTION: "Collection",
  SINGLETON: "Singleton",
};

/** Maps the values of upstream's `ConsistencyModel` to ours. */
export const CONSISTENCIES: Readonly<Record<string, Consistency>> = {
  NONE: "None",
  READ_YOUR_WRITE: "ReadYourWrites",
  BOUNDED_STALENESS: "BoundedStaleness",
  STRONG: "Strong",
};

/** Maps the values of upstream's `FunctionAccessModifier` to ours. */
export const ACCESSES: Readonly<Record<string, Access>> = {
  PUBLIC: "Public",
  INTERNAL: "Internal",
  PRIVATE: "Private",
};

/** The function types. WASM is listed so that the function reader can refuse it by name. */
export const FUNCTION_TYPES: Readonly<Record<string, FunctionType | "Wasm">> = {
  TASK: "Task",
  CUSTOM: "Task",
  BUILTIN: "Builtin",
  MACRO: "Macro",
  LOGICAL: "Logical",
  WASM: "Wasm",
};

/** Maps the values of upstream's `OFunction.state` to ours. */
export const FUNCTION_STATES: Readonly<Record<string, FunctionState>> = {
  ENABLED: "Enabled",
  DISABLED: "Disabled",
  FROZEN: "Frozen",
};

/** Maps the values of upstream's `KeySpecification.type` to ours. */
export const KEY_TYPES: Readonly<Record<string, KeyType>> = {
  STRING: "String",
  INTEGER: "Integer",
  DOUBLE: "Double",
  BOOLEAN: "Boolean",
  BYTES: "Bytes",
  JSON: "Json",
  COUNTER: "Counter",
  MAP: "Map",
  CRDT_MAP: "CrdtMap",
  FILE: "File",
};

/** Maps the values of upstream's `StateSpecification.defaultProvider` to ours. */
export const STORAGE_PROVIDERS: Readonly<Record<string, StorageProvider>> = {
  MEMORY: "Memory",
  PERSISTENT: "Volume",
  VOLUME: "Volume",
  FJALL: "Volume",
};

/** Maps the values of upstream's `shard_type`, including aliases, to ours. */
export const SHARD_TYPES: Readonly<Record<string, ShardType>> = {
  BASIC: "Basic",
  NONE: "Basic",
  SINGLE: "Basic",
  MST: "Mst",
  RAFT: "Raft",
};

/** Maps upstream's template names, including aliases, to ours. */
export const TEMPLATES: Readonly<Record<string, Template>> = {
  DEV: "Dev",
  EDGE: "Edge",
  CLOUD: "Cloud",
  FULL: "Cloud",
  K8S_DEPLOYMENT: "Cloud",
  DEPLOYMENT: "Cloud",
  K8S: "Cloud",
  KNATIVE: "Knative",
  KN: "Knative",
  KNSVC: "Knative",
};

/** Maps the values of upstream's `ProvisionConfig.knative.pullPolicy` to ours. */
export const PULL_POLICIES: Readonly<Record<string, ImagePullPolicy>> = {
  ALWAYS: "Always",
  IFNOTPRESENT: "IfNotPresent",
  NEVER: "Never",
};

/** enforcement.mode. */
export const ENFORCEMENT_MODES: Readonly<Record<string, EnforcementMode>> = {
  OFF: "Disabled",
  OBSERVE: "Observe",
  ENFORCE: "Enforce",
};

/** Maps the values of upstream's `enforcement.dimensions` to ours. */
export const DIMENSIONS: Readonly<Record<string, EnforcementDimension>> = {
  REPLICAS: "FunctionReplicas",
  CPU: "FunctionCpu",
  MEMORY: "FunctionMemory",
};

/** Maps the levels of a RUST_LOG filter to our log levels. */
export const LOG_LEVELS: Readonly<Record<string, LogLevel>> = {
  TRACE: "Debug",
  DEBUG: "Debug",
  INFO: "Info",
  WARN: "Warn",
  ERROR: "Error",
};
