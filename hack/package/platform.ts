// The contents of the full npm package.
import { PACKAGED_APPLICATION } from "#cli/console/application.ts";

import { builtConsole } from "./console/cache.ts";
import type { Contents } from "./contents.ts";

/** The package for classes, functions and clients, which includes the framework's modules. */
export const PLATFORM: Contents = {
  name: "oaas-operator",
  description: "Classes in TypeScript whose fields are durable state, and the command oaas",
  entries: /^\./,
  commands: ["oaas", "kubectl-oaas", "oaas-operator-crd"],
  programs: [
    "cli/main",
    "cli/dev/class/main",
    "cli/embedded/main",
    "cli/tests/hook/main",
    "hack/gen/crd-main",
  ],
  optionalPeers: /^(@eclipse-zenoh\/zenoh-ts|testcontainers|react|ai|@ai-sdk\/react)$/,
  // npm refuses a project whose own version of a peer differs, even if it never imports our module.
  peerRanges: { react: "*", ai: "*", "@ai-sdk/react": "*", testcontainers: "^12.0.0" },
  frontPage: "hack/package/front-page.md",
  // The command `oaas` checks oaas.yaml against this CRD.
  copied: ["crds/opackages.oaas.io.yaml"],
  built: { [PACKAGED_APPLICATION]: builtConsole },
};
