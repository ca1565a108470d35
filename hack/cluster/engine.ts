// The interface that all cluster engines implement.
import type { CommandResult } from "./run.ts";

/**
 * The engines that can provide a cluster. `local` needs Linux, root and Go; `kind` needs Docker.
 */
export type EngineName = "local" | "kind" | "kubeconfig";

/** The description of a cluster to bring up. */
export interface ClusterSpec {
  /** The cluster's name: 1 to 20 of a-z, 0-9 and "-". Clusters of different names never collide. */
  readonly name: string;
  /** Worker nodes; 2 by default. */
  readonly nodes?: number;
  /** Only etcd and the API server, no nodes, no root needed; up in a few seconds. */
  readonly controlPlaneOnly?: boolean;
  /** With `controlPlaneOnly`: also kube-controller-manager (garbage collection, namespaces). */
  readonly controllerManager?: boolean;
  /** If true, a running cluster of that name is removed first instead of being reused. */
  readonly fresh?: boolean;
  /** Audit log of level Metadata; on by default. Engine `local` only. */
  readonly audit?: boolean;
  /**
   * Whether the nodes enforce NetworkPolicies; off by default. Traffic from this machine always
   * passes. Engine `local` only.
   */
  readonly networkPolicies?: boolean;
  /** Disks that every node offers. Engine `local` and `kind`. */
  readonly disks?: DiskSpec;
  /** Engine `kubeconfig`: which context of the user's kubeconfig. Required there. */
  readonly context?: string;
  /** Engine `kubeconfig`: registry and path prefix that nodes can pull from. */
  readonly registry?: string;
}

/** The size-limited file systems of each node. Filling one up never harms the host. */
export interface DiskSpec {
  /** Local PVs per node; 8 by default. */
  readonly volumes?: number;
  /** Size of each PV in MiB; 256 by default. */
  readonly volumeMib?: number;
  /** Additional local PVs of 1 GiB (the default size of a class's data) per node; 2 by default. */
  readonly large?: number;
  /** Folders for OstTarget per node, `/var/lib/rawstor/disks/disk-1` and so on; 2 by default. */
  readonly raw?: number;
  /** The size of each raw disk in MiB. The default is 512. */
  readonly rawMib?: number;
}

/** Operations on one node. Each is idempotent and returns when it has finished. */
export interface NodeControl {
  readonly name: string;
  /** Powers the node off: kubelet, containerd and pods end, mounts vanish, the link goes down. */
  stop(): Promise<void>;
  /** Powers the node on again with the same disks, and returns when it is Ready. */
  start(): Promise<void>;
  /** Disconnects the node from the network. Its programs keep running. */
  cut(): Promise<void>;
  /** Reconnects the node to the network, and returns when it is Ready. */
  heal(): Promise<void>;
  /** Runs a program on the node, in its namespaces, as root. Never rejects for an exit code. */
  exec(argv: readonly string[], options?: { readonly input?: string }): Promise<CommandResult>;
}

/** The verbs that `npm run cluster -- node VERB NODE` accepts. */
export const NODE_VERBS = ["stop", "start", "cut", "heal", "exec"] as const;

/** Whether a word is one of {@link NODE_VERBS}. */
export function isNodeVerb(word: string): word is (typeof NODE_VERBS)[number] {
  return NODE_VERBS.some((verb) => verb === word);
}

/** State of one part of a cluster, for `status`. */
export interface PartStatus {
  readonly part: string;
  readonly state: "running" | "stopped" | "cut" | "dead" | "ready" | "not ready";
  readonly detail: string;
}

/** Options of one kubectl call. */
export interface KubectlOptions {
  /** The standard input of kubectl, for `apply -f -`. */
  readonly input?: string;
  /** If `false`, a failing command returns its result instead of throwing. */
  readonly check?: boolean;
  /** The timeout after which kubectl is killed. */
  readonly timeoutMs?: number;
}

/** A cluster that is up. */
export interface Cluster {
  readonly name: string;
  readonly engine: EngineName;
  readonly kubeconfigPath: string;
  /** JSON lines of audit.k8s.io/v1 Events, if there is an audit log. */
  readonly auditLogPath?: string;
  /** The registry that replaces the prefix `oaas-operator.local` in image names, if any. */
  readonly imageRegistry?: string;
  /** Names of the nodes that `node` accepts. */
  readonly nodes: readonly string[];
  /**
   * Runs kubectl against this cluster. On failure, throws {@link ClusterError} with its last
   * output.
   */
  kubectl(args: readonly string[], options?: KubectlOptions): Promise<CommandResult>;
  /** Program and leading arguments of this cluster's kubectl; it needs KUBECONFIG. */
  readonly kubectlCommand: readonly string[];
  /** Runs kubectl on this process's terminal, and returns its exit code. */
  kubectlInteractive(args: readonly string[]): Promise<number>;
  /**
   * Makes the images of docker archives (files) usable on every running node. Cheap when repeated;
   * an archive that is named twice is loaded once.
   */
  loadImages(archives: readonly string[]): Promise<void>;
  node(name: string): NodeControl;
  /** Writes everything that explains a failure into a folder: objects, events, logs. */
  logs(folder: string): Promise<void>;
  /** Removes exactly the resources that `up` has created. */
  down(): Promise<void>;
}

/** An engine, which creates clusters of one type. */
export interface ClusterEngine {
  readonly name: EngineName;
  /** Starts the cluster, or reuses it if it runs. Leftovers of a killed one are cleared first. */
  up(spec: ClusterSpec): Promise<Cluster>;
  /** Attaches to a running cluster; undefined if there is none of that name. */
  find(spec: ClusterSpec): Promise<Cluster | undefined>;
  /** Removes the cluster of that name, or its leftovers. Succeeds if there is none. */
  down(spec: ClusterSpec): Promise<void>;
  status(spec: ClusterSpec): Promise<readonly PartStatus[]>;
}
