// A StatefulSet of one pod that runs a script on a claim of the StorageClass `rawstor`.

/** A replaced pod gets no time for a clean shutdown, so its successor recovers from the log. */
const GRACE_SECONDS = 1;

/** The pod is `NAME-0`; its claim `data-NAME-0` is mounted at /data. */
export interface ClaimUser {
  readonly name: string;
  readonly image: string;
  readonly script: string;
  readonly size: string;
  /** The annotations of the claim. */
  readonly annotations?: Readonly<Record<string, string>>;
}

/** `dataSource` of a claim. */
export interface DataSource {
  readonly apiGroup?: string;
  readonly kind: "VolumeSnapshot" | "PersistentVolumeClaim";
  readonly name: string;
}

/** The claim `data-NAME-0`; a StatefulSet of that name takes it instead of making a blank one. */
export function claimOf(
  name: string,
  size: string,
  dataSource?: DataSource,
  type = "rawstor",
): string {
  const spec = {
    accessModes: ["ReadWriteOnce"],
    storageClassName: type,
    resources: { requests: { storage: size } },
    dataSource,
  };
  const metadata = { name: `data-${name}-0` };
  return JSON.stringify({ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata, spec });
}

/** Returns the StatefulSet of one pod with its claim. */
export function claimUser({ name, image, script, size, annotations }: ClaimUser): unknown {
  const labels = { app: name };
  const user = { runAsUser: 65532, runAsGroup: 65532, fsGroup: 65532 };
  const container = {
    name,
    image,
    command: ["sh", "-c", script],
    volumeMounts: [{ name: "data", mountPath: "/data" }],
  };
  const claim = {
    metadata: { name: "data", annotations },
    spec: {
      accessModes: ["ReadWriteOnce"],
      storageClassName: "rawstor",
      resources: { requests: { storage: size } },
    },
  };
  return {
    apiVersion: "apps/v1",
    kind: "StatefulSet",
    metadata: { name },
    spec: {
      serviceName: name,
      replicas: 1,
      selector: { matchLabels: labels },
      template: {
        metadata: { labels },
        spec: {
          terminationGracePeriodSeconds: GRACE_SECONDS,
          securityContext: user,
          containers: [container],
        },
      },
      volumeClaimTemplates: [claim],
    },
  };
}
