// Preloaded into a member with `node --import`, to stop a conversion at exact points. The variable
// CONVERSION_FAULT selects the fault:
//
//   crash   SIGKILL after the store's format was raised, and after every commit of a conversion
//   hold    the commit that founds the group waits for SIGUSR2
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";

import { DataDir } from "../../../workloads/odgm/storage/data-dir.ts";
import { LogEngine } from "../../../workloads/platform/kv/engine.ts";

const fault = process.env["CONVERSION_FAULT"];

function crash(point: string): void {
  process.stderr.write(`crash after ${point}\n`);
  process.kill(process.pid, "SIGKILL");
}

/** The methods before they are replaced. */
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
  const before = format();
  await original.raise.call(this);
  if (fault === "crash" && format() !== before) crash("format");
};
