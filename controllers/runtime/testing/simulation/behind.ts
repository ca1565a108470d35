// Finds caches that lag behind the API server. A process whose watch is in backoff has not seen the
// last change yet, and a check for idleness before then would count its catching up as work.
import { exactDifferences } from "../../apply/match.ts";
import { compileSelector } from "../../client/paths.ts";
import type { Informer } from "../../cache/informers.ts";
import { decodeObject } from "../../kinds/decode.ts";
import type { Live } from "../../kinds/kind.ts";
import type { SimProcess } from "./process.ts";
import type { SimWorld } from "./world.ts";

/**
 * Describes each cache of a running process that differs from the API server; empty if none does.
 */
export function behindOf(sim: SimWorld): readonly string[] {
  return sim.alive.flatMap((process) => cachesOf(process).flatMap(behind(sim, process)));
}

function cachesOf({ manager }: SimProcess): readonly Informer[] {
  return manager?.clusters.home.informers.all ?? [];
}

function behind(sim: SimWorld, process: SimProcess): (cache: Informer) => readonly string[] {
  return (cache) => {
    const { kind, labelSelector, namespaces, store } = cache;
    const isSelected = compileSelector(labelSelector);
    let count = 0;
    for (const { object } of sim.server.storage.list(kind)) {
      const { name, namespace = "", labels, uid, resourceVersion } = object.metadata;
      if (namespaces.length > 0 && !namespaces.includes(namespace)) continue;
      if (!isSelected(labels)) continue;
      count += 1;
      const seen = store.get({ namespace, name });
      if (
        seen?.metadata.uid === uid &&
        seen.metadata.resourceVersion === resourceVersion &&
        (!sim.isRewound || isSame(seen, cache.shown(decodeObject(kind, copyOf(object)))))
      ) {
        continue;
      }
      return [`${process.identity} has not seen ${kind.kind} ${name} as it is`];
    }
    const more = store.size - count;
    return more === 0 ? [] : [`${process.identity} sees ${more} ${kind.plural} that are gone`];
  };
}

/** Copies the parts of an object that decoding mutates. */
function copyOf(object: { readonly metadata: object }): object {
  return { ...object, metadata: { ...object.metadata } };
}

/** Compares content, because a restored server may reuse a version for another state. */
function isSame(seen: Live, stored: Live): boolean {
  const bare = (object: Live): object => {
    return { ...object, metadata: { ...object.metadata, managedFields: [] } };
  };
  return exactDifferences(bare(stored), bare(seen)).length === 0;
}
