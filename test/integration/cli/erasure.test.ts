// Erasure against `oaas dev`: from a method and from the command line, with files and compaction.
import { createHmac } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { rm } from "node:fs/promises";
import { dirname, join } from "node:path";

import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { readBlocks } from "#hack/operator/guide.ts";
import { freePort } from "#test/support/free-ports.ts";
import { OaasDev } from "#test/support/oaas-dev.ts";
import { waitUntil } from "#test/support/wait.ts";
import type { Upload } from "#workloads/sdk/classes/index.ts";
import { connect } from "#workloads/sdk/client/index.ts";

import { link, makeFolder, ROOT, runProgram, writeFiles } from "./project-folder.ts";

const USER = `import { method, OaaSObject, remote, send, sleep } from "oaas";
export default class User extends OaaSObject {
  text = "";
  picture: string | null = null;
  @method() note(text: string) { return (this.text = text); }
  @method({ readonly: true }) read() { return this.text; }
  @method() async forget() {
    await this.object("site.User/0/audit").send("note", "one user has left");
    this.erase();
    return "bye";
  }
  @method() greet(id: string) {
    return this.object("site.User/0/" + id).invoke("note", "hi").catch((error) => error.code);
  }
  @method() insist(id: string) { return this.object("site.User/0/" + id).invoke("note", "hi"); }
  @method({ http: ["POST"], stateless: true }) async hook(request: Request) {
    await send(remote<User>("site.User", await request.text())).note("paid");
  }
  @method({ durable: true }) async hold(text: string) {
    await this.step("first", () => text);
    await this.object("site.User/0/audit").invoke("note", "held");
    throw new Error("the provider is down");
  }
  @method() async pay() {
    const audit = this.object("site.User/0/audit");
    await audit.invoke("note", "paid");
    while ((await audit.invoke("read")) === "paid");
  }
  @method({ workflow: true }) async child() {
    await this.object("site.User/0/audit").invoke("note", "asleep");
    await sleep("long", { after: 3_600_000 });
  }
  @method({ workflow: true }) async parent() {
    return await this.object("site.User/0/finn").invoke("child").catch(() => "refunded");
  }
  @method() async replacePicture() {
    const upload = await this.files.upload("picture", { size: 3 });
    await this.files.set("picture", upload.name);
    return { upload, url: await this.files.url("picture") };
  }
}
`;
const SETTINGS = `spec:
  durableCalls: Hold
  classes:
    - name: User
      keys: [{ name: picture, type: File }]
      files: { bucket: pictures, endpoint: "http://127.0.0.1:1", secretRef: { name: key } }
`;
/** The class of the guide to webhooks, with a fixed secret. */
const INVOICE = readBlocks(readFileSync(join(ROOT, "docs/guides/webhooks.md"), "utf8"))
  .find(({ info }) => info === "invoice.ts")
  ?.text.replaceAll("shop.", "site.")
  .replace("process.env.WEBHOOK_SECRET!", '"secret"');
const SECRET = "a-marked-secret";

type User = Record<"note" | "read" | "forget" | "greet" | "insist", (text?: string) => string> & {
  replacePicture(): { upload: Upload; url: string };
};

let folder: string;
let url: string;
let dev: OaasDev;

async function start(): Promise<void> {
  const port = await freePort();
  url = `http://127.0.0.1:${port}`;
  dev = new OaasDev(folder, port);
  await dev.prints("call a method");
}

beforeAll(async () => {
  folder = await makeFolder();
  await link(folder, ".bin/oaas", join(ROOT, "bin/oaas.mjs"));
  await writeFiles(folder, {
    "package.json": '{"name":"site"}',
    "user.ts": USER,
    "invoice.ts": INVOICE ?? "",
    "oaas.yaml": SETTINGS,
  });
  await start();
});

afterAll(async () => {
  await dev.stop();
  await rm(folder, { recursive: true });
});

const user = (id: string) => connect({ url }).object<User>("site.User", id);

function rest(method: string, path: string, body: string | null = null): Promise<Response> {
  const signal = AbortSignal.timeout(20_000);
  return fetch(`${url}/api/class/site.User/objects/${path}`, { method, body, signal });
}

function oaas(line: string) {
  const env = { KUBECONFIG: join(folder, "no-cluster") };
  return runProgram("bin/oaas.mjs", line.split(" "), { cwd: folder, env });
}

async function audited(text: string): Promise<void> {
  const isThere = async (): Promise<boolean> => (await user("audit").read()) === text;
  await waitUntil(isThere, { what: `the note "${text}"`, deadlineMs: 20_000 });
}

async function uploadFor(id: string): Promise<string> {
  const { upload, url } = await user(id).replacePicture();
  const { ok } = await fetch(upload.url, { method: "PUT", headers: upload.headers, body: "png" });
  expect(ok).toBe(true);
  return url;
}

it("a method erases its object with its results and files", async () => {
  const anna = user("anna");
  await anna.note(SECRET, { idempotencyKey: "first" });
  const pictures = [await uploadFor("anna"), await uploadFor("anna"), await uploadFor("ben")];
  expect(await anna.forget()).toBe("bye");
  await expect(anna.read()).rejects.toMatchObject({ status: 410, code: "ERASED" });
  await expect(anna.note(SECRET, { idempotencyKey: "first" })).rejects.toMatchObject({
    status: 410,
    code: "RESULT_ERASED",
  });
  expect(await user("ben").greet("anna")).toBe("ERASED");
  await expect(user("ben").insist("anna")).rejects.toMatchObject({ code: "SYSTEM_ERROR" });
  await audited("one user has left");
  expect(await oaas("object erase User/anna")).toMatchObject({ stdout: "erased User/anna\n" });
  const answers = await Promise.all(pictures.map((picture) => fetch(picture)));
  expect(answers.map(({ status }) => status)).toEqual([404, 404, 200]);
  expect((await rest("POST", "anna/files/picture", '{"size":3}')).status).toBe(410);
});

it("a call without an idempotency key erases too", async () => {
  await user("dora").note(SECRET);
  expect(await (await rest("POST", "dora/invokes/forget")).text()).toBe('"bye"');
  await expect(user("dora").read()).rejects.toMatchObject({ code: "ERASED" });
  expect(await oaas("object release User/dora")).toMatchObject({ stdout: "released User/dora\n" });
  expect(await user("dora").read()).toBe("");
});

it("the log names the erased object and the line of a stateless method's send", async () => {
  await oaas("object erase User/gone");
  const hook = await fetch(`${url}/api/class/site.User/http/hook`, {
    method: "POST",
    body: "gone",
  });
  expect(hook.status).toBe(502);
  await dev.prints("the send of note to site.User/0/gone was refused: the object was erased");
  await dev.prints(
    `user.ts:${USER.split("\n").findIndex((line) => line.includes('("paid")')) + 1}:`,
  );
});

it("the guide's webhook notes a payment for an erased invoice once, unless it had arrived", async () => {
  const invoices = `${url}/api/class/site.Invoice`;
  const deliver = async (id: string): Promise<number> => {
    const body = JSON.stringify({ id, invoice: "i-1", cents: 500 });
    const headers = { "x-signature": createHmac("sha256", "secret").update(body).digest("hex") };
    return (await fetch(`${invoices}/http/payments`, { method: "POST", headers, body })).status;
  };
  const has = (entry: string, text: string) => {
    const isThere = async () =>
      (await (await fetch(`${invoices}/objects/${entry}`)).text()) === text;
    return waitUntil(isThere, { what: `${text} in ${entry}`, deadlineMs: 20_000 });
  };
  expect(await deliver("early")).toBe(204);
  await has("i-1/entries/cents", "500");
  await oaas("object erase Invoice/i-1");
  for (const id of ["early", "late", "late"]) expect(await deliver(id)).toBe(204);
  await has("unmatched/entries/refundsDue", '["late"]');
});

it("the command waits for a holder, unless it is forced", async () => {
  await rest("PUT", "carl/invokes/hold/async/once", JSON.stringify(SECRET));
  await audited("held");
  expect(await oaas("object erase User/carl --timeout 1")).toMatchObject({
    code: 1,
    stderr: expect.stringContaining("nothing is erased yet"),
  });
  expect((await rest("PUT", "carl/erasure?force=maybe")).status).toBe(400);
  expect(await oaas("object erase User/carl --force --timeout 20")).toMatchObject({ code: 0 });
  await expect(user("carl").read()).rejects.toMatchObject({ code: "ERASED" });
});

it("a method that has had effects does not answer with a refusal", async () => {
  const paying = rest("POST", "emma/invokes/pay");
  await audited("paid");
  await rest("PUT", "emma/erasure?force=true");
  await user("audit").note("go on");
  expect(await (await paying).text()).toContain("RESULT_ERASED");
});

it("ends watches, streams and the wait of a parent", async () => {
  const shows = (path: string, text: string) =>
    waitUntil(async () => (await (await rest("GET", path)).text()).includes(text), {
      what: `${text} in ${path}`,
      deadlineMs: 15_000,
    });
  await user("finn").note(SECRET);
  await rest("PUT", "gus/invokes/parent/async/once");
  await shows("gus/calls?state=waiting", "child");
  await audited("asleep");
  await user("audit").note("");
  const stream = rest("POST", "finn/streams/child");
  await audited("asleep");
  const watches = [await rest("POST", "finn/watches/read"), await rest("GET", "finn/changes")];
  await rest("PUT", "finn/erasure");
  for (const open of [...watches, await stream]) expect(await open.text()).toContain("ERASED");
  await shows("gus/calls?state=dead", "its result were erased");
});

it("after a compaction, no file has the erased bytes", async () => {
  await dev.stop();
  const files = (): readonly string[] =>
    readdirSync(join(folder, ".oaas"), { recursive: true, withFileTypes: true })
      .filter((file) => file.isFile())
      .map(({ parentPath, name }) => join(parentPath, name));
  const marked = () => files().filter((path) => readFileSync(path).includes(SECRET));
  const stores = new Set(marked().map((path) => dirname(path).replace(/\/log$/, "")));
  const args = ["compact", "--data", ...stores];
  const { code } = await runProgram("workloads/odgm/main.ts", args, { cwd: folder });
  const left = marked();
  await start();
  expect({ stores: stores.size, code, left }).toEqual({ stores: 1, code: 0, left: [] });
  await expect(user("anna").read()).rejects.toMatchObject({ code: "ERASED" });
});
