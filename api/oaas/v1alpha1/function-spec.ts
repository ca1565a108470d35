// The types that describe a function: its code, its scaling and its requirements. Users write it in
// a package, and it is copied unchanged to the ClassRuntime.

import type { DnsLabel, Int32 } from "../../meta/index.ts";

import type { ClassCode, ContainerParts, FunctionProtocol } from "./pod-parts.ts";
import type { FunctionConstraints, FunctionRequirements } from "./requirements.ts";
import type { Scale } from "./scale.ts";

/**
 * Name of a function in its package; may contain dots ("Record.echo").
 *
 * @pattern ^[A-Za-z_]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
 * @maxLength 128
 */
export type FunctionName = string;

/**
 * "Class", or "package.Class" for one of another package.
 *
 * @pattern ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?\.)?[A-Za-z_][A-Za-z0-9_-]*$
 * @maxLength 192
 */
export type ClassRef = string;

/**
 * A function.
 *
 * @x-kubernetes-validations [
 *   {
 *     rule: "(has(self.type) ? self.type : 'Task') != 'Task' || has(self.provision)",
 *     message: "a Task needs provision: one of deployment, knative, staticUrl",
 *     fieldPath: ".provision",
 *   },
 *   {
 *     rule: "(has(self.type) ? self.type : 'Task') == 'Task' || !has(self.provision)",
 *     message: "only a Task has provision",
 *     fieldPath: ".provision",
 *   },
 *   {
 *     rule: "((has(self.type) ? self.type : 'Task') == 'Macro') == has(self.macro)",
 *     message: "macro belongs to type Macro and is needed there",
 *     fieldPath: ".macro",
 *   },
 *   {
 *     rule: "!has(self.scale) || (has(self.provision) && has(self.provision.deployment))",
 *     message: "scale belongs to provision.deployment; a knative function has its own",
 *     fieldPath: ".scale",
 *   },
 * ]
 */
export interface FunctionSpec {
  /** Name, unique in the package. */
  readonly name: FunctionName;
  /**
   * Type of the function. Task: a workload of the user. Builtin: part of the data grid; its name,
   * after the last dot if any, is new, get, update or delete, or in a Collection add, remove or
   * list. Macro: a flow of other functions. Logical: a contract that a subclass must bind. Default
   * Task. Builtin and Macro need a class with data pods.
   */
  readonly type?: FunctionType;
  /**
   * Free text; not interpreted.
   *
   * @maxLength 1024
   */
  readonly description?: string;
  /**
   * Arguments of a call: fields of its JSON payload, or options of the request.
   *
   * @maxItems 64
   * @x-kubernetes-list-type map
   * @x-kubernetes-list-map-keys ["name"]
   */
  readonly variables?: readonly Variable[];
  /**
   * Class in which its answer, a JSON object, becomes a new object. The caller gets the name of
   * that object. The function must be bound to a class with data pods.
   */
  readonly outputClass?: ClassRef;
  /** The function does not change the object that it is called on. */
  readonly immutable?: boolean;
  /** Where it runs. */
  readonly provision?: Provision;
  /** Number of pods and how it changes. */
  readonly scale?: Scale;
  /**
   * Timeout of one call. Default 30000.
   *
   * @minimum 1
   * @maximum 3600000
   */
  readonly timeoutMs?: Int32;
  /**
   * How long the result of an asynchronous call is kept. Default 3600.
   *
   * @maximum 2592000
   */
  readonly asyncResultTtlSeconds?: Int32;
  /** The flow of a Macro. */
  readonly macro?: Macro;
  /** Targets; narrow those of the deployment. */
  readonly requirements?: FunctionRequirements;
  /** Limits; narrow those of the deployment. */
  readonly constraints?: FunctionConstraints;
  /**
   * Disabled: the function cannot be called. Frozen: it can be called, and keeps the version and
   * the number of its pods, at least one; edits of its container and scale wait until it is Enabled
   * again. Default Enabled.
   */
  readonly state?: FunctionState;
}

/** Type of a function. */
export type FunctionType = "Task" | "Builtin" | "Macro" | "Logical";

/** Operation of the data pods on an object. */
export type BuiltinFunction = "New" | "Get" | "Update" | "Delete" | "Add" | "Remove" | "List";

/** Whether a function is served and changed. */
export type FunctionState = "Enabled" | "Disabled" | "Frozen";

/**
 * Name of an argument of a call.
 *
 * @minLength 1
 * @maxLength 128
 */
export type VariableName = string;

/** An argument of a call. */
export interface Variable {
  /** Name, unique in the list. */
  readonly name: VariableName;
  /**
   * Free text; not interpreted.
   *
   * @maxLength 1024
   */
  readonly description?: string;
  /**
   * Whether a call is refused that has it neither in its payload nor among its options; the
   * binding's defaultArgs count as options. Default false.
   */
  readonly required?: boolean;
}

/**
 * Where a function runs.
 *
 * @x-kubernetes-validations [
 *   {
 *     rule: "[has(self.deployment), has(self.knative), has(self.staticUrl), \
 *       has(self.code)].exists_one(x, x)",
 *     message: "set exactly one of deployment, knative, staticUrl, code",
 *   },
 *   {
 *     rule: "!has(self.staticProtocol) || has(self.staticUrl)",
 *     message: "staticProtocol is for staticUrl; a deployment has a protocol of its own",
 *     fieldPath: ".staticProtocol",
 *   },
 *   {
 *     rule: "!has(self.staticCredential) || has(self.staticUrl)",
 *     message: "staticCredential is for staticUrl; other functions always get a credential",
 *     fieldPath: ".staticCredential",
 *   },
 * ]
 */
export interface Provision {
  /** A Deployment of its own. */
  readonly deployment?: ContainerParts;
  /**
   * A class from its source: a Deployment that serves all its methods. Not supported in OPackage:
   * code belongs to a class, so write `classes[].code`, from which the operator fills in this field
   * of the ClassRuntime.
   */
  readonly code?: ClassCode;
  /**
   * A container that scales with its calls, down to zero. It runs as a Knative Service if the
   * template is Knative and the cluster has Knative Serving, and otherwise as a Deployment.
   */
  readonly knative?: KnativeProvision;
  /**
   * An address outside: http://host[:port]/ or grpc://host:port. A path or TLS needs staticProtocol
   * Http.
   *
   * @pattern ^(https?|grpcs?)://[^\s/?#@]+(/[^\s]*)?$
   * @maxLength 1024
   */
  readonly staticUrl?: string;
  /** Protocol of `staticUrl`, whatever its scheme. Default Grpc. */
  readonly staticProtocol?: FunctionProtocol;
  /**
   * Whether `staticUrl` gets the credential with which it can call back as the class. Default: only
   * in a package without rules, and only if the operator runs without --restrict-function-urls.
   */
  readonly staticCredential?: boolean;
}

/**
 * A function that scales with its calls.
 *
 * @x-kubernetes-validations [
 *   {
 *     rule: "!has(self.minScale) || !has(self.maxScale) || self.maxScale == 0 || self.minScale <= \
 *       self.maxScale",
 *     message: "minScale must not be above maxScale",
 *     fieldPath: ".minScale",
 *   },
 * ]
 */
export interface KnativeProvision extends ContainerParts {
  /**
   * Fewest pods; 0 lets it sleep. Default 0.
   *
   * @maximum 1000
   */
  readonly minScale?: Int32;
  /**
   * Most pods; 0: no limit on Knative, and 10 as a Deployment. Default 0.
   *
   * @maximum 1000
   */
  readonly maxScale?: Int32;
  /**
   * Concurrent calls per pod, beyond which pods are added. Knative also queues further calls; a
   * Deployment does not. Default 0: pods are added at 100 calls, and none are queued.
   */
  readonly concurrency?: Int32;
}

/** A flow of functions: a directed acyclic graph by dependsOn and by what args refer to. */
export interface Macro {
  /**
   * The steps.
   *
   * @minItems 1
   * @maxItems 64
   * @x-kubernetes-list-type map
   * @x-kubernetes-list-map-keys ["name"]
   */
  readonly steps: readonly MacroStep[];
  /**
   * The result: a JSONPath template over input, self, object and steps. Default: the last step's
   * result.
   *
   * @maxLength 4096
   */
  readonly output?: string;
}

/** One step of a flow. */
export interface MacroStep {
  /** Name, unique in the macro. */
  readonly name: DnsLabel;
  /** Binding of the target's class. */
  readonly function: FunctionName;
  /**
   * The object to call, as a JSONPath template that yields an id, "Class/partition/id" for another
   * class, or "$.self" for the macro's own object. "Class/partition" calls another class without an
   * object. Default: the macro's class without an object.
   *
   * @maxLength 1024
   */
  readonly target?: string;
  /**
   * Arguments by name.
   *
   * @maxItems 64
   * @x-kubernetes-list-type map
   * @x-kubernetes-list-map-keys ["name"]
   */
  readonly args?: readonly MacroArgument[];
  /**
   * Steps that must finish first.
   *
   * @maxItems 64
   * @x-kubernetes-list-type set
   */
  readonly dependsOn?: readonly DnsLabel[];
  /** Retries after a failure. Default: the macro fails. */
  readonly retry?: Retry;
  /**
   * Timeout of the step. Default: that of the called function.
   *
   * @minimum 1
   * @maximum 3600000
   */
  readonly timeoutMs?: Int32;
}

/** An argument of a step. */
export interface MacroArgument {
  /**
   * Name, unique in the list.
   *
   * @minLength 1
   * @maxLength 128
   */
  readonly name: string;
  /**
   * A JSONPath template: "$.input.name", "Hello {$.input.name}", or a value in JSON.
   *
   * @maxLength 4096
   */
  readonly value: string;
}

/** Retries of a failed step. */
export interface Retry {
  /**
   * Total number of attempts. Default 1.
   *
   * @minimum 1
   * @maximum 100
   */
  readonly maxAttempts?: Int32;
  /**
   * Delay before the first retry; doubles each time, with jitter. Default 100.
   *
   * @maximum 600000
   */
  readonly backoffMs?: Int32;
}
