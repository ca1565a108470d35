// Loads a class once in a separate process, to find its name or to replay workflows on it.
import { once } from "node:events";
import { dirname } from "node:path";

import type { CodeMethod } from "#api/workload/oaas/classes/code.ts";

import type { ClassModule } from "../bundle/build.ts";
import { startClass, startHost, type ClassProcess, type ClassStart } from "./class-process.ts";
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

/** The class in `file` of the project in `folder`. `program` is cli/dev/class/main. */
interface ClassPlace {
  readonly folder: string;
  readonly file: string;
  readonly program: string;
}

/** Loads the module of a class, as a pod would. */
export function nameClass(code: ClassModule, place: ClassPlace): Promise<NamedClass> {
  return withLoadedClass(code, { ...place, packageName: "none" }, ({ name, methods, migrations }) =>
    Promise.resolve({
      kind: "named",
      name: name.slice("none.".length),
      methods,
      migrations,
    } as const),
  );
}

/** Serves the module of a class during `use`, without a data service or a gateway. */
export function withLoadedClass<T>(
  code: ClassModule,
  place: ClassPlace & { readonly packageName: string },
  use: (loaded: ClassProcess) => Promise<T>,
): Promise<T | Extract<ClassStart, { kind: "refused" }>> {
  const { folder, file, packageName } = place;
  const program = [place.program];
  return withModuleFile(code, folder, async (module) => {
    const compileCache = dirname(module);
    const host = startHost({ program, compileCache, dataService: NOWHERE, gateway: NOWHERE });
    const ended = once(host, "exit");
    const started = await startClass(host, {
      module,
      folder,
      file,
      packageName,
      print: () => undefined,
      signal: new AbortController().signal,
    });
    // The process must have ended before its compile cache is removed.
    if (started.kind === "refused") {
      host.kill("SIGKILL");
      await ended;
      return started;
    }
    return await use(started.process).finally(() => started.process.stop());
  });
}
