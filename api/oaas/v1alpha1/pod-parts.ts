// The parts of a pod that a function may set: bounded subsets of core/v1, with the same field
// names. The operator decides all other settings (security context, host namespaces, privileges).

import type {
  DnsLabel,
  DnsName,
  Int32,
  LocalObjectReference,
  Quantity,
  ResourceRequirements,
} from "../../meta/index.ts";

import type { Scale } from "./scale.ts";

/**
 * The source of a class in TypeScript, and what its program needs.
 *
 * @x-kubernetes-validations [
 *   {
 *     rule: "[has(self.source), has(self.configMapKeyRef), has(self.bundle), \
 *       has(self.image)].exists_one(x, x)",
 *     message: "set exactly one of source, configMapKeyRef, bundle, image",
 *   },
 * ]
 */
export interface ClassCode {
  /**
   * One module whose default export is the class. It imports "oaas" and Node's own modules.
   *
   * @minLength 1
   * @maxLength 131072
   */
  readonly source?: string;
  /**
   * Alternative to `source`: a ConfigMap in the same namespace, with the label
   * oaas.io/class-source. A change of the ConfigMap is rolled out like a change of `source`.
   */
  readonly configMapKeyRef?: SourceSelector;
  /**
   * Alternative to `source` for a class that imports files or npm packages. `oaas deploy` writes
   * it, together with its ConfigMaps.
   */
  readonly bundle?: CodeBundle;
  /**
   * Alternative to `source` for a class with native packages or a large bundle. `oaas deploy
   * --image` writes it.
   */
  readonly image?: CodeImage;
  /**
   * Secrets with registry credentials for `image`.
   *
   * @maxItems 8
   * @x-kubernetes-list-type map
   * @x-kubernetes-list-map-keys ["name"]
   */
  readonly imagePullSecrets?: readonly LocalObjectReference[];
  /** Number of pods that run the code. */
  readonly scale?: Scale;
  /**
   * Environment variables.
   *
   * @maxItems 128
   * @x-kubernetes-list-type map
   * @x-kubernetes-list-map-keys ["name"]
   */
  readonly env?: readonly EnvVar[];
  /**
   * Whole ConfigMaps and Secrets as environment variables; `env` wins over them.
   *
   * @maxItems 16
   * @x-kubernetes-list-type atomic
   */
  readonly envFrom?: readonly EnvFromSource[];
  /** CPU, memory and other resources of the container. */
  readonly resources?: ResourceRequirements;
  /**
   * Volumes and where they are mounted.
   *
   * @maxItems 14
   * @x-kubernetes-list-type map
   * @x-kubernetes-list-map-keys ["name"]
   */
  readonly volumes?: readonly FunctionVolume[];
}

/** One ES module with a class and its imports, compressed with gzip and cut into ConfigMaps. */
export interface CodeBundle {
  /**
   * SHA-256 of the uncompressed module. The previous version serves until the parts match it.
   *
   * @pattern ^[0-9a-f]{64}$
   * @maxLength 64
   */
  readonly sha256: string;
  /**
   * Names of the ConfigMaps in the same namespace that hold the parts, in order.
   *
   * @minItems 1
   * @maxItems 18
   * @x-kubernetes-list-type atomic
   */
  readonly parts: readonly DnsName[];
  /**
   * Longest timeout that a method of the class sets. A terminating pod gets this much time to
   * finish its calls. Default: the timeout of the function.
   *
   * @minimum 1
   * @maximum 900000
   */
  readonly methodTimeoutMs?: Int32;
}

/** A bundle in an image that was built from the output of `oaas build`. */
export interface CodeImage {
  /**
   * Image reference; a digest is best.
   *
   * @pattern ^\S+$
   * @maxLength 512
   */
  readonly reference: string;
  /**
   * SHA-256 of the class's bundle. The previous version serves if the image does not hold it.
   *
   * @pattern ^[0-9a-f]{64}$
   * @maxLength 64
   */
  readonly sha256: string;
  /**
   * Longest timeout that a method of the class sets. A terminating pod gets this much time to
   * finish its calls. Default: the timeout of the function.
   *
   * @minimum 1
   * @maximum 900000
   */
  readonly methodTimeoutMs?: Int32;
}

/** A key of a ConfigMap that has the source of a class. */
export interface SourceSelector {
  /** Name of the ConfigMap. */
  readonly name: DnsName;
  /**
   * Key in it.
   *
   * @pattern ^[-._a-zA-Z0-9]+$
   * @maxLength 253
   */
  readonly key: string;
}

/** The container of a function and what its pod needs. */
export interface ContainerParts {
  /**
   * Image reference; a digest is best.
   *
   * @minLength 1
   * @maxLength 512
   */
  readonly image: string;
  /**
   * Replaces the image's entry point.
   *
   * @maxItems 64
   * @x-kubernetes-list-type atomic
   */
  readonly command?: readonly ArgumentText[];
  /**
   * Replaces the image's arguments.
   *
   * @maxItems 128
   * @x-kubernetes-list-type atomic
   */
  readonly args?: readonly ArgumentText[];
  /**
   * The port on which the function listens. Default 8080.
   *
   * @minimum 1
   * @maximum 65535
   */
  readonly port?: Int32;
  /**
   * Protocol at that port: Grpc is oprc.OprcFunction over h2c, Http a POST per call. Default Grpc.
   */
  readonly protocol?: FunctionProtocol;
  /**
   * Environment variables.
   *
   * @maxItems 128
   * @x-kubernetes-list-type map
   * @x-kubernetes-list-map-keys ["name"]
   */
  readonly env?: readonly EnvVar[];
  /**
   * Whole ConfigMaps and Secrets as environment variables; `env` wins over them.
   *
   * @maxItems 16
   * @x-kubernetes-list-type atomic
   */
  readonly envFrom?: readonly EnvFromSource[];
  /** CPU, memory and other resources of the container. */
  readonly resources?: ResourceRequirements;
  /** Health checks of the container. Default: gRPC health or a TCP connect on `port`. */
  readonly probes?: Probes;
  /**
   * Volumes and where they are mounted.
   *
   * @maxItems 16
   * @x-kubernetes-list-type map
   * @x-kubernetes-list-map-keys ["name"]
   */
  readonly volumes?: readonly FunctionVolume[];
  /**
   * Taints of nodes on which the pods may run.
   *
   * @maxItems 16
   * @x-kubernetes-list-type atomic
   */
  readonly tolerations?: readonly Toleration[];
  /** An existing ServiceAccount. Default: one of the runtime's own, without a token. */
  readonly serviceAccountName?: DnsName;
  /** When to pull the image. Default as Kubernetes: Always for :latest, else IfNotPresent. */
  readonly imagePullPolicy?: ImagePullPolicy;
  /**
   * Secrets with registry credentials.
   *
   * @maxItems 8
   * @x-kubernetes-list-type map
   * @x-kubernetes-list-map-keys ["name"]
   */
  readonly imagePullSecrets?: readonly LocalObjectReference[];
}

/** Protocol of a function. */
export type FunctionProtocol = "Grpc" | "Http";

/** When to pull an image, as in core/v1. */
export type ImagePullPolicy = "Always" | "IfNotPresent" | "Never";

/**
 * One argument.
 *
 * @maxLength 4096
 */
export type ArgumentText = string;

/**
 * An environment variable.
 *
 * @x-kubernetes-validations [
 *   {
 *     rule: "!(has(self.value) && has(self.valueFrom))",
 *     message: "set value or valueFrom, not both",
 *     fieldPath: ".valueFrom",
 *   },
 * ]
 */
export interface EnvVar {
  /**
   * Name of the variable.
   *
   * @pattern ^[-._a-zA-Z][-._a-zA-Z0-9]*$
   * @maxLength 253
   */
  readonly name: string;
  /**
   * Its value, with $(OTHER) expanded.
   *
   * @maxLength 8192
   */
  readonly value?: string;
  /** Where the value comes from. */
  readonly valueFrom?: EnvVarSource;
}

/**
 * Where the value of a variable comes from: exactly one of these.
 *
 * @x-kubernetes-validations [
 *   {
 *     rule: "[has(self.configMapKeyRef), has(self.secretKeyRef), \
 *       has(self.fieldRef)].exists_one(x, x)",
 *     message: "set exactly one of configMapKeyRef, secretKeyRef, fieldRef",
 *   },
 * ]
 */
export interface EnvVarSource {
  /** A key of a ConfigMap in the same namespace. */
  readonly configMapKeyRef?: KeySelector;
  /** A key of a Secret in the same namespace. */
  readonly secretKeyRef?: KeySelector;
  /** A field of the pod. */
  readonly fieldRef?: FieldSelector;
}

/** A key of a ConfigMap or Secret. */
export interface KeySelector {
  /** Name of the ConfigMap or Secret. */
  readonly name: DnsName;
  /**
   * Key in it.
   *
   * @pattern ^[-._a-zA-Z0-9]+$
   * @maxLength 253
   */
  readonly key: string;
  /** Start the pod although object or key is missing. */
  readonly optional?: boolean;
}

/** A field of the pod. */
export interface FieldSelector {
  /**
   * Path, such as metadata.name.
   *
   * @minLength 1
   * @maxLength 253
   */
  readonly fieldPath: string;
}

/**
 * All keys of a ConfigMap or Secret.
 *
 * @x-kubernetes-validations [
 *   {
 *     rule: "has(self.configMapRef) != has(self.secretRef)",
 *     message: "set exactly one of configMapRef, secretRef",
 *   },
 * ]
 */
export interface EnvFromSource {
  /**
   * Prefix for each variable name.
   *
   * @pattern ^[-._a-zA-Z][-._a-zA-Z0-9]*$
   * @maxLength 128
   */
  readonly prefix?: string;
  /** A ConfigMap in the same namespace. */
  readonly configMapRef?: OptionalReference;
  /** A Secret in the same namespace. */
  readonly secretRef?: OptionalReference;
}

/** An object that may be missing. */
export interface OptionalReference {
  /** Name of the object. */
  readonly name: DnsName;
  /** Start the pod although it is missing. */
  readonly optional?: boolean;
}

/** Health checks of the container. */
export interface Probes {
  /** Whether the container can receive calls. */
  readonly readiness?: Probe;
  /** Whether the container must be restarted. */
  readonly liveness?: Probe;
  /** Whether it has started; the others wait for it. */
  readonly startup?: Probe;
}

/**
 * One probe.
 *
 * @x-kubernetes-validations [
 *   {
 *     rule: "[has(self.grpc), has(self.httpGet), has(self.tcpSocket), \
 *       has(self.exec)].exists_one(x, x)",
 *     message: "set exactly one of grpc, httpGet, tcpSocket, exec",
 *   },
 * ]
 */
export interface Probe {
  /** grpc.health.v1. */
  readonly grpc?: GrpcProbe;
  /** An HTTP GET that answers 200 to 399. */
  readonly httpGet?: HttpProbe;
  /** A TCP connect. */
  readonly tcpSocket?: TcpProbe;
  /** A command that must exit with 0. */
  readonly exec?: ExecProbe;
  /** Wait before the first probe. */
  readonly initialDelaySeconds?: Int32;
  /**
   * Time between probes. Default 10.
   *
   * @minimum 1
   */
  readonly periodSeconds?: Int32;
  /**
   * Timeout of one probe. Default 1.
   *
   * @minimum 1
   */
  readonly timeoutSeconds?: Int32;
  /**
   * Consecutive successes after which the probe passes again. Default 1.
   *
   * @minimum 1
   */
  readonly successThreshold?: Int32;
  /**
   * Consecutive failures after which the probe fails. Default 3.
   *
   * @minimum 1
   */
  readonly failureThreshold?: Int32;
}

/** grpc.health.v1 on a port. */
export interface GrpcProbe {
  /**
   * Default: the function's port.
   *
   * @minimum 1
   * @maximum 65535
   */
  readonly port?: Int32;
  /**
   * Service name in the request.
   *
   * @maxLength 253
   */
  readonly service?: string;
}

/** An HTTP GET. */
export interface HttpProbe {
  /**
   * Default /.
   *
   * @maxLength 1024
   */
  readonly path?: string;
  /**
   * Default: the function's port.
   *
   * @minimum 1
   * @maximum 65535
   */
  readonly port?: Int32;
}

/** A TCP connect. */
export interface TcpProbe {
  /**
   * Default: the function's port.
   *
   * @minimum 1
   * @maximum 65535
   */
  readonly port?: Int32;
}

/** A command in the container. */
export interface ExecProbe {
  /**
   * The command, without a shell.
   *
   * @minItems 1
   * @maxItems 32
   * @x-kubernetes-list-type atomic
   */
  readonly command: readonly ArgumentText[];
}

/**
 * A volume and where it is mounted.
 *
 * @x-kubernetes-validations [
 *   {
 *     rule: "[has(self.emptyDir), has(self.configMap), has(self.secret), \
 *       has(self.persistentVolumeClaim)].exists_one(x, x)",
 *     message: "set exactly one of emptyDir, configMap, secret, persistentVolumeClaim",
 *   },
 * ]
 */
export interface FunctionVolume {
  /** Name, unique in the list. */
  readonly name: DnsLabel;
  /**
   * Where it appears in the container.
   *
   * @pattern ^/[^:]*$
   * @maxLength 512
   */
  readonly mountPath: string;
  /** Whether the container may not write to it. */
  readonly readOnly?: boolean;
  /** Empty at start, gone with the pod. */
  readonly emptyDir?: EmptyDirVolume;
  /** Files from a ConfigMap. */
  readonly configMap?: OptionalReference;
  /** Files from a Secret. */
  readonly secret?: OptionalReference;
  /** An existing claim. */
  readonly persistentVolumeClaim?: LocalObjectReference;
}

/**
 * An empty folder.
 *
 */
export interface EmptyDirVolume {
  /** Memory: on tmpfs, counted as the container's memory. Default: the node's disk. */
  readonly medium?: "Memory";
  /** Maximum size of the contents. */
  readonly sizeLimit?: Quantity;
}

/** A taint that is tolerated. */
export interface Toleration {
  /**
   * Taint key; empty with Exists matches all.
   *
   * @maxLength 317
   */
  readonly key?: string;
  /** How key and value relate. Default Equal. */
  readonly operator?: "Exists" | "Equal";
  /**
   * Taint value.
   *
   * @maxLength 63
   */
  readonly value?: string;
  /** Default: every effect. */
  readonly effect?: "NoSchedule" | "PreferNoSchedule" | "NoExecute";
  /**
   * How long a NoExecute taint is tolerated. Default: for ever.
   */
  readonly tolerationSeconds?: Int32;
}
