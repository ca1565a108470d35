// The runner, which runs a class from its source. `serve FOLDER` becomes the supervisor, and starts
// this file again as the serving process. The commands are imported lazily, so that the supervisor
// needs little more memory than Node itself.
import { SUPERVISED_FLAG, supervise } from "./crashes/supervisor.ts";

const args = process.argv.slice(2);
if (args[0] === "serve" && !args.includes(SUPERVISED_FLAG)) {
  await supervise(
    [...process.execArgv, import.meta.filename, ...args, SUPERVISED_FLAG],
    process.env,
  );
} else {
  const { runCommand } = await import("./program.ts");
  await runCommand(process.env);
}
