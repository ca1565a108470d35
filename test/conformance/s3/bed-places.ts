// The targets of a SegmentBed, as placement and as the Kubernetes API see them.
import type { OstTarget, RawstorMap } from "#api/rawstor/v1alpha1/index.ts";
import type { Place } from "#controllers/rawstor-volume/plan/placement.ts";

/** Each target is on a host of its own, and has a copy of every map. */
export function bedPlacesOf(
  targets: readonly { readonly port: number }[],
  maps: readonly RawstorMap[],
  totalBytes: number,
): readonly Place[] {
  const freeBytes = maps.reduce((left, { spec }) => left - spec.sizeBytes, totalBytes);
  return targets.map(({ port }, at) => ({
    target: `t${String(at)}`,
    address: `127.0.0.1:${String(port)}`,
    labels: {},
    host: `h${String(at)}`,
    rack: undefined,
    zone: undefined,
    weight: 100,
    totalBytes,
    freeBytes,
  }));
}

/** The fields of a ready OstTarget that gateways and mds read. */
export function ostTargetOf({ target, host, freeBytes }: Place): OstTarget {
  const conditions = [{ type: "Ready", status: "True" }];
  const status = { conditions, capacity: { availableBytes: freeBytes } };
  const object: unknown = { metadata: { name: target }, spec: { nodeName: host }, status };
  return object as OstTarget;
}
