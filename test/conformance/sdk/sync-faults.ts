// Preloaded into a member with `node --import`. SIGUSR2 holds all further commits of its store, and
// the next SIGUSR2 lets them go on.
import { LogEngine } from "../../../workloads/platform/kv/engine.ts";

const commit = Reflect.get(LogEngine.prototype, "commit");
let hold: PromiseWithResolvers<void> | undefined;

process.on("SIGUSR2", () => {
  hold?.resolve();
  hold = hold === undefined ? Promise.withResolvers() : undefined;
  process.stderr.write("commits toggled\n");
});

LogEngine.prototype.commit = async function (writes, options) {
  await hold?.promise;
  await commit.call(this, writes, options);
};
