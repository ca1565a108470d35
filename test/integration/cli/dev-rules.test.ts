// `oaas dev` enforces the rules file of a project, follows its changes, and gives each call the
// caller that it would have in a cluster.
import { execFile } from "node:child_process";
import { mkdir, mkdtemp, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";

import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { PRINCIPAL_HEADER } from "#api/workload/oaas/access/principal.ts";
import { devTokenOf } from "#cli/dev/dev-token.ts";
import { RULES_FILE } from "#cli/rules/file.ts";
import { createKey } from "#cli/rules/key.ts";
import { freePort } from "#test/support/free-ports.ts";
import { OaasDev, SHELL_ENV } from "#test/support/oaas-dev.ts";
import { waitUntil } from "#test/support/wait.ts";
import { connect, start, stream, type Remote } from "#workloads/sdk/client/index.ts";

const OAAS = join(import.meta.dirname, "../../../bin/oaas.mjs");
const IN_FORCE = "the rules are in force";
const ACCOUNT = '"kubernetes:system:serviceaccount:default:default"';

const source = (
  name: string,
): string => `import { emit, method, OaaSObject, presence, sleep, Table } from "oaas";
export default class ${name} extends OaaSObject {
  seen = "";
  rows = new Table<string>();
  @method({ readonly: true }) read() { return this.seen; }
  @method({ readonly: true }) history() { return this.rows.feed(); }
  @method({ readonly: true }) enter() { return presence({ user: "one" }); }
  @method() who() { return this.caller?.id ?? "nobody"; }
  @method({ stateless: true }) whoAlone() { return this.caller?.id ?? "nobody"; }
  @method() fail() { throw new Error("the provider is down"); }
  @method() refund() { return this.caller?.claims; }
  @method() note() { this.seen = this.caller?.id ?? "nobody"; }
  @method() async ask() { return await this.object("bank.Ledger/0/main").invoke("who"); }
  @method() async tell() { await this.object("bank.Ledger/0/told").send("note"); }
  @method({ workflow: true }) lend() { return sleep("term", { after: 864e5 }); }
  @method({ workflow: true, interruptible: true }) save() { return this.lend().catch((error) => error.name); }
  @method({ workflow: true, interruptible: true }) advise() {
    return this.step("talk", (_key, { signal }) => new Promise((_, reject) => {
      signal.addEventListener("abort", () => reject(signal.reason));
      emit("well");
    })).catch((error) => error.name);
  }
  @method() arm() { this.setAlarm("note", { after: 1 }); }
}
`;

const RULES = `origins: ["https://bank.example"]
classes:
  - name: Account
    allow:
      call: caller.subject == object.id
      read: caller.namespace == object.namespace
    functions:
      - { name: refund, allow: caller.claims.level >= 2 }
      - { name: save, allow: true }
      - { name: fail, allow: true }
      - { name: whoAlone, allow: true }
`;

let folder: string;
let port: number;
let dev: OaasDev;

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "dev-rules-"));
  await mkdir(join(folder, "node_modules", ".bin"), { recursive: true });
  await symlink(OAAS, join(folder, "node_modules", ".bin", "oaas"));
  await writeFile(join(folder, "package.json"), JSON.stringify({ name: "bank" }));
  await writeFile(join(folder, "account.ts"), source("Account"));
  await writeFile(join(folder, "ledger.ts"), source("Ledger"));
  await writeFile(join(folder, RULES_FILE), RULES);
  port = await freePort();
  dev = new OaasDev(folder, port);
  await dev.prints("no entry for class Ledger");
}, 120_000);

afterAll(async () => {
  await dev.stop();
  await rm(folder, { recursive: true });
});

function request(path: string, init: RequestInit = {}): Promise<Response> {
  return fetch(`http://127.0.0.1:${port}/api/class/bank.${path}`, init);
}

/** The answer of a method, or the status of a refusal. */
async function call(object: string, method: string, token?: string): Promise<string | number> {
  const headers = token === undefined ? {} : { authorization: `Bearer ${token}` };
  const path = `${object.replace("/", "/objects/")}/invokes/${method}`;
  const answer = await request(path, { method: "POST", headers });
  const text = await answer.text();
  return answer.ok ? text : answer.status;
}

/** The caller that `note` has stored in an object. */
function noted(object: string): Promise<unknown> {
  const read = async (): Promise<unknown> => {
    const headers = { accept: "application/json" };
    const answer = await request(object.replace("/", "/objects/"), { headers });
    const { entries } = (await answer.json()) as { entries?: { seen?: { data: string } } };
    const seen: unknown = entries?.seen && JSON.parse(atob(entries.seen.data));
    return seen === "" ? undefined : seen;
  };
  return waitUntil(read, { what: `a note in ${object}`, deadlineMs: 30_000 });
}

async function saveRules(text: string, printed: string): Promise<void> {
  await writeFile(join(folder, RULES_FILE), text);
  await dev.prints(printed);
}

const ALICE = devTokenOf("login:alice", []);
const ANONYMOUS = devTokenOf("anonymous", []);

it("shows the error of a method to the developer, and hides it from a chosen caller", async () => {
  const errorFor = async (headers: Record<string, string>): Promise<string> =>
    await (await request("Account/objects/anna/invokes/fail", { method: "POST", headers })).text();
  expect(await errorFor({})).toContain("the provider is down");
  const authorization = `Bearer ${devTokenOf("login:anna", [])}`;
  expect(await errorFor({ authorization })).toContain("the gateway's log has the details");
});

function accountAs(token: string): Remote<Record<"lend" | "save" | "advise", () => string>> {
  return connect({ url: `http://127.0.0.1:${port}`, token }).object("bank.Account", "alice");
}

async function interrupt(path: string, token: string): Promise<number> {
  const init = { method: "POST", headers: { authorization: `Bearer ${token}` } };
  return (await request(`Account/objects/alice/${path}/interrupt`, init)).status;
}

it.each([
  ["a user", ALICE, ANONYMOUS],
  ["an anonymous caller", ANONYMOUS, ALICE],
])("%s interrupts its own workflow, which no other caller can", async (_who, own, other) => {
  const saving = await start(accountAs(own)).save();
  for (const token of [other, devTokenOf("login:bob", [])])
    expect(await interrupt(`results/save/async/${saving.id}`, token)).toBe(404);
  expect(await interrupt("results/save/async/another-key", own)).toBe(404);
  await saving.interrupt();
  expect(await saving.result()).toBe("Interrupted");
  await expect(saving.interrupt()).resolves.toBeUndefined();
});

it("a caller cannot interrupt a workflow that does not allow it, by any route", async () => {
  const loan = await start(accountAs(ALICE)).lend();
  await expect(loan.interrupt()).rejects.toMatchObject({ status: 409, code: "NOT_INTERRUPTIBLE" });
  expect(await interrupt(`results/save/async/${loan.id}`, ALICE)).toBe(404);
  expect(await interrupt("calls/any", ALICE)).toBe(403);
});

it("a caller stops the step whose stream it reads", async () => {
  const advice = stream(accountAs(ALICE)).advise(undefined, { onReset: () => undefined });
  for await (const word of advice) if (word === "well") await advice.interrupt();
  expect(await advice.result()).toBe("Interrupted");
});

it("a call without a token counts as the default service account", async () => {
  expect(await call("Ledger/main", "who")).toBe(ACCOUNT);
  expect(await call("Account/alice", "who")).toBe(403);
  expect((await request("Account/objects/alice", { method: "DELETE" })).status).toBe(403);
});

it("the rules decide on the caller of --as", async () => {
  expect(await call("Account/alice", "who", ALICE)).toBe('"login:alice"');
  expect(await call("Account/bob", "who", ALICE)).toBe(403);
  expect(await call("Ledger/main", "who", ALICE)).toBe(403);
  expect(await call("Account/alice", "who", ANONYMOUS)).toBe(401);
  expect(await call("Account", "whoAlone", ANONYMOUS)).toBe('"nobody"');
  expect(await call("Account", "whoAlone", ALICE)).toBe('"login:alice"');
  expect(await call("Account/alice", "refund", ALICE)).toBe(403);
  const stranger = devTokenOf("kubernetes:system:serviceaccount:other:default", []);
  expect(await call("Ledger/main", "who", stranger)).toBe(403);
});

it("the command sends the caller and its claims", async () => {
  const line = "invoke Account/bob refund --as login:eve --claim level=2 --claim team=desk";
  const options = { cwd: folder, env: SHELL_ENV };
  const { stdout } = await promisify(execFile)(
    process.execPath,
    [OAAS, ...line.split(" ")],
    options,
  );
  expect(JSON.parse(stdout)).toEqual({ level: 2, team: "desk" });
}, 120_000);

it("a token or class credential that cannot be verified is refused", async () => {
  expect(await call("Ledger/main", "who", "a.b.c")).toBe(401);
  const headers = { "x-oprc-caller": "bank.Ledger/guess", [PRINCIPAL_HEADER]: "null" };
  const answer = await request("Ledger/objects/main/invokes/who", { method: "POST", headers });
  expect(answer.status).toBe(401);
});

it.each([
  ["1", "the token has expired"],
  ["soon", "must be a number of seconds"],
  ["null", "must be a number of seconds"],
])("a token with exp=%s is refused: %s", async (exp, message) => {
  const headers = { authorization: `Bearer ${devTokenOf("login:alice", [`exp=${exp}`])}` };
  const answer = await request("Account/objects/alice/invokes/who", { method: "POST", headers });
  expect([answer.status, await answer.text()]).toEqual([401, expect.stringContaining(message)]);
});

it("open channels end with 401 when their token expires", async () => {
  const token = devTokenOf("login:eve", [`exp=${Date.now() / 1000 + 5}`]);
  const follow = async (route: string): Promise<unknown> => {
    const answer = await request(`Account/objects/eve/${route}`, {
      method: "POST",
      headers: { authorization: `Bearer ${token}` },
      body: JSON.stringify({ session: "a".repeat(16) }),
      signal: AbortSignal.timeout(40_000),
    });
    return [answer.status, (await answer.text()).trim().split("\n").at(-1)];
  };
  const routes = ["watches/read", "feeds/history", "presence/enter", "streams/advise"];
  const ended = [200, expect.stringMatching(/"status":401.*the token has expired/)];
  expect(await Promise.all(routes.map(follow))).toEqual(routes.map(() => ended));
}, 60_000);

it("nested calls and sends keep the caller, and an alarm runs as the class", async () => {
  expect(await call("Account/alice", "ask", ALICE)).toBe('"login:alice"');
  await call("Account/alice", "tell", ALICE);
  expect(await noted("Ledger/told")).toBe("login:alice");
  await call("Account/alice", "arm", ALICE);
  expect(await noted("Account/alice")).toBe("class:default/bank.Account");
}, 120_000);

it("allows the origins of the file", async () => {
  const preflight = async (origin: string): Promise<number> => {
    const headers = { origin, "access-control-request-method": "POST" };
    return (await request("Account/objects/a/invokes/who", { method: "OPTIONS", headers })).status;
  };
  expect(await preflight("https://bank.example")).toBe(204);
  expect(await preflight("https://other.example")).toBe(403);
});

it("accepts a new API key at once, and applies a new rate limit", async () => {
  const { key } = await createKey(folder, "billing");
  await dev.prints(IN_FORCE);
  expect(await call("Account/billing", "who", key)).toBe('"key:billing"');
  await saveRules(`${RULES}rateLimit: { perSecond: 1 }`, IN_FORCE);
  expect(await call("Account/billing", "who", key)).toBe(401);
  const burst = Array.from({ length: 20 }, () => call("Account/alice", "who", ALICE));
  expect(new Set(await Promise.all(burst))).toEqual(new Set(['"login:alice"', 429]));
}, 120_000);

it("opens without the file, and refuses every call while the file is invalid", async () => {
  await rm(join(folder, RULES_FILE));
  await dev.prints("the classes are open");
  expect(await call("Account/bob", "ask", ALICE)).toBe('"nobody"');
  await saveRules(RULES.replace("caller.subject", "caller.subjekt"), "classes[0].allow.call");
  expect(await call("Ledger/main", "who")).toBe(403);
  await dev.stop();
  dev = new OaasDev(folder, port);
  await dev.prints("all calls are refused");
  await dev.prints("call a method");
  expect(await call("Ledger/main", "who")).toBe(403);
  await saveRules(RULES, IN_FORCE);
  expect(await call("Ledger/main", "who")).toBe(ACCOUNT);
}, 120_000);

it("refuses every call, and says why, while a rule names no method", async () => {
  await saveRules(RULES.replace("whoAlone", "whoalone"), "did you mean whoAlone?");
  const answer = await request("Ledger/objects/main/invokes/who", { method: "POST" });
  expect([answer.status, await answer.text()]).toEqual([
    403,
    expect.stringContaining(`${RULES_FILE} is invalid`),
  ]);
  await saveRules(RULES, IN_FORCE);
}, 120_000);

it("refuses every call while an entry names no class, until its file is written", async () => {
  await saveRules(`${RULES}  - { name: Note, allow: { call: true } }`, "has no class Note");
  expect(await call("Ledger/main", "who")).toBe(403);
  await writeFile(join(folder, "note.ts"), `${source("Note")} }`);
  await dev.prints(IN_FORCE);
  expect(await call("Ledger/main", "who")).toBe(ACCOUNT);
  await writeFile(join(folder, "note.ts"), source("Notes"));
  await dev.prints("did you mean Notes?");
  expect(await call("Notes/a", "who")).toBe(403);
  await writeFile(join(folder, "note.ts"), source("Note"));
  await dev.prints("bank.Note is live");
  expect(await call("Note/a", "who", ALICE)).toBe('"login:alice"');
}, 120_000);
