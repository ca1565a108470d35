// The class under overload, in our servers and in Restate. A call computes for as long as its
// argument says and appends its number to its object, so that the state shows each effect.
import { COLLECTION } from "#test/conformance/odgm/support/members.ts";

/** Blocks the thread without using a core, as if it had one of its own. */
const COMPUTE = "Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);";

/** Our class. Unless it is isolated, it needs its data pod before its first effect. */
export function ourClass(isIsolated: boolean): string {
  const wait = "await new Promise((resolve) => setTimeout(resolve, 1));";
  return `import { method, OaaSObject } from "oaas";

type Work = { number: number; ms: number };
let runs = 0;

export default class Counter extends OaaSObject {
  numbers = "";

  @method()
  work({ number, ms }: Work) {
    runs += 1;
    ${COMPUTE}
    this.numbers += number + " ";
  }

  @method()
  async spread(all: (Work & { object: string })[]) {
    ${isIsolated ? "" : wait}
    for (const one of all) await this.object("${COLLECTION}/0/" + one.object).send("work", one);
  }

  @method({ readonly: true })
  read() {
    return this.numbers;
  }

  @method({ readonly: true })
  runs() {
    return runs;
  }
}
`;
}

/** Defines `services` for Restate. */
export const RESTATE_CLASS = `
let runs = 0;
const read = async (context) => (await context.get("numbers")) ?? "";
const work = async (context, { number, ms }) => {
  const numbers = await read(context);
  runs += 1;
  ${COMPUTE}
  context.set("numbers", numbers + number + " ");
};
const { shared } = restate.handlers.object;
const handlers = { work, read: shared((context) => read(context)), runs: shared(async () => runs) };
const services = [restate.object({ name: "Counter", handlers })];
`;
