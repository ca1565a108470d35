// Whether a compiled class can affect anything outside its process except through the SDK and its
// log. Only such a class may run on state that is not durable yet: the SDK can hold its own
// requests back, but not a `fetch` or a socket.
//
// The test reads the text of the module, so a name in a string or a variable counts too. That errs
// on the safe side. It prevents accidents, and is no sandbox for deliberately obfuscated code.

/** The text that the compiler adds to every source or bundle. */
const GENERATED = [
  'import { createRequire as __oaasCreateRequire } from "node:module";',
  "const require = __oaasCreateRequire(import.meta.url);",
  /globalThis\[(?:\/\* @__PURE__ \*\/ )?Symbol\.for\("oaas\.sdk"\)\]/,
  '__typeError("Function expected")',
];
/** A bundle keeps its imports of the SDK, one for each of its files. */
const SDK_IMPORT = /^import (?:(?:\{[\w$\s,]*\}|\* as [\w$]+) from )?"oaas";$/gm;
const SOURCE_MAP = /^\/\/# sourceMappingURL=.*$/gm;

/**
 * The names through which code can reach other modules, the network or all globals, or can run work
 * after the call.
 */
const EXITS = [
  ...["import", "require", "process", "fetch", "WebSocket", "EventSource", "BroadcastChannel"],
  ...["localStorage", "globalThis", "global", "eval", "Function"],
  ...["setTimeout", "setInterval", "setImmediate"],
];
/** Matches a name from `EXITS` that is not a property, or a re-export of a module. */
const EXIT = new RegExp(
  String.raw`(?<![\w$])(?<!(?<!\.)\.)(?:${EXITS.join("|")})(?![\w$])|\bfrom\s*["']`,
);

/** Whether the module uses none of the names through which it could reach outside its process. */
export function isIsolated(module: string): boolean {
  const code = module.replace(SOURCE_MAP, "").replace(SDK_IMPORT, "");
  return !EXIT.test(GENERATED.reduce<string>((rest, line) => rest.replace(line, ""), code));
}
