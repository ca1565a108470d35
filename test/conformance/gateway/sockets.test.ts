// WebSockets on real programs: a gateway, a class from its source, a data pod, and the client.
import { execFile } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { promisify } from "node:util";

import { afterAll, afterEach, beforeAll, expect, it, jest } from "@jest/globals";
import { build, stop as stopEsbuild } from "esbuild";

import { CHROMIUM_SKIP_REASON } from "#test/support/chromium.ts";
import { start as startProvider, type OidcProvider } from "#test/support/oidc-provider.ts";
import { launchBrowser } from "#test/support/playwright.ts";
import { PROGRAM_ENV } from "#test/support/program-env.ts";
import { sourcesAt } from "#test/support/release-at.ts";
import { describeOrSkip } from "#test/support/skip.ts";
import { waitUntil } from "#test/support/wait.ts";
import { connect, stream, watch, type ConnectOptions } from "#workloads/sdk/client/index.ts";

import { COLLECTION } from "../odgm/support/members.ts";
import { RawSocket, until } from "./support/raw-socket.ts";
import { keyOf, ORIGIN, pathOf, USERS, WatchBed } from "./support/watch-bed.ts";

const CLIENT = join(import.meta.dirname, "../../../workloads/sdk/client/index.ts");

interface Room {
  add(): number;
  total(): number;
  large(): [number, string];
}

const bed = new WatchBed();
let script = "";
const pages = createServer((_request, response) => {
  response.setHeader("content-type", "text/html");
  response.end(`<!doctype html><script type="module">${script}</script>`);
});
let pageUrl: string;
let provider: OidcProvider;
let reading = new AbortController();
const opened: RawSocket[] = [];

jest.setTimeout(120_000);

beforeAll(async () => {
  await once(pages.listen(0, "127.0.0.1"), "listening");
  pageUrl = `http://127.0.0.1:${(pages.address() as AddressInfo).port}`;
  bed.flags = ["--sockets", "--cors-origins", pageUrl];
  provider = await startProvider({ audience: "shop" });
  bed.issuers = [{ name: "login", url: provider.url, audiences: ["shop"], namespaces: ["*"] }];
  await bed.start("Basic");
});
afterEach(async () => {
  reading.abort();
  reading = new AbortController();
  for (const { ws } of opened.splice(0)) ws.terminate();
  await counts({ sockets: 0, watches: 0 });
});
afterAll(async () => {
  pages.close().closeAllConnections();
  await Promise.all([bed.close(), provider.stop()]);
});

async function counts(wanted: { readonly sockets: number; readonly watches: number }) {
  await until("the gateway's counts", async () => {
    const sockets = await bed.metric("oaas_gateway_sockets");
    expect({ sockets, watches: await bed.metric("oaas_gateway_watches") }).toEqual(wanted);
    return true;
  });
}

async function raw(...args: Parameters<typeof RawSocket.connect>): Promise<RawSocket> {
  const socket = await RawSocket.connect(...args);
  opened.push(socket);
  return socket;
}

const bearer = (user: string) => ({ authorization: `Bearer ${keyOf(user)}` });
const totalOf = (object: string): string => `${pathOf(object)}/watches/total`;

function rooms(token: ConnectOptions["token"] = keyOf("user0")) {
  const client = connect({ url: bed.gateway.url, token });
  return (id: string) => client.object<Room>(COLLECTION, id);
}

/** Watches the total of a room, and returns a function that waits for a value. */
function follow(room: ReturnType<ReturnType<typeof rooms>>) {
  const seen: unknown[] = [];
  const read = async (): Promise<void> => {
    const { signal } = reading;
    for await (const total of watch(room).total(undefined, { signal })) seen.push(total);
  };
  read().catch((cause: unknown) => seen.push(cause));
  return (total: number) =>
    until(`the total ${total}`, () => {
      expect(seen.at(-1)).toBe(total);
      return true;
    });
}

it("twenty watches and a stream share one socket, and survive the gateway's end", async () => {
  const room = rooms();
  const all = Array.from({ length: 20 }, (_, at) => follow(room(`many${at % 2}`)));
  await Promise.all(all.map((shows) => shows(0)));
  expect(await stream(room("many0")).add().result()).toBe(1);
  await all[0]?.(1);
  await counts({ sockets: 1, watches: 20 });
  expect(await bed.gateway.stop()).toBe(0);
  await bed.startGateway();
  await all[0]?.(await bed.add("many0"));
  await bed.gateway.kill();
  await bed.startGateway();
  await all[1]?.(await bed.add("many1"));
  await counts({ sockets: 1, watches: 20 });
});

it.each(["publicPort", "tlsPort"])("%s applies the rules to each channel", async (port) => {
  const scheme = port === "tlsPort" ? "https" : "http";
  const url = `${scheme}://127.0.0.1:${Number(bed.gateway.fields[port])}`;
  const socket = await raw(url, { ca: bed.ca });
  expect(await socket.ask(totalOf(port))).toMatch(/^401 /);
  const mine = `${pathOf(port)}/watches/mine`;
  const [one, two] = [socket.open(mine, bearer("user1")), socket.open(mine, bearer("user2"))];
  await bed.add(port);
  await Promise.all([socket.shows(one, "key:user1 1"), socket.shows(two, "key:user2 1")]);
  await bed.publish(USERS.filter((user) => user !== "user2"));
  await socket.shows(two, '"status":401');
  await bed.add(port);
  await socket.shows(one, "key:user1 2");
  expect(socket.bodyOf(two)).not.toMatch(/user1|user2 2/);
  await bed.publish(USERS);
  await until("the key", async () => (await socket.ask(mine, bearer("user2"))) === "200");
});

it("an expired token ends only its channel, which the client reopens with a new one", async () => {
  const long = await provider.tokenFor("ben");
  let token = long;
  const room = rooms(() => token);
  const lasting = follow(room("renewed"));
  await lasting(0);
  const ended = (reason: string) =>
    bed.metric(`oaas_gateway_watches_ended_total{reason="${reason}"}`);
  const [errors, left] = [await ended("error"), await ended("client")];
  token = await provider.tokenFor("ben", { ttlSeconds: 5 });
  const renewed = follow(room("renewed"));
  await renewed(0);
  token = long;
  await waitUntil(async () => (await ended("error")) > errors, {
    what: "expiry",
    deadlineMs: 90_000,
  });
  const total = await bed.add("renewed");
  await Promise.all([lasting(total), renewed(total)]);
  expect([await ended("error"), await ended("client")]).toEqual([errors + 1, left]);
});

it("checks origins without --check-origins, and reaches only streaming routes", async () => {
  const from = async (origin: string) =>
    (await raw(bed.gateway.url, { origin })).ask(totalOf("a"), bearer("user0"));
  expect(await from("https://other.example")).toBe("403 ORIGIN_NOT_ALLOWED");
  for (const origin of [ORIGIN, pageUrl, bed.gateway.url]) expect(await from(origin)).toBe("200");
  const socket = await raw(bed.gateway.url);
  const add = `${pathOf("a")}/invokes/add`;
  expect(await socket.ask(add, bearer("user0"))).toBe("400 INVALID_REQUEST");
  const large = "1".repeat(20_000);
  expect(await socket.ask(totalOf("a"), bearer("user0"), large)).toBe("413 PAYLOAD_TOO_LARGE");
});

it("a watch that is not read skips results, and delays no other of its socket", async () => {
  const room = rooms()("slow");
  const slow = watch(room).large(undefined, { signal: reading.signal })[Symbol.asyncIterator]();
  await slow.next();
  const shows = follow(room);
  for (let at = 0; at < 10; at += 1) await shows(await bed.add("slow"));
  const seen: unknown[] = [];
  while (seen.at(-1) !== 10) seen.push(((await slow.next()).value as [number, string])[0]);
  expect(seen.length).toBeLessThanOrEqual(3);
});

it("a program exits once its last watch has ended", async () => {
  const program = `
    import { connect, watch } from ${JSON.stringify(CLIENT)};
    const client = connect({ url: "${bed.gateway.url}", token: "${keyOf("user0")}" });
    for await (const total of watch(client.object("${COLLECTION}", "exit")).total()) break;
    // Timers of 0 ms that were set before have run when this one does.
    setTimeout(() => console.log(process.getActiveResourcesInfo().join()), 50);`;
  const args = ["--input-type=module", "-e", program];
  const { stdout } = await promisify(execFile)(process.execPath, args, { env: PROGRAM_ENV });
  expect(stdout.match(/Timeout/g)).toHaveLength(1);
});

it("falls back on a gateway of 7ae96462, and returns to a socket after its upgrade", async () => {
  const { flags } = bed;
  const former = join(await sourcesAt("7ae96462"), "workloads", "gateway", "main.ts");
  await bed.gateway.stop();
  bed.flags = [];
  await bed.startGateway(former);
  const room = rooms()("former");
  const shows = follow(room);
  await shows(await stream(room).add().result());
  await bed.gateway.stop();
  bed.flags = flags;
  await bed.startGateway();
  await shows(await bed.add("former"));
  await counts({ sockets: 1, watches: 1 });
});

describeOrSkip("in Chromium", CHROMIUM_SKIP_REASON, () => {
  it("three tabs with three watches each still make calls", async () => {
    const contents = `
      import { connect, watch } from ${JSON.stringify(CLIENT)};
      const client = connect({ url: "${bed.gateway.url}", token: "${keyOf("user0")}" });
      const room = (id) => client.object("${COLLECTION}", id);
      const watches = ["tab0", "tab1", "tab2"].map((id) => watch(room(id)).total());
      await Promise.all(watches.map((results) => results.next()));
      await room("tab0").add();
      for await (const total of watches[0]) document.title = "total " + total;`;
    const stdin = { contents, resolveDir: import.meta.dirname };
    const built = await build({ stdin, bundle: true, format: "esm", write: false });
    await stopEsbuild();
    script = built.outputFiles[0]?.text ?? "";
    const browser = await launchBrowser();
    try {
      // The tabs of one context share the browser's six connections.
      const context = await browser.newContext();
      for (const count of [1, 2, 3]) {
        await (await context.newPage()).goto(pageUrl);
        for (const tab of context.pages()) {
          await until(`${count} calls`, async () => (await tab.title()) === `total ${count}`);
        }
      }
      await counts({ sockets: 3, watches: 9 });
    } finally {
      await browser.close();
    }
  });
});
