import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout } from "node:timers/promises";

import { createJsonLogger, KINDS, Manager } from "oaas-operator/runtime";
import { startApiServer, startWebhooks } from "oaas-operator/runtime/testing";

import * as controllers from "./controllers.ts";
import { SCHEDULED_JOB_V2 } from "./scheduled-job/conversion.ts";
import { report } from "./scheduled-job/report.ts";
import { webhooks } from "./webhooks.ts";

test("a ScheduledJob starts a Job that Kubernetes accepts", async (t) => {
  const server = await startApiServer({ crds: ["chart/generated/crds"] });
  t.after(() => server.stop());
  const { cluster } = server;
  const served = await startWebhooks({ cluster, webhooks });
  const logger = createJsonLogger("scheduler", "warn");
  const manager = new Manager({ name: "scheduler", identity: "test", cluster, logger });
  for (const controller of Object.values(controllers)) manager.add(controller);
  const stop = new AbortController();
  const running = manager.run(stop.signal);
  try {
    const object = report({ schedule: "* * * * * *" });
    await server.client.create(SCHEDULED_JOB_V2, object, { fieldManager: "test" });
    const signal = AbortSignal.timeout(60_000);
    let job;
    while (job === undefined) {
      await setTimeout(200, undefined, { signal });
      [job] = await server.client.list(KINDS.Job);
    }
    assert.equal(job.spec?.template.spec?.restartPolicy, "Never");
  } finally {
    stop.abort();
    await running;
    await served.stop();
  }
});
