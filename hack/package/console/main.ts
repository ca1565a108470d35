// Prints the folder of the console's web application, which it builds if necessary. The command
// `oaas` runs this program in a clone.
import { join } from "node:path";

import { builtConsole } from "./cache.ts";

process.stdout.write(`${await builtConsole(join(import.meta.dirname, "../../.."))}\n`);
