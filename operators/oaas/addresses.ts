// Tracks which namespace owns the short address of each class. Records in the operator's namespace
// decide; for a class without a record, the oldest existing one wins. The leader writes missing
// records and never takes an address from its owner. An administrator can transfer an address by
// editing its record.
import { errorMessage, type Logger } from "#api/base/index.ts";
import { FIELD_MANAGERS } from "#api/meta/index.ts";
import type { ClassRuntime, OdgmCollection } from "#api/oaas/v1alpha1/index.ts";
import { CLASS_RUNTIME, ODGM_COLLECTION } from "#api/oaas/v1alpha1/index.ts";
import type { ClassAddress } from "#api/workload/oaas/classes/class-address.ts";
import {
  CLASS_ADDRESS_SELECTOR,
  encodeClassAddress,
  parseClassAddress,
} from "#api/workload/oaas/classes/class-address.ts";
import type { CacheView, Client, Manager, Timers } from "#controllers/runtime/index.ts";
import { defineKind, KINDS, sleep, systemTimers } from "#controllers/runtime/index.ts";

const COLLECTION = defineKind<OdgmCollection>(ODGM_COLLECTION);
const RUNTIME = defineKind<ClassRuntime>(CLASS_RUNTIME);
const RETRY_MS = 2_000;
const PAUSE_MS = 100;

/** The address records, by class. */
export type ClassAddresses = ReadonlyMap<string, ClassAddress>;

/** An existing class in one namespace, which claims the class's short address. */
interface Claim {
  readonly cls: string;
  readonly namespace: string;
  /** The sort key of a claim. Without a record, the first claim owns the address. */
  readonly age: string;
}

/** Computes the desired records from the existing records and classes. Pure. */
export function wantedAddresses(
  records: ClassAddresses,
  runtimes: readonly ClassRuntime[],
  collections: readonly OdgmCollection[],
): ClassAddresses {
  const claims = [
    ...runtimes.map((found) => claimOf(found, found.spec.class)),
    ...collections
      .filter(({ spec }) => spec.gridOf === undefined && spec.private !== true)
      .map((found) => claimOf(found, found.spec.collection)),
  ].sort((a, b) => (a.age < b.age ? -1 : 1));
  const living = new Set(claims.map(({ namespace }) => namespace));
  const wanted = new Map<string, ClassAddress>(records);
  for (const [cls, found] of Map.groupBy(claims, (claim) => claim.cls)) {
    const record = records.get(cls);
    const owner = record?.owner ?? found[0]?.namespace ?? "";
    // Namespaces without any class are dropped, because they have no function that could call one.
    const known = (record?.others ?? []).filter((name) => living.has(name));
    const others = new Set([...known, ...found.map(({ namespace }) => namespace)]);
    others.delete(owner);
    wanted.set(cls, { cls, owner, others: [...others].sort() });
  }
  return wanted;
}

/** The claim of an object. Creation times have whole seconds; on a tie, one already served wins. */
function claimOf({ metadata, status }: ClassRuntime | OdgmCollection, cls: string): Claim {
  const { creationTimestamp = "", namespace = "" } = metadata;
  const rank = status?.acceptedGeneration === undefined ? 1 : 0;
  return { cls, namespace, age: `${creationTimestamp} ${rank} ${namespace}` };
}

/** Records which class owns each short address. Only the leader writes records. */
export class AddressBook {
  readonly #view: CacheView;
  readonly #namespace: string;
  readonly #log: Logger;
  readonly #timers: Timers;

  constructor(manager: Manager, namespace: string, log: Logger, timers: Timers = systemTimers) {
    this.#namespace = namespace;
    this.#timers = timers;
    this.#log = log;
    this.#view = manager.view([
      { kind: COLLECTION },
      { kind: RUNTIME },
      { kind: KINDS.ConfigMap, namespaces: [namespace], labelSelector: CLASS_ADDRESS_SELECTOR },
    ]);
  }

  /** The desired records, by which classes are routed even before they are written. */
  current(): ClassAddresses {
    const { reader } = this.#view;
    return wantedAddresses(this.#records(), reader.list(RUNTIME), reader.list(COLLECTION));
  }

  whenSynced(): Promise<void> {
    return this.#view.whenSynced();
  }

  /**
   * Calls `listener` whenever {@link current} may have changed. Returns a function to unsubscribe.
   */
  onChange(listener: () => void): () => void {
    return this.#view.onChange(listener);
  }

  /** Keeps the records up to date until `signal` aborts. Runs on the leader. */
  async write(signal: AbortSignal, client: Client): Promise<void> {
    let wake: () => void = () => undefined;
    const stop = this.onChange(() => wake());
    const aborted = new Promise<void>((resolve) => {
      signal.addEventListener("abort", () => resolve(), { once: true });
    });
    await Promise.race([this.whenSynced(), aborted]);
    while (!signal.aborted) {
      const changed = new Promise<void>((resolve) => (wake = resolve));
      const isDone = await this.#writeOnce(client);
      if (isDone) await Promise.race([changed, aborted]);
      // Pause between checks, because objects change often but the set of classes rarely does.
      await sleep(this.#timers, isDone ? PAUSE_MS : RETRY_MS, signal);
    }
    stop();
  }

  #records(): ClassAddresses {
    const maps = this.#view.reader.list(KINDS.ConfigMap);
    const records = maps.flatMap(({ data }) => parseClassAddress(data) ?? []);
    return new Map(records.map((record) => [record.cls, record]));
  }

  /** Writes the outdated records. Returns false if a write failed and must be retried. */
  async #writeOnce(client: Client): Promise<boolean> {
    const records = this.#records();
    for (const [cls, address] of this.current()) {
      const record = records.get(cls);
      if (record?.others.join() === address.others.join()) continue;
      const { name, labels, data } = encodeClassAddress(address);
      const key = { namespace: this.#namespace, name };
      const found = this.#view.reader.get(KINDS.ConfigMap, key);
      const resourceVersion = found?.metadata.resourceVersion;
      const object = { apiVersion: "v1", kind: "ConfigMap", metadata: { ...key, labels }, data };
      try {
        await client.apply(KINDS.ConfigMap, object, {
          fieldManager: FIELD_MANAGERS.addresses,
          // The precondition protects an edit that the cache does not show yet.
          expect: resourceVersion === undefined ? "Create" : { resourceVersion },
        });
      } catch (cause) {
        const error = errorMessage(cause);
        this.#log.warn("the owner of the address of a class was not recorded", {
          class: cls,
          error,
        });
        return false;
      }
    }
    return true;
  }
}
