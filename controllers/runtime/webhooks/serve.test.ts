// Tests a replica's certificates, registration and readiness against the fake API server.
import { X509Certificate } from "node:crypto";

import { describe, expect, it, jest } from "@jest/globals";

import { waitUntil } from "#test/support/wait.ts";

import { defaultAuthorityPolicy } from "../certificates/authority.ts";
import { KINDS } from "../kinds/builtin.ts";
import { keyOf } from "../kinds/kind.ts";
import { Manager } from "../lifecycle/operator-process.ts";
import { ALARM_CRD, ALARM_V1, alarmConversion } from "../testing/alarms.ts";
import { FakeApiServer } from "../testing/fake-api-server.ts";
import { FakeClock } from "../testing/fake-clock.ts";
import { memoryLogger } from "../testing/memory-logger.ts";
import { WIDGET } from "../testing/widgets.ts";
import { CRD } from "./registrations.ts";
import { whileRegistered } from "./self-registration.ts";
import { serveWebhooks } from "./serve.ts";
import { WebhookTrust } from "./trust.ts";

const DAY_MS = 24 * 60 * 60 * 1000;
const endpoint = { name: "alarms", namespace: "default" };
const listen = { host: "127.0.0.1", port: 0 };
const webhooks = [alarmConversion];

class Scene {
  readonly clock = new FakeClock();
  readonly server = new FakeApiServer({ clock: this.clock, kinds: [CRD] });
  readonly manager = new Manager({
    name: endpoint.name,
    identity: "a",
    cluster: this.server,
    logger: memoryLogger(),
    health: listen,
  });
  serverAheadMs = 0;
  leafPem = "";

  constructor() {
    const request = this.server.request.bind(this.server);
    jest.spyOn(this.server, "request").mockImplementation(async (one) => {
      if (one.path !== "/version") return request(one);
      const date = new Date(this.clock.nowMs() + this.serverAheadMs).toUTCString();
      return { status: 200, date, body: {}, bytes: 0, sentBytes: 0 };
    });
  }

  /** Returns a function that makes enough passes of one replica for a whole rotation. */
  replica(aheadMs: number): () => Promise<void> {
    const trust = new WebhookTrust({
      endpoint,
      host: "alarms",
      registrations: [],
      policy: defaultAuthorityPolicy,
      client: this.manager.client,
      clock: { nowMs: () => this.clock.nowMs() + aheadMs, monotonicMs: () => 0 },
      signal: new AbortController().signal,
      present: (leaf) => void (this.leafPem = leaf.certificatePem),
    });
    return async () => {
      for (let pass = 0; pass < 4; pass++) await trust.pass();
    };
  }

  /** True if the CA has signed the last leaf, and both are valid now. */
  get isTrusted(): boolean {
    const stored = this.server.readAll(KINDS.Secret)[0]?.data?.["tls.crt"] ?? "";
    const authority = new X509Certificate(Buffer.from(stored, "base64"));
    const leaf = new X509Certificate(this.leafPem);
    const nowMs = this.clock.nowMs();
    return (
      leaf.verify(authority.publicKey) &&
      [authority, leaf].every(
        (one) => Date.parse(one.validFrom) <= nowMs && nowMs < Date.parse(one.validTo),
      )
    );
  }
}

describe("certificates", () => {
  it.each([1, 400, -400])("ignore a replica's clock that is off by %d days", async (days) => {
    const scene = new Scene();
    await scene.replica(0)();
    const before = scene.server.readAll(KINDS.Secret);
    await scene.replica(days * DAY_MS)();
    expect(scene.isTrusted).toBe(true);
    expect(scene.server.readAll(KINDS.Secret)).toEqual(before);
  });

  it.each([25, 400, -400])("recover after the API server was off by %d days", async (days) => {
    const scene = new Scene();
    const settle = scene.replica(0);
    for (const aheadMs of [0, days * DAY_MS, 0]) {
      scene.serverAheadMs = aheadMs;
      await settle();
      expect(scene.isTrusted).toBe(aheadMs === 0);
    }
  });
});

it("a development run does not restore the strategy None", async () => {
  const { server, manager } = new Scene();
  const crd = { ...ALARM_CRD, spec: { ...ALARM_CRD.spec, conversion: { strategy: "None" } } };
  server.userApply(CRD, crd);
  const outside = { ...endpoint, origin: "https://127.0.0.1:9443" };
  await whileRegistered(manager.client, outside, webhooks, () => Promise.resolve());
  expect(server.read(CRD, keyOf(crd))?.spec?.conversion).toMatchObject({
    strategy: "Webhook",
    webhook: { clientConfig: { service: { name: "alarms-webhooks" } } },
  });
});

it("readiness waits for all caches but those of converted kinds", async () => {
  const { manager } = new Scene();
  // The server has neither kind, so neither cache fills.
  manager.view([{ kind: ALARM_V1 }, { kind: WIDGET }]);
  const serving = serveWebhooks(manager, { webhooks, namespace: "default", listen, drainMs: 0 });
  const end = new AbortController();
  const running = manager.run(end.signal);
  try {
    await waitUntil(() => serving.readiness().length === 0, {
      what: "webhooks",
      deadlineMs: 4_000,
    });
    const response = await fetch(`http://${listen.host}:${manager.healthPort}/readyz`);
    expect((await response.text()).match(/\w+: not synced/g)).toEqual(["widgets: not synced"]);
  } finally {
    end.abort();
    await running;
  }
});
