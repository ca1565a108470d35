// `npm run operator`: the command `oaas-operator` in a clone, where `init` builds the package.

import { FRAMEWORK } from "#hack/package/framework.ts";
import { writePacked } from "#hack/package/write.ts";

import { runCommand } from "./command.ts";
import { OWN_ROOT } from "./init.ts";

// npm runs scripts in the folder of package.json, but paths are relative to the user's folder.
process.chdir(process.env["INIT_CWD"] ?? process.cwd());
await runCommand(process.argv.slice(2), (out) =>
  writePacked(OWN_ROOT, out, { contents: FRAMEWORK, isChecked: true }),
);
