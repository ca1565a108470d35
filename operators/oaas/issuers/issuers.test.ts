// Tests that Issuers get from the API server into the routing table and its ConfigMap.
import { afterEach, expect, it } from "@jest/globals";

import { CLASS_RUNTIME, ODGM_COLLECTION, type Issuer } from "#api/oaas/v1alpha1/index.ts";
import { ISSUERS } from "#controllers/issuer/observe.ts";
import { KINDS, Manager } from "#controllers/runtime/index.ts";
import {
  FakeApiServer,
  FakeClock,
  memoryLogger,
  seededRng,
} from "#controllers/runtime/testing/index.ts";

import { AddressBook } from "../addresses.ts";
import type { MemberClient } from "../grpc/member-client.ts";
import { MemberPool } from "../grpc/member-pool.ts";
import { parseRoutesJson } from "../routes.ts";
import { Routing, ROUTES_CONFIG_MAP } from "../routing.ts";
import { CLUSTER_ISSUER_PATHS, ClusterIssuer } from "./cluster-issuer.ts";

const CLUSTER = "https://oidc.cloud.example/cluster-1";
const REFRESH_MS = 301_000;
const namespace = "oaas-system";

const ends: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const end of ends.splice(0)) await end();
});

class World {
  readonly clock = new FakeClock();
  readonly server = new FakeApiServer({
    clock: this.clock,
    kinds: [ISSUERS, CLASS_RUNTIME, ODGM_COLLECTION],
  });
  /** Ids of the API server's keys; undefined refuses the request. */
  keys: readonly string[] | undefined = ["one"];
  hasCrd = true;

  constructor() {
    this.server.intercept = ({ path }) => {
      if (path === CLUSTER_ISSUER_PATHS.discovery) {
        const body = { issuer: CLUSTER, jwks_uri: `${CLUSTER}/keys` };
        return { kind: "answer", status: 200, body };
      }
      if (path === CLUSTER_ISSUER_PATHS.keys) {
        const body = { keys: this.keys?.map((kid) => ({ kty: "RSA", kid })) };
        return { kind: "answer", status: this.keys === undefined ? 403 : 200, body };
      }
      return !this.hasCrd && path.endsWith("/issuers")
        ? { kind: "answer", status: 404 }
        : undefined;
    };
  }

  declare(name: string, url: string): void {
    const issuer: Issuer = {
      apiVersion: "oaas.io/v1alpha1",
      kind: "Issuer",
      metadata: { name },
      spec: { url, audiences: ["shop"], namespaces: ["prod"], caBundle: "PEM" },
    };
    this.server.userApply(ISSUERS, issuer);
  }

  /** Starts an operator process, as far as routes need it. */
  async start() {
    const { clock, server } = this;
    const log = memoryLogger();
    const manager = new Manager({
      name: "operator",
      identity: "pod-0",
      cluster: server,
      logger: log,
      clock,
      timers: clock,
      rng: seededRng(1),
    });
    const clusterIssuer = new ClusterIssuer(manager.client, clock, log);
    const pool = new MemberPool<MemberClient>(() => {
      throw new Error("there are no members");
    });
    const addresses = new AddressBook(manager, namespace, log);
    const options = { manager, namespace, clusterUid: "uid", pool, addresses, clusterIssuer, log };
    const routing = new Routing(options);
    const stop = new AbortController();
    const { signal } = stop;
    const running = [manager.run(signal), clusterIssuer.run(signal), routing.keep(signal)];
    await this.pass(1_000);
    running.push(routing.write(signal, manager.client));
    await this.pass(1_000);
    const end = async (): Promise<void> => {
      stop.abort();
      await clock.advance(40_000);
      await Promise.all(running);
    };
    ends.push(end);
    const warnings = (text: string): number =>
      log.lines.filter(({ level, message }) => level === "warn" && message.includes(text)).length;
    return { table: routing.table, end, warnings };
  }

  async pass(ms: number): Promise<void> {
    await this.clock.advance(ms);
    // The table is computed in the next turn of the event loop.
    await new Promise((resolve) => setImmediate(resolve));
    await this.clock.advance(1);
  }

  /** The issuers in the ConfigMap. */
  written() {
    const map = this.server
      .readAll(KINDS.ConfigMap)
      .find(({ metadata }) => metadata.name === ROUTES_CONFIG_MAP.name);
    return parseRoutesJson(map?.data?.[ROUTES_CONFIG_MAP.key] ?? "")?.issuers;
  }

  names(): readonly string[] | undefined {
    return this.written()?.map(({ name }) => name);
  }
}

const keySet = (...ids: readonly string[]): string =>
  JSON.stringify({ keys: ids.map((kid) => ({ kty: "RSA", kid })) });

it("lists service accounts and Issuers, but none that claims their name or URL", async () => {
  const world = new World();
  world.declare("login", "https://id.example.com");
  world.declare("kubernetes", "https://other.example.com");
  world.declare("copy", CLUSTER);
  await world.start();
  expect(world.written()).toMatchObject([
    {
      name: "kubernetes",
      url: CLUSTER,
      audiences: ["oaas"],
      namespaces: ["*"],
      jwksJson: keySet("one"),
    },
    { name: "login", audiences: ["shop"], namespaces: ["prod"], caBundle: "PEM", jwksJson: "" },
  ]);
  world.declare("login", "https://new.example.com");
  await world.pass(1_000);
  expect(world.written()?.[1]?.url).toBe("https://new.example.com");
});

it("follows a rotation of the cluster's keys, and ignores their order", async () => {
  const world = new World();
  const { table } = await world.start();
  world.keys = ["one", "two"];
  await world.pass(REFRESH_MS);
  expect(world.written()?.[0]?.jwksJson).toBe(keySet("one", "two"));
  const before = table.current();
  world.keys = ["two", "one"];
  await world.pass(REFRESH_MS);
  expect(table.current()).toBe(before);
});

it.each([[undefined], [[]]])(
  "keeps the last keys, also after a restart, given %j",
  async (keys) => {
    const world = new World();
    const first = await world.start();
    world.keys = keys;
    await world.pass(2 * REFRESH_MS);
    expect(first.warnings("keys of service accounts")).toBe(1);
    await first.end();
    const { table } = await world.start();
    expect(table.current()?.issuers[0]?.jwksJson).toBe(keySet("one"));
  },
);

it("serves routes without the cluster's keys", async () => {
  const world = new World();
  world.keys = undefined;
  world.declare("login", "https://id.example.com");
  await world.start();
  expect(world.names()).toEqual(["login"]);
});

it("serves routes without the CRD of Issuer, and notices when it is installed", async () => {
  const world = new World();
  world.hasCrd = false;
  const { warnings } = await world.start();
  expect(world.names()).toEqual(["kubernetes"]);
  await world.pass(REFRESH_MS);
  expect(warnings("watch failed")).toBe(0);
  world.hasCrd = true;
  world.declare("login", "https://id.example.com");
  await world.pass(60_000);
  expect(world.names()).toEqual(["kubernetes", "login"]);
});
