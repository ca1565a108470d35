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
  peerRanges: {
    "@kubernetes/client-node": "^2.0.1",
    "@opentelemetry/context-async-hooks": "^3.1.2",
    "@opentelemetry/core": "^3.1.2",
    "@opentelemetry/exporter-trace-otlp-grpc": "0.302 - 0.303",
    "@opentelemetry/exporter-trace-otlp-http": "0.302 - 0.303",
    "@opentelemetry/exporter-trace-otlp-proto": "0.302 - 0.303",
    "@opentelemetry/resources": "^3.1.2",
    "@opentelemetry/sdk-trace": "^3.1.2",
  },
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
