// A good package, and the mistakes that one commit can make in it.
import type { OPackage, Storage } from "#api/oaas/v1alpha1/index.ts";
import type { Dice } from "#controllers/runtime/testing/index.ts";

type Spec = OPackage["spec"];

/** The StorageClasses that exist. */
export const STORAGE_CLASSES = ["fast", "slow"] as const;

const code = { source: "export default class {}" };

/** Draws a spec that becomes Ready, with one or two data pods, of its own or in a grid. */
export function goodSpec(dice: Dice): Spec {
  const template = dice.pick(["Dev", "Edge"] as const);
  const deployment = {
    name: "note",
    class: "Note",
    partitions: 2,
    members: [{ id: 1, environment: "default", template }],
    deletionPolicy: dice.pick(["Retain", "Delete"] as const),
    ...(dice.chance(0.3) ? { grid: "main" } : {}),
  };
  const storage = { size: "128Mi", ...(dice.chance(0.5) ? { class: "fast" } : {}) };
  return { classes: [{ name: "Note", storage }], deployments: [deployment] };
}

function withStorage(typo: Storage): (good: Spec) => Spec {
  return ({ classes = [], ...rest }) => ({
    ...rest,
    classes: classes.map((one) => ({ ...one, storage: { ...one.storage, ...typo } })),
  });
}

/** The mistakes by name. Each changes a good spec. */
export const MISTAKES = {
  "a StorageClass that does not exist": withStorage({ class: "fats" }),
  "Gi for Mi": withStorage({ size: "128Gi" }),
  "both typos": withStorage({ size: "128Gi", class: "fats" }),
  "a misspelled class with code": (good) => ({
    classes: [...(good.classes ?? []), { name: "Cart", code }],
    deployments: [...(good.deployments ?? []), { name: "cart", class: "Crat" }],
  }),
  "a class whose default deployment has a taken name": (good) => ({
    ...good,
    classes: [...(good.classes ?? []), { name: "NOTE", code }],
  }),
} as const satisfies Readonly<Record<string, (good: Spec) => Spec>>;
