// Every mistake of table.ts is refused at apply or reported in status, and the next commit corrects
// it. The API server, the operator, the data pods and the runners are real; pods are processes.
import { afterAll, beforeAll, expect, it, jest } from "@jest/globals";

import { assert } from "#api/base/index.ts";
import { condition, type AnyObject, type Kube } from "#test/e2e/support/kube.ts";
import { waitUntil } from "#test/support/wait.ts";

import { ProcessBed } from "../sites/process-bed.ts";
import { DISKS, manifestOf, MISTAKES, type Other, type Parts } from "./table.ts";

/** A commit takes seconds. The polls are slow, because kubectl takes CPU time from the pods. */
const WAIT = { deadlineMs: 120_000, intervalMs: 1_000 };

jest.setTimeout(4 * WAIT.deadlineMs);

const bed = new ProcessBed("typos");
let kube: Kube;

/** The volumes can be asked to grow, but no driver does it, as on a full disk. */
const CLUSTER: readonly object[] = [
  { apiVersion: "oaas.io/v1alpha1", kind: "Environment", metadata: { name: "default" }, spec: {} },
  {
    apiVersion: "storage.k8s.io/v1",
    kind: "StorageClass",
    metadata: { name: DISKS },
    provisioner: "kubernetes.io/no-provisioner",
    allowVolumeExpansion: true,
  },
];

beforeAll(async () => {
  const [site] = await bed.open(["one"]);
  assert(site !== undefined, "the bed has no site");
  ({ kube } = site);
  for (const object of CLUSTER) await kube.apply(JSON.stringify(object));
});

afterAll(() => bed.close());

it("at least two thirds of at least 35 mistakes are refused at apply", () => {
  const refused = MISTAKES.filter(({ at }) => at === "apply");
  expect(MISTAKES.length).toBeGreaterThanOrEqual(35);
  expect(refused.length / MISTAKES.length).toBeGreaterThanOrEqual(2 / 3);
});

it.concurrent.each(MISTAKES.map((row, index) => ({ ...row, id: `row-${index}` })))(
  "$name: $at",
  async ({ id, at, says, wrong, right = {}, isEdit }) => {
    const kind = "kind" in right ? right.kind : "OPackage";
    const commit = async (given: Parts | Other, check: (live: AnyObject) => void) => {
      await kube.apply(JSON.stringify(manifestOf(id, given)));
      const hasPassed = async (): Promise<boolean> => {
        const live = await kube.get(kind, id);
        assert(live !== undefined, `${id} is gone`);
        expect(live.status?.["observedGeneration"]).toBe(live.metadata.generation);
        check(live);
        return true;
      };
      await waitUntil(hasPassed, { what: `the status of ${kind} ${id}`, ...WAIT });
    };
    const isWell = (live: AnyObject): void => {
      expect(condition(live, "Ready")).toMatchObject({ status: "True" });
      expect(JSON.stringify(live.status?.["conditions"])).not.toMatch(says);
      expect(condition(live, "SpecWarning")).toBeUndefined();
    };
    try {
      if (isEdit === true) await commit(right, isWell);
      const refusal = await dryRun(manifestOf(id, wrong));
      expect(refusal).toMatch(at === "apply" ? says : /^$/);
      if (at !== "apply") {
        await commit(wrong, (live) => expect(condition(live, at)?.message).toMatch(says));
      }
      await commit(right, isWell);
    } finally {
      await kube.run("delete", kind, id, "--ignore-not-found", "--wait=false");
    }
  },
);

/** The error of the check that precedes a merge; empty if the manifest passes. */
async function dryRun(manifest: object): Promise<string> {
  const args = ["apply", "--server-side", "--dry-run=server", "-n", kube.namespace, "-f", "-"];
  const options = { check: false, input: JSON.stringify(manifest) };
  return (await kube.cluster.kubectl(args, options)).stderr;
}
