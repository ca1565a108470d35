import { isDeepStrictEqual } from "node:util";

import { stampNames } from "../../apply/stamp.ts";
import { collectionPath, objectPath } from "../../client/paths.ts";
import { labelPrefixOf, type AnyController } from "../../controller/types.ts";
import { keyText } from "../../kinds/kind.ts";
import { keyOfStored } from "../fake-storage.ts";
import type { SimProcess } from "./process.ts";
import type { SimWorld } from "./world.ts";

interface Observation {
  readonly observed: unknown;
  readonly now: Date;
}

/**
 * Tells scheduled work from needless writes while everything should be at rest. An object has
 * scheduled work if the time that it asked for with `requeueAfterMs` has come, and that time alone
 * changes its children or calls. Writes to it and its descendants are then expected. A time that
 * changes only a status is no such work.
 */
export class Schedule {
  readonly #world: SimWorld;
  /** The last observation of each object, in whichever process. */
  readonly #last = new Map<string, Observation>();
  /** The objects with scheduled work, and their descendants. */
  readonly #uids = new Set<string>();
  readonly #paths = new Set<string>();
  #isAtRest = false;

  /** Must come before the invariants, whose probes would take its calls for those of a pass. */
  constructor(world: SimWorld) {
    this.#world = world;
    world.probes.push((controller, process) => this.#probe(controller, process));
    world.server.storage.subscribe(({ kind, stored }) => {
      if (this.#uids.size === 0) return;
      const { uid, labels, ownerReferences = [] } = stored.object.metadata;
      const owners = [
        ...ownerReferences.map((owner) => owner.uid),
        ...world.controllers.flatMap(
          (one) => labels?.[stampNames(labelPrefixOf(one)).ownerUid] ?? [],
        ),
      ];
      if (![uid, ...owners].some((one) => this.#uids.has(one))) return;
      this.#uids.add(uid);
      const key = keyOfStored(stored);
      this.#paths.add(versionless(collectionPath(kind, key.namespace)));
      this.#paths.add(versionless(objectPath(kind, key)));
      this.#paths.add(versionless(objectPath(kind, key, "status")));
    });
  }

  /** Starts looking for scheduled work. */
  beginRest(): void {
    this.#isAtRest = true;
  }

  /** True if scheduled work explains a write to this path. */
  explains(path: string): boolean {
    return this.#paths.has(versionless(path));
  }

  #probe(controller: AnyController, process: SimProcess): AnyController {
    const { spec, kind, name } = controller;
    if (spec.requeueAfterMs === undefined) return controller;
    const observe: typeof spec.observe = async (key, reader, port) => {
      const observed = await spec.observe(key, reader, port);
      const uid = this.#world.server.storage.get(kind, key)?.object.metadata.uid;
      if (observed === undefined || uid === undefined) return observed;
      const id = `${name} ${keyText(key)}`;
      const last = this.#last.get(id);
      const now = new Date(process.nowMs());
      this.#last.set(id, { observed, now });
      if (this.#isAtRest && last !== undefined && isDue(spec, last, now)) this.#uids.add(uid);
      return observed;
    };
    return { ...controller, spec: { ...spec, observe } };
  }
}

function isDue(
  spec: AnyController["spec"],
  { observed, now: then }: Observation,
  now: Date,
): boolean {
  const before = spec.plan(observed, then, spec.defaults);
  const delayMs = spec.requeueAfterMs?.(observed, before, then);
  if (delayMs === undefined || now.getTime() < then.getTime() + delayMs) return false;
  const workOf = (plan: unknown) => [
    spec.render(observed, plan, spec.defaults),
    spec.calls?.(plan),
  ];
  return !isDeepStrictEqual(workOf(before), workOf(spec.plan(observed, now, spec.defaults)));
}

/** Drops the version from a path, because a controller may use another one than the storage. */
function versionless(path: string): string {
  return path.replace(/^(\/apis\/[^/]+)\/[^/]+/, "$1");
}
