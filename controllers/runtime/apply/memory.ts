// State about applied children that is kept between reconciles. It is only an optimization: losing
// it costs at most one apply for each child that the server stores differently from how it was
// sent.

import { keyOf, keyText, type KubeObject, type Live } from "../kinds/kind.ts";
import type { Difference } from "./match.ts";

interface Remembered {
  readonly uid: string;
  /** The `contentHash` of the desired object that was last applied or found to match. */
  readonly content: string;
  readonly version: string;
  /** The fields that the server changed in its response to the apply: live value by path. */
  readonly accepted: ReadonlyMap<string, string>;
}

const NONE: ReadonlyMap<string, string> = new Map();

/**
 * Remembers applied children by parent uid, then by kind and key. Holds at most twice as many
 * entries as there are rendered children.
 */
export class ApplyMemory {
  readonly #byParent = new Map<string, Map<string, Remembered>>();

  /** Records a successful apply. `remaining` lists the fields in which the response differs. */
  applied(parentUid: string, live: Live, content: string, remaining: readonly Difference[]): void {
    const accepted =
      remaining.length === 0 ? NONE : new Map(remaining.map((one) => [one.path, one.live]));
    this.#set(parentUid, live, content, accepted);
  }

  /** Records that a live object matched the desired one without a write. */
  matched(parentUid: string, live: Live, content: string): void {
    if (this.#get(parentUid, live)?.content === content) return;
    this.#set(parentUid, live, content, NONE);
  }

  /** True if a child of this kind and name is remembered, even one with another uid. */
  wasThere(parentUid: string, live: Live): boolean {
    return this.#byParent.get(parentUid)?.has(place(live)) ?? false;
  }

  /** True if this content was already in place, so another client caused any difference. */
  wasApplied(parentUid: string, live: Live, content: string): boolean {
    return this.#get(parentUid, live)?.content === content;
  }

  /** True if a metadata-only child has another resource version than the remembered one. */
  touchedSince(parentUid: string, live: Live): boolean {
    const known = this.#get(parentUid, live);
    return known !== undefined && known.version !== live.metadata.resourceVersion;
  }

  /** Removes from `found` the differences that the server itself made to this same content. */
  withoutAccepted(
    parentUid: string,
    live: Live,
    content: string,
    found: readonly Difference[],
  ): readonly Difference[] {
    const known = this.#get(parentUid, live);
    if (known?.content !== content || known.accepted.size === 0) return found;
    return found.filter((one) => known.accepted.get(one.path) !== one.live);
  }

  /**
   * Forgets a pruned child, so that recreating it is not counted as a fight with another client.
   */
  pruned(parentUid: string, live: Live): void {
    this.#byParent.get(parentUid)?.delete(place(live));
  }

  /** Forgets children that are not in `wanted`, once more are remembered than are wanted. */
  retain(parentUid: string, wanted: readonly KubeObject[]): void {
    const children = this.#byParent.get(parentUid);
    if (children === undefined || children.size <= wanted.length) return;
    const places = new Set(wanted.map(place));
    for (const known of [...children.keys()]) if (!places.has(known)) children.delete(known);
  }

  /** Removes all records of a parent. */
  forget(parentUid: string): void {
    this.#byParent.delete(parentUid);
  }

  #get(parentUid: string, live: Live): Remembered | undefined {
    const known = this.#byParent.get(parentUid)?.get(place(live));
    return known?.uid === live.metadata.uid ? known : undefined;
  }

  #set(
    parentUid: string,
    live: Live,
    content: string,
    accepted: ReadonlyMap<string, string>,
  ): void {
    let children = this.#byParent.get(parentUid);
    if (children === undefined) {
      children = new Map();
      this.#byParent.set(parentUid, children);
    }
    const { uid, resourceVersion: version } = live.metadata;
    children.set(place(live), { uid, content, version, accepted });
  }
}

function place(child: KubeObject): string {
  return `${child.kind} ${keyText(keyOf(child))}`;
}
