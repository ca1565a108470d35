// The world of a replay without effects. The replay starts no task by itself; this world also
// makes sure that no fault in those rules can write anything.
import type { RunnerCheck } from "#api/gen/oaas-runner_pb.ts";

import type { HostWorld } from "../../api/world.ts";

/** Passes reads on, takes the records from the check, and drops new records and log lines. */
export function checkWorldOf(world: HostWorld, { steps, writingMethods }: RunnerCheck): HostWorld {
  const refuse = (): Promise<never> => Promise.reject(new Error("a check must have no effect"));
  return {
    namespace: world.namespace,
    read: (...request) => world.read(...request),
    readEntry: (...request) => world.readEntry(...request),
    listEntries: (...request) => world.listEntries(...request),
    find: (request) => world.find(request),
    refusalOf: (...target) => world.refusalOf(...target),
    signDownload: (...blob) => world.signDownload(...blob),
    isReadonly: async (ref, method) =>
      writingMethods.length > 0
        ? !writingMethods.includes(`${ref.cls}/${method}`)
        : (await world.isReadonly?.(ref, method)) === true,
    listSteps: () => Promise.resolve(new Map(steps.map(({ name, result }) => [name, result]))),
    recordStep: () => Promise.resolve({ isCancelled: false }),
    log: () => undefined,
    warn: () => undefined,
    write: refuse,
    delete: refuse,
    invoke: refuse,
    send: refuse,
    seal: refuse,
    signUpload: refuse,
  };
}
