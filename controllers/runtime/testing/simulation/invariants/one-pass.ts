import type { AnyController } from "../../../controller/types.ts";
import { keyText } from "../../../kinds/kind.ts";
import type { SimProcess } from "../process.ts";
import type { Invariant, Violated } from "../types.ts";
import type { SimWorld } from "../world.ts";

function probe(
  controller: AnyController,
  newest: Map<string, object>,
  violated: Violated,
): AnyController {
  const pictures = new WeakMap<object, string>();
  const { spec } = controller;
  const check = (observed: unknown, where: string): void => {
    if (typeof observed !== "object" || observed === null) return;
    const key = pictures.get(observed);
    if (key === undefined || newest.get(key) === observed) return;
    violated(`${controller.name} ${key}: ${where} works on an older picture`);
  };
  return {
    ...controller,
    spec: {
      ...spec,
      async observe(key, reader, port) {
        const observed = await spec.observe(key, reader, port);
        if (typeof observed !== "object" || observed === null) return observed;
        const text = `${controller.kind.kind}/${keyText(key)}`;
        pictures.set(observed, text);
        newest.set(text, observed);
        return observed;
      },
      plan(observed, now, defaults) {
        check(observed, "plan");
        return spec.plan(observed, now, defaults);
      },
      computeStatus(observed, plan, outcome, now) {
        check(observed, "computeStatus");
        return spec.computeStatus(observed, plan, outcome, now);
      },
    },
  };
}

/**
 * One key never has two reconciles at once. Within a pass, every function works on the pass's
 * latest observation. If a function is called with an older observation than the newest one for
 * that key in the same process, two passes have overlapped.
 */
export const onePass: Invariant<SimWorld> = {
  name: "one-pass",
  source: "never two reconciles of one key",
  begin(world, violated) {
    const newest = new WeakMap<SimProcess, Map<string, object>>();
    world.probes.push((controller, process) => {
      const mine = newest.get(process) ?? new Map<string, object>();
      newest.set(process, mine);
      return probe(controller, mine, violated);
    });
    return undefined;
  },
};
