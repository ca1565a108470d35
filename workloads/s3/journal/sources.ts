// Finds what a recovery can start from, with nothing but the volumes and the passphrase.
import { SegmentError } from "../segments/port.ts";
import type { JournalContext } from "./context.ts";
import { isLoss, JournalError } from "./errors.ts";
import type { Manifest } from "./records.ts";
import { manifestOf, readVolume } from "./replay.ts";
import { type JournalVolume, listVolumes } from "./volumes.ts";

/** The volumes of one journal, as one attempt of a recovery reads them. */
export class Sources {
  readonly volumes: readonly JournalVolume[];
  /** Why checkpoints could not be used, the newest first. */
  readonly losses: string[] = [];
  readonly #context: JournalContext;

  private constructor(context: JournalContext, volumes: readonly JournalVolume[]) {
    this.#context = context;
    this.volumes = volumes;
  }

  /** Chooses the journal and adopts its key. Throws NO_JOURNAL or SegmentError. */
  static async open(context: JournalContext, wanted: string | undefined): Promise<Sources> {
    const all = (await listVolumes(context)).filter(({ role }) => role !== "reserve");
    const ids = [...new Set(all.map(({ journal }) => journal))].sort();
    const chosen = wanted ?? (ids.length === 1 ? ids[0] : undefined);
    const volumes = all.filter(({ journal }) => journal === chosen);
    if (ids.length > 0 && volumes.length === 0) {
      const text = `the disks hold the journals ${ids.join(", ")}`;
      throw new JournalError(
        "NO_JOURNAL",
        `${text}; set spec.index.restore.journal to one of them`,
      );
    }
    const sources = new Sources(context, volumes);
    await sources.#adoptKey();
    return sources;
  }

  /** Yields the manifests, the newest first. Throws NO_JOURNAL after the last. */
  async *manifests(): AsyncGenerator<Manifest, never> {
    for (const volume of this.volumes.filter(({ role }) => role === "checkpoint").reverse()) {
      const manifest = await this.unlessLost(manifestOf(readVolume(this.#context, volume)));
      if (manifest !== undefined) yield manifest;
    }
    const why = this.losses.length === 0 ? "" : ` (${this.losses[0]})`;
    const text =
      `the store's volumes hold no complete checkpoint of the index${why}; ` +
      "reconstruct their maps if etcd was lost, or restore a backup";
    throw new JournalError("NO_JOURNAL", text);
  }

  /** Resolves to undefined, and notes the reason, if records are missing or damaged. */
  async unlessLost<T>(reading: Promise<T>): Promise<T | undefined> {
    try {
      return await reading;
    } catch (cause: unknown) {
      if (!isLoss(cause)) throw cause;
      this.losses.push(cause.message);
      return undefined;
    }
  }

  /** After a change of the passphrase, only the newer volumes have a key that it opens. */
  async #adoptKey(): Promise<void> {
    const { segments } = this.#context;
    if (segments.keyCheck === undefined) return;
    const refused = new Set<string>();
    for (const { name, id } of this.volumes.toReversed()) {
      if (id === undefined) continue;
      const keyCheck = await this.unlessLost(segments.readKeyCheck({ name, id }));
      if (keyCheck === undefined || refused.has(keyCheck)) continue;
      if (await segments.adoptKey(keyCheck)) return;
      refused.add(keyCheck);
    }
    if (refused.size === 0) return;
    throw new SegmentError("KEY", "the passphrase is not the store's; restore its Secret");
  }
}
