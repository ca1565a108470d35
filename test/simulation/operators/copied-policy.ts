// The deliberate bug of copying Delete to the children, and leaving the erasure to the garbage
// collector. A deletion then acts on whichever copy has arrived.
import type { Sabotage } from "#controllers/runtime/testing/index.ts";
import type { ObservedRuntime } from "#controllers/class-runtime/plan/observed.ts";
import type { ObservedShared } from "#controllers/odgm-collection/plan/grid/observed.ts";
import type { ObservedPackage } from "#controllers/opackage/plan/observed.ts";
import type { AnyController } from "#controllers/runtime/index.ts";

type Spec = AnyController["spec"];

/** For each controller: whether its own object says Delete, and the field that gets the copy. */
const COPIES: Readonly<Record<string, readonly [(observed: never) => boolean, string]>> = {
  opackage: [
    ({ package: { spec } }: ObservedPackage) =>
      (spec.deployments ?? []).every(({ deletionPolicy }) => deletionPolicy === "Delete"),
    "deletionPolicy",
  ],
  "class-runtime": [
    ({ runtime }: ObservedRuntime) => runtime.spec.deletionPolicy === "Delete",
    "deletionPolicy",
  ],
  "odgm-collection": [
    ({ collection }: ObservedShared) => collection.spec.deletionPolicy === "Delete",
    "whenDeleted",
  ],
};

function copying(spec: Spec, [saysDelete, field]: (typeof COPIES)[string]): Spec {
  return {
    ...spec,
    render(observed, plan, defaults) {
      const rendered = spec.render(observed, plan, defaults);
      if (!saysDelete(observed as never)) return rendered;
      const text = JSON.stringify(rendered).replaceAll(
        `"${field}":"Retain"`,
        `"${field}":"Delete"`,
      );
      return JSON.parse(text) as typeof rendered;
    },
    calls: (plan) =>
      (spec.calls?.(plan) ?? []).filter(
        (call) => !JSON.stringify(call, withoutBigints).includes('"op":"patch"'),
      ),
    urgentCalls: () => [],
  };
}

function withoutBigints(_key: string, value: unknown): unknown {
  return typeof value === "bigint" ? undefined : value;
}

/** The sabotage. It also leaves out the upkeep, which would take the copies back. */
export const COPIED_POLICY: Sabotage = {
  controllers: (controllers) =>
    controllers.map((controller) => {
      const copy = COPIES[controller.name];
      return copy ? { ...controller, spec: copying(controller.spec, copy) } : controller;
    }),
};
