import { isDeepStrictEqual } from "node:util";

import type { KubeObject, ObjectKey } from "#controllers/runtime/index.ts";

import type { Manifest } from "../kinds/api-server.ts";
import { applied, fixtures, keyOf } from "./bases.ts";
import { namesPlace } from "./documents.ts";
import type { Mutation } from "./plan.ts";
import type { Step } from "./schema.ts";
import { differing, type Snapshot } from "./snapshot.ts";
import { MutationWorld } from "./world.ts";

/** The result of a mutation. */
export interface Outcome {
  /** The violations of rules that apply to every property. */
  readonly problems: readonly string[];
  /** The places in which the property's values make a difference. */
  readonly shows: readonly string[];
  /** The differences that remain after the property has been restored. */
  readonly residue: readonly string[];
}

interface Play {
  readonly world: MutationWorld;
  readonly before: Seen;
}

interface Seen {
  readonly snapshot: Snapshot;
  readonly refusal: { readonly reason: string; readonly message: string } | undefined;
}

/**
 * Applies mutations to a world and reports their results. Each base keeps its world for as long as
 * that world is unchanged.
 */
export class Stage {
  readonly #kind: string;
  readonly #kept = new Map<string, Play>();

  constructor(kind: string) {
    this.#kind = kind;
  }

  /**
   * Runs the mutations until one has a visible effect, or only the first one. If none has an
   * effect, it reports the first. Throws if there is no mutation to run.
   */
  async play(
    mutations: AsyncGenerator<Mutation, string>,
    steps: readonly Step[],
    options: { readonly firstOnly: boolean },
  ): Promise<Outcome> {
    let first: Outcome | undefined;
    for (;;) {
      const next = await mutations.next();
      if (next.done === true) {
        if (first !== undefined) return first;
        throw new Error(`no mutation is accepted: ${next.value}`);
      }
      const { value } = next;
      const outcome = await (value.isHeld
        ? this.#afresh(value, steps)
        : this.#inPlace(value, steps));
      if (outcome.shows.length > 0 || options.firstOnly) return outcome;
      first ??= outcome;
    }
  }

  async end(): Promise<void> {
    for (const { world } of this.#kept.values()) await world.end();
    this.#kept.clear();
  }

  /** Tests a mutation by editing a single object repeatedly. */
  async #inPlace(mutation: Mutation, steps: readonly Step[]): Promise<Outcome> {
    const { base } = mutation;
    const play = this.#kept.get(base.name) ?? (await this.#begin(base.manifest));
    const { world } = play;
    const before = play.before.snapshot;
    const seen: Seen[] = [];
    const problems: string[] = [];
    let served = before;
    const { spec: whole } = base.manifest;
    let last: unknown = whole;
    for (const spec of specsOf(mutation)) {
      const isThere = isDeepStrictEqual(spec, last) && seen.length === 0;
      const now = isThere ? play.before : await this.#see(world, { ...base.manifest, spec });
      last = spec;
      seen.push(now);
      problems.push(...touched(now, served));
      if (now.refusal === undefined) served = now.snapshot;
    }
    const wasLast = isDeepStrictEqual(last, whole) ? seen.at(-1) : undefined;
    let after = wasLast ?? (await this.#see(world, base.manifest));
    if (differing(before, after.snapshot).length > 0) {
      // A controller that waits for other objects retries by itself.
      await world.pause();
      after = await this.#see(world, base.manifest);
    }
    const residue = differing(before, after.snapshot);
    const judged = judge(seen, { mutation, steps, base: play.before.refusal });
    problems.push(...world.bugs, ...judged.problems);
    if (residue.length > 0 || world.bugs.length > 0) {
      this.#kept.delete(base.name);
      await world.end();
    } else {
      this.#kept.set(base.name, play);
    }
    return { problems, shows: [...judged.shows, ...shown(seen)], residue };
  }

  /** Creates a new object for each value, because the property cannot be edited. */
  async #afresh(mutation: Mutation, steps: readonly Step[]): Promise<Outcome> {
    const { base } = mutation;
    const seen: Seen[] = [];
    const bugs: string[] = [];
    for (const spec of specsOf(mutation)) {
      const { world, before } = await this.#begin({ ...base.manifest, spec });
      seen.push(before);
      bugs.push(...world.bugs);
      await world.end();
    }
    const { problems, shows } = judge(seen, { mutation, steps, base: seen.at(-1)?.refusal });
    return { problems: [...bugs, ...problems], shows: [...shows, ...shown(seen)], residue: [] };
  }

  async #begin(manifest: Manifest): Promise<Play> {
    const world = new MutationWorld(fixtures(this.#kind));
    await world.settle();
    return { world, before: await this.#see(world, manifest) };
  }

  async #see(world: MutationWorld, manifest: Manifest): Promise<Seen> {
    const object: KubeObject = applied(manifest);
    const key: ObjectKey = keyOf(manifest);
    world.put(object);
    await world.settle();
    return {
      snapshot: world.snapshot(this.#kind, key),
      refusal: world.stalled(this.#kind, key),
    };
  }
}

/**
 * Checks that a refusal names the property, and that at least one value is served unless the field
 * is Unsupported.
 */
function judge(
  seen: readonly Seen[],
  of: {
    readonly mutation: Mutation;
    readonly steps: readonly Step[];
    /** The refusal that the unchanged base manifest already causes. */
    readonly base: Seen["refusal"];
  },
): { readonly problems: readonly string[]; readonly shows: readonly string[] } {
  const refusals = seen.slice(0, of.mutation.values.length).flatMap((one) => one.refusal ?? []);
  const { name } = of.mutation;
  const naming = refusals.filter(
    ({ message }) =>
      message.startsWith("spec: ") ||
      namesPlace(message, of.steps) ||
      // Another field refers to the item that had this name.
      (name !== undefined && [".", " "].some((before) => message.endsWith(before + name))),
  );
  const problems = refusals
    .filter((one) => !naming.includes(one) && one.message !== of.base?.message)
    .map(({ reason, message }) => `refused without naming it: ${reason} ${message}`);
  const isRefused = naming.length === of.mutation.values.length;
  if (isRefused && naming.every(({ reason }) => reason !== "Unsupported")) {
    problems.push(`no value of it is served: ${naming.map((one) => one.message).join(" | ")}`);
  }
  return { problems, shows: naming.length > 0 ? ["refusal"] : [] };
}

function specsOf({ values, without }: Mutation): readonly unknown[] {
  return without === undefined ? values : [...values, without];
}

/**
 * Matches children of our own kinds, which report by themselves if they cannot serve their spec.
 */
const OWN = /^(ClassRuntime|OdgmCollection) /;

/** Lists the changes that a refused spec has caused. There should be none. */
function touched({ snapshot, refusal }: Seen, before: Snapshot): readonly string[] {
  if (refusal === undefined) return [];
  const changed = differing(before, snapshot)
    .filter((name) => name !== "status")
    .filter((name) => refusal.reason !== "ChildStalled" || !OWN.test(name));
  return changed.map((name) => `refused (${refusal.reason}), but ${name} is not as before`);
}

/** Lists the places where later observations differ from the first one. */
function shown(seen: readonly Seen[]): readonly string[] {
  const [first, ...others] = seen;
  if (first === undefined) return [];
  const refused = seen.some((one) => one.refusal !== undefined) ? ["refusal"] : [];
  return [...refused, ...new Set(others.flatMap((one) => differing(first.snapshot, one.snapshot)))];
}
