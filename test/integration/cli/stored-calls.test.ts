// `oaas calls` against `oaas dev`: failing calls are found, fixed, retried and cancelled.
import { rm } from "node:fs/promises";
import { join } from "node:path";

import { afterAll, beforeAll, expect, it, jest } from "@jest/globals";

import type { CallPage, CallSummary } from "#api/workload/oaas/calls/call-inspection.ts";
import { GatewayClient } from "#cli/calls/gateway.ts";
import { getObject } from "#cli/calls/objects.ts";
import { changeCall, listCalls } from "#cli/calls/stored-calls.ts";
import { freePort } from "#test/support/free-ports.ts";
import { OaasDev } from "#test/support/oaas-dev.ts";
import { waitUntil } from "#test/support/wait.ts";

import { link, makeFolder, ROOT, runProgram, writeFiles } from "./project-folder.ts";

jest.setTimeout(120_000);

const source = (
  version: "broken" | "fixed",
): string => `import { method, OaaSObject, sleep } from "oaas";
const check = () => { if (${version === "broken"}) throw new Error("\\x1b[2Jprovider down"); };
export default class Account extends OaaSObject {
  note = "";
  @method({ readonly: true }) version() { return "${version}"; }
  @method({ durable: true }) async pay() {
    const receipt = await this.step("charge", () => "charged by ${version}");
    check();
    this.note = receipt;
  }
  @method({ workflow: true }) async nap() {
    for (const name of ["one", "two"]) await sleep(name, { after: 50 });
    check();
  }
  @method() async tell() { await this.object("bank.Account/0/mail").send("thank", "thanks"); }
  @method() thank(text: string) { check(); this.note = text; }
  @method() arm() { for (const name of ["ring", "tell"]) this.setAlarm(name, { after: 864e5 }); }
  @method() ring() { this.note = "rung"; }
}
`;
/** The notes are so long that about 80 dead letters fill a partition. */
const BOOK = `import { method, OaaSObject } from "oaas";
export default class Book extends OaaSObject {
  isOpen = false;
  lines: number[] = [];
  @method() open() { this.isOpen = true; }
  @method() async post(line: number) {
    await this.object("bank.Book/0/b" + (line % 4)).send("add", { line, note: "x".repeat(2e5) });
  }
  @method() add({ line }: { line: number }) {
    if (line === 6) throw new Error("unreadable");
    if (!this.isOpen) throw new Error("closed for line " + line);
    this.lines.push(line);
  }
}
`;
const cls = "bank.Account";
const eventually = (what: string) => ({ what, deadlineMs: 50_000, intervalMs: 20 });

let folder: string;
let port: number;
let dev: OaasDev;
let gateway: GatewayClient;

beforeAll(async () => {
  folder = await makeFolder();
  await link(folder, ".bin/oaas", join(ROOT, "bin/oaas.mjs"));
  await writeFiles(folder, { "package.json": '{"name":"bank"}', "account.ts": source("broken") });
  await writeFiles(folder, { "book.ts": BOOK });
  port = await freePort();
  dev = new OaasDev(folder, port);
  gateway = new GatewayClient(`http://127.0.0.1:${port}`, undefined);
  await dev.prints("call a method");
});

afterAll(async () => {
  await dev.stop();
  await rm(folder, { recursive: true });
});

function run(line: string) {
  const env = { KUBECONFIG: join(folder, "no-cluster") };
  return runProgram("bin/oaas.mjs", ["calls", ...line.split(" ")], { cwd: folder, env });
}

async function calls(line: string): Promise<string> {
  const { code, stdout, stderr } = await run(line);
  if (code !== 0) throw new Error(`oaas calls ${line}: ${stderr}`);
  return stdout;
}

async function callsOf(id: string): Promise<readonly CallSummary[]> {
  return (await listCalls(gateway, { cls, id }, { limit: 10 })).calls;
}

/** Retries an object's call until it is dead, or its backoff outlasts the test. */
function stalledCall(id: string): Promise<CallSummary> {
  return waitUntil(
    async () => {
      const [call] = await callsOf(id);
      if (call?.state !== "failing") return call?.state === "dead" ? call : undefined;
      if (Date.parse(call.due_at ?? "") > Date.now() + 120_000) return call;
      await changeCall(gateway, { cls, id }, call.id, "retry");
      return undefined;
    },
    eventually(`a long backoff of ${id}`),
  );
}

async function callsEnd(id: string): Promise<void> {
  await waitUntil(async () => (await callsOf(id)).length === 0, eventually(`the end at ${id}`));
}

it.each([
  ["pay", "failing"],
  ["nap", "failing"],
  ["tell", "dead"],
])("the log has the id and the attempts of the listing: %s, %s", async (method, state) => {
  const id = `logged-${method}`;
  const path = `/api/class/${cls}/objects/${id}/invokes/${method}/async/first`;
  await gateway.ask({ method: "PUT", path, isRepeatable: true });
  const call = await stalledCall(id);
  const line = new RegExp(`object=${id} .*id=(\\S+) attempt=(\\d+)`, "g");
  const logged = () => [...dev.output.matchAll(line)].at(-1)?.slice(1) ?? [];
  await waitUntil(() => Number(logged()[1]) >= call.attempts, eventually("the line of the log"));
  expect([state, ...logged()]).toEqual([call.state, call.id, String(call.attempts)]);
  for (const command of ["show", "cancel"]) await calls(`${command} Account/${id} ${logged()[0]}`);
  for (const letter of await callsOf(id)) await calls(`cancel Account/${id} ${letter.id}`);
});

it("finds a failing durable call and send, and retries them with the fixed code", async () => {
  const path = `/api/class/${cls}/objects/anna/invokes/pay/async/first`;
  await gateway.ask({ method: "PUT", path, body: '{"cents":5}', isRepeatable: true });
  await gateway.invoke({ cls, id: "ben" }, "tell", "");
  const [pay, send] = await Promise.all([stalledCall("anna"), stalledCall("ben")]);

  const table = await calls("list Account --state failing,dead");
  expect(table).toMatch(
    new RegExp(`^anna +durable +pay +failing .*provider down +${pay.id}$`, "m"),
  );
  expect(table).toMatch(new RegExp(`^ben +send +thank +dead .*provider down +${send.id}$`, "m"));
  const shown = await calls(`show Account/anna ${pay.id}`);
  expect(shown).toMatch(/^Argument: +\{"cents":5\}$/m);
  expect(shown).toMatch(/^Steps: +charge .*charged by broken/m);
  expect(table + shown).not.toContain("\u001b");

  await writeFiles(folder, { "account.ts": source("fixed") });
  const isFixed = async () => (await gateway.invoke({ cls, id: "x" }, "version", "")) === '"fixed"';
  await waitUntil(isFixed, eventually("the fixed code"));
  expect(await calls(`retry Account/anna ${pay.id}`)).toBe(`retrying ${pay.id}\n`);
  await calls(`retry Account/ben ${send.id}`);
  await Promise.all(["anna", "ben"].map(callsEnd));
  expect(await getObject(gateway, { cls, id: "anna" })).toEqual({ note: "charged by broken" });
  expect(await getObject(gateway, { cls, id: "mail" })).toEqual({ note: "thanks" });
});

it("pages through alarms, cancels one and runs the other early", async () => {
  await gateway.invoke({ cls, id: "<b>" }, "arm", "");
  const first = await run("list Account/<b> --kind alarm --limit 1 --json");
  const rest = await calls(
    `list Account/<b> --kind alarm --json ${/--cursor=\S+/.exec(first.stderr)?.[0]}`,
  );
  const alarms = [first.stdout, rest].flatMap((text) => (JSON.parse(text) as CallPage).calls);
  expect(alarms.map(({ state }) => state)).toEqual(["waiting", "waiting"]);
  const [ring, tell] = ["ring", "tell"].map((fn) => alarms.find((one) => one.function === fn)?.id);

  expect(await run(`cancel Account/<b> ${tell} ${tell}`)).toEqual({
    code: 1,
    stdout: `cancelled ${tell}\n`,
    stderr: expect.stringContaining("oaas calls list bank.Account"),
  });
  await calls(`retry Account/<b> ${ring}`);
  await callsEnd("<b>");
  expect(await getObject(gateway, { cls, id: "<b>" })).toEqual({ note: "rung" });
});

it("delivers more dead sends than there is room for, once and in order", async () => {
  const lines = Array.from({ length: 100 }, (_, line) => line);
  const book = { cls: "bank.Book" };
  const books = [0, 1, 2, 3].map((at) => ({ ...book, id: `b${at}` }));
  const stored = async () => (await listCalls(gateway, book, { limit: 200 })).calls;
  for (const line of lines) await gateway.invoke({ ...book, id: "clerk" }, "post", String(line));
  const count = await waitUntil(async () => {
    const dead = (await stored()).filter(({ state }) => state === "dead");
    const blocked = dead.filter(({ id }) => id.startsWith("s"));
    return blocked.length === books.length ? dead.length : undefined;
  }, eventually("a send without a letter in every queue"));

  expect((await calls("cancel Book --method add --since 1h --dry-run")).split("\n")).toEqual([
    expect.stringMatching(/^CALLS/),
    expect.stringMatching(`^${count - 1} +dead +add +SYSTEM_ERROR .*closed for line`),
    expect.stringMatching(/^1 +dead +add +SYSTEM_ERROR .*unreadable/),
    `would cancel ${count} calls`,
    "",
  ]);
  const some = await listCalls(gateway, book, { error: "line 1", limit: 3 });
  const cursor = some.next_cursor ?? "";
  const rest = await listCalls(gateway, book, { error: "line 1", limit: 99, cursor });
  expect([some.calls.length, rest.calls.length]).toEqual([3, 8]);

  for (const one of books) await gateway.invoke(one, "open", "");
  expect(await calls("retry Book --state dead")).toContain(`retried ${count} of ${count} calls\n`);
  await waitUntil(async () => (await stored()).length === 1, eventually("the deliveries"));
  expect(await Promise.all(books.map((one) => getObject(gateway, one)))).toMatchObject(
    books.map((_, at) => ({ lines: lines.filter((line) => line % 4 === at && line !== 6) })),
  );
  expect(await calls("cancel Book --error unreadable")).toContain("cancelled 1 of 1 call\n");
  expect(await stored()).toEqual([]);
});

it("runs no stored call after a restart until its class has loaded", async () => {
  const object = { cls, id: "early" };
  await gateway.invoke(object, "arm", "");
  await dev.stop();
  await writeFiles(folder, { "account.ts": `${source("fixed")}throw new Error("not yet");` });
  dev = new OaasDev(folder, port);
  await dev.prints("not yet");
  const url = `http://127.0.0.1:${port}/api/class/${cls}/objects/fired`;
  const target = { cls_id: cls, partition_id: 0, fn_id: "ring", object_id: "fired" };
  const event = { data_trigger: { k: { on_create: [target] } } };
  const body = JSON.stringify({ entries: {}, event });
  await fetch(url, { method: "PUT", headers: { "content-type": "application/json" }, body });
  await fetch(`${url}/entries/k`, { method: "PUT", body: "1" });
  const ring = async () => (await callsOf(object.id)).find((one) => one.function === "ring");
  await calls(`retry Account/early ${(await ring())?.id}`);
  expect(await ring()).toMatchObject({ state: "waiting", attempts: 0 });
  expect(await callsOf("fired")).toMatchObject([{ state: "waiting", attempts: 0 }]);

  await writeFiles(folder, { "account.ts": source("fixed") });
  await waitUntil(async () => (await ring()) === undefined, eventually("the alarm"));
  expect(await getObject(gateway, object)).toMatchObject({ note: "rung" });
  await waitUntil(async () => (await callsOf("fired")).length === 0, eventually("the trigger"));
  expect(await getObject(gateway, { cls, id: "fired" })).toMatchObject({ note: "rung" });
});

it.each([
  ["list Account --state failed", "Choose from running, waiting, failing, dead"],
  ["cancel Account", "no calls are named"],
  ["cancel Account --method pay --method ring", "only once"],
  ["retry Account --since 1h --until 2h", "--since is later than --until"],
  ["cancel Account --error=", "Give a text"],
  ["cancel Account/anna c0 --dry-run", "ids cannot be combined"],
  ["show Account/anna ..", '".." is not the id of a call'],
])("refuses %s", async (line, text) => {
  expect(await run(line)).toEqual({ code: 1, stdout: "", stderr: expect.stringContaining(text) });
});
