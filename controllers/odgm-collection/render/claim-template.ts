// The claim template of the StatefulSet. It is immutable, so an existing StatefulSet keeps its own:
// bound claims are grown one by one, and `plan/unbound-claims.ts` corrects the others.
import type { PersistentVolumeClaim } from "kubernetes-types/core/v1.js";

import { ANNOTATIONS } from "#api/meta/index.ts";
import { effectiveOdgmCollection } from "#api/oaas/v1alpha1/index.ts";
import { canonicalQuantity, present } from "#controllers/objects/index.ts";

import type { Observed, ObservedSet } from "../plan/observed.ts";

type Texts = Readonly<Record<string, string>>;

/**
 * The template, and the annotation that records what a new StatefulSet asked for. Without that
 * record, a template that admission has changed would look outdated, and be replaced for ever.
 */
export function renderClaimTemplate(
  { collection, set }: Observed,
  selector: Texts,
  defaultClass: string | undefined,
): { readonly templates: readonly PersistentVolumeClaim[]; readonly annotations: Texts } {
  const { inMemory, storage } = effectiveOdgmCollection(collection.spec);
  if (inMemory) return { templates: [], annotations: {} };
  const wanted = {
    size: canonicalQuantity(storage.size),
    storageClass: storage.class ?? defaultClass,
  };
  const asked = set === undefined ? wanted : set.asked;
  const template: PersistentVolumeClaim = {
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    metadata: { name: "data", labels: { ...selector } },
    spec: present({
      accessModes: ["ReadWriteOnce"],
      resources: { requests: { storage: set?.claimSize ?? wanted.size } },
      storageClassName: set === undefined ? wanted.storageClass : set.claimClass,
      volumeMode: "Filesystem",
    }),
  };
  const record = asked && `${asked.size} ${asked.storageClass ?? ""}`.trimEnd();
  return { templates: [template], annotations: present({ [ANNOTATIONS.askedClaim]: record }) };
}

/** Reads the annotation that {@link renderClaimTemplate} writes. */
export function parseAskedClaim(annotations: Texts = {}): Pick<ObservedSet, "asked"> {
  const [size, storageClass] = annotations[ANNOTATIONS.askedClaim]?.split(" ") ?? [];
  return size === undefined ? {} : { asked: { size, storageClass } };
}
