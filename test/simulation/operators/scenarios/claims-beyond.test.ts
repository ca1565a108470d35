// A user briefly scales a StatefulSet up, and the claims of the extra pods outlive the collection
// and its identity record. The next collection of that name has fewer nodes than claims. It must
// not wait for ever for reports from stores that no pod will open.
import { describe, expect, it } from "@jest/globals";

import { keyOf, KINDS } from "#controllers/runtime/index.ts";
import { simulate } from "#controllers/runtime/testing/index.ts";

import { oaasSimulation } from "../oaas.ts";
import { all } from "../world/look.ts";

describe("claims without a record beyond the nodes of their collection", () => {
  it("are asked, too, and begin anew once a person has accepted that", async () => {
    const { violations, trace } = await simulate(
      oaasSimulation({
        seed: 1,
        packages: ["p0"],
        async script({ sim: { server, clock }, users }) {
          users.put("p0", { policy: "Retain" });
          await clock.advance(30_000);
          server.holdWatches(KINDS.StatefulSet);
          for (const set of all(server, KINDS.StatefulSet)) {
            server.userPatch(KINDS.StatefulSet, keyOf(set), { spec: { replicas: 4 } });
          }
          await clock.advance(2_000);
          server.releaseWatches();
          await clock.advance(30_000);
          expect(all(server, KINDS.PersistentVolumeClaim)).toHaveLength(4);
          expect(all(server, KINDS.Pod)).toHaveLength(1);
          users.remove("p0");
          await clock.advance(5_000);
          const [first] = all(server, KINDS.PersistentVolumeClaim);
          if (first !== undefined) server.userDelete(KINDS.PersistentVolumeClaim, keyOf(first));
          for (const record of all(server, KINDS.ConfigMap)) {
            server.userDelete(KINDS.ConfigMap, keyOf(record));
          }
          users.put("p0", { policy: "Retain" });
          await clock.advance(10_000);
        },
      }),
    );
    expect(violations).toEqual([]);
    expect(trace.join("\n")).toContain("oaas.io/adopt-identity=empty");
  });
});
