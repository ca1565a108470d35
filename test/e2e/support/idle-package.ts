// A package whose functions have `scale.min: 0`, and so lose their pods after ten idle seconds.
import { setTimeout as delay } from "node:timers/promises";

import { LABELS } from "#api/meta/index.ts";

import { GatewayClient } from "./gateway.ts";
import { eventually, waitCondition, type Kube } from "./kube.ts";
import type { World } from "./world.ts";

/** The function that runs the methods of the class. */
export const CODE = "Visits.code";

const WAIT_MS = 240_000;
const IMAGE = "oaas-operator.local/fn-echo:dev";
const scale = { min: 0, idleSeconds: 10 };

/** Answers its pod's name after the given milliseconds, and drops its calls at SIGTERM. */
const ABRUPT = `
process.on("SIGTERM", () => process.exit());
require("node:http").createServer(async (request, response) => {
  const ms = Number(await require("node:stream/consumers").text(request)) || 0;
  console.log("called " + request.headers["x-oprc-function"]);
  setTimeout(() => response.end(require("node:os").hostname()), ms);
}).listen(8000);`;

const source = (
  cls: string,
  more: string,
) => `import { method, OaaSObject, remote, sleep } from "oaas";
export default class Visits extends OaaSObject {
  count = 0;
  @method() add() { return (this.count += 1); }
  @method() async tell() { await this.object("${cls}/0/home").send("sent", 0); }
  @method({ workflow: true }) async nap(after: number) {
    await sleep("nap", { after });
    return await remote<Visits>(this.ref).add();
  }
  ${more}
}`;

/** Changes of the package: members of the class, its timers, and the minimum of `echo`. */
interface Edit {
  readonly more?: string;
  readonly timers?: readonly object[];
  readonly min?: number;
}

function packageOf(name: string, { more = "", timers = [], min = 0 }: Edit): string {
  const http = { image: IMAGE, command: ["/node", "-e", ABRUPT], port: 8000, protocol: "Http" };
  const functions = [
    { name: "plain", provision: { deployment: http }, scale, timeoutMs: WAIT_MS },
    {
      name: "echo",
      provision: { deployment: { image: IMAGE } },
      scale: min === 0 ? { ...scale, max: 3 } : { min, max: 3 },
    },
    {
      name: "flow",
      type: "Macro",
      timeoutMs: WAIT_MS,
      macro: { steps: [{ name: "one", function: "add", target: "$.self" }] },
    },
  ];
  const trigger = {
    name: "noted",
    source: { key: "note", events: ["Created"] },
    target: { object: "$source", function: "triggered" },
  };
  const visits = {
    name: "Visits",
    code: { source: source(`${name}.Visits`, more), scale },
    storage: { size: "128Mi" },
    functions: [
      ...["echo", "plain"].map((name) => ({ name, stateless: true })),
      ...["sent", "triggered", "timed"].map((name) => ({ name, function: "plain" })),
      { name: "flow" },
    ],
    triggers: [trigger],
    timers,
  };
  const deployment = {
    name: "visits",
    class: "Visits",
    deletionPolicy: "Delete",
    members: [{ id: 1, environment: "default", template: "Dev" }],
  };
  return JSON.stringify({
    apiVersion: "oaas.io/v1alpha1",
    kind: "OPackage",
    metadata: { name },
    spec: {
      classes: [visits],
      functions,
      deployments: [deployment],
    },
  });
}

/** Selects the pods, Deployment and Service of a function. */
export const ofFunction = (fn: string): string => `${LABELS.function}=${fn}`;

/** The package in one namespace. It is called at its short address, so `name` must be unique. */
export class IdlePackage {
  readonly cls: string;
  readonly gateway: GatewayClient;
  readonly #kube: Kube;
  readonly #name: string;

  constructor(world: World, name: string) {
    this.cls = `${name}.Visits`;
    this.gateway = new GatewayClient(world.gateway.url, undefined, WAIT_MS);
    this.#kube = world.kube;
    this.#name = name;
  }

  async apply(edit: Edit = {}): Promise<void> {
    await this.#kube.apply(packageOf(this.#name, edit));
  }

  /** Waits until this condition of the package is true. */
  async becomes(want: { type: string; reason?: string }, deadlineMs = WAIT_MS): Promise<void> {
    const target = { kind: "opackage", name: this.#name };
    await waitCondition(this.#kube, target, { ...want, status: "True" }, deadlineMs);
  }

  async call(fn: string, body = "0", id = "home"): Promise<string> {
    const isStateless = fn === "echo" || fn === "plain";
    const { status, text } = await (isStateless
      ? this.gateway.invoke(this.cls, fn, body)
      : this.gateway.invokeOn(this.cls, id, fn, body));
    if (status !== 200) throw new Error(`${fn}: ${status} ${text}`);
    return text;
  }

  async until(what: string, holds: () => Promise<boolean>): Promise<void> {
    const seen = (): Promise<string> => this.#kube.run("get", "classruntimes,pods,svc", "-owide");
    // Each poll starts kubectl, which competes with the pods for the cores.
    const look = async (): Promise<true | undefined> => (await holds()) || delay(750, undefined);
    await eventually(what, WAIT_MS, look, seen);
  }

  /** Waits until the function has no pod; without a name, until no function has. */
  async asleep(fn?: string): Promise<void> {
    const selector = fn === undefined ? LABELS.function : ofFunction(fn);
    await this.until(`no pod with ${selector}`, async () => {
      return (await this.#kube.list("pods", selector)).length === 0;
    });
  }
}
