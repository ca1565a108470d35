// Kubernetes objects as config/ has them, as far as a chart looks into them.

/** The common fields of any Kubernetes object. */
export interface Manifest {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: {
    readonly name: string;
    readonly namespace?: string;
    readonly labels?: Readonly<Record<string, string>>;
    readonly annotations?: Readonly<Record<string, string>>;
  };
  readonly spec?: unknown;
}

/** A container, as far as values change it. */
export interface ContainerPart {
  readonly name: string;
  readonly image: string;
  readonly args?: readonly string[];
  readonly env?: readonly unknown[];
  readonly imagePullPolicy?: string;
  readonly resources?: object | undefined;
  readonly ports?: readonly unknown[];
  readonly volumeMounts?: readonly unknown[];
}

/** A Deployment or DaemonSet, as far as values change it. */
export interface Workload extends Manifest {
  readonly spec: {
    readonly replicas?: number;
    readonly minReadySeconds?: number;
    readonly template: {
      readonly metadata: { readonly labels: Readonly<Record<string, string>> };
      readonly spec: {
        readonly priorityClassName?: string;
        readonly securityContext?: object;
        readonly containers: readonly ContainerPart[];
        readonly nodeSelector?: object;
        readonly tolerations?: readonly object[];
        readonly volumes?: readonly unknown[];
      };
    };
  };
}

/** Whether the manifest is a Deployment or DaemonSet, whose pods the chart's values configure. */
export function isWorkload(manifest: Manifest): manifest is Workload {
  return manifest.kind === "Deployment" || manifest.kind === "DaemonSet";
}

/** Marks for items of a container's `env`, which yield something only while `when` holds. */
export interface Variables {
  readonly when: string;
  readonly items: readonly string[];
}
