// The file .env of a project: variables for its classes on this machine. They are put into this
// process's environment, which the processes of classes inherit. Variables of the shell win.
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { parseEnv } from "node:util";

import { errorMessage } from "#api/base/index.ts";

import { Problem } from "./problem.ts";

/** Keeps the environment in step with the file. */
export class EnvFile {
  readonly #path: string;
  #text = "";
  #names: readonly string[] = [];

  constructor(folder: string) {
    this.#path = join(folder, ".env");
  }

  /** The names that are set from the file; undefined if it is unchanged. Throws Problem. */
  async load(): Promise<readonly string[] | undefined> {
    const text = await readFile(this.#path, "utf8").catch((cause: NodeJS.ErrnoException) => {
      // Python's virtual environments are often folders of this name.
      if (cause.code === "ENOENT" || cause.code === "EISDIR") return "";
      throw new Problem(`.env: ${errorMessage(cause)}`, "make the file readable", { cause });
    });
    if (text === this.#text) return undefined;
    if (text.includes("\0")) throw new Problem(".env is not UTF-8 text", "save it as UTF-8");
    this.#text = text;
    for (const name of this.#names) Reflect.deleteProperty(process.env, name);
    const variables = Object.entries(parseEnv(text.replace(/^\uFEFF/, ""))).filter(
      ([name]) => process.env[name] === undefined,
    );
    Object.assign(process.env, Object.fromEntries(variables));
    this.#names = variables.map(([name]) => name);
    return this.#names;
  }
}
