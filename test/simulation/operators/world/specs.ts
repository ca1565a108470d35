// Random package specs as users would write them, both valid and invalid.
import type { OPackage } from "#api/oaas/v1alpha1/index.ts";
import type { Dice } from "#controllers/runtime/testing/index.ts";

/** Spec of a package. */
export type Spec = OPackage["spec"];

/** The shape of each package: the settings that cannot be changed while it has data. */
export const SHAPES = [
  { name: "p0", template: "Dev", partitions: 2, provider: "Volume" },
  { name: "p1", template: "Edge", partitions: 4, provider: "Volume" },
  { name: "p2", template: "Edge", partitions: 4, provider: "Memory" },
] as const;

/** The name and the requirements of one package. `p0` has one member, and the others have two. */
export type Shape = (typeof SHAPES)[number];

const FUNCTIONS = ["echo", "random", "counter"] as const;

/** Draws a spec that all controllers accept. It may be suspended or disabled. */
export function goodSpec(shape: Shape, dice: Dice): Spec {
  const names = FUNCTIONS.filter((_, index) => index === 0 || dice.chance(0.3));
  const min = dice.int(1, 3);
  const { provider } = shape;
  const data = provider === "Memory" ? { persistent: false, storage: { provider } } : {};
  return {
    version: `1.${dice.int(0, 9)}`,
    classes: [{ name: "Counter", functions: names.map((name) => ({ name })), ...data }],
    functions: names.map((name) => ({
      name,
      provision: { deployment: { image: `example.com/${name}:${dice.int(1, 3)}` } },
      ...(dice.chance(0.3) ? { scale: { min, max: min + 2 } } : {}),
    })),
    deployments: [
      {
        name: "counter",
        class: "Counter",
        members: [{ id: 1, environment: "default", template: shape.template }],
        partitions: shape.partitions,
        deletionPolicy: dice.pick(["Retain", "Delete"] as const),
      },
    ],
    ...(dice.chance(0.1) ? { suspend: true } : {}),
    ...(dice.chance(0.1) ? { state: "Disabled" as const } : {}),
  };
}

/** Draws a spec that is refused by the package, by one of its children, or as not served. */
export function badSpec(shape: Shape, dice: Dice): Spec {
  const spec = goodSpec(shape, dice);
  const [deployment] = spec.deployments ?? [];
  if (deployment === undefined) return spec;
  switch (dice.int(0, 3)) {
    case 0:
      return { ...spec, functions: [] };
    case 1:
      return { ...spec, deployments: [{ ...deployment, class: "Nobody" }] };
    case 2:
      return { ...spec, deployments: [{ ...deployment, shardType: "Raft", replicas: 2 }] };
    default:
      return {
        ...spec,
        classes: (spec.classes ?? []).map((one) => ({
          ...one,
          keys: [{ name: "f", type: "File" as const }],
        })),
      };
  }
}
