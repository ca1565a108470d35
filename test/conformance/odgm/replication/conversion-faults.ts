// Preloaded into a member with `node --import`, to stop a conversion at exact points. The variable
// CONVERSION_FAULT selects the fault:
//
//   crash   SIGKILL after the store's format was raised, after the first commits that rewrite keys
//           (writers add keys all the time), and after the commit that founds the group
//   hold    the commit that founds the group waits for SIGUSR2
import { once } from "node:events";
import { appendFileSync, readFileSync } from "node:fs";
import { join } from "node:path";

import { DataDir } from "../../../../workloads/odgm/storage/data-dir.ts";
import { LogEngine } from "../../../../workloads/platform/kv/engine.ts";

const fault = process.env["CONVERSION_FAULT"];
const CRASHES_MAX = 3;
/** The file that lists the crashes of this member. Set when a conversion raises the format. */
let crashesPath = "";

function crash(point: string): void {
  appendFileSync(crashesPath, `${point}\n`);
  const crashes = readFileSync(crashesPath, "utf8").split("\n");
  if (crashes.filter((one) => one === point).length > CRASHES_MAX) return;
  process.stderr.write(`crash after ${point}\n`);
  process.kill(process.pid, "SIGKILL");
}

/** The original methods, before this file replaces them. */
const original = {
  commit: Reflect.get(LogEngine.prototype, "commit"),
  raise: Reflect.get(DataDir.prototype, "allowExtendedFormat"),
};

LogEngine.prototype.commit = async function (writes, options) {
  const step = /at (rewriteKeys|foundGroup) /.exec(new Error("caller").stack ?? "")?.[1];
  if (fault === "hold" && step === "foundGroup") {
    const released = once(process, "SIGUSR2");
    process.stderr.write("held before foundGroup\n");
    await released;
  }
  await original.commit.call(this, writes, options);
  if (fault === "crash" && step !== undefined) crash(step);
};

DataDir.prototype.allowExtendedFormat = async function () {
  const format = (): string => readFileSync(join(this.path, "format.json"), "utf8");
  crashesPath = join(this.path, "crashes");
  const before = format();
  await original.raise.call(this);
  if (fault === "crash" && format() !== before) crash("format");
};
