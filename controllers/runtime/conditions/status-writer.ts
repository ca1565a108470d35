import { apiVersionOf, REASONS, type Condition } from "#api/meta/index.ts";

import { migrateManagedFields } from "../apply/migrate.ts";
import { plain } from "../apply/plain.ts";
import { contentHash } from "../apply/stamp.ts";
import { isHeldBy } from "../kinds/decode.ts";
import { exactDifferences, type Difference } from "../apply/match.ts";
import type { Informers } from "../cache/informers.ts";
import type { Client } from "../client/client.ts";
import { excessesOf, isContentRefused } from "../client/errors.ts";
import type { OwnWrites } from "../controller/own-writes.ts";
import type { Outcome } from "../controller/types.ts";
import { keyOf, type Kind, type Live } from "../kinds/kind.ts";
import type { Metrics } from "../base/metrics.ts";
import { SUMMARY } from "./failure.ts";
import { fitStatus } from "./fit-status.ts";
import { ownedPart, type Fields } from "./owned-part.ts";

/** Settings of a {@link StatusWriter}; one per controller. */
export interface StatusWriterOptions {
  readonly controller: string;
  readonly kind: Kind;
  readonly fieldManager: string;
  /** Managers whose status fields are taken over; see Controller.formerManagers. */
  readonly formerManagers: readonly string[];
  readonly client: Client;
  readonly informers: Informers;
  readonly ownWrites: OwnWrites;
  readonly metrics: Metrics;
  /** Called after every status write with the old and new object; for development and tests. */
  readonly onWritten?: (write: StatusWrite) => void;
}

/** One write of a status, as the server has answered it. */
export interface StatusWrite {
  readonly before: Live;
  readonly after: Live;
  /** The outcome of the pass that wrote the status. */
  readonly outcome: Outcome["kind"];
}

/** The options for writing a status. */
export interface StatusWriteOptions {
  readonly signal: AbortSignal;
  /** Undefined for a withdrawal, which may leave no conditions and so is not checked. */
  readonly outcome: Outcome["kind"] | undefined;
  /** Called before a write with the differing paths; returning false defers the write. */
  readonly mayWrite?: (paths: readonly string[]) => boolean;
  /** The fields whose lists must not be shortened; see Controller.statusRecords. */
  readonly records?: readonly string[] | undefined;
  /** Called after a write with the paths that were cut to fit the schema, if there are any. */
  readonly onCut?: (paths: readonly string[]) => void;
}

/** The server reports duplicates first and bounds afterwards, so a status may need two cuts. */
const CUTS_MAX = 2;

/** The result of a status write. `deferred`: the status differs, but `mayWrite` returned false. */
export type StatusWritten = "written" | "equal" | "deferred";

/** `status` of any object that we write. */
export interface StatusDocument {
  readonly observedGeneration: number;
  readonly conditions: readonly Condition[];
}

/**
 * Writes status by server-side apply under its own field manager, at most once per pass, and not at
 * all if the status is unchanged. Conditions of other managers stay; our own fields that are no
 * longer set are removed. A status that exceeds the schema's bounds is cut and sent again.
 */
export class StatusWriter {
  readonly #options: StatusWriterOptions;
  /** The differences between a written status and the server's response, by uid; never empty. */
  readonly #accepted = new Map<string, { readonly content: string; readonly left: string }>();
  /** The last status that had to be cut, by uid, so that an unchanged one is not sent again. */
  readonly #cut = new Map<string, { readonly content: string; readonly status: unknown }>();

  constructor(options: StatusWriterOptions) {
    this.#options = options;
  }

  /**
   * Sets the status of `live`. Throws ApiError 409 if the object has changed since `live` was read,
   * because the status would then describe an outdated state.
   */
  async write(
    live: Live,
    status: StatusDocument,
    options: StatusWriteOptions,
  ): Promise<StatusWritten> {
    const { kind, informers, metrics, controller, ownWrites } = this.#options;
    const { uid } = live.metadata;
    // An undefined member is no difference.
    const given: unknown = plain(status);
    const cut = this.#cut.get(uid);
    const wanted = cut !== undefined && cut.content === contentHash(given) ? cut.status : given;
    const found = differencesOf(wanted, live);
    const content = found.length === 0 ? "" : contentHash(wanted);
    if (found.length === 0 || this.#wasAccepted(live, content, found)) {
      metrics.statusSkipped.inc({ controller });
      return "equal";
    }
    const paths = (): readonly string[] => found.map((one) => `status.${one.path}`);
    if (options.mayWrite?.(paths()) === false) return "deferred";
    const { answer, sent } = await this.#applyFitting(live, wanted, options);
    if (sent === given) this.#cut.delete(uid);
    else this.#cut.set(uid, { content: contentHash(given), status: sent });
    const left = differencesOf(sent, answer);
    if (left.length === 0) this.#accepted.delete(uid);
    else this.#accepted.set(uid, { content: contentHash(sent), left: JSON.stringify(left) });
    ownWrites.wrote(informers, kind, answer, keyOf(live));
    const { outcome } = options;
    if (outcome !== undefined) this.#options.onWritten?.({ before: live, after: answer, outcome });
    return "written";
  }

  /** Applies the status, cut to the bounds that the server's refusals name. */
  async #applyFitting(
    live: Live,
    wanted: unknown,
    { signal, records = [], onCut }: StatusWriteOptions,
  ): Promise<{ readonly answer: Live; readonly sent: unknown }> {
    const { kind, client, fieldManager } = this.#options;
    const { name, namespace, uid } = live.metadata;
    const head = {
      apiVersion: apiVersionOf(kind),
      kind: kind.kind,
      metadata: { name, ...(namespace === undefined ? {} : { namespace }) },
    };
    const options = {
      fieldManager: `${fieldManager}-status`,
      subresource: "status",
      expect: { uid, resourceVersion: await this.#takeOver(live, signal) },
      signal,
    } as const;
    const paths: string[] = [];
    for (let sent = wanted, cuts = 0; ; cuts += 1) {
      try {
        const object = { ...head, status: sent };
        const answer = await client.apply(kind, object, options);
        if (paths.length > 0) onCut?.([...new Set(paths)]);
        return { answer, sent };
      } catch (cause) {
        if (cuts === CUTS_MAX || !isContentRefused(cause)) throw cause;
        const fitted = fitStatus(sent, excessesOf(cause), records);
        if (fitted === undefined) throw cause;
        sent = fitted.status;
        paths.push(...fitted.paths);
      }
    }
  }

  /** Our part of the live status. An apply without it would remove the stored fields. */
  async storedFields(live: Live, signal: AbortSignal): Promise<Partial<StatusDocument>> {
    return ((await this.#ownStatus(live, signal)) as Partial<StatusDocument> | undefined) ?? {};
  }

  /** Our part of the live status, with these conditions for Ready, Reconciling and Stalled. */
  async withSummary(
    live: Live<{ readonly status?: Partial<StatusDocument> }>,
    summary: readonly Condition[],
    signal: AbortSignal,
  ): Promise<StatusDocument> {
    const own = (await this.#ownStatus(live, signal)) as typeof live.status;
    const others = (own?.conditions ?? []).filter(({ type }) => !SUMMARY.has(type));
    const observedGeneration = live.status?.observedGeneration ?? 0;
    return { ...own, observedGeneration, conditions: [...summary, ...others] };
  }

  /** Removes our report of a failed pass from an object that gets no status from us. */
  async withdrawFailure(
    live: Live<{ readonly status?: Partial<StatusDocument> }>,
    signal: AbortSignal,
  ): Promise<void> {
    const isFailure = ({ reason }: Condition): boolean => reason === REASONS.ReconcileFailed;
    if (live.status?.conditions?.some(isFailure) !== true) return;
    const own = (await this.#ownStatus(live, signal)) as typeof live.status | undefined;
    if (own?.conditions?.some(isFailure) !== true) return;
    const conditions = own.conditions.filter((one) => !isFailure(one));
    const status = { ...own, observedGeneration: live.status.observedGeneration ?? 0, conditions };
    await this.write(live, status, { signal, outcome: undefined });
  }

  /** The status without the fields of other managers, which an apply would make ours too. */
  async #ownStatus(
    live: Live<{ readonly status?: unknown }>,
    signal: AbortSignal,
  ): Promise<unknown> {
    const { kind, client, fieldManager, formerManagers } = this.#options;
    const isOurs = ({ manager = "" }: { readonly manager?: string }): boolean =>
      manager === `${fieldManager}-status` || formerManagers.includes(manager);
    const managers = live.metadata.managedFields ?? [];
    if (managers.every((one) => one.subresource !== "status" || isOurs(one))) return live.status;
    const entries = await client.listManagedFields(kind, keyOf(live), { signal });
    const sets = entries
      .filter(isOurs)
      .flatMap(({ fieldsV1 }) => (fieldsV1 as Fields | undefined)?.["f:status"] ?? []);
    return ownedPart(live.status, sets);
  }

  /** Takes over the status fields of former managers. Returns the resourceVersion to write at. */
  async #takeOver(live: Live, signal: AbortSignal): Promise<string> {
    const { kind, client, informers, ownWrites, formerManagers } = this.#options;
    const { resourceVersion } = live.metadata;
    const from = formerManagers.filter((former) => isHeldBy(live, former, "status"));
    if (from.length === 0) return resourceVersion;
    const answer = await migrateManagedFields(client, kind, live, {
      from,
      to: `${this.#options.fieldManager}-status`,
      subresource: "status",
      signal,
    });
    if (answer === undefined) return resourceVersion;
    ownWrites.wrote(informers, kind, answer, keyOf(live));
    return answer.metadata.resourceVersion;
  }

  /** Drops the state kept for a deleted object. */
  forget(uid: string): void {
    this.#accepted.delete(uid);
    this.#cut.delete(uid);
  }

  #wasAccepted(live: Live, content: string, found: readonly Difference[]): boolean {
    const accepted = this.#accepted.get(live.metadata.uid);
    return accepted?.content === content && accepted.left === JSON.stringify(found);
  }
}

function differencesOf(wanted: unknown, live: Live): readonly Difference[] {
  return exactDifferences(wanted, (live as { readonly status?: unknown }).status);
}
