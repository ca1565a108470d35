// The map of an open volume: changes of it, one after another, and telling every copy of each new
// epoch before anything that rests on it is acknowledged.
import type { MapAttachment, MapCopy, RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";
import type { AttachRequest } from "#api/workload/volume-attachment.ts";
import type { HolderChange } from "#api/workload/volume-map.ts";
import { copiesIn, IO_WAITS } from "#api/workload/volume-map.ts";
import type {
  Incarnation,
  ObjectId,
  VolumeMapDocument,
} from "#workloads/core/rawstor/ost/index.ts";
import type { MembersView } from "#workloads/core/rawstor/volume/index.ts";
import { SerialQueue } from "#workloads/platform/serial/index.ts";

import { RawstorError } from "../errors.ts";
import { CopyError, CopyLink, isSame } from "./copy-link.ts";
import type { ChangeAnswer, Connect, MapService, VolumeTime, VolumeView } from "./ports.ts";
import { pause } from "./ports.ts";

/** The client that opens the volume, and what for. */
export interface MembershipOptions {
  readonly maps: MapService;
  readonly connect: Connect;
  readonly time: VolumeTime;
  readonly volume: ObjectId;
  readonly holder: string;
  readonly node: string;
  /** Only to repair copies; yields to a client. */
  readonly isBackground: boolean;
  /** Absent: the client does not attach the volume, and the next client may take it. */
  readonly attach?: AttachRequest;
  /** How long a target that does not answer is asked before the volume goes on without it. */
  readonly retryForMs: number;
}

/** What targets store with an epoch, so that maps can be made again from them alone. */
export interface StoredMap {
  readonly sizeBytes: number;
  readonly policy: RawstorMapSpec["policy"];
  readonly copies: readonly Pick<MapCopy, "target" | "state">[];
  readonly volume?: RawstorMapSpec["volume"];
  readonly attachment?: MapAttachment;
  /** Of each target when its copy last had every answered write. */
  readonly incarnations: Readonly<Record<string, Incarnation>>;
}

type OnFailed = (target: string, cause: CopyError) => void;

const RETRY_MS = 250;
const NOT_TOLD = "";
const TROUBLE_LENGTH_MAX = 1024;

/** The map and the connections of one open volume. */
export class Membership {
  readonly options: MembershipOptions;
  /** The attachment under which the volume was opened; a repair passes on that of the node. */
  readonly attachment: MapAttachment | undefined;
  /** Connections to copies that take writes, and to those that are being brought in. */
  readonly links = new Map<string, CopyLink>();
  /** Copies that take every write. */
  readonly admitted = new Set<string>();
  /** No user is left: what cannot be done at once is left to the next client. */
  isClosing = false;
  isClosed = false;
  /** A change is waiting because the map service does not answer. */
  isServiceAway = false;
  /** False: the mount's caches are invalid, so the targets no longer store its attachment. */
  isResumable = true;
  #view: VolumeView;
  /** What the targets were told with the present epoch. */
  #told: StoredMap["incarnations"] = {};
  /** A client before may have told something. */
  #trouble: string | undefined = NOT_TOLD;
  #isRecoveryUntold = false;
  readonly #changes = new SerialQueue();

  constructor(options: MembershipOptions, view: VolumeView) {
    this.options = options;
    this.attachment = attachmentIn(view.spec, options);
    this.#view = view;
  }

  get spec(): RawstorMapSpec {
    return this.#view.spec;
  }

  /** The copies that take writes, as the machine wants them. */
  get members(): MembersView {
    const { nodes } = this.#view;
    const { copies, policy } = this.spec;
    const members = copies.flatMap(({ target, state }) => {
      if (state === "Out" || !this.admitted.has(target)) return [];
      return [{ target, state, isNear: nodes[target] === this.options.node }];
    });
    return { members, minCopies: policy.minCopies };
  }

  /** Whether the targets know since when the copies have been whole. */
  get isRecorded(): boolean {
    return [...this.admitted].every((target) => {
      const link = this.links.get(target);
      return link?.isWhole !== true || isSame(this.#told[target], link.whole);
    });
  }

  /** The connection to a copy, made when it is first wanted. */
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
    this.admitted.delete(target);
  }

  /**
   * Stores a change, however long the service is away, and has every copy know the new epoch.
   * `onFailed` hears of copies that cannot be told. One change at a time. A current copy is left
   * out only while another one answers that has every write; until then the answer is `LastCopy`.
   */
  change(change: HolderChange, onFailed: OnFailed): Promise<ChangeAnswer> {
    return this.#changes.run(async () => {
      const answer = await this.#store(change, onFailed);
      if (answer.kind === "ok") await this.#adopt(answer.view, onFailed);
      return answer;
    });
  }

  /** Learns what others have changed; `fenced` if the volume is another client's. */
  refresh(onFailed: OnFailed): Promise<"held" | "fenced"> {
    return this.#changes.run(async () => {
      const view = await this.options.maps.get();
      // An answer of the past says nothing, nor does a service that does not know the volume yet:
      // if it was deleted, its targets fence this client off.
      if (view === undefined || view.spec.epoch < this.spec.epoch) return "held";
      if (await this.#retake(view, onFailed)) return "held";
      if (view.spec.lease?.holder !== this.options.holder) return "fenced";
      this.#view = view;
      return "held";
    });
  }

  /** True if the volume serves again and mds has not taken the report. */
  get isRecoveryUntold(): boolean {
    return this.#isRecoveryUntold;
  }

  /** True while the last report says that I/O waits; no other report may replace it. */
  get isComplaining(): boolean {
    return this.#trouble !== undefined && this.#trouble !== NOT_TOLD;
  }

  /** Tells users why the volume does not serve, or that it does again. */
  async complain(trouble: string | undefined): Promise<void> {
    if (trouble === this.#trouble) return;
    this.#trouble = trouble;
    this.#isRecoveryUntold = false;
    try {
      const text = `${IO_WAITS}${trouble ?? ""}`.slice(0, TROUBLE_LENGTH_MAX);
      await this.options.maps.report(trouble === undefined ? undefined : { trouble: text });
    } catch {
      if (this.#trouble !== trouble) return;
      // A complaint is repeated by the next round of its caller, a recovery by the upkeep.
      this.#trouble = NOT_TOLD;
      this.#isRecoveryUntold = trouble === undefined;
    }
  }

  /** Installs the present epoch on every copy that takes writes. */
  async install(onFailed: OnFailed): Promise<void> {
    const document = this.#document();
    for (const link of this.links.values()) link.want(this.spec.epoch, document);
    await Promise.all(
      [...this.admitted].map(async (target) => {
        try {
          await this.links.get(target)?.install();
        } catch (cause: unknown) {
          onFailed(target, cause as CopyError);
        }
      }),
    );
  }

  async #store(change: HolderChange, onFailed: OnFailed): Promise<ChangeAnswer> {
    const { maps, time } = this.options;
    for (;;) {
      if (this.isClosed) throw new RawstorError("RAWSTOR_CLOSED", "the volume is closed");
      // Each time anew: the others may have failed while the service was away.
      if (change.kind === "leave-out" && !(await this.#isSpare(change.target, onFailed))) {
        const message = `the copy on ${change.target} is needed: no other one has every write`;
        this.isServiceAway = false;
        return { kind: "refused", reason: "LastCopy", message };
      }
      if (change.kind === "leave-out") this.#expectRelease(change.target);
      try {
        const answer = await this.#ask(change);
        this.isServiceAway = false;
        const isFenced = answer.kind === "refused" && answer.reason === "Fenced";
        if (isFenced && (await this.#retake(await maps.get(), onFailed))) continue;
        if (answer.kind === "refused" || !isBehind(answer.view.spec, this.spec)) return answer;
        // The map was restored from a backup: it may count copies that were left out since.
        const corrected = await maps.change(this.#correction());
        if (corrected.kind === "refused") return corrected;
        if (change.kind === "close") return answer;
        await this.#adopt(corrected.view, onFailed);
      } catch {
        if (this.isClosing) throw new RawstorError("RAWSTOR_CLOSED", "the volume is closing");
        this.isServiceAway = true;
        await pause(time, RETRY_MS);
      }
    }
  }

  /** An older mds refuses to leave out a copy that it has forgotten, although that is done. */
  async #ask(change: HolderChange): Promise<ChangeAnswer> {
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

  /** The last current copy is never left out, and it alone can tell of another client. */
  #expectRelease(target: string): void {
    const hasOther = copiesIn(this.spec, "Current").some((one) => one.target !== target);
    if (hasOther) this.links.get(target)?.expectRelease();
  }

  /**
   * Takes a lease again that was ended because its node seemed lost. mds refuses that after any new
   * epoch, such as a revocation's, and after a detach, however old `view` is.
   */
  async #retake(view: VolumeView | undefined, onFailed: OnFailed): Promise<boolean> {
    if (view?.spec.lease !== undefined || view?.spec.epoch !== this.spec.epoch) return false;
    const { maps, holder, node, isBackground } = this.options;
    const number = this.options.attach === undefined ? undefined : this.attachment?.number;
    const answer = await maps.change({
      kind: "open",
      holder,
      node,
      isBackground,
      seenEpoch: this.spec.epoch,
      ...(number === undefined ? {} : { attach: { kind: "resume", number } }),
    });
    if (answer.kind === "refused") return false;
    await this.#adopt(answer.view, onFailed);
    return true;
  }

  /**
   * Whether another current copy answers, has every write and makes it durable. Until then this
   * copy may be the only one that has the data. What the map alone can judge is true.
   *
   * If every current copy has lost unflushed writes, waiting brings nothing back. Each still has
   * all flushed writes, so any one that answers will do; the last one reports the loss.
   */
  async #isSpare(target: string, onFailed: OnFailed): Promise<boolean> {
    const current = copiesIn(this.spec, "Current");
    const others = current.filter((one) => one.target !== target);
    if (others.length === 0 || others.length === current.length) return true;
    const answers = others.map(async (copy) => {
      const link = this.linkTo(copy);
      try {
        await link.sync();
        const haveAllLost = current.every((one) => this.links.get(one.target)?.hasLost === true);
        if (!link.isWhole && !haveAllLost) throw new CopyError("gone", copy.target, "lacks writes");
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

  async #adopt(view: VolumeView, onFailed: OnFailed): Promise<void> {
    const isNew = view.spec.epoch > this.spec.epoch;
    this.#view = view;
    const out = view.spec.copies.filter(({ state }) => state === "Out").map((one) => one.target);
    const left = [...this.links.keys()].filter(
      (target) => out.includes(target) || !view.spec.copies.some((one) => one.target === target),
    );
    for (const target of left) this.unlink(target);
    if (isNew) await this.install(onFailed);
  }

  #correction(): HolderChange {
    const { epoch, sizeBytes, copies } = this.spec;
    return { kind: "correct", holder: this.options.holder, epoch, sizeBytes, copies };
  }

  #document(): VolumeMapDocument {
    const { sizeBytes, policy, copies, volume } = this.spec;
    const incarnations = Object.fromEntries(
      [...this.links.values()].flatMap(({ target, whole }) =>
        whole === undefined ? [] : [[target, whole] as const],
      ),
    );
    this.#told = incarnations;
    const attachment = this.isResumable ? this.attachment : undefined;
    const stored: StoredMap = {
      sizeBytes,
      policy,
      copies: copies.map(({ target, state }) => ({ target, state })),
      ...(volume === undefined ? {} : { volume }),
      ...(attachment === undefined ? {} : { attachment }),
      incarnations,
    };
    return { ...stored };
  }
}

/**
 * Whether `stored` comes from a backup older than `known`. A change on top of a backup can reach
 * the known epoch with other copies, while a true epoch has only one set of current copies.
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
  // An older mds does not send the attachment, but the targets must keep it.
  const number = attach?.kind === "resume" ? attach.number : undefined;
  return number === undefined ? undefined : { node, number };
}
