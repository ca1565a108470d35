// Writes and verifies checkpoints. A checkpoint is an ordinary scan of the index, beside which the
// follower goes on, so it needs no snapshot and delays no request. See replay.ts for the reason.
import { type IndexPage, IndexError } from "../index/port.ts";
import { sleep } from "./context.ts";
import { JournalError } from "./errors.ts";
import type { Follower } from "./follower.ts";
import { NetEffect } from "./net-effect.ts";
import { compareRanks, encodeRecord, type Manifest, type Rank } from "./records.ts";
import { manifestOf, readVolume, replay } from "./replay.ts";
import { createWithRoom } from "./room.ts";
import { type Checkpoint, isJournaled, needsCheckpoint } from "./state.ts";
import type { OpenVolume, Tenure } from "./tenure.ts";

const SCAN_ATTEMPTS = 3;

/** Writes a checkpoint, reads it back, and adds it to the state. A failed one is trimmed later. */
export async function writeCheckpoint(tenure: Tenure, follower: Follower): Promise<void> {
  const { state, context } = tenure;
  const { keyCheck } = context.segments;
  const start = await follower.mark();
  const checkChain = (): void => {
    if (state.chain !== start.chain) throw new JournalError("INCOMPLETE", "the changes have a gap");
  };
  const parts = new Parts(tenure);
  try {
    await parts.copyIndex();
  } finally {
    await parts.close();
  }
  // Until the sweeper sees this, it deletes segments without asking, so the end must lie later.
  state.isBinding = true;
  await tenure.confirm();
  const manifest: Manifest = {
    kind: "manifest",
    chain: start.chain,
    start: start.sequence,
    end: (await follower.mark()).sequence,
    parts: parts.volumes.map(({ name }) => name),
    entries: parts.entries,
    changesFrom: start.rank,
  };
  // A recovery takes the newest manifest, so a successor's changes must follow on from this one.
  await tenure.confirm();
  checkChain();
  const rank = await writeManifest(tenure, manifest);
  await verifyCheckpoint(tenure, rank);
  checkChain();
  const checkpoint: Checkpoint = {
    first: parts.volumes[0]?.rank ?? rank,
    manifest: rank,
    changesFrom: start.rank,
    bytes: parts.bytes,
    finishedMs: context.clock.nowMs(),
    keyCheck,
  };
  // The previous one goes if it is no fallback, if room is short, or if it has an old passphrase.
  const isAlone = needsCheckpoint(state) || state.claimedBytes !== undefined;
  const previous = isAlone ? [] : state.checkpoints.slice(-1);
  state.checkpoints = [...previous.filter((one) => one.keyCheck === keyCheck), checkpoint];
  [state.brokenAt, state.isSuspect] = [undefined, false];
  context.log.info("wrote a checkpoint of the index", { entries: parts.entries });
}

/** Reads all that a recovery from this manifest would. Throws unless it leads to the position. */
export async function verifyCheckpoint(tenure: Tenure, rank: Rank): Promise<void> {
  const { state, context, lease } = tenure;
  const until = state.position.sequence;
  const volumes = await tenure.list();
  const volume = volumes.find((one) => compareRanks(one.rank, rank) === 0);
  const manifest = volume && (await manifestOf(readVolume(context, volume)));
  if (manifest === undefined) {
    throw new JournalError("INCOMPLETE", "the manifest of the checkpoint is missing");
  }
  const apply = (): void => lease.signal.throwIfAborted();
  await replay(context, { manifest, volumes, apply, until });
}

async function writeManifest(tenure: Tenure, header: Manifest): Promise<Rank> {
  const volume = await createWithRoom(tenure, "checkpoint", 0);
  try {
    await volume.writer.append(encodeRecord({ header, set: [], remove: [] }));
    return volume.rank;
  } finally {
    await tenure.close(volume);
  }
}

/** The volumes with the pages of one checkpoint, whose size is not known beforehand. */
class Parts {
  readonly volumes: OpenVolume[] = [];
  entries = 0;
  readonly #tenure: Tenure;
  /** The last of `volumes`, until it is closed. */
  #current: OpenVolume | undefined;

  constructor(tenure: Tenure) {
    this.#tenure = tenure;
  }

  get bytes(): number {
    return this.volumes.reduce((sum, { writer }) => sum + writer.usedBytes, 0);
  }

  async copyIndex(): Promise<void> {
    const pending = new NetEffect();
    for (let page = await this.#scan(undefined); ;) {
      pending.add({ set: page.entries, remove: [] }, isJournaled);
      while (pending.values.size > 0) await this.#append(pending);
      if (!page.more) return;
      page = await this.#scan(page.entries.at(-1)?.key);
    }
  }

  async close(): Promise<void> {
    if (this.#current !== undefined) await this.#tenure.close(this.#current);
    this.#current = undefined;
  }

  /** Retries, so that an election in the index does not cost the pages that are written. */
  async #scan(after: string | undefined): Promise<IndexPage> {
    const { context, lease } = this.#tenure;
    for (let attempt = 1; ; attempt += 1) {
      lease.signal.throwIfAborted();
      try {
        return await context.index.scan({ prefix: "", after, limit: context.tuning.pageEntries });
      } catch (cause: unknown) {
        if (!(cause instanceof IndexError) || attempt === SCAN_ATTEMPTS) throw cause;
        await sleep(context, context.tuning.beatMs, lease.signal);
      }
    }
  }

  async #append(pending: NetEffect): Promise<void> {
    const page = pending.take();
    const record = encodeRecord({ header: { kind: "page" }, ...page });
    if (this.#current?.writer.roomFor(record.length) !== true) {
      await this.close();
      const previousBytes = this.#tenure.state.checkpoints.at(-1)?.bytes ?? 0;
      const bytes = Math.max(this.bytes, previousBytes) / 2;
      this.#current = await createWithRoom(this.#tenure, "checkpoint", bytes);
      this.volumes.push(this.#current);
    }
    await this.#current.writer.append(record);
    this.entries += page.set.length;
  }
}
