// Loaded with `--import` in front of a target: installs the disk and obeys the test.
import { interceptLibcCalls } from "./libc-calls.ts";
import { Medium } from "./medium.ts";
import { SETUP_VARIABLE, type DiskCommand, type DiskReport, type DiskSetup } from "./messages.ts";
import { interceptNodeCalls } from "./node-calls.ts";
import { DiskFiles, keepAcrossExec, unsupported } from "./system.ts";

/** The IPC channel follows the three standard streams. */
const CHANNEL_FD = 3;

if (process.send === undefined) unsupported("worker threads and child processes");

const setup = JSON.parse(process.env[SETUP_VARIABLE] ?? "") as DiskSetup;
const report = (message: DiskReport): void => void process.send?.(message);
const medium = new Medium(setup, (sector) => report({ kind: "healed", sector }));
const files = new DiskFiles(setup.folder);
await interceptNodeCalls(medium, files);
interceptLibcCalls(medium, files);

// A program may execute itself again to resize its thread pool, and Node would close the channel.
const execve = process.execve?.bind(process);
process.execve = (file, args, env = process.env) => {
  keepAcrossExec(CHANNEL_FD);
  const withChannel = { ...env, NODE_CHANNEL_FD: String(CHANNEL_FD) };
  return execve === undefined ? unsupported("execve") : execve(file, args, withChannel);
};

process.on("message", (command: DiskCommand) => {
  if (command.kind === "speed") medium.speed = command.speed;
  if (command.kind === "break") medium.break(command.sector);
  if (command.kind === "drop-cache") medium.dropCache();
  report({ kind: "done", counts: medium.counts });
});
// The target must not outlive a test that was killed.
process.on("disconnect", () => process.exit(1));
process.channel?.unref();
