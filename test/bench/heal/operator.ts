// The volume half of the rawstor operator as a process. The OstTarget controller is left out,
// because it needs pods; the scenario writes the status of its targets itself.
import { rawstorVolumeController } from "#controllers/rawstor-volume/reconcile.ts";
import {
  createJsonLogger,
  runOperator,
  systemClock,
  systemTimers,
} from "#controllers/runtime/index.ts";
import { keepAttachments } from "#operators/rawstor/attachments.ts";
import { restoreClaimVolumes } from "#operators/rawstor/claim-volumes.ts";
import { OperatorVolumePort } from "#operators/rawstor/map-port.ts";
import { parseOptions } from "#operators/rawstor/options.ts";
import { keepRetainedVolumes } from "#operators/rawstor/retained-volumes.ts";

const name = "rawstor-operator";
const options = parseOptions(process.argv.slice(2));
const log = createJsonLogger(name, options.logLevel);
const { signal } = new AbortController();
process.exitCode = await runOperator({
  name,
  options,
  log,
  signal,
  start: async ({ manager }) => {
    const port = new OperatorVolumePort(manager.client);
    const replaceAfterMs = options.replaceAfterSeconds * 1_000;
    const common = { port, log, clock: systemClock, timers: systemTimers };
    manager.add(rawstorVolumeController({ replaceAfterMs }, port));
    keepRetainedVolumes(manager, { ...common, replaceAfterMs });
    keepAttachments(manager, { ...common, forceDeletePods: true });
    restoreClaimVolumes(manager, common);
    await manager.run(signal);
  },
});
