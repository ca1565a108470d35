// Brings the key of one volume to the present passphrase: first in its map, then on its targets.
// Every step starts from the stored state of the map and the targets, so any instance can continue
// after a crash at any point.
import type {
  MapCopy,
  MapEncryption,
  RawstorMap,
  RawstorMapSpec,
} from "#api/rawstor/v1alpha1/index.ts";
import { isNewerWrapping, type Wrapping } from "#api/workload/rawstor/volume/volume-passphrase.ts";
import type { VolumeMapDocument } from "#workloads/core/rawstor/ost/index.ts";
import type { Passphrases } from "#workloads/rawstor/encryption/passphrases.ts";
import { unwrapDataKey, wrapDataKey } from "#workloads/rawstor/encryption/wrapped-key.ts";
import type { RedundantVolumeOptions } from "#workloads/rawstor/volume/redundant-volume.ts";
import { openRedundantVolume } from "#workloads/rawstor/volume/redundant-volume.ts";
import { storedEncryption, withStoredKey } from "#workloads/rawstor/volume/stored-key.ts";

import type { MapStore } from "../maps.ts";
import { askTargets, assertNoneAhead } from "../witnesses.ts";

/** The dependencies of a {@link KeyChange}. */
export interface KeyChangeParts {
  readonly maps: MapStore;
  /** The options with which mds opens a map in the background. */
  readonly optionsOf: (id: string) => RedundantVolumeOptions;
}

/** The map that a copy's target stores; `document` is undefined if it does not answer. */
interface Stored {
  readonly copy: MapCopy;
  readonly document: VolumeMapDocument | undefined;
}

/** The change from one passphrase to another, for any number of volumes. */
export class KeyChange {
  readonly passphrases: Passphrases;
  readonly #parts: KeyChangeParts;
  /**
   * For each wrapped key that was seen, its form under the present passphrase, or undefined if
   * neither passphrase opens it. Derivations are slow, so a retry repeats none.
   */
  readonly #rewrapped = new Map<string, string | undefined>();

  constructor(parts: KeyChangeParts, passphrases: Passphrases) {
    this.#parts = parts;
    this.passphrases = passphrases;
  }

  /**
   * Takes the next step, and returns why the volume is still waiting. Returns undefined only if no
   * step was needed: neither the map nor a target holds a key under another passphrase.
   */
  async advance({ metadata: { name: id = "" }, spec }: RawstorMap): Promise<string | undefined> {
    const { encryption, source, lease, epoch } = spec;
    // The filler may have read the key of the clone's source before that was wrapped anew.
    if (source !== undefined && encryption?.wrappedKey === undefined) {
      return "it is a clone that has no key yet";
    }
    if (epoch === 0) return undefined;
    const stored = await this.#askTargets(id, spec);
    const silent = targetsOf(stored.filter(({ document }) => document === undefined));
    const unanswered = silent === "" ? undefined : `OstTarget ${silent} does not answer`;
    const current = stored.filter(({ copy }) => copy.state === "Current");
    // Only the targets can tell that the map was restored from before another change.
    if (current.every(({ document }) => document === undefined)) {
      return unanswered ?? "it has no current copy";
    }
    const newest = withStoredKey(
      encryption,
      stored.map(({ document = {} }) => document),
    );
    const isInUse = lease !== undefined && lease.background !== true;
    if (newest?.wrappedKey === undefined) return isInUse ? "it is being mounted" : unanswered;
    const wanted = await this.#wantedOf(newest.wrappedKey, newest);
    if (wanted === undefined) return "neither passphrase opens it";
    if (isNewerWrapping(wanted, encryption)) {
      await this.#parts.maps.change(id, { kind: "rewrap", ...wanted });
      return "its key is being stored";
    }
    const outdated = stored.filter((one) => isOutdated(one, wanted));
    if (outdated.length === 0) return unanswered;
    // A client sends the key to the targets by itself, and so does the rebuild of a copy that is
    // out of service.
    if (!isInUse && source === undefined && outdated.some((one) => current.includes(one))) {
      await (await openRedundantVolume(this.#parts.optionsOf(id))).close();
    }
    return `OstTarget ${targetsOf(outdated)} has yet to store its key`;
  }

  async #wantedOf(
    known: string,
    { keyGeneration = 0 }: MapEncryption,
  ): Promise<Required<Wrapping> | undefined> {
    if (!this.#rewrapped.has(known)) this.#rewrapped.set(known, await this.#rewrap(known));
    const wrappedKey = this.#rewrapped.get(known);
    if (wrappedKey === undefined) return undefined;
    return { wrappedKey, keyGeneration: wrappedKey === known ? keyGeneration : keyGeneration + 1 };
  }

  async #rewrap(wrappedKey: string): Promise<string | undefined> {
    const { present, previous } = this.passphrases;
    if ((await unwrapDataKey(wrappedKey, present)) !== undefined) return wrappedKey;
    const dataKey = previous === undefined ? undefined : await unwrapDataKey(wrappedKey, previous);
    return dataKey === undefined ? undefined : await wrapDataKey(dataKey, present);
  }

  /**
   * Throws if the map is older than a target's record. Skips a target whose OstTarget was deleted,
   * because its disk can no longer be reached.
   */
  async #askTargets(id: string, spec: RawstorMapSpec): Promise<readonly Stored[]> {
    const { maps, optionsOf } = this.#parts;
    const known = new Set(maps.targets().map(({ metadata }) => metadata.name));
    const copies = spec.copies.filter(({ target }) => known.has(target));
    const { connect, volume } = optionsOf(id);
    const inquiry = { maps, connect, volume };
    const witnesses = await askTargets(inquiry, { ...spec, copies });
    await assertNoneAhead(inquiry, witnesses);
    return copies.map((copy) => {
      const { record, failure } = witnesses.find(({ target }) => target === copy.target) ?? {};
      return { copy, document: failure === undefined ? (record?.map ?? {}) : undefined };
    });
  }
}

function isOutdated({ document = {} }: Stored, wanted: Wrapping): boolean {
  const { wrappedKey } = storedEncryption(document) ?? {};
  return wrappedKey !== undefined && wrappedKey !== wanted.wrappedKey;
}

function targetsOf(stored: readonly Stored[]): string {
  return stored.map(({ copy }) => copy.target).join(", ");
}
