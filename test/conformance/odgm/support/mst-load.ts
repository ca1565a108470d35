// Load from outside on a collection whose replicas all take writes. Every key has one client that
// writes rising values, so the expected final state is known.
import { waitUntil } from "#test/support/wait.ts";

import { DataClient } from "./data-client.ts";
import { COLLECTION, type MemberPod } from "./members.ts";
import { movingId, PATIENT, put, read, soon, type Bed } from "./slot-bed.ts";

/** The number of clients in one load. */
export const CLIENTS = 4;
const KEYS = 6;

/** A client's knowledge of one of its own keys. */
export interface Own {
  readonly id: string;
  /** The newest value that was acknowledged, and the newest that was sent. */
  told: number;
  asked: number;
  isDeleted: boolean;
}

/** Clients that each write their own keys, and delete some of them permanently. */
export class Load {
  readonly owned: Own[] = [];
  readonly failures: string[] = [];
  readonly #bed: Bed;
  readonly #runs: readonly Promise<void>[];
  #answered = 0;
  #isOver = false;

  constructor(bed: Bed) {
    this.#bed = bed;
    this.#runs = Array.from({ length: CLIENTS }, (_, client) => this.#run(client));
  }

  /** The failures that a running member returned, as opposed to those of a broken link. */
  get refusals(): readonly string[] {
    return this.failures.filter((text) => !text.includes("OUTCOME_UNKNOWN"));
  }

  async stop(): Promise<void> {
    this.#isOver = true;
    await Promise.all(this.#runs);
  }

  async more(count: number): Promise<void> {
    const want = this.#answered + count;
    await waitUntil(() => this.#answered >= want, soon(`${count} more answers`));
  }

  async #run(client: number): Promise<void> {
    const keys = Array.from({ length: KEYS }, (_, at): Own => {
      const name = `own-${client}-${at}`;
      return { id: at % 2 === 0 ? movingId(name) : name, told: 0, asked: 0, isDeleted: false };
    });
    this.owned.push(...keys);
    for (let turn = 1; !this.#isOver; turn += 1) {
      const own = keys[turn % KEYS];
      if (own === undefined || own.isDeleted) continue;
      // The last third of the keys is written for a while and then deleted.
      if (turn % KEYS >= 4 && own.told > 0 && turn > 60) await this.#delete(own);
      else await this.#write(own, turn);
      this.#answered += 1;
    }
  }

  async #write(own: Own, value: number): Promise<void> {
    own.asked = value;
    const response = await put(this.#bed, own.id, String(value));
    if (response.status === 200) own.told = value;
    else this.failures.push(`write: ${response.status} ${await response.text()}`);
  }

  async #delete(own: Own): Promise<void> {
    // Delete only after reading the latest value, because a replica that has not seen the object
    // deletes nothing.
    if (own.told !== own.asked || (await read(this.#bed, own.id)).text !== String(own.told)) return;
    const response = await fetch(this.#bed.url(`/${own.id}`), {
      method: "DELETE",
      headers: PATIENT,
    });
    if (response.ok) own.isDeleted = true;
    else this.failures.push(`delete: ${response.status} ${await response.text()}`);
    // The outcome of the request is unknown, so the key is no longer checked.
    if (!response.ok) this.owned.splice(this.owned.indexOf(own), 1);
  }
}

/**
 * Describes the fault in the value that a reader sees for a key, or returns undefined if it is
 * correct.
 */
function wrongWith({ told, asked, isDeleted }: Own, value: string | undefined): string | undefined {
  if (isDeleted) return value === undefined ? undefined : `shows ${value} and was deleted`;
  const isThere = value !== undefined && Number(value) >= told && Number(value) <= asked;
  return told === 0 || isThere ? undefined : `shows ${value}, acknowledged was ${told}`;
}

/** Waits until each of these members shows all acknowledged writes and no deleted object. */
export async function checkOwned(load: Load, pods: readonly MemberPod[]): Promise<void> {
  for (const { odgm } of pods) {
    const client = new DataClient(odgm.at("grpc"), COLLECTION);
    for (const own of load.owned) {
      let found: string | undefined;
      await waitUntil(
        async () => {
          found = wrongWith(own, (await client.get(own.id))?.["k"]);
          return found === undefined;
        },
        soon(`${own.id}: ${found ?? ""}`),
      );
    }
    client.close();
  }
}
