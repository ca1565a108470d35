// The contents of the small npm package, which has no data plane, native code or install scripts.
import type { Contents } from "./contents.ts";

/** The package for authors of operators. */
export const FRAMEWORK: Contents = {
  name: "oaas-operator-framework",
  description: "A framework for Kubernetes operators, with a CRD compiler and a simulator",
  entries: /^\.\/(runtime|meta)\b/,
  commands: ["oaas-operator", "oaas-operator-crd"],
  programs: ["hack/operator/command", "hack/gen/crd-main"],
  // These serve the retired auth providers of kubeconfigs, and `exportSpans`.
  optionalPeers: /^(@kubernetes\/client-node$|@opentelemetry\/(?!api$))/,
  frontPage: "hack/package/framework-page.md",
  copied: [
    "hack/operator/templates",
    "controllers/runtime/README.md",
    "docs/runtime.md",
    "docs/guides/{first-operator,operator-*,crd-compiler}.md",
    "docs/reference/runtime*.md",
  ],
  built: {},
};
