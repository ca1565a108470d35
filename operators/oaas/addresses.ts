// Keeps the records of short addresses, which are ConfigMaps in the operator's namespace, as
// address-records.ts plans them. An administrator can also transfer one by editing its record.
import { isDeepStrictEqual } from "node:util";

import { errorMessage, type Clock, type Logger } from "#api/base/index.ts";
import { FIELD_MANAGERS } from "#api/meta/index.ts";
import type { ClassRuntime, OdgmCollection } from "#api/oaas/v1alpha1/index.ts";
import { CLASS_RUNTIME, ODGM_COLLECTION } from "#api/oaas/v1alpha1/index.ts";
import type { ClassAddress } from "#api/workload/oaas/classes/class-address.ts";
import {
  CLASS_ADDRESS_SELECTOR,
  classAddressName,
  encodeClassAddress,
  parseClassAddress,
} from "#api/workload/oaas/classes/class-address.ts";
import type { CacheView, Client, Manager, ObjectKey, Timers } from "#controllers/runtime/index.ts";
import { defineKind, KINDS, sleep, systemTimers } from "#controllers/runtime/index.ts";

import type { AddressUsers, ClassAddresses } from "./address-records.ts";
import { planRecords, wantedAddresses } from "./address-records.ts";

const COLLECTION = defineKind<OdgmCollection>(ODGM_COLLECTION);
const RUNTIME = defineKind<ClassRuntime>(CLASS_RUNTIME);
const RETRY_MS = 2_000;
const PAUSE_MS = 100;
/** No event reports that a record has expired. */
const RECHECK_MS = 60_000;

/** Records which class owns each short address. Only the leader writes records. */
export class AddressBook {
  readonly #view: CacheView;
  readonly #namespace: string;
  readonly #log: Logger;
  readonly #timers: Timers;
  readonly #clock: Clock;

  constructor(manager: Manager, namespace: string, log: Logger, timers: Timers = systemTimers) {
    this.#namespace = namespace;
    this.#timers = timers;
    this.#clock = manager.context.world.clock;
    this.#log = log;
    this.#view = manager.view([
      { kind: COLLECTION },
      { kind: RUNTIME },
      { kind: KINDS.PersistentVolume },
      { kind: KINDS.ConfigMap, namespaces: [namespace], labelSelector: CLASS_ADDRESS_SELECTOR },
    ]);
  }

  /** The desired records, by which classes are routed even before they are written. */
  current(): ClassAddresses {
    return wantedAddresses(this.#records(), this.#users());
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
      const cancel = this.#timers.schedule(RECHECK_MS, wake);
      if (isDone) await Promise.race([changed, aborted]);
      cancel();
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

  #users(): AddressUsers {
    const { reader } = this.#view;
    return {
      runtimes: reader.list(RUNTIME),
      collections: reader.list(COLLECTION),
      volumes: reader.list(KINDS.PersistentVolume),
    };
  }

  /** Writes and deletes the outdated records. Returns false if that failed and must be retried. */
  async #writeOnce(client: Client): Promise<boolean> {
    // The preconditions must be those of the versions that the plan has seen.
    const maps = this.#view.reader.list(KINDS.ConfigMap);
    const versions = new Map(maps.map(({ metadata }) => [metadata.name, metadata.resourceVersion]));
    const records = this.#records();
    const planned = planRecords(records, this.#users(), this.#clock.nowMs());
    for (const cls of new Set([...planned.keys(), ...records.keys()])) {
      const [record, address] = [records.get(cls), planned.get(cls)];
      if (isDeepStrictEqual(record, address)) continue;
      const key = { namespace: this.#namespace, name: classAddressName(cls) };
      try {
        await writeRecord(client, key, versions.get(key.name), address);
      } catch (cause) {
        const error = errorMessage(cause);
        this.#log.warn("the owner of the address of a class was not recorded", {
          class: cls,
          error,
        });
        return false;
      }
      if (record !== undefined && record.owner !== address?.owner) {
        const change = { class: cls, from: record.owner, to: address?.owner ?? "" };
        this.#log.info("a namespace has lost the short address of a class", change);
      }
    }
    return true;
  }
}

/** Stores `address`, or deletes the record without one. A newer edit makes either fail. */
async function writeRecord(
  client: Client,
  key: ObjectKey,
  resourceVersion: string | undefined,
  address: ClassAddress | undefined,
): Promise<void> {
  if (address === undefined) {
    if (resourceVersion !== undefined)
      await client.delete(KINDS.ConfigMap, key, { resourceVersion });
    return;
  }
  const { labels, data } = encodeClassAddress(address);
  const object = { apiVersion: "v1", kind: "ConfigMap", metadata: { ...key, labels }, data };
  await client.apply(KINDS.ConfigMap, object, {
    fieldManager: FIELD_MANAGERS.addresses,
    expect: resourceVersion === undefined ? "Create" : { resourceVersion },
  });
}
