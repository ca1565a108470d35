// Workflows that leave the path of their records, and `oaas calls retry --same`, against `oaas dev`.
import { rm } from "node:fs/promises";
import { join } from "node:path";

import { afterAll, beforeAll, expect, it, jest } from "@jest/globals";

import type { CallSummary } from "#api/workload/oaas/calls/call-inspection.ts";
import { GatewayClient } from "#cli/calls/gateway.ts";
import { listCalls } from "#cli/calls/stored-calls.ts";
import { freePort } from "#test/support/free-ports.ts";
import { OaasDev } from "#test/support/oaas-dev.ts";
import { waitUntil } from "#test/support/wait.ts";

import { link, makeFolder, ROOT, runProgram, writeFiles } from "./project-folder.ts";

jest.setTimeout(120_000);

const cls = "shop.Flow";
let folder: string;
let dev: OaasDev;
let gateway: GatewayClient;

const source = (sums: string): string => `import { method, OaaSObject, remote, sleep } from "oaas";
export default class Flow extends OaaSObject {
  sums: number[] = [];
  @method() add(sum: number) { this.sums.push(sum); }
  @method({ readonly: true }) read() { return this.sums; }
  @method({ workflow: true }) async diverge() {
    let isFirst = false;
    await this.step("mark", () => { isFirst = true; });
    const self = remote<Flow>(this.ref);
    if (!isFirst) await self.add(1);
    else await (this.ref.id === "call" ? self.add(2) : sleep("first", { after: 300 }));
    await sleep("second", { after: this.ref.id === "call" ? 300 : 864e5 });
  }
  @method({ workflow: true }) async pay() {
    for (const sum of [${sums}]) await remote<Flow>(this.ref).add(sum);
    await sleep("eve", { after: 864e5 });
  }
}
`;

function run(line: string) {
  const args = [...line.split(" "), "--gateway", gateway.url];
  return runProgram("bin/oaas.mjs", args, { cwd: folder });
}

async function start(id: string, method: string): Promise<void> {
  const path = `/api/class/${cls}/objects/${id}/invokes/${method}/async/first`;
  await gateway.ask({ method: "PUT", path, isRepeatable: true });
}

/** Waits until the call of this object passes the test, and returns what `show` prints. */
async function shownWhen(id: string, test: (call: CallSummary) => boolean): Promise<string> {
  const find = async () => (await listCalls(gateway, { cls, id }, { limit: 1 })).calls.find(test);
  const call = await waitUntil(find, { what: `the call of ${id}`, deadlineMs: 9_000 });
  return (await run(`calls show ${cls}/${id} ${call.id}`)).stdout;
}

beforeAll(async () => {
  folder = await makeFolder();
  await link(folder, ".bin/oaas", join(ROOT, "bin/oaas.mjs"));
  await writeFiles(folder, { "package.json": '{"name":"shop"}', "flow.ts": source("10, 20") });
  const port = await freePort();
  dev = new OaasDev(folder, port);
  gateway = new GatewayClient(`http://127.0.0.1:${port}`, undefined);
  await dev.prints("call a method");
});

afterAll(async () => {
  await dev.stop();
  await rm(folder, { recursive: true });
});

it("shows a workflow on another path within seconds, with its line", async () => {
  await start("call", "diverge");
  const shown = await shownWhen("call", ({ state }) => state === "failing");
  expect(shown).toMatch(
    /failing \(parked\).*another path on unchanged code, to add#1 at flow\.ts:10/s,
  );
});

it("shows and logs a skipped sleep", async () => {
  await start("sleep", "diverge");
  expect(await shownWhen("sleep", ({ wait }) => wait?.name === "second")).toContain(
    "first (skipped)",
  );
  await dev.prints('diverge skips "first"');
});

it("prints the command that decides for many calls", async () => {
  const ids = ["anna", "ben"];
  const isAsleep = ({ state, due_at, wait }: CallSummary): boolean =>
    state === "waiting" && due_at === wait?.deadline;
  for (const id of ids) await start(id, "pay").then(() => shownWhen(id, isAsleep));
  await writeFiles(folder, { "flow.ts": source("25") });
  await dev.prints("a waiting workflow does not fit the code");
  await run(`calls retry ${cls} --method pay --state waiting --accept-code`);
  const shown: string[] = [];
  for (const id of ids) shown.push(await shownWhen(id, ({ state }) => state === "failing"));
  const retry = `calls retry ${cls} --method pay --error CODE_CHANGED`;
  expect(shown[0]).toContain(`oaas ${retry} --same add#1=add#1, or instead --same add#1=add#2`);
  expect(shown[0]).toContain("the arguments of these tasks are 10, 20, 25");
  expect((await run(`${retry} --same add#1`)).stderr).toContain('"same NEW=OLD"');
  const { stdout } = await run(`${retry} --same add#1=add#2 --state failing,running --dry-run`);
  expect(stdout).toMatch(/2 calls of pay: gives add#1 at flow.ts:15 the result of recorded add#2/);
  // The command misses a parked call during its periodic attempt.
  const isDecided = async (): Promise<boolean> => {
    await run(`${retry} --same add#1=add#2`);
    const { calls } = await listCalls(gateway, { cls }, { limit: 10 });
    return calls.filter((call) => call.function === "pay").every(isAsleep);
  };
  await waitUntil(isDecided, {
    what: "both to sleep again",
    deadlineMs: 30_000,
    intervalMs: 1_500,
  });
  for (const id of ids) {
    expect(await shownWhen(id, isAsleep)).toMatch(/add on \S+ \(skipped\)/);
    const path = `/api/class/${cls}/objects/${id}/invokes/read`;
    expect(await gateway.ask({ method: "POST", path, isRepeatable: true })).toBe("[10,20]");
  }
});
