// Upgrades the members of one partition to this release one by one, and rolls them back. Each must
// read the data of the others and of its own disk, and no acknowledged write may be missing.
import { join } from "node:path";

import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { CALL_FORMAT, SECOND_CALL_FORMAT } from "#api/workload/oaas/calls/call-format.ts";
import { isNotDone } from "#api/workload/reasons.ts";
import { sourcesAt } from "#test/support/release-at.ts";
import { RELEASES } from "#test/support/releases.ts";
import { waitUntil } from "#test/support/wait.ts";
import { GrpcFailure } from "#workloads/platform/index.ts";

import { DataClient } from "../support/data-client.ts";
import { COLLECTION, Grid } from "../support/members.ts";
import { clearAll, ODGM_MAIN } from "../support/odgm-process.ts";

const MEMBERS = [0, 1, 2];
let former: string;
/** The program that newly started members run. */
let main: string;
let grid: Grid;
const written: string[] = [];

const at = (ordinal: number): DataClient =>
  new DataClient(grid.pod(ordinal).odgm.at("grpc"), COLLECTION);

/** Writes one more object through each member, and retries while there is no leader. */
async function write(): Promise<void> {
  for (const ordinal of MEMBERS) {
    const id = `note-${written.length}`;
    const isWritten = async (): Promise<boolean> => {
      try {
        await at(ordinal).set(id, { text: id });
        return true;
      } catch (cause) {
        if (cause instanceof GrpcFailure && isNotDone(cause.code)) return false;
        throw cause;
      }
    };
    await waitUntil(isWritten, { what: `${id} through member ${ordinal}`, deadlineMs: 30_000 });
    written.push(id);
  }
}

async function replaceEach(release: string): Promise<void> {
  main = release;
  for (const ordinal of MEMBERS) {
    const { ports } = grid.pod(ordinal).odgm;
    await grid.kill(ordinal);
    await grid.start(ordinal, [
      ...["--listen", `127.0.0.1:${ports.grpc}`],
      ...["--link-listen", `127.0.0.1:${ports.link}`],
      ...["--admin-listen", `127.0.0.1:${ports.admin}`],
    ]);
    await write();
  }
}

// A rollback needs a call format that the former release knows. 0 is the deferred one.
describe.each([
  ...RELEASES.map((commit) => [commit, 0] as const),
  ["7ae96462", SECOND_CALL_FORMAT] as const,
  ["e8df070d", CALL_FORMAT] as const,
])("members that began on %s with callFormat %d", (commit, callFormat) => {
  beforeAll(async () => {
    former = join(await sourcesAt(commit), "workloads", "odgm", "main.ts");
    main = former;
    written.length = 0;
    grid = await Grid.make({
      get main() {
        return main;
      },
    });
    for (const ordinal of MEMBERS) await grid.start(ordinal);
    const incarnations = await grid.format();
    const { members } = grid.spec(1);
    const content = {
      members: members.map((member) => {
        return { ...member, incarnation: incarnations[member.ordinal] ?? "" };
      }),
      shardType: "Raft",
      callFormat,
      resolvedClassJson: JSON.stringify({ consistency: "Strong" }),
      partitions: [
        {
          partition: 0,
          members: members.map(({ id }) => id),
          founded: 1n,
          founders: [...incarnations],
        },
      ],
    };
    await grid.rollOut(0n, grid.spec(1, content));
    await write();
  });

  afterAll(async () => {
    grid?.close();
    await clearAll();
  });

  it.each([
    ["this release", () => ODGM_MAIN],
    ["the former one again", () => former],
  ])("serves everything on %s", async (_name, release) => {
    await replaceEach(release());
    for (const id of written) expect(await at(0).get(id)).toMatchObject({ text: id });
  });
});
