// The generations that the members of a site serve. Only voters of the meta group report a
// committed generation in their status, and a site may have no voter, or be cut off from the rest.
import { errorReasons, type Logger } from "#api/base/index.ts";
import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import type { MemberTarget, MemberView } from "#controllers/odgm-collection/port.ts";
import type { Timers } from "#controllers/runtime/index.ts";

const RETRY_MS = 1_000;

/** Ports of {@link ServedGenerations}. */
export interface ServedOptions {
  /** Calls GetServed on a member. */
  readonly ask: (target: MemberTarget) => Promise<CollectionSpec | undefined>;
  /** Called when {@link ServedGenerations.newest} may return another result or retry a fetch. */
  readonly onChange: () => void;
  readonly timers: Timers;
  readonly log: Logger;
}

interface Fetched {
  /** The store that served it. Another store may serve another history with the same numbers. */
  readonly incarnation: string;
  readonly spec: CollectionSpec;
}

/** Fetches a generation once, when a member reports its number. */
export class ServedGenerations {
  readonly #options: ServedOptions;
  /** The fetched generations by collection identity. Set by `#fetch`, removed by `retain`. */
  readonly #fetched = new Map<string, Fetched>();
  /** Identities with a call in flight, or in the pause after a failed one. */
  readonly #asking = new Set<string>();

  constructor(options: ServedOptions) {
    this.#options = options;
  }

  /**
   * The newest generation known of these members of one collection; undefined while none answers.
   * `committed` is that of its voters. If a member serves a newer one, that is fetched.
   */
  newest(
    targets: readonly MemberTarget[],
    views: ReadonlyMap<number, MemberView>,
    committed: CollectionSpec | undefined,
  ): CollectionSpec | undefined {
    const serving = targets.flatMap((target) => {
      const view = views.get(target.ordinal);
      return view?.kind === "known" ? [{ target, status: view.status }] : [];
    });
    const fetched = this.#fetched.get(targets[0]?.identity ?? "");
    const isVouched = serving.some(({ status }) => status.incarnation === fetched?.incarnation);
    const served = isVouched ? fetched?.spec : undefined;
    const known = (served?.generation ?? 0n) > (committed?.generation ?? 0n) ? served : committed;
    const ahead = serving.find(({ status }) => status.generation > (known?.generation ?? 0n));
    if (ahead !== undefined) void this.#fetch(ahead.target, ahead.status.incarnation);
    return known;
  }

  /** Forgets all collections but those with these identities. */
  retain(identities: readonly string[]): void {
    const wanted = new Set(identities);
    for (const identity of this.#fetched.keys()) {
      if (!wanted.has(identity)) this.#fetched.delete(identity);
    }
  }

  async #fetch(target: MemberTarget, incarnation: string): Promise<void> {
    const { ask, onChange, timers, log } = this.#options;
    const { identity, address } = target;
    if (this.#asking.has(identity)) return;
    this.#asking.add(identity);
    const done = (): void => {
      this.#asking.delete(identity);
      onChange();
    };
    const spec = await ask(target).catch((cause: unknown) => {
      log.warn("a member did not tell its generation", { address, error: errorReasons(cause) });
      return undefined;
    });
    if (spec === undefined) {
      timers.schedule(RETRY_MS, done);
      return;
    }
    this.#fetched.set(identity, { incarnation, spec });
    done();
  }
}
