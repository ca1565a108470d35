// Serves the requests to change a passphrase (docs/design/volumes.md). A request covers every
// map that uses the same entry of the same Secret, also those that are retained or kept for their
// snapshots, because its answer lets the user discard the previous passphrase. Every instance of
// mds runs this without leader election.
import { backoffMs, errorMessage, type Logger } from "#api/base/index.ts";
import type { MapEncryption, RawstorMap } from "#api/rawstor/v1alpha1/index.ts";
import { isSameDataKey } from "#api/workload/rawstor/volume/volume-passphrase.ts";
import { isReleasing } from "#api/workload/rawstor/volume/volume-release.ts";
import {
  keyError,
  parsePassphrases,
  previousEntryOf,
} from "#workloads/rawstor/encryption/passphrases.ts";

import { KeyChange, type KeyChangeParts } from "./key-change.ts";
import { mayUseSecret, secretPlaceOf, type ReadSecret, type SecretPlace } from "./secrets.ts";

const LOOK_MS = 500;
const RETRY = { baseMs: 500, maxMs: 30_000 };
/** The requests that one instance works on at a time. */
const RUNNING_MAX = 4;

/** The dependencies of a {@link PassphraseWorker}. */
export interface PassphraseParts extends KeyChangeParts {
  readonly readSecret: ReadSecret;
  readonly log: Logger;
}

/**
 * An unfinished request. `#look` adds the entry, and later deletes it together with its
 * passphrases.
 */
interface Pending {
  attempts: number;
  /** The time at which the next attempt is due; Infinity while an attempt runs. */
  dueMs: number;
  change?: KeyChange;
}

type Report = { readonly done: boolean; readonly message: string };

/** Works on requests from {@link start} to {@link stop}. */
export class PassphraseWorker {
  readonly #parts: PassphraseParts;
  /** The pending changes, by the ids of the map and of its request. */
  #pending = new Map<string, Pending>();
  #running = 0;
  #timer: NodeJS.Timeout | undefined;

  constructor(parts: PassphraseParts) {
    this.#parts = parts;
  }

  start(): void {
    this.#timer = setInterval(() => this.#look(), LOOK_MS);
  }

  stop(): void {
    clearInterval(this.#timer);
    this.#timer = undefined;
  }

  /** Starts the attempts that are due, the most overdue first. */
  #look(): void {
    const requests = this.#parts.maps.list().flatMap((map) => {
      const request = map.spec.passphraseChange;
      if (request === undefined || request.done === true) return [];
      const key = `${nameOf(map)} ${request.id}`;
      const pending = this.#pending.get(key) ?? { attempts: 0, dueMs: 0 };
      return [{ key, map, id: request.id, pending }];
    });
    this.#pending = new Map(requests.map(({ key, pending }) => [key, pending]));
    const due = requests
      .filter(({ pending }) => pending.dueMs <= performance.now())
      .sort((a, b) => a.pending.dueMs - b.pending.dueMs)
      .slice(0, RUNNING_MAX - this.#running);
    for (const { map, id, pending } of due) void this.#attempt(map, id, pending);
  }

  async #attempt(map: RawstorMap, id: string, pending: Pending): Promise<void> {
    const { maps, log } = this.#parts;
    const volume = nameOf(map);
    this.#running += 1;
    pending.dueMs = Infinity;
    const report = await this.#advance(map, pending).catch((cause: unknown) => {
      return { done: false, message: errorMessage(cause) };
    });
    try {
      await maps.change(volume, { kind: "report-passphrase", id, ...report });
      if (report.done) log.info("a passphrase is changed", { volume });
    } catch (cause: unknown) {
      log.warn("cannot report on a passphrase", { volume, error: errorMessage(cause) });
    }
    pending.dueMs = performance.now() + backoffMs(RETRY, pending.attempts);
    pending.attempts += 1;
    this.#running -= 1;
  }

  /**
   * Runs one step for each volume that uses the Secret. The request is done when no volume needs
   * another step.
   */
  async #advance(requester: RawstorMap, pending: Pending): Promise<Report> {
    const place = secretPlaceOf(requester);
    const { encryption } = requester.spec;
    if (place === undefined || encryption === undefined) throw keyError("its map names no Secret");
    const users = this.#usersOf(place);
    const waits: string[] = [];
    for (const map of users) {
      if (this.#timer === undefined) throw keyError("mds is stopping, and another one continues");
      // A pass may take minutes, so each step reads the Secret's current content.
      const change = await this.#changeOf(place, encryption, pending);
      const wait = await change.advance(map).catch((cause: unknown) => errorMessage(cause));
      if (wait !== undefined) waits.push(`volume ${nameOf(map)}: ${wait}`);
    }
    const count = String(users.length);
    const secret = `Secret ${place.namespace}/${place.name}`;
    const keysOf = (maps: readonly RawstorMap[]): string =>
      maps
        .map((map) => `${nameOf(map)} ${String(map.spec.encryption?.wrappedKey)}`)
        .sort()
        .join();
    if (waits.length > 0 || keysOf(this.#usersOf(place)) !== keysOf(users)) {
      const left = `${String(waits.length)} of ${count} volumes of ${secret} are left`;
      return { done: false, message: [left, ...waits].join("; ") };
    }
    const unsure = this.#parts.maps
      .list()
      .filter((map) => !isReleasing(map) && mayUseSecret(map, place))
      .map(nameOf)
      .filter((name) => !users.some((map) => nameOf(map) === name));
    if (unsure.length > 0) {
      const message =
        `these volumes may use ${secret} too; give each a RawstorVolume and a PersistentVolume ` +
        `that name its Secret, or delete it: ${unsure.join(", ")}`;
      return { done: false, message };
    }
    const message =
      `every volume of ${secret} (${count}) opens with entry "${place.entry}" only: entry ` +
      `"${previousEntryOf(encryption)}" can be removed${this.#noteOnClones(users)}`;
    return { done: true, message };
  }

  async #changeOf(
    place: SecretPlace,
    encryption: MapEncryption,
    pending: Pending,
  ): Promise<KeyChange> {
    const found = parsePassphrases(encryption, await this.#parts.readSecret(place));
    // Otherwise a user who edited the wrong Secret would be told to discard the only passphrase.
    if (found.previous === undefined) {
      throw keyError(
        `Secret ${place.namespace}/${place.name} needs the new passphrase in entry ` +
          `"${place.entry}", and the old one in entry "${previousEntryOf(encryption)}"`,
      );
    }
    const known = pending.change;
    const { present, previous } = known?.passphrases ?? {};
    if (known !== undefined && present === found.present && previous === found.previous)
      return known;
    return (pending.change = new KeyChange(this.#parts, found));
  }

  #usersOf(place: SecretPlace): readonly RawstorMap[] {
    const wanted = JSON.stringify(place);
    const maps = this.#parts.maps.list();
    return maps.filter((map) => !isReleasing(map) && JSON.stringify(secretPlaceOf(map)) === wanted);
  }

  /** A clone or a source with another Secret has the same data key under its own passphrase. */
  #noteOnClones(users: readonly RawstorMap[]): string {
    const names = new Set(users.map(nameOf));
    const others = this.#parts.maps.list().filter((map) => {
      const { encryption } = map.spec;
      if (encryption === undefined || names.has(nameOf(map)) || isReleasing(map)) return false;
      return users.some(({ spec }) => isSameDataKey(encryption, spec.encryption ?? {}));
    });
    if (others.length === 0) return "";
    const ids = others.map(nameOf).join(", ");
    return `. These clones or sources use another Secret, and keep their passphrase: ${ids}`;
  }
}

function nameOf({ metadata }: RawstorMap): string {
  return metadata.name ?? "";
}
