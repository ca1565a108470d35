import { describe, expect, it } from "@jest/globals";

import { Client } from "../client/client.ts";
import { RestClient } from "../client/rest-client.ts";
import { createMetrics } from "../base/metrics.ts";
import { FakeApiServer } from "../testing/fake-api-server.ts";
import { fakeWorld } from "../testing/fake-clock.ts";
import { memoryLogger } from "../testing/memory-logger.ts";
import { assertServerVersion, KUBERNETES_MIN } from "./server-version.ts";

/** Asks a server that answers `body` with `status` for its version. */
function ask(status: number, body: unknown): Promise<void> {
  const world = fakeWorld();
  const server = new FakeApiServer({ clock: world.clock });
  server.intercept = ({ path }) =>
    path === "/version" ? { kind: "answer", status, body } : undefined;
  const logger = memoryLogger();
  const rest = new RestClient({ transport: server, world, logger, metrics: createMetrics() });
  return assertServerVersion(new Client(rest), KUBERNETES_MIN, logger);
}

describe("the version of Kubernetes", () => {
  it.each([
    { major: "1", minor: "30", gitVersion: "v1.30.9" },
    { major: "1", minor: "29+", gitVersion: "v1.29.3-gke.100" },
  ])("$gitVersion is too old, and says so", async (body) => {
    await expect(ask(200, body)).rejects.toThrow(
      `this cluster runs Kubernetes ${body.gitVersion}, 1.31 is the lowest that is supported`,
    );
  });

  it.each([
    [200, { major: "1", minor: "31+", gitVersion: "v1.31.0-eks-1" }],
    [200, { major: "2", minor: "0", gitVersion: "v2.0.0" }],
    [200, { unheardOf: true }],
    [403, undefined],
  ])("passes: %i %j", async (status, body) => {
    await expect(ask(status, body)).resolves.toBeUndefined();
  });
});
