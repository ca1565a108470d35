import type { OstTarget, RawstorVolume } from "#api/rawstor/v1alpha1/index.ts";
import { OST_TARGET, RAWSTOR_MAP, RAWSTOR_VOLUME } from "#api/rawstor/v1alpha1/index.ts";
import { ACCEPT_DATA_LOSS, UNKNOWN } from "#controllers/ost-target/plan/finalize.ts";
import { ostTargetController } from "#controllers/ost-target/reconcile.ts";
import { targetNames } from "#controllers/ost-target/render.ts";
import { rawstorVolumeController } from "#controllers/rawstor-volume/reconcile.ts";
import type { Kind, KubeObject } from "#controllers/runtime/index.ts";
import { defineKind, keyOf, KINDS } from "#controllers/runtime/index.ts";
import type {
  Action,
  Dice,
  Intent,
  Invariant,
  Simulation,
  SimWorld,
} from "#controllers/runtime/testing/index.ts";
import { conditionsOf, troubleOf } from "#controllers/runtime/testing/index.ts";
import { OperatorVolumePort } from "#operators/rawstor/map-port.ts";

import { all, one } from "../world/look.ts";
import { Disks } from "./disks.ts";
import { simTargetPort } from "./port.ts";

/** The kind OstTarget. */
export const TARGETS = defineKind<OstTarget>(OST_TARGET);
const VOLUMES = defineKind<RawstorVolume>(RAWSTOR_VOLUME);
const NAMESPACE = "rawstor-system";
/** The folder that holds the disks. */
export const PREFIX = "/var/lib/rawstor/disks";
const NAMES = ["disk-a", "disk-b"] as const;

/**
 * The simulation of the rawstor operator: its real controllers, disks of nodes, the users' actions,
 * and the invariants that protect disks.
 */
export class RawstorWorld {
  readonly sim: SimWorld;
  readonly disks: Disks;

  constructor(sim: SimWorld, dice: Dice) {
    this.sim = sim;
    this.disks = new Disks(sim, dice);
    const node = { apiVersion: "v1", kind: "Node", metadata: { name: "node-1" } };
    sim.server.userApply(KINDS.Node, node);
  }

  /** Sets the desired spec of the named target. Undefined asks for its deletion. */
  want(name: string, spec: Partial<OstTarget["spec"]> | undefined): void {
    const live = one(this.sim.server, TARGETS, { namespace: "", name });
    if (spec !== undefined) this.put(name, spec);
    else if (live !== undefined && live.metadata.deletionTimestamp === undefined) {
      this.sim.server.userDelete(TARGETS, { namespace: "", name });
    }
  }

  put(name: string, spec: Partial<OstTarget["spec"]> = {}): string {
    const object = {
      apiVersion: "rawstor.io/v1alpha1",
      kind: "OstTarget",
      metadata: { name },
      spec: { nodeName: "node-1", path: `${PREFIX}/${name}`, ...spec },
    };
    this.sim.server.userApply(TARGETS, object);
    return name;
  }
}

const CHILD_KINDS: readonly Kind[] = [
  KINDS.ConfigMap,
  KINDS.Service,
  KINDS.ServiceAccount,
  KINDS.StatefulSet,
];

function anyChild({ sim }: RawstorWorld, dice: Dice): { kind: Kind; live: KubeObject } | undefined {
  const found = CHILD_KINDS.flatMap((kind) =>
    all(sim.server, kind)
      .filter((live) => live.metadata.annotations?.["rawstor.io/owner"] !== undefined)
      .filter((live) => !live.metadata.name.endsWith("-identity"))
      .map((live) => ({ kind, live })),
  );
  return found.length === 0 ? undefined : dice.pick(found);
}

const ACTIONS: readonly Action<RawstorWorld>[] = [
  {
    name: "target",
    weight: 30,
    run: (world, dice) =>
      world.put(
        dice.pick(NAMES),
        dice.chance(0.3) ? { image: `example.com/ost:${dice.int(1, 3)}` } : {},
      ),
  },
  {
    name: "invalid target",
    weight: 6,
    run: (world, dice) => world.put(dice.pick(NAMES), { device: "/dev/disk/by-id/x" }),
  },
  {
    name: "delete target",
    weight: 10,
    run({ sim }, dice) {
      const name = dice.pick(NAMES);
      const key = { namespace: "", name };
      if (one(sim.server, TARGETS, key) === undefined) return "nothing";
      sim.server.userDelete(TARGETS, key, dice.pick(["Background", "Foreground"] as const));
      return name;
    },
  },
  {
    name: "objects come and go",
    weight: 10,
    run({ sim, disks }, dice) {
      // Clients learn of a target while it is Ready, and are not told when it is being deleted.
      const [target] = all(sim.server, TARGETS).filter(isReady);
      if (target === undefined) return "nothing";
      const kept = disks.keep(`${PREFIX}/${target.metadata.name}`, dice.pick([0, 1, 5]));
      return kept === undefined ? "nothing" : `${target.metadata.name} has ${kept}`;
    },
  },
  {
    name: "swap disk",
    weight: 6,
    run({ sim, disks }, dice) {
      const path = `${PREFIX}/${dice.pick(NAMES)}`;
      if (!disks.byPath.has(path)) return "nothing";
      disks.byPath.set(path, { objects: 0 });
      for (const pod of all(sim.server, KINDS.Pod)) {
        if (disks.pathOf(pod) === path) disks.killPod(keyOf(pod));
      }
      return path;
    },
  },
  {
    name: "kill pod",
    weight: 8,
    run({ sim, disks }, dice) {
      const pods = all(sim.server, KINDS.Pod);
      if (pods.length === 0) return "nothing";
      const pod = dice.pick(pods);
      disks.killPod(keyOf(pod));
      return pod.metadata.name;
    },
  },
  {
    name: "delete child",
    weight: 8,
    run(world, dice) {
      const found = anyChild(world, dice);
      if (found === undefined) return "nothing";
      world.sim.server.userDelete(found.kind, keyOf(found.live));
      return `${found.kind.kind} ${found.live.metadata.name ?? ""}`;
    },
  },
  {
    name: "spoil child",
    weight: 8,
    run(world, dice) {
      const found = anyChild(world, dice);
      if (found === undefined) return "nothing";
      const patch = { metadata: { labels: { "app.kubernetes.io/part-of": "wrong" } } };
      world.sim.server.userPatch(found.kind, keyOf(found.live), patch);
      return `${found.kind.kind} ${found.live.metadata.name ?? ""}`;
    },
  },
  {
    name: "volume",
    weight: 3,
    run({ sim }) {
      const object = {
        apiVersion: "rawstor.io/v1alpha1",
        kind: "RawstorVolume",
        metadata: { namespace: NAMESPACE, name: "volume" },
        spec: { size: "1Gi" },
      };
      sim.server.userApply(VOLUMES, object);
      return "volume";
    },
  },
];

/**
 * A blank disk gets a superblock only while the stored record intends it, or while the target has
 * never been Ready and so cannot have data on its disk.
 */
const formatByRecord: Invariant<RawstorWorld> = {
  name: "format-by-record",
  source: "only a blank disk of a target never registered",
  begin({ sim, disks }, violated) {
    const served = new Set<string>();
    sim.server.storage.subscribe(({ kind, stored }) => {
      if (kind.kind === "OstTarget" && isReady(stored.object))
        served.add(stored.object.metadata.uid);
    });
    disks.witness(({ path, target }) => {
      if (!served.has(target) || sim.isJustRestored) return;
      const name = path.slice(path.lastIndexOf("/") + 1);
      const key = { namespace: NAMESPACE, name: targetNames(name).identity };
      const data = one(sim.server, KINDS.ConfigMap, key)?.data;
      violated(`${path} was formatted while the record says ${JSON.stringify(data)}`);
    });
    return undefined;
  },
};

/** A target with objects on its disk is removed only if a user has accepted the loss by name. */
const dataKept: Invariant<RawstorWorld> = {
  name: "data-kept",
  source: "controllers/ost-target/plan/finalize.ts",
  begin({ sim, disks }, violated) {
    sim.server.storage.subscribe(({ kind, type, stored, actor }) => {
      if (type !== "DELETED" || kind.kind !== "OstTarget" || actor === "restore") return;
      const { name, uid, annotations = {} } = stored.object.metadata;
      const disk = disks.byPath.get(`${PREFIX}/${name}`);
      if (disk?.superblock?.target !== uid || disk.objects === 0) return;
      if (annotations[ACCEPT_DATA_LOSS] !== undefined) return;
      if (annotations["rawstor.io/abandon"] !== undefined) return;
      violated(`${name} went with ${disk.objects} objects on its disk`);
    });
    return undefined;
  },
};

/**
 * Applies the users' final repairs: they make targets valid, release disks and accept losses by
 * name.
 */
export function mend(world: RawstorWorld, round: number): readonly string[] {
  const { sim, disks } = world;
  if (round === 0) {
    for (const { metadata } of all(sim.server, TARGETS)) {
      if (metadata.deletionTimestamp === undefined) world.put(metadata.name, {});
    }
  }
  const done: string[] = [];
  for (const { metadata } of all(sim.server, TARGETS)) {
    const { name } = metadata;
    const disk = disks.at(`${PREFIX}/${name}`);
    if (metadata.deletionTimestamp !== undefined) {
      disk.objects = 0;
      const key = { namespace: NAMESPACE, name: targetNames(name).identity };
      const incarnation = one(sim.server, KINDS.ConfigMap, key)?.data?.["incarnation"] ?? UNKNOWN;
      if (round < 3) continue;
      const annotations = { [ACCEPT_DATA_LOSS]: incarnation };
      if (metadata.annotations?.[ACCEPT_DATA_LOSS] === incarnation) continue;
      sim.server.userPatch(TARGETS, { namespace: "", name }, { metadata: { annotations } });
      done.push(`accept the loss of ${name}`);
    } else if (round >= 6 && isLost(world, name)) {
      // The disk is lost, so the target is deleted, and the next target gets the disk as it is.
      sim.server.userDelete(TARGETS, { namespace: "", name });
      done.push(`give up ${name}`);
    }
  }
  return done;
}

/**
 * Returns the targets whose status does not yet show their number of objects, which it does with a
 * delay.
 */
function untoldCounts({ sim, disks }: RawstorWorld): readonly string[] {
  return all(sim.server, TARGETS).flatMap(({ metadata: { name }, status }) => {
    const objects = disks.byPath.get(`${PREFIX}/${name}`)?.objects ?? 0;
    const told = status?.objects;
    if (told === undefined || told === objects) return [];
    return [`OstTarget ${name} does not settle: it tells of ${told} objects and has ${objects}`];
  });
}

/**
 * A target that is not Ready need not be lost, because its status is stale while no operator leads.
 */
function isLost({ sim, disks }: RawstorWorld, name: string): boolean {
  const target = one(sim.server, TARGETS, { namespace: "", name });
  if (target === undefined || isReady(target)) return false;
  if (target.status?.observedGeneration !== target.metadata.generation) return false;
  const key = { namespace: NAMESPACE, name: targetNames(name).identity };
  const record = one(sim.server, KINDS.ConfigMap, key);
  const { superblock } = disks.at(`${PREFIX}/${name}`);
  return record === undefined || record.data?.["incarnation"] !== superblock?.incarnation;
}

function isReady(target: object): boolean {
  return conditionsOf(target).some((item) => item.type === "Ready" && item.status === "True");
}

/**
 * Draws the users' intents for targets, in order, and the disturbances. Only a target's last intent
 * may delete it.
 */
export function rawstorIntents(dice: Dice): {
  readonly intents: readonly Intent<RawstorWorld>[];
  readonly disturbances: readonly Action<RawstorWorld>[];
  readonly insist: (world: RawstorWorld) => void;
} {
  const last = new Map<string, Partial<OstTarget["spec"]> | undefined>();
  const intents: Intent<RawstorWorld>[] = [];
  const want = (name: string, spec: Partial<OstTarget["spec"]> | undefined): void => {
    intents.push({ name: `want ${name}`, run: (world) => world.want(name, spec) });
    last.set(name, spec);
  };
  for (let left = dice.int(1, 3); left > 0; left -= 1) {
    const isValid = dice.chance(0.75);
    const image = `example.com/ost:${dice.int(1, 3)}`;
    want(dice.pick(NAMES), isValid ? { image } : { device: "/dev/disk/by-id/x" });
  }
  for (const name of [...last.keys()]) {
    // A disk belongs to its first target, so no second target gets that name.
    want(name, dice.chance(0.2) ? undefined : { image: `example.com/ost:${dice.int(1, 3)}` });
  }
  const names = new Set(["kill pod", "delete child", "spoil child"]);
  return {
    intents,
    disturbances: ACTIONS.filter((action) => names.has(action.name)),
    insist: (world) => {
      for (const [name, spec] of last) world.want(name, spec);
    },
  };
}

/** The simulation; `options` may replace any part of it. */
export function rawstorSimulation(
  options: Partial<Simulation<RawstorWorld>> & { readonly seed: number },
): Simulation<RawstorWorld> {
  return {
    kinds: [OST_TARGET, RAWSTOR_MAP, RAWSTOR_VOLUME],
    setup: (sim, dice) => new RawstorWorld(sim, dice),
    controllers: (host) => [
      ostTargetController(
        {
          image: "example.com/ost:1",
          namespace: NAMESPACE,
          clusterUid: "sim-cluster",
          allowedPathPrefixes: [PREFIX],
        },
        simTargetPort(host, host.world.disks),
      ),
      rawstorVolumeController({ replaceAfterMs: 300_000 }, new OperatorVolumePort(host.client)),
    ],
    actions: ACTIONS,
    invariants: [formatByRecord, dataKept],
    mend,
    // A volume that needs two nodes waits for ever here, which counts as settled.
    troubles: (world) => [
      ...world.sim.server.storage.list(TARGETS).flatMap((stored) => troubleOf(stored) ?? []),
      ...untoldCounts(world),
    ],
    ...options,
  };
}
