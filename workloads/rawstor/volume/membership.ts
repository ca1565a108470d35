// The replica membership of an open volume. It serializes this client's changes to the volume map,
// and installs each new epoch on the replicas before any write that depends on the change is
// acknowledged.
import type { MapAttachment, MapCopy, RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";
import type { AttachRequest } from "#api/workload/rawstor/volume/volume-attachment.ts";
import { VOLUME_FEATURES } from "#api/workload/rawstor/volume/volume-features.ts";
import { copiesIn, IO_WAITS, type HolderChange } from "#api/workload/rawstor/volume/volume-map.ts";
import type {
  Incarnation,
  ObjectId,
  VolumeMapDocument,
} from "#workloads/core/rawstor/ost/index.ts";
import type { MembersView } from "#workloads/core/rawstor/volume/index.ts";
import { SerialQueue } from "#workloads/platform/serial/index.ts";

import { RawstorError } from "../errors.ts";
import { CopyError, CopyLink, isSameIncarnation } from "./copy-link.ts";
import type { ChangeAnswer, Connect, MapService, VolumeTime, VolumeView } from "./ports.ts";
import { pause } from "./ports.ts";
import { withStoredKey } from "./stored-key.ts";
import { storedSnapshots } from "./stored-snapshots.ts";

/** Identifies the client that opens a volume, and supplies its dependencies. */
export interface MembershipOptions {
  readonly maps: MapService;
  readonly connect: Connect;
  readonly time: VolumeTime;
  readonly volume: ObjectId;
  /** The unique id of this client, which the volume map records as the holder of the lease. */
  readonly holder: string;
  readonly node: string;
  /** True if mds opens the volume only to repair it. Any regular client may take the lease away. */
  readonly isBackground: boolean;
  /**
   * Attaches the volume to the node, or resumes an attachment. If absent, the client holds only the
   * lease, which the next client may take.
   */
  readonly attach?: AttachRequest;
  /** How long an unreachable target is retried before its replica counts as failed. */
  readonly retryForMs: number;
  /**
   * The maximum number of dirty regions that are resynced before the volume serves; 64 if absent.
   */
  readonly resyncAtOpenMax?: number;
  /**
   * Is called with the map before the lease is taken. If it throws a RawstorError, the opening
   * fails.
   */
  readonly checkMap?: (spec: RawstorMapSpec) => Promise<void>;
}

/**
 * The part of the volume map that each target stores with an epoch. A lost or outdated map can be
 * reconstructed from these records.
 */
export interface StoredMap extends Pick<RawstorMapSpec, "features" | "snapshots" | "reverts"> {
  readonly sizeBytes: number;
  readonly stripe?: RawstorMapSpec["stripe"];
  readonly encryption?: RawstorMapSpec["encryption"];
  /** The source of the clone; present only while the volume is an incomplete clone. */
  readonly source?: RawstorMapSpec["source"];
  readonly policy: RawstorMapSpec["policy"];
  readonly copies: readonly Pick<MapCopy, "target" | "state">[];
  readonly volume?: RawstorMapSpec["volume"];
  readonly attachment?: MapAttachment;
  /**
   * For each target, its last incarnation (boot) in which the replica had all acknowledged writes.
   */
  readonly incarnations: Readonly<Record<string, Incarnation>>;
}

type OnFailed = (target: string, cause: CopyError) => void;

const RETRY_MS = 250;
/** The value of `#reportedStall` while the client does not know which report mds holds. */
const REPORT_UNKNOWN = "";
const TROUBLE_LENGTH_MAX = 1024;

/** Holds the volume map and the replica connections of one open volume. */
export class Membership {
  readonly options: MembershipOptions;
  /**
   * The node attachment that the volume had when it was opened. A background repair attaches
   * nothing itself, but keeps storing the existing attachment on the targets.
   */
  readonly attachment: MapAttachment | undefined;
  /**
   * The connections to replicas, by target name. `linkTo` adds an entry and `unlink` removes it.
   */
  readonly links = new Map<string, CopyLink>();
  /**
   * The targets whose replicas receive every write; a subset of `links`. The takeover adds the
   * current replicas, a rebuild adds its replica when it starts copying, and `unlink` removes one.
   */
  readonly writeSet = new Set<string>();
  /**
   * Set when the volume starts to close. From then on rebuilds and repairs stop, and a map change
   * fails instead of waiting for mds. The next client finishes that work.
   */
  isClosing = false;
  /** Whether the volume was aborted or closed, or its takeover failed. Map changes then throw. */
  isClosed = false;
  /** True while a map change is being retried because mds does not answer. Only for status text. */
  isMdsUnreachable = false;
  /**
   * Whether the node's mount may be resumed by a later client. Set to false permanently when writes
   * were lost or the attachment has ended; later epochs are then stored without the attachment.
   */
  isResumable = true;
  /**
   * The epoch of the last loss of writes under an export, or 0. It is kept beside the map, because
   * a lagging mds may send a map of the same epoch that lacks it. `recordLostWrites` raises it.
   */
  lostWritesEpoch: number;
  #view: VolumeView;
  /**
   * The last result of `encryption`. It keeps a wrapped key after the map or target that supplied
   * it has lost it.
   */
  #encryption: RawstorMapSpec["encryption"];
  /** The wrapped key in the newest record that `install` built for the targets. */
  #storedKey: string | undefined;
  /** The incarnations in the newest record that `install` built for the targets. */
  #storedIncarnations: StoredMap["incarnations"] = {};
  /**
   * The reason for stalled I/O that was last reported to mds, or undefined after a recovery was
   * reported. It is REPORT_UNKNOWN after a failed report, and at the start, because the previous
   * client may have left a report.
   */
  #reportedStall: string | undefined = REPORT_UNKNOWN;
  #isRecoveryUnreported = false;
  readonly #changes = new SerialQueue();

  constructor(options: MembershipOptions, view: VolumeView) {
    this.options = options;
    this.attachment = attachmentIn(view.spec, options);
    this.lostWritesEpoch = view.spec.export?.lostWritesEpoch ?? 0;
    this.#view = view;
  }

  get spec(): RawstorMapSpec {
    return this.#view.spec;
  }

  /** The map's encryption, with the newest wrapped key that the map or a target has had. */
  get encryption(): RawstorMapSpec["encryption"] {
    const documents = [...this.links.values()].map((link) => link.initialRecord?.map ?? {});
    const last = { encryption: this.#encryption };
    return (this.#encryption = withStoredKey(this.spec.encryption, [...documents, last]));
  }

  /**
   * Whether the key is stored. It is false after a change of the passphrase, until maintenance has
   * begun a new epoch.
   */
  get isKeyStored(): boolean {
    return this.encryption?.wrappedKey === this.#storedKey;
  }

  /** The replicas that receive writes, in the form that the volume state machine takes. */
  get members(): MembersView {
    const { nodes } = this.#view;
    const { copies, policy } = this.spec;
    const members = copies.flatMap(({ target, state }) => {
      if (state === "Out" || !this.writeSet.has(target)) return [];
      return [{ target, state, isLocal: nodes[target] === this.options.node }];
    });
    return { members, minCopies: policy.minCopies };
  }

  /** The connections to the current replicas. */
  get currentLinks(): readonly CopyLink[] {
    return copiesIn(this.spec, "Current").flatMap(({ target }) => this.links.get(target) ?? []);
  }

  /**
   * Whether the targets' records name the present incarnation of every complete replica. It becomes
   * false when a target restarts without losing writes; maintenance then stores a new epoch.
   */
  get areIncarnationsStored(): boolean {
    return [...this.writeSet].every((target) => {
      const link = this.links.get(target);
      return (
        link?.isComplete !== true ||
        isSameIncarnation(this.#storedIncarnations[target], link.completeIncarnation)
      );
    });
  }

  /** Whether the replica on `target` is to be removed from the volume. */
  isRetiring(target: string): boolean {
    return this.spec.copies.some((copy) => copy.target === target && copy.retiring === true);
  }

  /** Returns the link to a replica, and creates it on first use. */
  linkTo({ target, address }: Pick<MapCopy, "target" | "address">): CopyLink {
    const known = this.links.get(target);
    if (known !== undefined) return known;
    const { connect, time, volume, retryForMs, holder: client } = this.options;
    const link = new CopyLink({ target, address, volume, client, connect, time, retryForMs });
    this.links.set(target, link);
    return link;
  }

  unlink(target: string): void {
    this.links.get(target)?.close();
    this.links.delete(target);
    this.writeSet.delete(target);
  }

  /**
   * Commits a change of the volume map to mds, and installs the resulting epoch on the replicas.
   * Changes run one at a time and are retried while mds is unreachable. `onFailed` is called for
   * each replica that fails meanwhile. Leaving out a current replica is refused with `LastCopy`
   * unless another current replica can replace it.
   */
  change(change: HolderChange, onFailed: OnFailed): Promise<ChangeAnswer> {
    return this.#changes.run(async () => {
      const answer = await this.#commit(change, onFailed);
      if (answer.kind === "ok") await this.#applyView(answer.view, onFailed);
      return answer;
    });
  }

  /**
   * Records in the map of an exported volume that answered writes may be lost. This must precede
   * marking a replica as complete, after which no later client could detect the loss. An older mds
   * refuses the change, and the volume goes on without the record.
   */
  async recordLostWrites(onFailed: OnFailed): Promise<"held" | "fenced"> {
    if (this.spec.export === undefined) return "held";
    const { holder } = this.options;
    const answer = await this.change({ kind: "lost-writes", holder }, onFailed);
    if (answer.kind === "refused") return answer.reason === "Fenced" ? "fenced" : "held";
    this.lostWritesEpoch = answer.view.spec.export?.lostWritesEpoch ?? 0;
    return "held";
  }

  /** Reloads the volume map from mds. Returns `fenced` if this client has lost the lease. */
  refresh(onFailed: OnFailed): Promise<"held" | "fenced"> {
    return this.#changes.run(async () => {
      const view = await this.options.maps.get();
      // An older or missing map may come from a lagging mds, so it proves nothing. If the volume
      // was really deleted, its targets fence this client.
      if (view === undefined || view.spec.epoch < this.spec.epoch) return "held";
      if (await this.#reacquireLease(view, onFailed)) return "held";
      if (view.spec.lease?.holder !== this.options.holder) return "fenced";
      this.#view = view;
      return "held";
    });
  }

  /** True if I/O has recovered from a stall but reporting that to mds failed. */
  get isRecoveryUnreported(): boolean {
    return this.#isRecoveryUnreported;
  }

  /** True while the volume's status reports stalled I/O. Progress reports must not replace that. */
  get isStallReported(): boolean {
    return this.#reportedStall !== undefined && this.#reportedStall !== REPORT_UNKNOWN;
  }

  /** Reports in the volume's status why I/O is stalled, or with undefined that it has recovered. */
  async reportStall(trouble: string | undefined): Promise<void> {
    if (trouble === this.#reportedStall) return;
    this.#reportedStall = trouble;
    this.#isRecoveryUnreported = false;
    try {
      const text = `${IO_WAITS}${trouble ?? ""}`.slice(0, TROUBLE_LENGTH_MAX);
      await this.options.maps.report(trouble === undefined ? undefined : { trouble: text });
    } catch {
      if (this.#reportedStall !== trouble) return;
      // The caller's retry loop repeats a stall report; maintenance repeats a recovery report.
      this.#reportedStall = REPORT_UNKNOWN;
      this.#isRecoveryUnreported = trouble === undefined;
    }
  }

  /** Installs the map's epoch on every replica that receives writes; failures go to `onFailed`. */
  async install(onFailed: OnFailed): Promise<void> {
    const document = this.#buildStoredMap();
    for (const link of this.links.values()) link.setEpoch(this.spec.epoch, document);
    await Promise.all(
      [...this.writeSet].map(async (target) => {
        try {
          await this.links.get(target)?.install();
        } catch (cause: unknown) {
          onFailed(target, cause as CopyError);
        }
      }),
    );
  }

  /**
   * Sends a change to mds until mds accepts or refuses it. On the way it reacquires a lease that
   * mds has ended, and updates the volume's map if mds holds an older one, such as one that was
   * restored from a backup.
   */
  async #commit(change: HolderChange, onFailed: OnFailed): Promise<ChangeAnswer> {
    const { maps, time } = this.options;
    for (;;) {
      if (this.isClosed) throw new RawstorError("RAWSTOR_CLOSED", "the volume is closed");
      // A change that names the epoch in which it was checked is not valid in a later one.
      if ((change.seenEpoch ?? this.spec.epoch) !== this.spec.epoch) {
        return { kind: "refused", reason: "Stale", message: "the copies have changed meanwhile" };
      }
      // Check on every attempt: the other replicas may have failed while mds was unreachable.
      if (change.kind === "leave-out" && !(await this.#mayLeaveOut(change.target, onFailed))) {
        const message = `the copy on ${change.target} is needed: no other one has every write`;
        this.isMdsUnreachable = false;
        return { kind: "refused", reason: "LastCopy", message };
      }
      if (change.kind === "leave-out") this.#expectRelease(change.target);
      try {
        const answer = await this.#sendChange(change);
        this.isMdsUnreachable = false;
        const isFenced = answer.kind === "refused" && answer.reason === "Fenced";
        if (isFenced && (await this.#reacquireLease(await maps.get(), onFailed))) continue;
        if (answer.kind === "refused" || !isBehind(answer.view.spec, this.spec)) return answer;
        // The map was restored from a backup, and may list replicas as current that are not.
        const corrected = await maps.change(this.#correction());
        if (corrected.kind === "refused") return corrected;
        if (change.kind === "close") return answer;
        await this.#applyView(corrected.view, onFailed);
      } catch {
        if (this.isClosing) throw new RawstorError("RAWSTOR_CLOSED", "the volume is closing");
        this.isMdsUnreachable = true;
        await pause(time, RETRY_MS);
      }
    }
  }

  /**
   * Sends one change to mds. An older mds refuses to leave out a replica that it has already
   * deleted from the map; that refusal is turned into a success.
   */
  async #sendChange(change: HolderChange): Promise<ChangeAnswer> {
    const { maps, holder } = this.options;
    const answer = await maps.change({ ...change, seenEpoch: this.spec.epoch });
    const hasNoCopy = answer.kind === "refused" && answer.reason === "NoCopy";
    if (change.kind !== "leave-out" || !hasNoCopy) return answer;
    const view = await maps.get();
    const isListed = view?.spec.copies.some(({ target }) => target === change.target) === true;
    if (view?.spec.lease?.holder === holder && !isListed) return { kind: "ok", view };
    // The map is outdated or has changed again; the caller repeats the request.
    throw new RawstorError("RAWSTOR_REFUSED", answer.message);
  }

  /**
   * Warns a replica's link that mds may delete the replica under a higher epoch. The last current
   * replica is exempt: it is never left out, and only its fencing errors can reveal a takeover.
   */
  #expectRelease(target: string): void {
    const hasOther = copiesIn(this.spec, "Current").some((one) => one.target !== target);
    if (hasOther) this.links.get(target)?.expectRelease();
  }

  /**
   * Reacquires a lease that mds ended because this client's node seemed lost, and returns whether
   * that succeeded. A stale `view` is harmless: mds refuses the request if the epoch has advanced,
   * as after a revocation, or if the volume was detached.
   */
  async #reacquireLease(view: VolumeView | undefined, onFailed: OnFailed): Promise<boolean> {
    if (view?.spec.lease !== undefined || view?.spec.epoch !== this.spec.epoch) return false;
    // A change that was still in flight when the volume closed must not take the lease back.
    if (this.isClosed) return false;
    const { maps, holder, node, isBackground } = this.options;
    const number = this.options.attach === undefined ? undefined : this.attachment?.number;
    const answer = await maps.change({
      kind: "open",
      holder,
      node,
      isBackground,
      features: VOLUME_FEATURES,
      seenEpoch: this.spec.epoch,
      ...(number === undefined ? {} : { attach: { kind: "resume", number } }),
    });
    if (answer.kind === "refused") return false;
    await this.#applyView(answer.view, onFailed);
    return true;
  }

  /**
   * Whether the replica on `target` can be left out without losing acknowledged writes. That
   * requires another current replica that is complete and has just flushed. Returns true if
   * `target` is not current or is the only current replica, because mds decides those cases.
   *
   * If all current replicas have lost unflushed writes, waiting cannot bring them back. Each still
   * has all flushed writes, so any replica that answers suffices, and the last one reports the
   * loss.
   */
  async #mayLeaveOut(target: string, onFailed: OnFailed): Promise<boolean> {
    const current = copiesIn(this.spec, "Current");
    const others = current.filter((one) => one.target !== target);
    if (others.length === 0 || others.length === current.length) return true;
    const answers = others.map(async (copy) => {
      const link = this.linkTo(copy);
      try {
        await link.sync();
        const haveAllLost = current.every(
          (one) => this.links.get(one.target)?.hasLostWrites === true,
        );
        if (!link.isComplete && !haveAllLost) {
          throw new CopyError("gone", copy.target, "lacks writes");
        }
      } catch (cause: unknown) {
        if (cause instanceof CopyError && this.links.get(copy.target) === link) {
          onFailed(copy.target, cause);
        }
        throw cause;
      }
    });
    try {
      await Promise.any(answers);
      return true;
    } catch (cause: unknown) {
      const causes: readonly unknown[] = cause instanceof AggregateError ? cause.errors : [cause];
      if (!causes.every((one) => one instanceof CopyError)) throw cause;
      return false;
    }
  }

  /**
   * Adopts a map from mds: disconnects replicas that are out, and installs the epoch if it is new.
   */
  async #applyView(view: VolumeView, onFailed: OnFailed): Promise<void> {
    const isNew = view.spec.epoch > this.spec.epoch;
    // A rebuild connects to an `Out` replica before it joins; a snapshot may come between.
    const joining = copiesIn(this.spec, "Out").filter(({ target }) => !this.writeSet.has(target));
    this.#view = view;
    const out = copiesIn(view.spec, "Out")
      .map(({ target }) => target)
      .filter((name) => !joining.some(({ target }) => target === name));
    const removed = [...this.links.keys()].filter(
      (target) => out.includes(target) || !view.spec.copies.some((one) => one.target === target),
    );
    for (const target of removed) this.unlink(target);
    if (isNew) await this.install(onFailed);
  }

  #correction(): HolderChange {
    const { epoch, sizeBytes, copies } = this.spec;
    const { holder } = this.options;
    return { kind: "correct", holder, epoch, sizeBytes, copies, ...storedSnapshots(this.spec) };
  }

  #buildStoredMap(): VolumeMapDocument {
    const { sizeBytes, policy, copies } = this.spec;
    // A retained map names no volume. The targets keep the last name, which reconstruction needs.
    const volume = this.spec.volume ?? storedVolume([...this.links.values()]);
    const incarnations = Object.fromEntries(
      [...this.links.values()].flatMap(({ target, completeIncarnation: complete }) =>
        complete === undefined ? [] : [[target, complete] as const],
      ),
    );
    this.#storedIncarnations = incarnations;
    const attachment = this.isResumable ? this.attachment : undefined;
    const { encryption } = this;
    this.#storedKey = encryption?.wrappedKey;
    const stored: StoredMap = {
      sizeBytes,
      policy,
      copies: copies.map(({ target, state }) => ({ target, state })),
      ...(volume === undefined ? {} : { volume }),
      ...(this.spec.stripe === undefined ? {} : { stripe: this.spec.stripe }),
      ...(attachment === undefined ? {} : { attachment }),
      ...(encryption === undefined ? {} : { encryption }),
      ...storedSnapshots(this.spec),
      ...(this.spec.source === undefined ? {} : { source: this.spec.source }),
      incarnations,
    };
    return { ...stored };
  }
}

function storedVolume(links: readonly CopyLink[]): StoredMap["volume"] {
  return links
    .flatMap(({ initialRecord }) => initialRecord ?? [])
    .sort((a, b) => a.epoch - b.epoch)
    .flatMap(({ map }) => (map as Partial<StoredMap>).volume ?? [])
    .at(-1);
}

/**
 * Whether the map `stored` in mds was restored from a backup that is older than the map `known` to
 * this client. Equal epochs do not rule that out, because a change can advance a restored map to
 * the same epoch; in that case the sets of current replicas are compared.
 */
function isBehind(stored: RawstorMapSpec, known: RawstorMapSpec): boolean {
  if (stored.epoch !== known.epoch) return stored.epoch < known.epoch;
  const namesOf = (spec: RawstorMapSpec): string =>
    copiesIn(spec, "Current")
      .map(({ target }) => target)
      .sort()
      .join();
  return namesOf(stored) !== namesOf(known);
}

function attachmentIn(
  spec: RawstorMapSpec,
  { node, attach }: MembershipOptions,
): MapAttachment | undefined {
  if (spec.attachment !== undefined) {
    const { failure: _, ...attachment } = spec.attachment;
    return attachment;
  }
  // An older mds does not return the attachment, but the targets must keep storing it.
  const number = attach?.kind === "resume" ? attach.number : undefined;
  return number === undefined ? undefined : { node, number };
}
