// The name of the class in a file, told by the class itself: it is loaded once, in a process of its
// own.
import { once } from "node:events";
import { mkdir, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";

import type { CodeMethod } from "#api/workload/code.ts";
import { compileClass } from "#workloads/runner/compile.ts";

import type { ClassFile } from "../project.ts";
import { lengthProblem } from "../project.ts";
import { startClass, startHost } from "./class-process.ts";

/** Nothing is there; what only loads a class makes no calls. */
const NOWHERE = "127.0.0.1:1";

/** The name, or what keeps the class from being served anywhere. */
export type NamedClass =
  | { readonly kind: "named"; readonly name: string; readonly methods: readonly CodeMethod[] }
  | { readonly kind: "refused"; readonly problem: string };

/** Compiles and loads a class as a pod would. Nothing writes to `scratch` after it returns. */
export async function nameClass(
  file: ClassFile,
  { scratch, program }: { readonly scratch: string; readonly program: string },
): Promise<NamedClass> {
  const tooLong = lengthProblem(file);
  if (tooLong !== undefined) return { kind: "refused", problem: tooLong };
  const compiled = await compileClass(file.source, file.file);
  if (compiled.kind === "invalid") {
    return { kind: "refused", problem: compiled.problems.join("\n") };
  }
  const module = join(scratch, `${file.file.slice(0, -3)}.mjs`);
  await mkdir(dirname(module), { recursive: true });
  await writeFile(module, compiled.code);
  const host = startHost({
    program,
    compileCache: scratch,
    dataService: NOWHERE,
    gateway: NOWHERE,
  });
  const ended = once(host, "exit");
  const started = await startClass(host, {
    module,
    file: file.file,
    packageName: "none",
    print: () => undefined,
    signal: new AbortController().signal,
  });
  if (started.kind === "refused") {
    host.kill("SIGKILL");
    await ended;
    return started;
  }
  await started.process.stop();
  const { name, methods } = started.process;
  return { kind: "named", name: name.slice("none.".length), methods };
}
