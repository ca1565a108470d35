// Released images refuse the generation and the store of a grid, rather than misread them.
import { join } from "node:path";

import { afterEach, expect, it } from "@jest/globals";

import { StoreState } from "#api/gen/oaas-admin_pb.ts";
import { sourcesAt } from "#test/support/release-at.ts";
import { EARLY_RELEASES } from "#test/support/releases.ts";

import { failureOf } from "../support/data-client.ts";
import { Grid, options } from "../support/members.ts";
import { clearAll, ODGM_MAIN } from "../support/odgm-process.ts";

afterEach(clearAll);

it.each(EARLY_RELEASES)(
  "a member of %s refuses a grid",
  async (commit) => {
    const former = join(await sourcesAt(commit), "workloads", "odgm", "main.ts");
    const program = { main: former, env: { ODGM_GRID_OF: "shop" } };
    const grid = await Grid.make(program);
    const restart = async (main: string): Promise<void> => {
      await grid.kill(0);
      program.main = main;
      await grid.start(0);
    };
    try {
      await grid.start(0);
      const [incarnation = ""] = await grid.format();
      const members = grid.spec(1).members.map((member) => ({ ...member, incarnation }));
      const classes = [{ spec: grid.spec(1, { collection: "shop.A", generation: 1n, members }) }];
      const content = { members, partitions: [], slots: [], grid: { classes, nextPosition: 1 } };
      const wanted = grid.spec(1, content);
      expect((await grid.pod(0).admin.getStatus({}, options)).isGrid).toBe(false);
      expect((await failureOf(grid.rollOut(0n, wanted))).code).toBe("INVALID_SPEC");

      await restart(ODGM_MAIN);
      await grid.rollOut(0n, wanted);
      await restart(former);
      expect((await grid.pod(0).admin.getStatus({}, options)).storeState).toBe(StoreState.REFUSED);
    } finally {
      grid.close();
    }
  },
  60_000,
);
