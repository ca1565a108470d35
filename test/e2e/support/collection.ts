// A collection that a test applies by itself, and its objects through the gateway.
import { condition, eventually, type AnyObject, type Condition } from "./kube.ts";
import type { World } from "./world.ts";

/**
 * The deadline of a call. It is shorter than the client's timeout, so that the gateway's final
 * answer is received.
 */
const DEADLINE_MS = 3_000;
const PATIENCE_MS = 5_000;
/**
 * The time until a lost member is noticed. Members are polled every second, and may take as long
 * again to answer.
 */
const NOTICED_MS = 2_500;

/** Gives access to one OdgmCollection by its name. */
export class Collection {
  readonly #world: World;
  readonly #name: string;
  #class = "";

  constructor(world: World, name: string) {
    this.#world = world;
    this.#name = name;
  }

  async apply(spec: Readonly<Record<string, unknown>>): Promise<void> {
    this.#class = String(spec["collection"]);
    const metadata = { name: this.#name };
    const head = { apiVersion: "oaas.io/v1alpha1", kind: "OdgmCollection", metadata };
    await this.#world.kube.apply(JSON.stringify({ ...head, spec }));
  }

  async get(): Promise<AnyObject> {
    const found = await this.#world.kube.get("odgmcollection", this.#name);
    if (found === undefined) throw new Error(`there is no collection ${this.#name}`);
    return found;
  }

  /**
   * Waits until every replica is in its desired place and no change is in progress. This must still
   * hold a while later, because status shows a new failure only after it was detected.
   */
  async whole(deadlineMs: number, nodes: number): Promise<void> {
    let since: number | undefined;
    await eventually(
      `all replicas on ${nodes} nodes`,
      deadlineMs,
      async () => {
        const isWhole = this.#isWhole(await this.get(), nodes);
        since = isWhole ? (since ?? performance.now()) : undefined;
        return since !== undefined && performance.now() - since > NOTICED_MS ? true : undefined;
      },
      async () => JSON.stringify((await this.get()).status, null, 1),
    );
  }

  #isWhole(found: AnyObject, nodes: number): boolean {
    const { nodeCount, observedGeneration } = found.status ?? {};
    const isThere = nodeCount === nodes && observedGeneration === found.metadata.generation;
    const told = (type: string): string | undefined => condition(found, type)?.status;
    const isWell = told("Ready") === "True" && told("FullyReplicated") === "True";
    return (
      isThere && isWell && told("Rebalancing") === "False" && told("Reconciling") === undefined
    );
  }

  /** Waits until the collection is not Ready, with this reason. */
  async notReady(reason: string, deadlineMs: number): Promise<Condition> {
    return await eventually(
      `Ready=False ${reason}`,
      deadlineMs,
      async () => {
        const found = condition(await this.get(), "Ready");
        return found?.status === "False" && found.reason === reason ? found : undefined;
      },
      async () => JSON.stringify((await this.get()).status, null, 1),
    );
  }

  /** Waits until the message of a condition contains this. */
  async says(type: string, text: string, deadlineMs: number): Promise<void> {
    await eventually(
      `${type}: ${text}`,
      deadlineMs,
      async () => {
        const found = condition(await this.get(), type);
        return found?.message.includes(text) === true ? true : undefined;
      },
      async () => JSON.stringify((await this.get()).status, null, 1),
    );
  }

  /**
   * Waits until the leaders are evenly spread over the members, or with `isSo` false until they are
   * not.
   */
  async balanced(isSo: boolean, deadlineMs: number): Promise<void> {
    await eventually(
      `leadersBalanced: ${isSo}`,
      deadlineMs,
      async () => ((await this.get()).status?.["leadersBalanced"] === isSo ? true : undefined),
      async () => JSON.stringify((await this.get()).status, null, 1),
    );
  }

  /**
   * Returns the incarnations that the stores got when they were formatted, as listed in the record.
   */
  async incarnations(): Promise<readonly string[]> {
    const uuid = /[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/g;
    const records = await this.#world.kube.list("configmaps");
    const record = records.find((one) => one.metadata.name.endsWith("-identity"));
    return JSON.stringify(record?.data ?? {}).match(uuid) ?? [];
  }

  /** Stores an object through this node's port. Returns `200`, or the refusal's status and code. */
  async put(id: string, node?: string): Promise<string> {
    const body = JSON.stringify({ entries: { v: { data: "eA==", type: 0 } } });
    return await this.#call("PUT", id, node, body);
  }

  /** Removes an object. Returns `204`, or the refusal's status and code. */
  async remove(id: string): Promise<string> {
    return await this.#call("DELETE", id, undefined);
  }

  async #call(method: string, id: string, node?: string, body?: string): Promise<string> {
    const { gateways } = this.#world;
    const address = node === undefined ? [...gateways.values()][0] : gateways.get(node);
    const url = `http://${address}/api/class/${this.#class}/objects/${id}`;
    const response = await fetch(url, {
      method,
      headers: { "content-type": "application/json", "x-oprc-timeout-ms": String(DEADLINE_MS) },
      signal: AbortSignal.timeout(PATIENCE_MS),
      ...(body === undefined ? {} : { body }),
    });
    const text = await response.text();
    if (response.ok) return String(response.status);
    const { error } = JSON.parse(text) as { readonly error?: { readonly code?: string } };
    return `${response.status} ${error?.code}`;
  }
}
