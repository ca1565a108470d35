// Finds out which of the other sites answer. Every member asks the members of all other sites for
// their generation once a second, whether or not it shares a partition with them. The answers feed
// status and metrics, and let calls avoid a site whose link drops packets silently.
import type { CancelTimer } from "#api/base/index.ts";
import type { CollectionMember, CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { Method } from "#api/gen/oaas-stream_pb.ts";
import { siteNumberOf } from "#api/workload/oaas/programs/odgm-sites.ts";
import type { StreamClient } from "#workloads/platform/index.ts";

import type { Time } from "../base/timers.ts";
import { encodeGroupMessage } from "./group-message.ts";

/** The partition number with which a GroupMessage asks for the receiver's generation. */
export const CONTACT = 0xffff_fffe;

const ASK_EVERY_MS = 1_000;
/** A site is silent after this long without an answer. It is also the timeout of a question. */
const SILENT_AFTER_MS = 3_000;
const ANSWER_BYTES = 8;

/**
 * Asks a member for its generation, and calls back once. The result is undefined if no answer came.
 */
export type AskMember = (
  member: CollectionMember,
  answered: (generation: bigint | undefined) => void,
) => void;

/** Another site as this member sees it; see oaas.SiteContact. */
export interface SiteView {
  readonly site: number;
  readonly reachable: boolean;
  readonly silentMs: number;
  readonly generation: bigint;
}

interface Contact {
  /** The time of the last answer, or else of the generation that first named the site. */
  heardAtMs: number;
  /** The newest generation in an answer; undefined until the first answer. */
  generation: bigint | undefined;
}

/** The contacts of one member. It does nothing until a generation has a second site. */
export class SiteContacts {
  readonly #time: Time;
  readonly #ask: AskMember;
  /** The contacts, indexed by site number. `follow` replaces the map. */
  #contacts: ReadonlyMap<number, Contact> = new Map();
  #members: readonly CollectionMember[] = [];
  #stopAsking: CancelTimer | undefined;

  constructor(time: Time, ask: AskMember) {
    this.#time = time;
    this.#ask = ask;
  }

  /** From now on asks the sites of this generation, except that of the member with `ordinal`. */
  follow({ sites, members }: Pick<CollectionSpec, "sites" | "members">, ordinal: number): void {
    const nowMs = this.#time.clock.monotonicMs();
    // A site that is listed without members could never answer.
    const inUse = new Set(members.map((member) => siteNumberOf(member.ordinal)));
    inUse.delete(siteNumberOf(ordinal));
    const others = sites.filter(({ number }) => inUse.has(number));
    const contactOf = (number: number): Contact =>
      this.#contacts.get(number) ?? { heardAtMs: nowMs, generation: undefined };
    this.#contacts = new Map(others.map(({ number }) => [number, contactOf(number)]));
    this.#members = members;
    this.close();
    if (others.length === 0) return;
    this.#stopAsking = this.#time.timers.every(ASK_EVERY_MS, () => this.#askAll());
    this.#askAll();
  }

  /** Every other site. One that has never answered is not reachable. */
  get sites(): readonly SiteView[] {
    const nowMs = this.#time.clock.monotonicMs();
    return [...this.#contacts].map(([site, { heardAtMs, generation }]) => {
      const silentMs = Math.round(nowMs - heardAtMs);
      const reachable = generation !== undefined && silentMs < SILENT_AFTER_MS;
      return { site, reachable, silentMs, generation: generation ?? 0n };
    });
  }

  /** Whether the member belongs to another site, which has not answered for some seconds. */
  isSilent({ ordinal }: Pick<CollectionMember, "ordinal">): boolean {
    const contact = this.#contacts.get(siteNumberOf(ordinal));
    if (contact === undefined) return false;
    return this.#time.clock.monotonicMs() - contact.heardAtMs >= SILENT_AFTER_MS;
  }

  /** The members in the same order, but with those of silent sites last. */
  silentLast(members: readonly CollectionMember[]): readonly CollectionMember[] {
    if (this.#contacts.size === 0) return members;
    return members.toSorted((a, b) => Number(this.isSilent(a)) - Number(this.isSilent(b)));
  }

  close(): void {
    this.#stopAsking?.();
    this.#stopAsking = undefined;
  }

  #askAll(): void {
    for (const member of this.#members) {
      const contact = this.#contacts.get(siteNumberOf(member.ordinal));
      if (contact === undefined) continue;
      this.#ask(member, (generation) => {
        if (generation === undefined) return;
        contact.heardAtMs = this.#time.clock.monotonicMs();
        if (generation >= (contact.generation ?? 0n)) contact.generation = generation;
      });
    }
  }
}

/** An {@link AskMember} over the member's link. */
export function askOverLink(
  link: Pick<StreamClient, "call">,
  { incarnation }: CollectionMember,
  answered: Parameters<AskMember>[1],
): void {
  const message = { collection: "", partition: CONTACT, from: "", to: incarnation, payload: [] };
  const request = encodeGroupMessage(message);
  const call = { method: Method.GROUP, request, timeoutMs: SILENT_AFTER_MS, forwarded: true };
  link.call(call, ({ code, response }) => {
    const isAnswer = code === 0 && response.byteLength >= ANSWER_BYTES;
    answered(isAnswer ? Buffer.from(response).readBigUInt64BE() : undefined);
  });
}

/** The answer of a member that serves this generation. */
export function encodeContact(generation: bigint): Uint8Array {
  const bytes = Buffer.alloc(ANSWER_BYTES);
  bytes.writeBigUInt64BE(generation);
  return bytes;
}
