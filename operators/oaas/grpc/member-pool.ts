// The connections to all members that this replica watches, by collection. A collection names its
// current members, and the connections to its other members are closed.
import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import type { CollectionKey, MemberTarget, MemberView } from "#controllers/odgm-collection/port.ts";

import { systemTimers, type CancelTimer, type Timers } from "#controllers/runtime/index.ts";

import { isOtherThanCounts } from "./member-news.ts";

/** The part of a member connection that the pool uses. */
export interface PooledMember {
  readonly view: MemberView;
  /** Resolves once the member has reported its status or has turned out to be unreachable. */
  readonly heard: Promise<void>;
  close(): void;
}

/** Opens a connection; `onChange` fires after every change of its view. */
export type Connect<Member extends PooledMember> = (
  target: MemberTarget,
  onChange: () => void,
) => Member;

/** Changes of only the object and byte counts wake a collection at most this often. */
export const COUNTS_MS = 15_000;

interface Held<Member> {
  readonly member: Member;
  /** The view about which listeners were last notified. */
  told: MemberView;
}

/** The pool of member connections of one process. */
export class MemberPool<Member extends PooledMember> {
  readonly #connect: Connect<Member>;
  readonly #timers: Timers;
  readonly #clients = new Map<string, Map<string, Held<Member>>>();
  readonly #listeners = new Set<(key: CollectionKey) => void>();
  /** The collections whose counts have changed, each with the timer of its delayed notification. */
  readonly #counting = new Map<string, CancelTimer>();
  /** The generation of the last {@link catchUp}, by collection. */
  readonly #announced = new Map<string, bigint>();

  constructor(connect: Connect<Member>, timers: Timers = systemTimers) {
    this.#connect = connect;
    this.#timers = timers;
  }

  /** Connections that are open, over all collections. */
  get size(): number {
    return [...this.#clients.values()].reduce((sum, clients) => sum + clients.size, 0);
  }

  /** The open connections of all collections. */
  get members(): readonly Member[] {
    return [...this.#clients.values()].flatMap((all) => [...all.values()].map((one) => one.member));
  }

  /** Calls `listener` whenever the status of a collection's member changes. */
  subscribe(listener: (key: CollectionKey) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Returns the newest view of each member, by ordinal. See the controller's port. */
  views(key: CollectionKey, targets: readonly MemberTarget[]): ReadonlyMap<number, MemberView> {
    const clients = this.#clientsOf(key);
    const wanted = new Set(targets.map(targetId));
    for (const [id, { member }] of clients) {
      if (wanted.has(id)) continue;
      member.close();
      clients.delete(id);
    }
    return new Map(
      targets.map((target) => [target.ordinal, this.#member(key, clients, target).view]),
    );
  }

  /** Like {@link views}, but first waits up to `waitMs` for every member's first report. */
  async heard(
    key: CollectionKey,
    targets: readonly MemberTarget[],
    waitMs: number,
  ): Promise<ReadonlyMap<number, MemberView>> {
    this.views(key, targets);
    const clients = [...(this.#clients.get(keyText(key))?.values() ?? [])];
    let cancel: CancelTimer = () => undefined;
    const late = new Promise<void>((resolve) => {
      cancel = this.#timers.schedule(waitMs, resolve);
    });
    await Promise.race([Promise.all(clients.map(({ member }) => member.heard)), late]);
    cancel();
    return this.views(key, targets);
  }

  /** Closes every connection to members of this collection. */
  forget(key: CollectionKey): void {
    this.#end(keyText(key));
  }

  /** Closes the connections of all collections except these. */
  retain(keys: readonly CollectionKey[]): void {
    const wanted = new Set(keys.map(keyText));
    for (const text of [...this.#clients.keys()]) if (!wanted.has(text)) this.#end(text);
  }

  /**
   * Calls `use` with the connection that {@link views} has opened to the member, or else with a
   * temporary one.
   */
  async call<T>(target: MemberTarget, use: (member: Member) => Promise<T>): Promise<T> {
    for (const clients of this.#clients.values()) {
      const held = clients.get(targetId(target));
      if (held !== undefined) return await use(held.member);
    }
    const passing = this.#connect(target, () => undefined);
    try {
      return await use(passing);
    } finally {
      passing.close();
    }
  }

  /** The newest committed generation that a voter of this collection has reported. */
  committed(key: CollectionKey): CollectionSpec | undefined {
    let newest: CollectionSpec | undefined;
    for (const { member } of this.#clients.get(keyText(key))?.values() ?? []) {
      const { view } = member;
      const spec = view.kind === "known" ? view.status.committed : undefined;
      if (spec !== undefined && spec.generation > (newest?.generation ?? 0n)) newest = spec;
    }
    return newest;
  }

  /**
   * Call before {@link views} with a generation that is known to be committed. If no member has
   * reported it, silent members are connected again without their backoff, once per generation.
   */
  catchUp(key: CollectionKey, generation: bigint): void {
    const text = keyText(key);
    if (this.#announced.get(text) === generation) return;
    this.#announced.set(text, generation);
    const clients = this.#clientsOf(key);
    if ((this.committed(key)?.generation ?? 0n) >= generation) return;
    for (const [id, { member }] of clients) {
      if (member.view.kind === "known") continue;
      member.close();
      clients.delete(id);
    }
  }

  /** Closes all connections. */
  close(): void {
    this.retain([]);
  }

  #end(text: string): void {
    for (const { member } of this.#clients.get(text)?.values() ?? []) member.close();
    this.#clients.delete(text);
    this.#announced.delete(text);
    this.#counting.get(text)?.();
    this.#counting.delete(text);
  }

  #clientsOf(key: CollectionKey): Map<string, Held<Member>> {
    const known = this.#clients.get(keyText(key));
    if (known !== undefined) return known;
    const fresh = new Map<string, Held<Member>>();
    this.#clients.set(keyText(key), fresh);
    return fresh;
  }

  #member(key: CollectionKey, clients: Map<string, Held<Member>>, target: MemberTarget): Member {
    const id = targetId(target);
    const known = clients.get(id);
    if (known !== undefined) return known.member;
    const member = this.#connect(target, () => {
      const held = clients.get(id);
      if (held !== undefined) this.#news(key, held);
    });
    clients.set(id, { member, told: member.view });
    return member;
  }

  #news(key: CollectionKey, held: Held<Member>): void {
    const { view } = held.member;
    const text = keyText(key);
    const now = isOtherThanCounts(held.told, view);
    held.told = view;
    if (now) this.#tell(key);
    else if (!this.#counting.has(text)) {
      const cancel = this.#timers.schedule(COUNTS_MS, () => {
        this.#counting.delete(text);
        this.#tell(key);
      });
      this.#counting.set(text, cancel);
    }
  }

  #tell(key: CollectionKey): void {
    for (const listener of this.#listeners) listener(key);
  }
}

function keyText(key: CollectionKey): string {
  return `${key.namespace}/${key.name}`;
}

function targetId(target: MemberTarget): string {
  return `${target.ordinal} ${target.address} ${target.identity}`;
}
