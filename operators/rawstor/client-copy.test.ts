// Tests when the clients' certificate is copied, and when nothing is written.
import { afterEach, expect, it } from "@jest/globals";

import type { SecretStore } from "#controllers/certificates/keeper.ts";
import { fakeWorld, memoryLogger } from "#controllers/runtime/testing/index.ts";

import { ClientCopy } from "./client-copy.ts";

const HOUR_MS = 3_600_000;
const COPY = "rawstor-csi/rawstor-mds-client-tls";
let stop = (): Promise<void> => Promise.resolve();

afterEach(() => stop());

function started(uid: string | undefined, refuses = false) {
  const { clock } = fakeWorld();
  const state = { version: "1", uid, refuses, attempts: 0, written: [] as string[] };
  const store: SecretStore = {
    get: (name) => ({
      namespace: "rawstor-system",
      name,
      labels: {},
      annotations: {},
      data: { "tls.crt": state.version },
      resourceVersion: state.version,
    }),
    write: ({ namespace, name, data, resourceVersion }) => {
      state.attempts += 1;
      if (state.refuses) return Promise.reject(new Error("forbidden"));
      if (resourceVersion !== undefined) return Promise.reject(new Error("conflict"));
      state.written.push(`${namespace}/${name} ${data["tls.crt"] ?? ""}`);
      return Promise.resolve();
    },
  };
  const namespaceUid = (): string | undefined => state.uid;
  const copy = new ClientCopy({
    store,
    secret: "rawstor-mds-client-tls",
    namespace: "rawstor-csi",
    namespaceUid,
    log: memoryLogger(),
    timers: clock,
  });
  const controller = new AbortController();
  const running = copy.keep(controller.signal);
  stop = () => {
    controller.abort();
    return running;
  };
  const change = async (next: Partial<typeof state>): Promise<void> => {
    Object.assign(state, next);
    copy.changed();
    await clock.advance(HOUR_MS);
  };
  return { state, clock, change };
}

it("writes once, and again when the certificate is renewed", async () => {
  const { state, change } = started("a");
  await change({});
  expect(state.written).toEqual([`${COPY} 1`]);
  await change({ version: "2" });
  expect(state.written).toEqual([`${COPY} 1`, `${COPY} 2`]);
});

it("writes at every installation of the driver, and never without one", async () => {
  const { state, change } = started(undefined);
  await change({});
  expect(state.attempts).toBe(0);
  await change({ uid: "a" });
  await change({ uid: undefined });
  await change({ uid: "b" });
  expect(state.written).toEqual([`${COPY} 1`, `${COPY} 1`]);
});

it("retries a refused write without another event, at growing intervals", async () => {
  const { state, clock } = started("a", true);
  await clock.advance(1_500);
  expect(state.attempts).toBeGreaterThanOrEqual(3);
  await clock.advance(HOUR_MS);
  expect(state.attempts).toBeLessThan(HOUR_MS / 14_000);
  state.refuses = false;
  await clock.advance(30_000);
  expect(state.written).toEqual([`${COPY} 1`]);
});
