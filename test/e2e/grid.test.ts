// Tests a grid of three nodes under a series of faults, while clients outside of the cluster write
// and read: processes, nodes, links and disks are lost and come back. The history must be
// linearizable, and no acknowledged write may be missing. First the runbook moves the pods of a
// crowded package apart, whose Raft class then goes through the same stops of nodes as the grid.
import { setTimeout as delay } from "node:timers/promises";

import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { Collection } from "./support/collection.ts";
import { CROWDED, deployCrowded, moveApart, selectorOf } from "./support/crowded-package.ts";
import { underLoad, untilAlert, withSums, type Crowded } from "./support/crowded-package.ts";
import type { Place } from "./support/faults.ts";
import {
  deafen,
  emptyDisk,
  fillDisk,
  freeDisk,
  hear,
  killProcess,
  placesOf,
  renameImage,
  takeBack,
} from "./support/faults.ts";
import { condition, eventually, waitCondition } from "./support/kube.ts";
import { startClusterPrometheus, type ClusterPrometheus } from "./support/prometheus.ts";
import { idIn, Traffic } from "./support/traffic.ts";
import { gatewayOnEveryNode, oneGatewayLess, openWorld, type World } from "./support/world.ts";

const CLASS = "grid.Account";
/** The number of partitions, so that each member leads one. */
const PARTITIONS = 3;
/** The target time within which a group that has lost its leader has a new one. */
const TARGET_MS = 2_000;

let world: World;
let addresses: readonly string[];
let crowded: Crowded;
/** It has no package, whose controller would undo `kubectl scale` and the edits of its spec. */
let grid: Collection;
/** Selects the pods and claims of `grid`. */
let selector: string;
let traffic: Traffic;
/** For each fault, how long the partition that lost its leader acknowledged no write. */
const losses: { readonly what: string; readonly ms: number }[] = [];

/** Writes to stderr, so that the line appears at once rather than at the end of the test file. */
const say = (line: string): void => void process.stderr.write(`grid: ${line}\n`);

const places = (): Promise<readonly Place[]> => placesOf(world.kube, selector);

async function placeOf(ordinal: number): Promise<Place> {
  const found = (await places())[ordinal];
  if (found === undefined) throw new Error(`there is no member ${ordinal}`);
  return found;
}

/**
 * Breaks the leader of one of the three partitions, waits for the others to take over, and reports
 * the time.
 */
async function lose(what: string, breakIt: () => Promise<void>): Promise<void> {
  await traffic.everywhere();
  traffic.takeSilences();
  traffic.takeCodes();
  await breakIt();
  await traffic.everywhere();
  const silences = traffic.takeSilences();
  losses.push({ what, ms: Math.max(...silences) });
  say(
    `${what}: partitions without an acknowledged write for ${silences.join(", ")} ms; ` +
      `other answers: ${traffic.takeCodes().join(", ") || "none"}`,
  );
}

async function openGrid(): Promise<void> {
  grid = new Collection(world, "accounts");
  await grid.apply({
    collection: CLASS,
    partitions: PARTITIONS,
    shardType: "Raft",
    replicas: 3,
    nodes: 3,
    resolvedClass: { consistency: "Strong" },
    placement: { spread: "Hard" },
    storage: { size: "128Mi" },
    deletionPolicy: "Delete",
  });
  await grid.whole(180_000, 3);
  selector = await selectorOf(grid);
  traffic = new Traffic({ cls: CLASS, partitions: PARTITIONS, addresses });
  await traffic.everywhere();
}

beforeAll(async () => {
  world = await openWorld("e2e-grid");
  addresses = await gatewayOnEveryNode(world);
  crowded = await deployCrowded(world);
}, 600_000);

afterAll(async () => {
  await oneGatewayLess(world);
  await world.kube.run("delete", "opackages", "--all", "--timeout=120s");
  await world.kube.run("delete", "odgmcollections", "--all", "--timeout=120s");
  await world.dispose();
}, 600_000);

describe("a package that was deployed while a node was cordoned", () => {
  let prometheus: ClusterPrometheus;

  beforeAll(async () => {
    const operators = await world.system.list("pods", "app.kubernetes.io/name=oaas-operator");
    prometheus = await startClusterPrometheus(world, operators);
  });

  afterAll(() => prometheus.stop());

  it("says in status and by the alert that two replicas share a node", async () => {
    const shared = { type: "ReplicasApart", status: "False", reason: "SharedNode" };
    const { status } = await waitCondition(world.kube, CROWDED, shared, 60_000);
    expect(status?.["survives"]).toBe("Pod");
    await untilAlert(prometheus, crowded.agreed, true);
  });

  it("has one of them moved by the runbook under load, and no write fails or is lost", async () => {
    const { agreed, merged } = crowded;
    const move = () => Promise.all([agreed, merged].map((one) => moveApart(world, one)));
    await underLoad(addresses, "move", () => withSums(world, move));
    expect(await world.kube.list("persistentvolumeclaims")).toHaveLength(6);
    expect((await agreed.get()).status?.["survives"]).toMatch(/Node|Zone/);
    await untilAlert(prometheus, agreed, false);
  });
});

describe("a grid of three nodes, under load", () => {
  beforeAll(openGrid, 600_000);

  afterAll(() => traffic.stop());

  it("has one member on every node, and each leads", async () => {
    const nodes = (await places()).map(({ node }) => node);
    expect(new Set(nodes).size).toBe(3);
    await grid.balanced(true, 30_000);
    const found = await grid.get();
    expect(found.status).toMatchObject({
      leadersBalanced: true,
      partitions: { total: PARTITIONS, serving: PARTITIONS },
    });
    expect(condition(found, "FullyReplicated")?.message).toContain(
      "every partition has its 3 replicas",
    );
  });

  it.each([0, 1, 2])("goes on when the process of member %d dies", async (ordinal) => {
    const place = await placeOf(ordinal);
    await lose(`${place.pod} killed`, () => killProcess(world, place));
    await grid.whole(90_000, 3);
  });

  it("goes on when each node stops in turn, and so does the class that was moved", async () => {
    const isReady = ["--for=condition=Ready", "pods", "-l", await selectorOf(crowded.agreed)];
    await underLoad(addresses, "stops", async (moved) => {
      for (const place of await places()) {
        try {
          await lose(`${place.node} stopped`, () => world.cluster.node(place.node).stop());
          await moved.everywhere();
        } finally {
          await takeBack(world, place);
        }
        await world.kube.run("wait", ...isReady, "--timeout=120s");
        await Promise.all([grid, crowded.agreed].map((one) => one.whole(120_000, 3)));
      }
    });
    // Its six pods would take CPU time from the other faults.
    await world.kube.run("delete", CROWDED.kind, CROWDED.name, "--timeout=120s");
  });

  it("goes on when a pod is deleted by force", async () => {
    const { pod } = await placeOf(0);
    await lose(`${pod} deleted`, async () => {
      await world.kube.run("delete", "pod", pod, "--grace-period=0", "--force");
    });
    await grid.whole(60_000, 3);
  });

  it("goes on when a node is cut off, and takes it back", async () => {
    const { node } = await placeOf(0);
    const control = world.cluster.node(node);
    try {
      await lose(`${node} cut`, () => control.cut());
      await traffic.more(100);
    } finally {
      await control.heal();
    }
    await grid.whole(120_000, 3);
  });

  it("goes on when a node is heard by the others and does not hear them", async () => {
    const { node } = await placeOf(1);
    try {
      await lose(`${node} deaf`, () => deafen(world, node));
      await traffic.more(100);
    } finally {
      await hear(world, node);
    }
    await grid.whole(120_000, 3);
  });

  describe("disks that fill", () => {
    const spare = Array.from({ length: PARTITIONS }, (_, at) => idIn("spare", at, PARTITIONS));

    /** Checks that every partition refuses new data, and still accepts deletes. */
    async function refused(): Promise<void> {
      const { message } = await grid.notReady("StorageFull", 30_000);
      expect(message).toMatch(/the disk of member [01] is full/);
      await eventually("a refusal by every partition", 30_000, async () => {
        const codes = await Promise.all(spare.map((id) => grid.put(id)));
        return codes.every((code) => code === "507 STORAGE_FULL") ? true : undefined;
      });
      for (const id of spare) expect(await grid.remove(id)).toBe("204");
      say(`full: ${message}; ${traffic.takeCodes().join(", ")}`);
    }

    it("one of three leads no more, and data grows until nothing fits on it", async () => {
      const place = await placeOf(0);
      try {
        await lose("a disk at 90 %", async () => {
          await fillDisk(world, place, 90);
          await grid.says("FullyReplicated", "the disk of member 0 is full", 30_000);
          // Member 0 leads nothing any more.
          await grid.balanced(false, 30_000);
        });
        for (const id of spare) expect(await grid.put(id)).toBe("200");
        await fillDisk(world, place, 100);
        await refused();
      } finally {
        await freeDisk(world, place);
      }
      await grid.whole(60_000, 3);
      await grid.balanced(true, 30_000);
      for (const id of spare) expect(await grid.put(id)).toBe("200");
    });

    it("two of three refuse new data, let deletes pass, and recover", async () => {
      const full = [await placeOf(0), await placeOf(1)];
      try {
        for (const place of full) await fillDisk(world, place, 90);
        await refused();
      } finally {
        for (const place of full) await freeDisk(world, place);
      }
      await grid.whole(60_000, 3);
      for (const id of spare) expect(await grid.put(id)).toBe("200");
    });
  });

  describe("a disk that is lost", () => {
    it("is replaced by an empty one: the member learns everything, under a new name", async () => {
      const place = await placeOf(2);
      const before = await grid.incarnations();
      await emptyDisk(world, place);
      await lose(`${place.pod} on an empty disk`, () => killProcess(world, place));
      await eventually("another incarnation", 90_000, async () => {
        const now = await grid.incarnations();
        return now.some((one) => !before.includes(one)) ? true : undefined;
      });
      await grid.whole(120_000, 3);
    });

    it("is replaced by another claim", async () => {
      const { pod, claim } = await placeOf(1);
      const before = await grid.incarnations();
      await lose(`${pod} lost its claim`, async () => {
        await world.kube.run("delete", "persistentvolumeclaim", claim, "--wait=false");
        await world.kube.run("delete", "pod", pod, "--grace-period=0", "--force");
      });
      await eventually("another incarnation", 120_000, async () => {
        const now = await grid.incarnations();
        return now.some((one) => !before.includes(one)) ? true : undefined;
      });
      await grid.whole(120_000, 3);
    });

    it("leaves members that carry the group without the one that lost nothing", async () => {
      // Members 1 and 2 were recreated. With member 0 away, all data must come from their new
      // replicas.
      const place = await placeOf(0);
      await lose(`${place.pod} killed, the new members alone`, () => killProcess(world, place));
      await grid.whole(90_000, 3);
    });
  });

  describe("an edit", () => {
    it("by kubectl scale adds a member, and removes it with its claim", async () => {
      await lose("scaled", async () => {
        for (const members of [4, 3]) {
          await world.kube.run("scale", "odgm", "accounts", `--replicas=${members}`);
          await grid.whole(90_000, members);
        }
      });
      await eventually("three claims", 30_000, async () => {
        const claims = await world.kube.list("persistentvolumeclaims", selector);
        return claims.length === 3 ? true : undefined;
      });
    });

    it("of the resources is rolled out pod by pod, and calls go on", async () => {
      const pods = () => world.kube.list("pods", selector);
      const before = new Set((await pods()).map((pod) => pod.metadata.uid));
      const resources = { requests: { cpu: "40m", memory: "128Mi" }, limits: { memory: "512Mi" } };
      await lose("other resources", async () => {
        await world.kube.patch("odgmcollection", "accounts", { spec: { resources } });
        await eventually("other pods", 120_000, async () => {
          const now = await pods();
          const isOther = now.length === 3 && now.every((pod) => !before.has(pod.metadata.uid));
          return isOther ? true : undefined;
        });
        await grid.whole(60_000, 3);
      });
    });

    it("of the image is rolled out pod by pod, and calls go on", async () => {
      const [pod] = await world.kube.list("pods", selector);
      const { containers } = pod?.spec as { containers: readonly { image: string }[] };
      const image = containers[0]?.image ?? "";
      const next = `${image.slice(0, image.lastIndexOf(":"))}:grid-next`;
      await renameImage(world, image, next);
      await lose("rolled", async () => {
        await world.kube.patch("odgmcollection", "accounts", { spec: { image: next } });
        await eventually("the other image everywhere", 180_000, async () => {
          const pods = await world.kube.list("pods", selector);
          const text = JSON.stringify(pods.map((one) => one.spec?.["containers"]));
          return pods.length === 3 && !text.includes(`"${image}"`) ? true : undefined;
        });
        await grid.whole(120_000, 3);
      });
    });
  });

  describe("a majority that is gone", () => {
    it("is refused by name, and comes back by itself", async () => {
      const gateways = await world.system.list("pods", "app.kubernetes.io/name=gateway");
      const stays = String(gateways[0]?.spec?.["nodeName"]);
      const gone = world.cluster.nodes.filter((node) => node !== stays);
      const ids = Array.from({ length: PARTITIONS }, (_, at) => idIn("major", at, PARTITIONS));
      await Promise.all(gone.map((node) => world.cluster.node(node).stop()));
      try {
        await eventually("a refusal by every partition", 60_000, async () => {
          const codes = await Promise.all(ids.map((id) => grid.put(id, stays)));
          return codes.every((code) => code === "503 NO_LEADER") ? true : undefined;
        });
        const { acknowledged } = traffic;
        await delay(3_000);
        expect(traffic.acknowledged).toBe(acknowledged);
        say(`no majority: ${traffic.takeCodes().join(", ")}`);
      } finally {
        await Promise.all(gone.map((node) => world.cluster.node(node).start()));
      }
      await traffic.everywhere();
      await grid.whole(120_000, 3);
    });
  });

  describe("in the end", () => {
    it("there is one history, and nothing acknowledged is missing", async () => {
      await traffic.stop();
      await traffic.check();
      say(traffic.summary());
      const late = losses.filter(({ ms }) => ms >= TARGET_MS);
      say(
        `from the last write before a loss to the first one after it: ` +
          losses.map(({ what, ms }) => `${what} ${ms} ms`).join("; ") +
          `; ${losses.length - late.length} of ${losses.length} below ${TARGET_MS} ms`,
      );
      expect(traffic.acknowledged).toBeGreaterThan(1_000);
    });
  });
});
