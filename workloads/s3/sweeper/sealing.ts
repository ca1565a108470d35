// Seals the segments that their gateways have left: mds repairs a segment only without a lease,
// and only a sealed one can be compacted and reclaimed. Sealing is always safe; at worst it fails
// the uploads that still use the segment.
import { GATEWAY, PREFIX, sealedSegment, SEGMENT } from "#workloads/core/s3/layout/entries.ts";

import { SegmentError } from "../segments/port.ts";
import { type KnownSegment, knownSegmentOf, releaseSpare } from "../store/spares.ts";
import { mapBounded } from "./bounded.ts";
import type { Term } from "./election.ts";
import type { SweeperContext } from "./options.ts";
import { commitProposals, replacing } from "./proposals.ts";

export type { KnownSegment };

/** All segments that the index records. */
export async function readSegments(term: Term): Promise<readonly KnownSegment[]> {
  return (await term.all(PREFIX.segment)).map(knownSegmentOf);
}

/** Whether the index has sealed the segment, so that no commit can refer to it anew. */
export function isSealed({ segment }: KnownSegment): boolean {
  return segment.state === "sealed" || segment.state === "removing";
}

/**
 * Seals first in the index and then in the map. The next sweep repeats a failed second step. Spares
 * are destroyed at once.
 */
export async function sealSegments(
  context: SweeperContext,
  term: Term,
  known: readonly KnownSegment[],
): Promise<void> {
  const { clock, log } = context;
  // Several at once, because each volume with a copy on a lost node waits for the same timeouts.
  await mapBounded(known, async (entry) => {
    if (entry.segment.spare === true) {
      await releaseSpare(context, term, entry).catch((cause: unknown) => {
        if (!(cause instanceof SegmentError)) throw cause;
        log.warn("a spare is left to a later sweep", { segment: entry.name, error: cause.message });
      });
      return;
    }
    const sealed = SEGMENT.encode(sealedSegment(entry.segment, clock.nowMs()));
    if (!(await term.commit(replacing(entry, sealed))).committed) return;
    log.info("sealed a segment", { segment: entry.name, gateway: entry.segment.gateway });
    await sealVolume(context, entry.name);
  });
}

/**
 * Seals the segment's volume, which is the second step. A volume whose copies are lost cannot be
 * sealed, which must not stop the others.
 */
export async function sealVolume({ segments, log }: SweeperContext, name: string): Promise<void> {
  try {
    await segments.seal(name);
  } catch (cause: unknown) {
    if (!(cause instanceof SegmentError)) throw cause;
    log.warn("a segment cannot be sealed yet", { segment: name, error: cause.message });
  }
}

/** Watches the heartbeats during one term. It compares no clocks of different machines. */
export class GatewayWatch {
  /** Whether a gateway found no room at its last attempt, as of the last `look`. */
  isShort = false;
  readonly #context: SweeperContext;
  readonly #term: Term;
  /** For each heartbeat key, the last beat that `look` has read and when it first saw it. */
  #seen = new Map<string, { readonly beat: number; readonly sinceMs: number }>();

  constructor(context: SweeperContext, term: Term) {
    this.#context = context;
    this.#term = term;
  }

  /** Removes silent heartbeats, and seals the segments that no remaining heartbeat names. */
  async look(): Promise<void> {
    const { clock, settings } = this.#context;
    // A heartbeat names a segment from the batch that records it, so segments are read first.
    const unsealed = (await readSegments(this.#term)).filter((known) => !isSealed(known));
    const askedMs = clock.monotonicMs();
    const heartbeats = (await this.#term.all(PREFIX.gateway)).map((entry) => {
      const gateway = GATEWAY.decode(entry.value);
      const last = this.#seen.get(entry.key);
      const { beat } = gateway;
      const seen = last?.beat === beat ? last : { beat, sinceMs: clock.monotonicMs() };
      return { key: entry.key, gateway, seen, removal: replacing(entry, undefined) };
    });
    this.#seen = new Map(heartbeats.map(({ key, seen }) => [key, seen]));
    const silent = heartbeats.filter(({ seen }) => askedMs - seen.sinceMs >= settings.silenceMs);
    const removed = await commitProposals(
      this.#term,
      silent.map(({ removal }) => removal),
    );
    const alive = heartbeats.filter(({ removal }) => !removed.has(removal));
    this.isShort = alive.some(({ gateway }) => gateway.short);
    const held = new Set(alive.flatMap(({ gateway }) => gateway.segments));
    const abandoned = unsealed.filter(({ name }) => !held.has(name));
    await sealSegments(this.#context, this.#term, abandoned);
  }
}
