// A protected class on real members with certificates: every way around the gateway is refused and
// changes nothing. Two members hold one partition each, so half of the calls are forwarded.
import { join } from "node:path";

import type { DescMessage, MessageInitShape } from "@bufbuild/protobuf";
import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { CollectionSpecSchema, type CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { Method, MethodSchema, SessionRequestSchema } from "#api/gen/oaas-stream_pb.ts";
import {
  BatchSetValuesRequestSchema,
  ListObjectsRequestSchema,
  SetObjectRequestSchema,
  StatsResponseSchema,
} from "#api/gen/oprc-data_pb.ts";
import { ObjectInvocationRequestSchema, OprcFunction } from "#api/gen/oprc-invoke_pb.ts";
import {
  ANONYMOUS,
  classPrincipal,
  encodePrincipal,
  PRINCIPAL_HEADER,
  principalOf,
} from "#api/workload/oaas/access/principal.ts";
import { CALLER_HEADER } from "#workloads/core/grid/call-metadata/index.ts";
import type { Member } from "#workloads/odgm/member/member.ts";
import { addDataPort, addLinkPort } from "#workloads/odgm/process/servers.ts";
import { LINK_REQUIREMENTS } from "#workloads/odgm/serve/authorize.ts";
import type { ServiceContext } from "#workloads/odgm/serve/services.ts";
import { systemClock } from "#workloads/platform/clock/index.ts";
import type { GrpcMethod, StreamCall } from "#workloads/platform/index.ts";
import {
  createGrpcClient,
  GrpcServices,
  silentLogger,
  StreamClient,
} from "#workloads/platform/index.ts";
import { CallerCredentials } from "#workloads/platform/tls/index.ts";
import { Client, credentials as channelCredentials, status } from "@grpc/grpc-js";

import { BackupBed } from "../support/backup-bed.ts";
import { makeAuthority } from "../support/certificates.ts";
import { DataClient, failureOf, values } from "../support/data-client.ts";
import { EventTarget } from "../support/event-target.ts";
import { COLLECTION, GATEWAY, MEMBER, options, type Grid } from "../support/members.ts";
import { clearAll, scratch } from "../support/odgm-process.ts";

type Headers = Record<string, string>;
type Request = Pick<StreamCall, "method" | "request">;

/**
 * The authorization that each gRPC method of ports 8080 and 8081 requires for a protected class.
 */
const DATA_PORT = {
  "/oprc.DataService/Get": "credential",
  "/oprc.DataService/Delete": "credential",
  "/oprc.DataService/Set": "credential",
  "/oprc.DataService/Merge": "credential",
  "/oprc.DataService/GetValue": "credential",
  "/oprc.DataService/SetValue": "credential",
  "/oprc.DataService/DeleteValue": "credential",
  "/oprc.DataService/BatchSetValues": "credential",
  "/oprc.DataService/ListObjects": "credential",
  "/oprc.DataService/ListValues": "credential",
  "/oprc.DataService/Stats": "credential",
  "/oprc.DataService/Capabilities": "credential",
  "/oprc.OprcFunction/InvokeFn": "credential",
  "/oprc.OprcFunction/InvokeObj": "credential",
  "/oaas.Events/ListDeadLetters": "credential",
  "/oaas.Invocations/GetInvocation": "credential",
  "/oaas.Steps/RecordStep": "credential",
  "/oaas.Steps/ListSteps": "credential",
  "/oaas.Steps/Emit": "credential",
  "/oaas.Files/SignUpload": "credential",
  "/oaas.Files/SignDownload": "credential",
  "/oaas.StoredCalls/ListCalls": "credential",
  "/oaas.StoredCalls/GetCall": "credential",
  "/oaas.StoredCalls/CancelCall": "credential",
  "/oaas.StoredCalls/RetryCall": "credential",
  "/oaas.StoredCalls/ResumeCalls": "credential",
  "/oaas.StoredCalls/InterruptCall": "credential",
  "/oaas.StoredCalls/InterruptOwnCall": "credential",
  "/oaas.Erasure/Erase": "credential",
  "/oaas.Erasure/Release": "credential",
  "/oaas.DataStream/Exchange": "credential on each call",
  "/grpc.health.v1.Health/Check": "nothing",
  "/grpc.health.v1.Health/Watch": "nothing",
  "/grpc.reflection.v1.ServerReflection/ServerReflectionInfo": "nothing",
  "/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo": "nothing",
};
const LINK_PORT = {
  "/oaas.Link/Exchange": "LINK_REQUIREMENTS on each call",
  "/oaas.Backup/GetCollection": "certificate",
  "/oaas.Backup/Export": "certificate",
  "/oaas.Backup/PrepareCut": "certificate",
  "/oaas.Backup/PinCut": "certificate",
  "/oaas.Backup/ConfirmCut": "certificate",
  "/oaas.Backup/ExportCut": "certificate",
  "/oaas.Backup/KeepCut": "certificate",
  "/oaas.Backup/ReleaseCut": "certificate",
  "/oaas.Backup/CheckImport": "certificate",
  "/oaas.Backup/BeginImport": "certificate",
  "/oaas.Backup/Import": "certificate",
  "/oaas.Backup/ReadObject": "certificate",
  "/oaas.Backup/Replace": "certificate",
};

const RULES = JSON.stringify({ allow: {} });
const IDS = ["o1", "o2", "o3", "o4"];
const ALICE = encodePrincipal(principalOf("login", "alice"));
const THE_CLASS = encodePrincipal(classPrincipal("shop", COLLECTION));
const CHECKED = { [PRINCIPAL_HEADER]: ANONYMOUS };
const METHODS = MethodSchema.values
  .map(({ number }) => number as Method)
  .filter((method) => method !== Method.UNSPECIFIED && method !== Method.CANCEL);
const TRIGGERS = {
  dataTrigger: { a: { onUpdate: [{ clsId: COLLECTION, fnId: "run", objectId: "o1" }] } },
};

const target = new EventTarget();
const opened: { close(): void }[] = [];

function kept<T extends { close(): void }>(client: T): T {
  opened.push(client);
  return client;
}

function encoded<D extends DescMessage>(
  method: Method,
  schema: D,
  init: MessageInitShape<D>,
): Request {
  return { method, request: toBinary(schema, create(schema, init)) };
}

function setOf(
  objectId: string,
  entries: Headers,
  more = {},
  method: Method = Method.SET,
): Request {
  const object = { entries: values(entries), ...more };
  return encoded(method, SetObjectRequestSchema, { clsId: COLLECTION, objectId, object });
}

function invocationOf(objectId: string, fnId = "run", payload = ""): Request {
  const fields = { clsId: COLLECTION, objectId, fnId, payload: Buffer.from(payload) };
  return encoded(Method.INVOKE_OBJ, ObjectInvocationRequestSchema, fields);
}

function send(
  to: StreamClient,
  request: Request,
  headers: Headers,
  more: Partial<StreamCall> = {},
) {
  return to.request({ ...request, headers, timeoutMs: 10_000, ...more });
}

function streamTo(grid: Grid): StreamClient {
  const address = grid.pod(0).odgm.at("grpc");
  return kept(new StreamClient({ service: "DataStream", target: { address }, log: silentLogger }));
}

/** Two members, and the clients of the first. */
async function start(resolvedClassJson: string) {
  const functions = [
    { name: "run", url: target.url },
    { name: "update", url: "", builtin: "Update" },
  ];
  const shape = { shardType: "Raft" as const, members: 2, partitions: 2 };
  const bed = kept(await BackupBed.start({ ...shape, functions, resolvedClassJson }));
  const { grid } = bed;
  const { odgm } = grid.pod(0);
  const folder = await grid.tls(GATEWAY);
  const gateway = new CallerCredentials(folder, systemClock);
  const member = new CallerCredentials(await grid.tls(MEMBER), systemClock);
  const own = { [CALLER_HEADER]: member.issue(COLLECTION) };
  const linkTarget = { address: odgm.at("link"), tls: { folder, serverIdentity: MEMBER } };
  const link = kept(new StreamClient({ service: "Link", target: linkTarget, log: silentLogger }));
  const dataWith = (headers: Headers) =>
    kept(new DataClient(odgm.at("grpc"), COLLECTION, 0, headers));
  return { bed, grid, gateway, own, link, stream: streamTo(grid), dataWith, data: dataWith(own) };
}

let cart: Awaited<ReturnType<typeof start>>;

/** Runs the attempts, and asserts that no object changed and no function ran. */
async function expectNoEffect(attempts: () => Promise<void>): Promise<void> {
  const state = async () => ({ objects: await cart.data.listObjects(), calls: target.told.length });
  const before = await state();
  await attempts();
  expect(await state()).toEqual(before);
}

beforeAll(async () => {
  await target.start();
  cart = await start(RULES);
  for (const id of IDS) await cart.data.set(id, { a: "1", $oaas: "{}" });
  expect((await cart.data.counts()).filter(([, count]) => count > 0n)).toHaveLength(2);
}, 60_000);

afterAll(async () => {
  for (const client of opened) client.close();
  target.stop();
  await clearAll();
});

it("every registered gRPC method and every stream method has a requirement", () => {
  class Recorded extends GrpcServices {
    readonly added: string[] = [];
    override add(path: string, method: GrpcMethod): void {
      this.added.push(path);
      super.add(path, method);
    }
  }
  const [data, link] = [new Recorded(), new Recorded()];
  // Registration only stores these two arguments, so empty ones suffice.
  const [member, context] = [{} as Member, { calls: {} } as ServiceContext];
  addDataPort(data, member, context, { reflection: true });
  addLinkPort(link, member, context);
  expect(data.added.toSorted()).toEqual(Object.keys(DATA_PORT).toSorted());
  expect(link.added.toSorted()).toEqual(Object.keys(LINK_PORT).toSorted());
  const numbers = MethodSchema.values.map(({ number }) => String(number));
  expect(Object.keys(LINK_REQUIREMENTS).toSorted()).toEqual(numbers.toSorted());
});

it("members report that they enforce rules", async () => {
  expect(await cart.grid.pod(0).admin.getStatus({}, options)).toMatchObject({
    enforcesRules: true,
  });
});

describe("port 8080", () => {
  const paths = Object.entries(DATA_PORT).filter(([, needs]) => needs === "credential");

  it.each(paths)("refuses %s without a credential", async (path) => {
    const address = cart.grid.pod(0).odgm.at("grpc");
    const client = kept(new Client(address, channelCredentials.createInsecure()));
    const same = (bytes: Buffer): Buffer => bytes;
    const request = Buffer.from(setOf("o1", { a: "2" }).request as Uint8Array);
    await expectNoEffect(async () => {
      const error = await new Promise((resolve) => {
        client.makeUnaryRequest(path, same, same, request, resolve);
      });
      expect(error).toMatchObject({
        code: status.UNAUTHENTICATED,
        details: `class ${COLLECTION} has rules: call it through the gateway`,
      });
    });
  });

  it("refuses every stream method, even if the call claims to be checked and forwarded", () =>
    expectNoEffect(async () => {
      for (const method of METHODS) {
        const call = send(cart.stream, setOf("o1", { a: "2" }, {}, method), CHECKED, {
          forwarded: true,
        });
        expect([method, (await failureOf(call)).code]).toEqual([method, "UNAUTHENTICATED"]);
      }
    }));

  it("refuses every credential but a valid one of the class itself", async () => {
    const { grid, gateway, stream } = cart;
    const longAgo = { nowMs: () => Date.now() - 3_700_000 };
    const signedBy = async (folder: ReturnType<Grid["tls"]>, cls: string) =>
      new CallerCredentials(await folder, systemClock).issue(cls);
    const wrong = {
      malformed: "a.b.c",
      expired: new CallerCredentials(await grid.tls(MEMBER), longAgo).issue(COLLECTION),
      withoutNamespace: gateway.issue(COLLECTION),
      otherNamespace: gateway.issue(`other/${COLLECTION}`),
      samePackage: gateway.issue("shop/shop.Order"),
      otherMembers: await signedBy(
        grid.stranger("spiffe://c/ns/other/odgm/cart"),
        `shop/${COLLECTION}`,
      ),
      otherAuthority: await signedBy(
        grid.stranger(MEMBER, await makeAuthority("other")),
        COLLECTION,
      ),
    };
    await expectNoEffect(async () => {
      for (const [name, credential] of Object.entries(wrong)) {
        const headers = { [CALLER_HEADER]: credential, [PRINCIPAL_HEADER]: ALICE };
        const data = cart.dataWith(headers);
        const calls = [
          data.set("o1", { a: "2" }),
          data.get("o2"),
          send(stream, invocationOf("o3"), headers),
        ];
        const codes = (await Promise.all(calls.map(failureOf))).map(({ code }) => code);
        expect([name, ...new Set(codes)]).toEqual([name, "UNAUTHENTICATED"]);
      }
    });
    const named = cart.dataWith({ [CALLER_HEADER]: gateway.issue(`shop/${COLLECTION}`) });
    for (const id of IDS) expect(await named.get(id)).toEqual({ a: "1", $oaas: "{}" });
  });

  it.each([
    ["its principal", { [PRINCIPAL_HEADER]: ALICE }, ALICE],
    ["an anonymous principal", CHECKED, ANONYMOUS],
    ["no principal", {}, THE_CLASS],
    ["a malformed principal", { [PRINCIPAL_HEADER]: "{" }, THE_CLASS],
  ])("runs a call of the class with %s", async (_name, given, expected) => {
    const headers = { ...cart.own, ...given };
    const client = kept(
      createGrpcClient(OprcFunction, { address: cart.grid.pod(0).odgm.at("grpc") }),
    );
    const before = target.told.length;
    for (const objectId of IDS) {
      await send(cart.stream, invocationOf(objectId), headers);
      await client.invokeObj({ clsId: COLLECTION, objectId, fnId: "run" }, { ...options, headers });
    }
    const seen = target.told.slice(before).map((told) => told.headers[PRINCIPAL_HEADER]);
    expect(seen).toEqual(Array.from({ length: 2 * IDS.length }, () => expected));
  });

  it("ignores the flag `forwarded`, so a listing covers all partitions", async () => {
    const listing = encoded(Method.LIST_OBJECTS, ListObjectsRequestSchema, {
      clsId: COLLECTION,
      objectIdPrefix: "o",
    });
    expect(await send(cart.stream, listing, cart.own, { forwarded: true })).toHaveLength(
      IDS.length,
    );
  });

  it("is closed on a member without certificates", async () => {
    const shape = {
      shardType: "Basic" as const,
      members: 1,
      partitions: 1,
      resolvedClassJson: RULES,
    };
    const { grid } = kept(await BackupBed.start(shape, { isPlain: true }));
    const failure = await failureOf(send(streamTo(grid), setOf("o1", { a: "2" }), cart.own));
    expect(failure.code).toBe("UNAUTHENTICATED");
    expect(failure.message).toContain("this member has no certificates");
    const { shards } = await grid.pod(0).admin.getStatus({}, options);
    expect(shards.map(({ objects }) => objects)).toEqual([0n]);
  }, 60_000);
});

describe("the link", () => {
  it.each([false, true])("refuses calls without a principal (forwarded: %s)", (forwarded) =>
    expectNoEffect(async () => {
      const unchecked = [
        "STATS",
        "CAPABILITIES",
        "AWAIT_INDEXES",
        "AWAIT_VERSION",
        "READ_STREAM",
        "READ_STREAMS",
        "ASK_LEADER",
        "READ_FEED",
        "SYNC_PRESENCE",
        "OPEN_SESSION",
        "CLOSE_SESSION",
        "GROUP",
        "MOVE_SLOTS",
        "EVENT",
      ] as const;
      for (const method of METHODS.filter(
        (one) => !unchecked.some((name) => Method[name] === one),
      )) {
        const call = send(cart.link, setOf("o1", { a: "2" }, {}, method), cart.own, { forwarded });
        expect([method, (await failureOf(call)).code]).toEqual([method, "RULES_PENDING"]);
      }
    }),
  );

  it("serves checked calls on all partitions", async () => {
    for (const id of IDS) {
      await send(cart.link, setOf(`checked-${id}`, { a: "2" }), CHECKED);
      await send(cart.link, invocationOf(`checked-${id}`, "update", '{"b":3}'), CHECKED);
      expect(await cart.data.get(`checked-${id}`)).toEqual({ a: "2", b: "3" });
      await send(cart.link, invocationOf(id), { [PRINCIPAL_HEADER]: ALICE });
      expect(target.told.at(-1)?.headers[PRINCIPAL_HEADER]).toBe(ALICE);
    }
    const listing = encoded(Method.LIST_OBJECTS, ListObjectsRequestSchema, {
      clsId: COLLECTION,
      objectIdPrefix: "checked-",
    });
    expect(await send(cart.link, listing, CHECKED)).toHaveLength(IDS.length);
  });

  it.each([0, 1])("opens a session on partition %d without a principal", async (partition) => {
    const fields = { collection: COLLECTION, partition, session: "s" };
    expect(
      await send(cart.link, encoded(Method.OPEN_SESSION, SessionRequestSchema, fields), {}),
    ).toHaveLength(1);
  });

  it("leaves the class out of statistics without a principal", async () => {
    const shardsFor = async (headers: Headers) => {
      const replies = await send(
        cart.link,
        { method: Method.STATS, request: new Uint8Array(0) },
        headers,
      );
      return fromBinary(StatsResponseSchema, Buffer.concat(replies)).shards;
    };
    expect(await shardsFor({})).toHaveLength(0);
    expect(await shardsFor(CHECKED)).toHaveLength(2);
  });

  it("refuses a credential that it cannot verify", () =>
    expectNoEffect(async () => {
      const headers = { ...CHECKED, [CALLER_HEADER]: cart.gateway.issue(COLLECTION) };
      const failure = await failureOf(send(cart.link, setOf("o1", { $oaas: "[]" }), headers));
      expect(failure.code).toBe("UNAUTHENTICATED");
    }));
});

describe("a write from outside", () => {
  const batchOf = (objectId: string, more: MessageInitShape<typeof BatchSetValuesRequestSchema>) =>
    encoded(Method.BATCH_SET_VALUES, BatchSetValuesRequestSchema, {
      clsId: COLLECTION,
      objectId,
      ...more,
    });
  const laterOf = (id: string) => [
    { name: "n", afterMs: 0n, request: invocationOf(id).request as Uint8Array },
  ];

  it.each<[string, string, (id: string) => Request]>([
    ["Set", '"event"', (id) => setOf(id, { a: "2" }, { event: TRIGGERS })],
    ["Merge", '"event"', (id) => setOf(id, { a: "2" }, { event: TRIGGERS }, Method.MERGE)],
    ["Set that clears triggers", '"event"', (id) => setOf(id, { a: "2" }, { event: {} })],
    ["BatchSetValues", '"later"', (id) => batchOf(id, { later: laterOf(id) })],
    ["Set", '"$oaas"', (id) => setOf(id, { $oaas: "[]" })],
    ["BatchSetValues", '"$oaas"', (id) => batchOf(id, { deleteKeys: ["$oaas"] })],
    ["a Builtin function", '"$oaas"', (id) => invocationOf(id, "update", '{"$oaas":[]}')],
  ])("by %s must not have %s", (_name, field, requestOf) =>
    expectNoEffect(async () => {
      for (const id of IDS) {
        const failure = await failureOf(send(cart.link, requestOf(id), CHECKED));
        expect([failure.code, failure.message]).toEqual([
          "ACCESS_DENIED",
          expect.stringContaining(field),
        ]);
      }
    }),
  );

  it("differs from one of the package, whose triggers run without a caller", async () => {
    const headers = {
      [PRINCIPAL_HEADER]: ALICE,
      [CALLER_HEADER]: cart.gateway.issue("shop/shop.Order"),
    };
    for (const id of IDS.map((name) => `watched-${name}`)) {
      await send(cart.link, setOf(id, { a: "1" }, { event: TRIGGERS }), headers);
      await send(cart.link, setOf(id, { a: "2" }), { [PRINCIPAL_HEADER]: ALICE });
      const [told] = await target.whenTold(id, 1);
      expect(told?.headers[PRINCIPAL_HEADER]).toBe("null");
    }
  });
});

it("a protected class is backed up and restored", async () => {
  const folder = { kind: "folder" as const, path: join(scratch(), "backups") };
  expect(await cart.bed.run(folder, { keep: 1 })).toMatchObject({ kind: "done" });
  const copy = await start(RULES);
  expect(await copy.bed.run(folder, { restore: 1, replace: false })).toMatchObject({
    kind: "done",
  });
  for (const id of IDS) expect(await copy.data.get(id)).toEqual({ a: "1", $oaas: "{}" });
}, 60_000);

describe("while rules are being added", () => {
  let open: typeof cart;
  let spec: CollectionSpec;

  beforeAll(async () => {
    open = await start("{}");
    const { admin } = open.grid.pod(0);
    const { spec: served } = await admin.getServed({}, options);
    if (served === undefined) throw new Error("the member serves no generation");
    spec = create(CollectionSpecSchema, { ...served, generation: 2n, resolvedClassJson: RULES });
  }, 60_000);

  it("an open member serves checked calls, and its functions receive no principal", async () => {
    const before = target.told.length;
    await send(open.link, invocationOf("o1"), { [PRINCIPAL_HEADER]: ALICE });
    await send(open.stream, invocationOf("o2"), { ...open.own, [PRINCIPAL_HEADER]: ALICE });
    await send(open.stream, invocationOf("o3"), { "X-Oprc-Principal": ALICE });
    expect(target.told.slice(before).map(({ headers }) => PRINCIPAL_HEADER in headers)).toEqual([
      false,
      false,
      false,
    ]);
  });

  it("an open member cannot forward a call to one that has the rules", async () => {
    await open.grid.pod(1).admin.apply({ spec }, options);
    const outcomes = IDS.map((id) =>
      send(open.link, setOf(id, { a: "1" }), {}).then(
        () => "served",
        (cause: { code: string }) => cause.code,
      ),
    );
    const codes = await Promise.all(outcomes);
    expect(new Set(codes)).toEqual(new Set(["served", "RULES_PENDING"]));
    const remote = IDS[codes.indexOf("RULES_PENDING")] ?? "";
    // Both calls wait for the first member's next generation, and are then checked against its
    // rules.
    const forged = failureOf(send(open.stream, setOf(remote, { forged: "1" }), CHECKED));
    const own = send(open.stream, setOf(remote, { own: "1" }), open.own);
    // The stream keeps its order, so both have arrived once this is answered.
    await send(open.stream, { method: Method.CAPABILITIES, request: new Uint8Array(0) }, {});
    await open.grid.pod(0).admin.apply({ spec }, options);
    expect((await forged).code).toBe("UNAUTHENTICATED");
    await own;
    expect(await open.data.get(remote)).toEqual({ own: "1" });
  });
});
