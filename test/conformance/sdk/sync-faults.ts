// Preloaded into a member with `node --import`. SIGUSR2 holds all further commits of its store, and
// the next SIGUSR2 lets them go on. SIGWINCH toggles whether too many writes wait for the disk.
import { Committer } from "../../../workloads/odgm/storage/committer.ts";
import { LogEngine } from "../../../workloads/platform/kv/engine.ts";

const commit = Reflect.get(LogEngine.prototype, "commit");
let hold: PromiseWithResolvers<void> | undefined;

process.on("SIGUSR2", () => {
  hold?.resolve();
  hold = hold === undefined ? Promise.withResolvers() : undefined;
  process.stderr.write("commits toggled\n");
});

let isOverloaded = false;
Object.defineProperty(Committer.prototype, "isOverloaded", { get: () => isOverloaded });
process.on("SIGWINCH", () => {
  isOverloaded = !isOverloaded;
  process.stderr.write("overload toggled\n");
});

LogEngine.prototype.commit = async function (writes, options) {
  await hold?.promise;
  await commit.call(this, writes, options);
};
