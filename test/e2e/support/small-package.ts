// Small packages that say Delete when an upgrade begins. The former release has copied that policy
// to their children, and has given their claims and identity records to the garbage collector.
import { setTimeout as delay } from "node:timers/promises";

import { expect } from "@jest/globals";

import { FINALIZERS, LABELS } from "#api/meta/index.ts";
import { collectionNames } from "#api/workload/oaas/programs/odgm-names.ts";

import { eventually, waitCondition } from "./kube.ts";
import type { World } from "./world.ts";

const WAIT_MS = 480_000;
/** Listings take CPU time from the pods that an upgrade restarts. */
const PAUSE_MS = 1_000;

/** A package with one class, one data pod and no functions. */
export class SmallPackage {
  readonly #world: World;
  readonly #name: string;
  readonly #grid: string | undefined;
  /** The fields of the spec that halt the package. `halt` sets them, and `deploy` removes them. */
  #halting: { readonly state?: "Disabled"; readonly suspend?: true } = {};
  /** The OdgmCollection with the data pod, and that pod's claim. `deploy` finds them. */
  #stores = { collection: "", claim: "" };

  constructor(world: World, name: string, grid?: string) {
    this.#world = world;
    this.#name = name;
    this.#grid = grid;
  }

  /** Applies the package with Delete, and waits until it is Ready. */
  async deploy(): Promise<void> {
    const { kube } = this.#world;
    this.#halting = {};
    await this.#apply("Delete");
    await this.#until("data pod", async () => (await this.#names("pods")) !== "");
    const target = { kind: "opackage", name: this.#name };
    await waitCondition(kube, target, { type: "Ready", status: "True" }, WAIT_MS);
    const collections = await kube.list("odgmcollections", this.#selector);
    const collection = collections.find(({ spec }) => spec?.["grid"] === undefined)?.metadata.name;
    if (collection === undefined) throw new Error(`${this.#name} has no collection with pods`);
    const { statefulSet } = collectionNames(kube.namespace, collection);
    this.#stores = { collection, claim: `data-${statefulSet}-0` };
  }

  /** Stores an object with this id. */
  async put(id: string): Promise<void> {
    await eventually(`${this.#cls} to take ${id}`, 120_000, async () => {
      const { status, text } = await this.#world.gateway.put(this.#cls, id, { id });
      if (status !== 200) throw new Error(`${status} ${text}`);
      return true;
    });
  }

  /** Those of these objects that the class has. */
  async found(ids: readonly string[]): Promise<readonly string[]> {
    // A gateway without a route also answers 404, so a write shows first that the class is served.
    await this.put("probe");
    const read = (id: string) => this.#world.gateway.entries(this.#cls, id);
    const objects = await eventually(`reads of ${this.#cls}`, WAIT_MS, () =>
      Promise.all(ids.map(read)),
    );
    return objects.flatMap((entries) => entries?.["id"] ?? []);
  }

  /**
   * Disables and then suspends the package. No edit reaches its children after that, and Kubernetes
   * does not update the owner of a claim without a pod.
   */
  async halt(): Promise<void> {
    this.#halting = { state: "Disabled" };
    await this.#apply("Delete");
    await this.#until("pods to stop", async () => (await this.#names("pods")) === "");
    this.#halting = { state: "Disabled", suspend: true };
    await this.#apply("Delete");
  }

  /** Whether the identity record has an owner, with which the garbage collector would delete it. */
  async isRecordOwned(): Promise<boolean> {
    const { kube } = this.#world;
    const { identity } = collectionNames(kube.namespace, this.#stores.collection);
    const owners = "jsonpath={.metadata.ownerReferences[*].uid}";
    return (await kube.run("get", "configmap", identity, "-o", owners)) !== "";
  }

  /** Sets Retain and deletes the package, as soon as the upgraded operator has passed over it. */
  async retainAfterFirstPass(): Promise<void> {
    // A pass writes the status last, and only the upgraded operator sets Retain on this child.
    await this.#until("first pass", async () => {
      const found = await this.#world.kube.get("odgmcollection", this.#stores.collection);
      const isSeen = found?.status?.["observedGeneration"] === found?.metadata.generation;
      return isSeen && found?.spec?.["deletionPolicy"] === "Retain";
    });
    await this.#apply("Retain");
    await this.#delete();
    expect(await this.#hasClaim()).toBe(true);
  }

  /** Whether the package has the finalizer that erases its data. */
  async hasFinalizer(): Promise<boolean> {
    const path = "jsonpath={.metadata.finalizers}";
    const finalizers = await this.#world.kube.run("get", "opackage", this.#name, "-o", path);
    return finalizers.includes(FINALIZERS.opackage);
  }

  /** Deletes the package under Delete, and waits until its claim has gone. */
  async erase(): Promise<void> {
    expect(await this.#hasClaim()).toBe(true);
    await this.#delete();
    await this.#until("claim to go", async () => !(await this.#hasClaim()));
  }

  get #cls(): string {
    return `${this.#name}.Note`;
  }

  get #selector(): string {
    return `${LABELS.package}=${this.#name}`;
  }

  async #apply(deletionPolicy: "Retain" | "Delete"): Promise<void> {
    const members = [{ id: 1, environment: "default", template: "Dev" }];
    const spec = {
      ...this.#halting,
      classes: [{ name: "Note", persistent: true, storage: { size: "128Mi" } }],
      deployments: [
        { name: "note", class: "Note", grid: this.#grid, partitions: 1, deletionPolicy, members },
      ],
    };
    const metadata = { name: this.#name };
    await this.#world.kube.apply(
      JSON.stringify({ apiVersion: "oaas.io/v1alpha1", kind: "OPackage", metadata, spec }),
    );
  }

  async #delete(): Promise<void> {
    await this.#world.kube.run("delete", "opackage", this.#name, "--timeout=180s");
    const children = "classruntimes,odgmcollections,statefulsets,pods";
    await this.#until("children to go", async () => (await this.#names(children)) === "");
  }

  async #hasClaim(): Promise<boolean> {
    return (await this.#world.kube.get("pvc", this.#stores.claim)) !== undefined;
  }

  async #names(kinds: string): Promise<string> {
    return (await this.#world.kube.run("get", kinds, "-l", this.#selector, "-o", "name")).trim();
  }

  async #until(what: string, holds: () => Promise<boolean>): Promise<void> {
    await eventually(`${this.#name}: ${what}`, WAIT_MS, async () =>
      (await holds()) ? true : await delay(PAUSE_MS, undefined),
    );
  }
}
