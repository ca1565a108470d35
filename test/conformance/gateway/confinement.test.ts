// Calls of functions whose route limits where the gateway connects. Every URL and every answer of
// the resolver leads to a loopback server of this test.
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo, LookupFunction } from "node:net";
import { join } from "node:path";

import { create, toBinary } from "@bufbuild/protobuf";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from "@jest/globals";

import { InvocationRequestSchema } from "#api/gen/oprc-invoke_pb.ts";
import { Method } from "#api/gen/oaas-stream_pb.ts";
import { FunctionPool, type FunctionCall } from "#workloads/platform/functions/index.ts";
import { GrpcFailure } from "#workloads/platform/grpc/index.ts";

import { EventTarget } from "../odgm/support/event-target.ts";
import { startMember, type ScriptedMember } from "./support/member.ts";
import { makeFolder, startGatewayProgram, type GatewayProgram } from "./support/process.ts";
import { explicitClass, hashedClass, writeRoutes } from "./support/routes.ts";

const PUBLIC_ONLY = { refusal: "", address: "", ranges: [] };
const LISTED = { ...PUBLIC_ONLY, ranges: ["127.0.0.1/32"] };
const PINNED = { ...PUBLIC_ONLY, address: "127.0.0.1" };

let connections = 0;
let requests: string[] = [];
const grpc = new EventTarget();
const http = createServer((request, response) => {
  requests.push(`${request.headers.host ?? ""}${request.url ?? ""}`);
  if (request.url === "/moved") response.writeHead(307, { location: "/elsewhere" });
  response.end();
}).on("connection", () => (connections += 1));

const httpPort = (): number => (http.address() as AddressInfo).port;

beforeAll(() => Promise.all([grpc.start(), once(http.listen(0, "127.0.0.1"), "listening")]));
afterAll(() => {
  grpc.stop();
  http.closeAllConnections();
  http.close();
});
beforeEach(() => {
  connections = 0;
  requests = [];
  grpc.told.length = 0;
});

describe("the pool", () => {
  const request = toBinary(InvocationRequestSchema, create(InvocationRequestSchema, { fnId: "f" }));
  let pool: FunctionPool;
  let lookups: string[];

  beforeEach(() => {
    lookups = [];
    const resolver: LookupFunction = (host, _options, callback) => {
      lookups.push(host);
      setImmediate(callback, null, [{ address: "127.0.0.1", family: 4 }]);
    };
    pool = new FunctionPool(undefined, undefined, resolver);
  });
  afterEach(() => pool.close());

  function call(protocol: string, host: string, more: Partial<FunctionCall>): Promise<string> {
    const url = `http://${host}:${protocol === "Http" ? httpPort() : new URL(grpc.url).port}`;
    const sent = { url, protocol, method: "invokeFn", request, timeoutMs: 20_000 } as const;
    return new Promise((resolve) => {
      pool.call({ ...sent, ...more }, (result, maybeSent) => {
        if (!(result instanceof GrpcFailure)) resolve("answered");
        else resolve(`${result.code}, sent: ${maybeSent}, ${result.message}`);
      });
    });
  }

  const REFUSED = /^FUNCTION_URL, sent: false, .* is not public: .*--function-hosts/;

  describe.each(["Http", "Grpc"])("with %s", (protocol) => {
    it.each(["hooks.test", "127.0.0.1", "0x7f.1"])("refuses %s as loopback", async (host) => {
      expect(await call(protocol, host, { confinement: PUBLIC_ONLY })).toMatch(REFUSED);
      expect([connections, grpc.told]).toEqual([0, []]);
    });

    it("connects to a listed address after a single lookup", async () => {
      expect(await call(protocol, "hooks.test", { confinement: LISTED })).toBe("answered");
      expect(lookups).toEqual(["hooks.test"]);
    });

    it.each([0, 20_000])("never looks up a Service (wake timeout %d)", async (wakeTimeoutMs) => {
      const route = { timeoutMs: 20_000, wakeTimeoutMs };
      expect(await call(protocol, "f.shop.test", { confinement: PINNED, route })).toBe("answered");
      expect(lookups).toEqual([]);
    });

    it("does not lend the connection of one route to another with the same URL", async () => {
      expect(await call(protocol, "f.shop.test", { confinement: PINNED })).toBe("answered");
      expect(await call(protocol, "f.shop.test", { confinement: PUBLIC_ONLY })).toMatch(REFUSED);
    });
  });

  it("keeps the host of the URL, and follows no redirect", async () => {
    const url = `http://f.shop.test:${httpPort()}/moved`;
    expect(await call("Http", "", { url, confinement: PINNED })).toBe("answered");
    expect(requests).toEqual([`f.shop.test:${httpPort()}/moved`]);
  });
});

describe("the gateway", () => {
  const refusal = "the gateway does not call this host";
  let folder: Awaited<ReturnType<typeof makeFolder>>;
  let member: ScriptedMember;
  let gateway: GatewayProgram;

  beforeAll(async () => {
    [folder, member] = await Promise.all([makeFolder(), startMember({ service: "Link" })]);
    const fn = { url: `http://127.0.0.1:${httpPort()}`, protocol: "Http", stateless: true };
    const functions = [
      { ...fn, name: "refused", confinement: { refusal } },
      { ...fn, name: "listed", confinement: LISTED },
    ];
    const edge = { environment: "edge", servesHere: true };
    const sites = [{ ...edge, functions: [{ ...fn, name: "listed", confinement: { refusal } }] }];
    const described = [{ name: "method", url: fn.url, confinement: { refusal } }];
    const code = { namespace: "team", package: "code", codeRevision: "1", functions: described };
    const routes = join(folder.path, "routes.json");
    await writeRoutes(routes, [
      explicitClass("shop.Data", member.address, { functions }),
      hashedClass("shop.NoData", ["", ""], { functions }),
      hashedClass("shop.Sites", ["", ""], { functions, sites }),
      explicitClass("code.Cart", member.address, code),
    ]);
    const flags = ["--routes", routes, "--insecure", "--environment", "edge"];
    gateway = await startGatewayProgram(flags);
  }, 120_000);

  afterAll(async () => {
    await Promise.all([gateway.stop(), member.close()]);
    await folder.remove();
  });

  const invoke = (path: string): Promise<Response> =>
    fetch(`${gateway.url}/api/class/${path}`, { method: "POST", body: "{}" });

  it("passes a refused stateless function to the data pods of its class", async () => {
    for (const path of ["invokes/refused", "1/objects/a/invokes/refused"]) {
      expect((await invoke(`shop.Data/${path}`)).status).toBe(200);
    }
    const methods = member.calls.map(({ method }) => method);
    expect([methods, connections]).toEqual([[Method.INVOKE_FN, Method.INVOKE_OBJ], 0]);
  });

  it.each(["shop.NoData/invokes/refused", "shop.Sites/invokes/listed"])(
    "tells the caller of %s why it is refused",
    async (path) => {
      const response = await invoke(path);
      expect([response.status, connections]).toEqual([502, 0]);
      expect(await response.text()).toContain(refusal);
    },
  );

  it("does not ask a refused URL for the schemas of an OpenAPI document", async () => {
    const response = await fetch(`${gateway.url}/api/namespaces/team/packages/code/openapi.json`);
    expect(await response.text()).toContain("the class has not answered");
    expect(connections).toBe(0);
  });

  it("calls an allowed function itself", async () => {
    expect((await invoke("shop.NoData/invokes/listed")).status).toBe(200);
    expect(requests).toHaveLength(1);
  });
});
