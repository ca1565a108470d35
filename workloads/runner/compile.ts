// Compiles the source of a class. Types and both kinds of decorators are compiled away, and the
// module "oaas" resolves to this program's copy of the SDK.
import { build, type Message, type Plugin } from "esbuild";

import { RUNNER_NODE_MAJOR } from "#api/workload/oaas/programs/runner.ts";

import * as sdk from "#workloads/sdk/classes/index.ts";

const SDK = Symbol.for("oaas.sdk");

/** The compiled module, or the problems of the source in order. */
export type Compiled =
  | { readonly kind: "ok"; readonly code: string }
  | { readonly kind: "invalid"; readonly problems: readonly string[] };

/** Compiles one TypeScript module. `file` is its name in messages and stack traces. */
export async function compileClass(source: string, file: string): Promise<Compiled> {
  try {
    const { outputFiles } = await build({
      stdin: { contents: source, sourcefile: file, loader: "ts" },
      bundle: true,
      write: false,
      format: "esm",
      platform: "node",
      target: `node${RUNNER_NODE_MAJOR}`,
      // The name of a class is its address, and esbuild renames a class that refers to itself.
      keepNames: true,
      sourcemap: "inline",
      logLevel: "silent",
      plugins: [ownModule()],
    });
    return { kind: "ok", code: outputFiles[0]?.text ?? "" };
  } catch (cause: unknown) {
    const { errors } = cause as { readonly errors?: readonly Message[] };
    if (errors === undefined) throw cause;
    return { kind: "invalid", problems: errors.map(problemOf) };
  }
}

/**
 * Puts the SDK where modules made by {@link compileClass} look for it. Call before importing one.
 */
export function offerSdk(): void {
  Object.defineProperty(globalThis, SDK, { value: sdk, configurable: true });
}

/** The text of the module "oaas", whose exports are those that {@link offerSdk} provides. */
export function sdkModule(): string {
  return `export const { ${Object.keys(sdk).join(", ")} } = globalThis[Symbol.for("oaas.sdk")];`;
}

/** A message of esbuild after its file, line and column. */
export function problemOf({ text, location }: Message): string {
  if (location === null) return text;
  return `${location.file}:${location.line}:${location.column}: ${text}`;
}

function ownModule(): Plugin {
  return {
    name: "oaas",
    setup(builder) {
      builder.onResolve({ filter: /^[^./]/ }, ({ path, kind }) => {
        if (path === "oaas") return { path, namespace: "oaas" };
        if (kind === "entry-point" || path.startsWith("node:")) return undefined;
        const advice = 'deploy a class with imports with "oaas deploy", which bundles them';
        const text = `"${path}" cannot be imported by a source: ${advice}`;
        return { errors: [{ text }] };
      });
      builder.onLoad({ filter: /.*/, namespace: "oaas" }, () => ({ contents: sdkModule() }));
    },
  };
}
