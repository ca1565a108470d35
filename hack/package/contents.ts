// The contents of the two npm packages. The platform's has everything. The framework's has only
// what an operator needs, so that it installs without the data plane, native code or scripts.

/** The parts of the repository that one package has. */
export interface Contents {
  readonly name: string;
  readonly description: string;
  /** Selects entries from the `exports` of the repository's package.json. */
  readonly entries: RegExp;
  /** The commands, each of which is started by `bin/<command>.mjs`. */
  readonly commands: readonly string[];
  /** Programs that commands and other programs start, without `.ts`. */
  readonly programs: readonly string[];
  /** Packages that are imported only on demand, and that a user who needs them installs. */
  readonly optionalPeers: RegExp;
  /** The file that becomes the package's README. */
  readonly frontPage: string;
  /** Patterns of the files and folders that are copied unchanged. */
  readonly copied: readonly string[];
  readonly hasConsole: boolean;
}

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
  optionalPeers: /^(@eclipse-zenoh\/zenoh-ts|testcontainers)$/,
  frontPage: "hack/package/front-page.md",
  // The command `oaas` checks oaas.yaml against this CRD.
  copied: ["crds/opackages.oaas.io.yaml"],
  hasConsole: true,
};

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
    "controllers/runtime/**/README.md",
    "docs/runtime.md",
    "docs/guides/{first-operator,operator-*,crd-compiler}.md",
    "docs/reference/{runtime*,meta}.md",
  ],
  hasConsole: false,
};
