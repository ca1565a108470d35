// Finds the name of the class in a file by loading the class once in a separate process.
import { once } from "node:events";
import { dirname } from "node:path";

import type { CodeMethod } from "#api/workload/oaas/classes/code.ts";

import { startClass, startHost } from "./class-process.ts";
import { withModuleFile } from "./module-file.ts";

/** A placeholder address. A process that only loads a class makes no calls. */
const NOWHERE = "127.0.0.1:1";

/** The class's name and methods, or the problem that keeps it from being served. */
export type NamedClass =
  | {
      readonly kind: "named";
      readonly name: string;
      readonly methods: readonly CodeMethod[];
      readonly migrations: number;
    }
  | { readonly kind: "refused"; readonly problem: string };

/** Loads the module of the class in `file` of the project in `folder`, as a pod would. */
export function nameClass(
  code: string,
  place: { readonly folder: string; readonly file: string; readonly program: string },
): Promise<NamedClass> {
  const { folder, file } = place;
  const program = [place.program];
  return withModuleFile(code, folder, async (module) => {
    const compileCache = dirname(module);
    const host = startHost({ program, compileCache, dataService: NOWHERE, gateway: NOWHERE });
    const ended = once(host, "exit");
    const started = await startClass(host, {
      module,
      folder,
      file,
      packageName: "none",
      print: () => undefined,
      signal: new AbortController().signal,
    });
    // The process must have ended before its compile cache is removed.
    if (started.kind === "refused") {
      host.kill("SIGKILL");
      await ended;
      return started;
    }
    await started.process.stop();
    const { name, methods, migrations } = started.process;
    return { kind: "named", name: name.slice("none.".length), methods, migrations };
  });
}
