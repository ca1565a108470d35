// Records the effects of a custom resource, so that a test can tell what a changed field does.
import { toJson } from "@bufbuild/protobuf";

import { CollectionSpecSchema, type CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { ANNOTATIONS, type KindId } from "#api/meta/index.ts";
import { KINDS, type Live, type ObjectKey } from "#controllers/runtime/index.ts";
import type { FakeApiServer } from "#controllers/runtime/testing/fake-api-server.ts";

import { KINDS as OWN_KINDS } from "../kinds/api-server.ts";

/** The effects of an object as comparable text, without versions, times and uids. */
export interface Snapshot {
  /**
   * All objects that our controllers have created, by kind and name, and the specs that members
   * received.
   */
  readonly children: Readonly<Record<string, string>>;
  /** The status of the object itself. */
  readonly status: string;
}

const NOISE = new Set([
  ...["uid", "resourceVersion", "creationTimestamp", "generation", "managedFields"],
  ...["lastTransitionTime", "observedGeneration", "acceptedGeneration", "deletionTimestamp"],
  ...["assignmentGeneration", "lastDueAt", "setupTime", "podsTime", "uptime"],
  ANNOTATIONS.appliedEdit,
]);
/** Matches the uids that the fake API server generates. */
const UID = /uid-\d+/g;
/** The number and the time of a restore differ from run to run. */
const RESTORE = /\\"restore\\":\d+,\\"finishedBy\\":\\"[^\\]+\\"/g;

/** Takes the snapshot of an object's effects. */
export function snapshotOf(
  server: FakeApiServer,
  of: {
    readonly kind: string;
    readonly key: ObjectKey;
    readonly committed: readonly CollectionSpec[];
  },
): Snapshot {
  const children: Record<string, string> = {};
  for (const kind of [...Object.values<KindId>(KINDS), ...OWN_KINDS]) {
    for (const { object } of server.storage.list(kind)) {
      const { name, annotations } = object.metadata;
      const { status, ...rest } = object as { readonly status?: unknown };
      const isOurs = Object.keys(annotations ?? {}).some((key) => key.endsWith("/owner"));
      if (isOurs) children[`${kind.kind} ${name}`] = text(rest);
      // Also record the status of other objects, which may refer to this one.
      else if (OWN_KINDS.includes(kind) && name !== of.key.name) {
        children[`status of ${kind.kind} ${name}`] = text(status);
      }
    }
  }
  const newest = server
    .readAll(KINDS.Job)
    .filter(({ metadata }) => metadata.ownerReferences?.some(({ name }) => name === of.key.name))
    .toSorted((a, b) => generationOf(a) - generationOf(b))
    .at(-1);
  // Each run has its own Job. The newest one belongs to the current spec.
  if (newest !== undefined) children["Job"] = text(newest.spec);
  for (const spec of of.committed) {
    const { resolvedClassJson, ...told } = spec;
    const known: unknown = JSON.parse(resolvedClassJson);
    const json = toJson(CollectionSpecSchema, { ...told, resolvedClassJson: text(known) });
    children[`generation of ${spec.collection}`] = text(json);
  }
  const own = OWN_KINDS.find((one) => one.kind === of.kind);
  const live = own === undefined ? undefined : server.storage.get(own, of.key)?.object;
  // A policy for the deletion shows only in the finalizer.
  children["finalizers"] = text(live?.metadata.finalizers ?? []);
  return { children, status: text((live as { readonly status?: unknown } | undefined)?.status) };
}

/** Returns the names of the parts that differ between two snapshots. */
export function differing(a: Snapshot, b: Snapshot): readonly string[] {
  const names = new Set([...Object.keys(a.children), ...Object.keys(b.children)]);
  return [
    ...[...names].filter((name) => a.children[name] !== b.children[name]).sort(),
    ...(a.status === b.status ? [] : ["status"]),
  ];
}

function generationOf({ metadata }: Pick<Live, "metadata">): number {
  return Number(metadata.annotations?.[ANNOTATIONS.generation]);
}

function text(value: unknown): string {
  const plain = JSON.stringify(value, (key, member: unknown) =>
    NOISE.has(key) ? undefined : sorted(member),
  );
  return (plain ?? "").replaceAll(UID, "uid").replaceAll(RESTORE, "restore");
}

function sorted(value: unknown): unknown {
  if (typeof value !== "object" || value === null || Array.isArray(value)) return value;
  return Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)));
}
