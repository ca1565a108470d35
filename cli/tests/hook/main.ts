// Loaded before each test file of `oaas test`. Node strips types but cannot run decorators, so
// TypeScript files are compiled with esbuild, like the classes in a cluster.
import { readFileSync } from "node:fs";
import { registerHooks } from "node:module";

import { transformSync } from "esbuild";

registerHooks({
  load(url, context, nextLoad) {
    const isOwn = /^file:.*\.m?ts$/.test(url) && !url.includes("/node_modules/");
    if (!isOwn) return nextLoad(url, context);
    const { code } = transformSync(readFileSync(new URL(url), "utf8"), {
      loader: "ts",
      format: "esm",
      target: "node24",
      sourcefile: url,
      sourcemap: "inline",
    });
    return { format: "module", source: code, shortCircuit: true };
  },
});
