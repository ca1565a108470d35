// One object in Git, and the commits that users make to it: a package with several classes, a
// hand-written ClassRuntime or a hand-written OdgmCollection.
import { keyOf, KINDS, type Kind, type Live } from "#controllers/runtime/index.ts";
import type { Dice } from "#controllers/runtime/testing/index.ts";

import { COLLECTIONS, NAMESPACE, PACKAGES, RUNTIMES } from "./kinds.ts";
import { all, one } from "./look.ts";
import { SHOP } from "./shop.ts";
import type { World } from "./world.ts";

type Policy = "Retain" | "Delete";
type Cascade = "Background" | "Foreground" | "Orphan";

/** The deployment of one class. */
export interface Entry {
  name: string;
  policy: Policy;
  readonly isInGrid?: boolean;
  readonly environments?: readonly string[];
}

const SWEEP_MS = 1_000;
const HOME = { namespace: "", name: NAMESPACE };

/** The user's object. Every method makes one commit that reaches the cluster at once. */
export class Repository {
  readonly kind: Kind;
  /** The deployments by class. A hand-written object has that of class A. */
  readonly entries: Map<string, Entry>;
  isSuspended = false;
  isDisabled = false;
  /** The spec has a mistake for which the controller refuses it. */
  isMistaken = false;
  /** The namespace is being deleted, and admits no new object. */
  #isTerminating = false;
  readonly #world: World;

  constructor(world: World, kind: Kind, entries: Readonly<Record<string, Entry>>) {
    this.#world = world;
    this.kind = kind;
    this.entries = new Map(Object.entries(entries));
  }

  get live(): Live | undefined {
    return one(this.#world.sim.server, this.kind, SHOP);
  }

  /** Applies the object. */
  apply(): string {
    if (this.#isTerminating && this.live === undefined) return "the namespace is terminating";
    const spec = { ...this.#spec(), ...(this.isSuspended ? { suspend: true } : {}) };
    const object = { apiVersion: "oaas.io/v1alpha1", kind: this.kind.kind, metadata: SHOP, spec };
    this.#world.sim.server.userApply(this.kind, object);
    return JSON.stringify(spec);
  }

  /** Gives all deployments this policy. */
  setPolicy(policy: Policy): string {
    for (const entry of this.entries.values()) entry.policy = policy;
    return this.apply();
  }

  /** Removes the deployment of a class. */
  remove(cls: string): string {
    this.entries.delete(cls);
    return this.apply();
  }

  delete(cascade: Cascade = "Background"): string {
    if (this.live !== undefined) this.#world.sim.server.userDelete(this.kind, SHOP, cascade);
    return `delete ${cascade}`;
  }

  /** Removes the finalizers by hand, as the API server does by mistake in a race. */
  loseFinalizer(): string {
    const patch = { metadata: { finalizers: null } };
    if (this.live !== undefined) this.#world.sim.server.userPatch(this.kind, SHOP, patch);
    return "lose the finalizer";
  }

  /** Deletes the content of the namespace in any order, until nothing is left. */
  deleteNamespace(dice: Dice): string {
    const { server, clock } = this.#world.sim;
    const sweep = (): void => {
      const left = [...server.storage.all()]
        .map(({ stored }) => stored.object)
        .filter(({ kind, metadata }) => metadata.namespace === NAMESPACE && kind !== "Event")
        .map(({ metadata }) => ({ uid: metadata.uid, order: dice.int(0, 1_000) }))
        .sort((a, b) => a.order - b.order);
      for (const { uid } of left) {
        const found = server.storage.byUid(uid);
        if (found !== undefined) server.userDelete(found.kind, keyOf(found.stored.object as Live));
      }
      this.#isTerminating = left.length > 0;
      if (this.#isTerminating) clock.schedule(SWEEP_MS, sweep);
      else server.userPatch(KINDS.Namespace, HOME, { metadata: { finalizers: null } });
    };
    if (!this.#isTerminating) {
      const metadata = { name: NAMESPACE, finalizers: ["kubernetes"] };
      server.userApply(KINDS.Namespace, { apiVersion: "v1", kind: "Namespace", metadata });
      server.userDelete(KINDS.Namespace, HOME);
      sweep();
    }
    return "delete the namespace";
  }

  /** Deletes the children that an orphaning deletion has left, and that nothing has adopted. */
  deleteOrphans(): readonly string[] {
    const { server } = this.#world.sim;
    const kinds: readonly Kind[] = [RUNTIMES, COLLECTIONS, KINDS.StatefulSet];
    return kinds.flatMap((kind) =>
      all(server, kind).flatMap((live) => {
        const { name, annotations, ownerReferences = [], deletionTimestamp } = live.metadata;
        const isOrphan = annotations?.["oaas.io/owner"] && ownerReferences.length === 0;
        if (!isOrphan || deletionTimestamp !== undefined) return [];
        server.userDelete(kind, keyOf(live));
        return [`delete the orphan ${name}`];
      }),
    );
  }

  #spec(): object {
    const deletionPolicy = this.entries.get("A")?.policy;
    const disabled = this.isDisabled ? { state: "Disabled" } : {};
    // An unknown field stands for any mistake: the framework refuses it for every kind.
    const mistake = this.isMistaken ? { mistake: true } : {};
    if (this.kind === RUNTIMES) {
      return { class: "shop.A", collection: {}, deletionPolicy, ...disabled, ...mistake };
    }
    if (this.kind === COLLECTIONS) {
      return { collection: "shop.A", nodes: this.isDisabled ? 0 : 1, deletionPolicy, ...mistake };
    }
    const deployments = [...this.entries].map(([cls, { policy, isInGrid, ...rest }]) => ({
      ...rest,
      class: cls,
      partitions: 1,
      deletionPolicy: policy,
      ...(isInGrid === true ? { grid: "main" } : {}),
    }));
    return {
      classes: [...this.entries.keys()].map((name) => ({ name })),
      deployments: [...deployments, ...(this.isMistaken ? [{ name: "x", class: "Typo" }] : [])],
      ...disabled,
    };
  }
}

/** Draws the kind of the user's object: mostly a package. */
export function drawRootKind(dice: Dice): Kind {
  return dice.pick<Kind>([PACKAGES, PACKAGES, PACKAGES, PACKAGES, RUNTIMES, COLLECTIONS]);
}
