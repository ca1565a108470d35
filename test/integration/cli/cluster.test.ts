// The commands against a small API server on loopback: which context, credentials and namespace
// they use, and what they say when a right is missing or pods are starting.
import { execFile } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { createServer, type IncomingMessage } from "node:http";
import type { AddressInfo, Socket } from "node:net";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { json } from "node:stream/consumers";

import { afterAll, beforeAll, beforeEach, expect, it } from "@jest/globals";
import { CoreV1Api } from "@kubernetes/client-node";

import { openCluster } from "#cli/cluster/kubeconfig.ts";
import { printLogs } from "#cli/cluster/logs.ts";

const OAAS = join(import.meta.dirname, "../../../bin/oaas.mjs");
const GATEWAY = {
  metadata: { name: "gateway-1" },
  status: { conditions: [{ type: "Ready", status: "True" }] },
};

let folder: string;
let address: string;
let requests: IncomingMessage[];
let tunnels: string[];
let podLists: (readonly object[])[];
/** The namespaces that the gateway was asked for; it serves only `staging`. */
let namespaces: string[];
let mayForward: boolean;
/** The bearer tokens that the gateway got. Its class shop.Safe needs one. */
let bearers: (string | undefined)[];
let runtimes: readonly object[];
/** The timestamped lines of a pod, by its name. */
let logs: Readonly<Record<string, readonly string[]>>;
let tokenRequests: { readonly path: string; readonly body: unknown }[];

const api = createServer((request, response) => {
  requests.push(request);
  const { pathname, searchParams } = new URL(request.url ?? "", address);
  const items = pathname.endsWith("/pods") ? podLists.shift() : undefined;
  const logged = logs[pathname.split("/").at(-2) ?? ""];
  response.setHeader("content-type", "application/json").setHeader("connection", "close");
  if (items !== undefined) response.end(JSON.stringify({ items }));
  else if (pathname.endsWith("/classruntimes")) response.end(JSON.stringify({ items: runtimes }));
  else if (logged !== undefined) {
    const isTimed = searchParams.get("timestamps") === "true";
    response.end(logged.map((line) => (isTimed ? line : line.split(" ")[1])).join("\n"));
  } else if (pathname.endsWith("/admin/token")) response.writeHead(403).end("{}");
  else if (pathname.endsWith("/token")) {
    void json(request).then((body) => {
      tokenRequests.push({ path: pathname, body });
      response.writeHead(201).end('{"status":{"token":"of-account"}}');
    });
  } else if (pathname.endsWith("/pods") || pathname.includes("-gone0/")) {
    response.writeHead(404).end('{"message":"not found"}');
  } else if (pathname.includes("-throw/")) {
    const stack =
      "Error: broken\n at Cart.add (/compiled/class.ts:47:9)\n at run (/app/main.js:1:1)";
    response.end(JSON.stringify({ level: "error", message: "failed", error: { stack } }));
  } else
    response.end(`${searchParams.get("container")} previous=${searchParams.get("previous")}\n`);
});

/** The WebSocket handshake GUID from RFC 6455. */
const WEBSOCKET_GUID = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";

function gatewayAnswer(request: string): string {
  const namespace = /x-oprc-namespace: (\S+)/.exec(request)?.[1] ?? "(short)";
  namespaces.push(namespace);
  const message = "not served; there is /api/namespaces/staging/class/shop.Cart";
  const fault = JSON.stringify({ error: { code: "NO_CLASS", message } });
  const bearer = /authorization: Bearer (\S+)/.exec(request)?.[1];
  bearers.push(bearer);
  const refusal = JSON.stringify({ error: { code: "UNAUTHENTICATED", message: "who calls?" } });
  const isRefused = request.includes("shop.Safe") && bearer !== "of-account";
  const served = isRefused ? ([401, refusal] as const) : ([200, "1"] as const);
  const [status, body] = ["staging", "(short)"].includes(namespace) ? served : [404, fault];
  return `HTTP/1.1 ${status} -\r\nconnection: close\r\ncontent-length: ${body.length}\r\n\r\n${body}`;
}

// Port forwarding: a WebSocket with one binary frame in each direction.
api.on("upgrade", ({ headers }: IncomingMessage, socket: Socket) => {
  socket.on("error", () => socket.destroy());
  if (!mayForward) {
    socket.end("HTTP/1.1 403 Forbidden\r\ncontent-length: 0\r\n\r\n");
    return;
  }
  const key = `${headers["sec-websocket-key"]}${WEBSOCKET_GUID}`;
  socket.write(
    "HTTP/1.1 101 -\r\nupgrade: websocket\r\nconnection: upgrade\r\n" +
      "sec-websocket-protocol: v4.channel.k8s.io\r\n" +
      `sec-websocket-accept: ${createHash("sha1").update(key).digest("base64")}\r\n\r\n`,
  );
  socket.once("data", (frame: Buffer) => {
    const maskAt = frame[1] === 0xfe ? 4 : 2;
    const request = frame
      .subarray(maskAt + 4)
      .map((byte, i) => byte ^ frame.readUInt8(maskAt + (i % 4)));
    // The channel's number and two bytes for the port come first.
    const answer = Buffer.from(`\0\0\0${gatewayAnswer(Buffer.from(request).toString())}`);
    const head = answer.length < 126 ? [0x82, answer.length] : [0x82, 126, 0, answer.length];
    socket.end(Buffer.concat([Buffer.from(head), answer]));
  });
});
// When used as a proxy, the server records the tunnel's target and refuses it.
api.on("connect", (request: IncomingMessage, socket: Socket) => {
  tunnels.push(request.url ?? "");
  socket.end("HTTP/1.1 502 Bad Gateway\r\n\r\n");
});

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "oaas-cluster-"));
  await once(api.listen(0, "127.0.0.1"), "listening");
  address = `http://127.0.0.1:${(api.address() as AddressInfo).port}`;
});

beforeEach(() => {
  [requests, tunnels, namespaces, podLists, mayForward] = [[], [], [], [[GATEWAY]], true];
  [bearers, tokenRequests, runtimes, logs] = [[], [], [], {}];
});

afterAll(async () => {
  api.close();
  await rm(folder, { recursive: true });
});

/** Writes a file with one context; its user has the same name in every file. */
async function kubeconfig(
  name: string,
  {
    user = {},
    namespace = "",
    server = address,
  }: { user?: object; namespace?: string; server?: string },
): Promise<string> {
  const document = {
    "current-context": name,
    contexts: [{ name, context: { cluster: name, user: "admin", namespace } }],
    clusters: [{ name, cluster: { server, "insecure-skip-tls-verify": true } }],
    users: [{ name: "admin", user }],
  };
  await mkdir(join(folder, name), { recursive: true });
  await writeFile(join(folder, name, "config"), JSON.stringify(document));
  return join(folder, name, "config");
}

function oaas(
  path: string,
  line: string,
  env: NodeJS.ProcessEnv = {},
): Promise<{ stdout: string; stderr: string }> {
  const options = { cwd: folder, env: { ...env, KUBECONFIG: path } };
  return new Promise((resolve) => {
    execFile(process.execPath, [OAAS, ...line.split(" ")], options, (_failure, stdout, stderr) => {
      resolve({ stdout, stderr });
    });
  });
}

it("the first file wins, missing files are ignored, and tokenFile is beside its file", async () => {
  const KUBECONFIG = [
    join(folder, "missing"),
    await kubeconfig("staging", { user: { tokenFile: "token" }, namespace: "shop" }),
    await kubeconfig("prod", { user: { token: "of-prod" } }),
  ].join(delimiter);
  await writeFile(join(folder, "staging/token"), "of-staging\n");
  const cluster = openCluster(undefined, { KUBECONFIG });
  expect(cluster).toMatchObject({ context: "staging", namespace: "shop" });
  expect(cluster.config.getCurrentUser()?.token).toBe("of-staging");
  expect(openCluster("prod", { KUBECONFIG }).config.getCurrentUser()?.token).toBe("of-staging");
  expect(() => openCluster("nowhere", { KUBECONFIG })).toThrow('no context "nowhere"');
});

it("invoke logs in with the plugin, shows its prompt, and uses the context's namespace", async () => {
  const script = `console.error("enter the code 1234");
    const { spec } = JSON.parse(process.env.KUBERNETES_EXEC_INFO);
    console.log(JSON.stringify({ kind: "ExecCredential", status: { token: spec.cluster.server } }));`;
  const exec = {
    apiVersion: "client.authentication.k8s.io/v1",
    command: process.execPath,
    args: ["-e", script],
    provideClusterInfo: true,
  };
  const path = await kubeconfig("login", { user: { exec }, namespace: "staging" });
  expect(await oaas(path, "invoke shop.Cart/anna add")).toEqual({
    stdout: "1\n",
    stderr: 'enter the code 1234\ncontext "login", namespace staging\n',
  });
  expect(requests[0]?.headers.authorization).toBe(`Bearer ${address}`);
  expect(namespaces).toEqual(["staging"]);
  expect([bearers, tokenRequests]).toEqual([[undefined], []]);
}, 120_000);

it("a class with rules is called with a token of its namespace's default account", async () => {
  const { stdout } = await oaas(await kubeconfig("plain", {}), "invoke shop.Safe/anna add");
  expect(stdout).toBe("1\n");
  expect(tokenRequests).toEqual([
    {
      path: "/api/v1/namespaces/staging/serviceaccounts/default/token",
      body: { spec: { audiences: ["oaas"], expirationSeconds: 600 } },
    },
  ]);
}, 120_000);

it("a refused token request names the permission", async () => {
  const line = "object get shop.Safe/anna -n staging --service-account admin";
  const { stderr } = await oaas(await kubeconfig("plain", {}), line);
  expect(stderr).toMatch(/create on serviceaccounts\/token in namespace staging\n.*create role/);
}, 120_000);

it("a refused token of the user is not replaced by a service account's", async () => {
  const line = "invoke shop.Safe/anna add -n staging";
  const { stderr } = await oaas(await kubeconfig("plain", {}), line, { OAAS_TOKEN: "mine" });
  expect(stderr).toMatch(/error: who calls\?\n.*--token-file/);
  expect([bearers, tokenRequests]).toEqual([["mine"], []]);
}, 120_000);

it("--as is refused for a cluster", async () => {
  const line = "invoke shop.Safe/anna add --as login:alice";
  const { stderr } = await oaas(await kubeconfig("plain", {}), line);
  expect(stderr).toContain("--as works only with");
  expect(requests).toEqual([]);
}, 120_000);

it("only a context without a namespace falls back to the short address", async () => {
  const line = "object delete shop.Cart/anna";
  const { stderr } = await oaas(await kubeconfig("plain", {}), line);
  expect(stderr).toContain("using namespace staging");
  podLists = [[GATEWAY]];
  const refused = await oaas(await kubeconfig("named", { namespace: "prod" }), line);
  expect(refused.stderr).toContain("error: not served");
  expect(namespaces).toEqual(["default", "(short)", "prod"]);
}, 120_000);

it("a refused port-forward names the right and the Role", async () => {
  mayForward = false;
  const { stderr } = await oaas(await kubeconfig("plain", {}), "object get shop.Cart/anna");
  expect(stderr).toMatch(/pods\/portforward in namespace oaas-system\n.*oaas-caller/);
}, 120_000);

it("warns of the fields for impersonation that are not sent", async () => {
  const user = { as: "anna", "as-groups": ["shop"], "as-uid": "7" };
  const { stderr } = await oaas(await kubeconfig("as", { user }), "object delete shop.Cart/anna");
  expect(stderr).toMatch(/^warning: context "as": .* not as-groups, as-uid$/m);
  expect(requests[0]?.headers["impersonate-user"]).toBe("anna");
}, 120_000);

const QUERY = { namespace: "shop", cls: "shop.Cart", follow: false, tail: 10 };

it("requests go through HTTPS_PROXY", async () => {
  const KUBECONFIG = await kubeconfig("far", { server: "https://cluster.invalid:6443" });
  const { config } = openCluster(undefined, { KUBECONFIG, HTTPS_PROXY: address });
  await expect(printLogs(config, QUERY, () => undefined)).rejects.toThrow("does not answer");
  expect(new Set(tunnels)).toEqual(new Set(["cluster.invalid:6443"]));
});

function pod(name: string, serving: object, check: object = { ready: true }): object {
  return {
    metadata: { name: `cart-${name}` },
    spec: { containers: [{ name: "function" }] },
    status: {
      initContainerStatuses: [{ name: "check", ...check }],
      containerStatuses: [{ name: "function", containerID: "now", ...serving }],
    },
  };
}

const RUNNING = { state: { running: {} } };
const WAITING = { state: { waiting: { reason: "PodInitializing" } } };
const CRASH = { terminated: { containerID: "before", exitCode: 137, reason: "OOMKilled" } };

const untimed = (line: string): string => line.slice(line.indexOf(" ") + 1);

it("logs shows the source line of an error", async () => {
  podLists = [[pod("throw", RUNNING)]];
  const lines: string[] = [];
  const { config } = openCluster(undefined, { KUBECONFIG: await kubeconfig("plain", {}) });
  await printLogs(config, QUERY, (line) => lines.push(untimed(line)));
  expect(lines).toEqual(["error: failed\n  Error: broken\n  at Cart.add (class.ts:47:9)"]);
});

it("logs shows crashes and failed checks, and bears pods that start or are gone", async () => {
  podLists = [
    [
      pod("crash", { ...RUNNING, lastState: CRASH }),
      pod("check", WAITING, { ready: false, lastState: CRASH }),
      pod("start", WAITING),
      pod("gone0", RUNNING),
    ],
  ];
  const lines: string[] = [];
  const { config } = openCluster(undefined, { KUBECONFIG: await kubeconfig("plain", {}) });
  await printLogs(config, QUERY, (line) => lines.push(untimed(line)));
  expect(lines.toSorted((a, b) => a.slice(0, 7).localeCompare(b.slice(0, 7)))).toEqual([
    "[check] check previous=true",
    "[check] (the process ended: code 137, OOMKilled)",
    "[crash] function previous=true",
    "[crash] (the process ended: code 137, OOMKilled)",
    "[crash] function previous=false",
    "[gone0] (no log: not found)",
    "[start] (not started yet: PodInitializing)",
  ]);
});

/** The start of a second, some minutes ago, in the kubelet's format without fraction and zone. */
const minutesAgo = (minutes: number): string =>
  new Date(Date.now() - minutes * 60_000).toISOString().slice(0, 19);

it("logs merges pods and a rollback by time, and --since leaves out older lines", async () => {
  const [old, early, middle, late] = [90, 9, 8, 7].map(minutesAgo);
  podLists = [[pod("first", RUNNING), pod("other", RUNNING)]];
  logs = {
    "cart-first": [`${old}.1Z old`, `${early}.000000002Z two`, `${late}.5Z four`],
    "cart-other": [`${early}.000000001Z one`, `${late}.25Z three`],
  };
  const rollback = { message: "cart.ts:3:9: PAY_URL is not set", time: `${middle}Z` };
  runtimes = [{ status: { functions: [{ name: "Cart.code", rollback }] } }];
  const { stdout } = await oaas(await kubeconfig("plain", {}), "logs shop.Cart --since 1h");
  expect(stdout.trimEnd().split("\n")).toEqual([
    `${early}.000Z [other] one`,
    `${early}.000Z [first] two`,
    `${middle}.000Z (a version of Cart.code was rolled back: ${rollback.message})`,
    `${late}.250Z [other] three`,
    `${late}.500Z [first] four`,
  ]);
  expect(requests.at(-1)?.url).toMatch(/timestamps=true&sinceTime=[^.&]+Z$/);
}, 120_000);

it("logs --follow prints each line once, and picks up the pods of a rollout", async () => {
  const at = minutesAgo(1);
  podLists = [
    [pod("first", RUNNING), pod("later", WAITING)],
    [pod("first", RUNNING), pod("later", RUNNING)],
  ];
  logs = { "cart-first": [`${at}.1Z past`], "cart-later": [`${at}.3Z started`] };
  const lines: string[] = [];
  const { config } = openCluster(undefined, { KUBECONFIG: await kubeconfig("plain", {}) });
  const following = printLogs(config, { ...QUERY, follow: true }, (line) => {
    lines.push(untimed(line));
    logs = { ...logs, "cart-first": [`${at}.1Z past`, `${at}.2Z new`] };
  });
  // The server refuses the third list.
  await expect(following).rejects.toThrow("not found");
  expect(lines).toEqual(["[first] past", "[first] new", "[later] started"]);
}, 60_000);

it("reaches a server without TLS, such as kubectl proxy, and sends it no credentials", async () => {
  const path = join(folder, "proxy.json");
  const document = {
    "current-context": "proxy",
    contexts: [{ name: "proxy", context: { cluster: "proxy", user: "admin" } }],
    clusters: [{ name: "proxy", cluster: { server: address } }],
    users: [{ name: "admin", user: { token: "secret" } }],
  };
  await writeFile(path, JSON.stringify(document));
  const { config } = openCluster(undefined, { KUBECONFIG: path });
  const { items } = await config.makeApiClient(CoreV1Api).listNamespacedPod({ namespace: "a" });
  expect(items).toHaveLength(1);
  expect(requests.map(({ headers }) => headers.authorization)).toEqual([undefined]);
});
