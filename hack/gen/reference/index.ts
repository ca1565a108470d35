// The generators of docs/reference: the modules that users import, the command, the kinds and
// their unsupported fields, the values of the chart, and the metrics.

import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";

import { parse } from "yaml";

import { oaasCommands } from "#cli/main.ts";

import { asSchema, type Schema } from "../crd/schema.ts";
import { repositoryRoot, settle, type GeneratedFile, type Generator } from "../generator.ts";
import { renderCliPage } from "./cli.ts";
import { readChartValues, renderHelmPage } from "./helm-values.ts";
import { renderKindPage } from "./kind.ts";
import { readMetrics, renderMetricsPage } from "./metrics.ts";
import { renderUnsupportedPage } from "./unsupported.ts";

const FOLDER = "docs/reference";

const MODULES = [
  {
    path: `${FOLDER}/sdk.md`,
    name: "oaas",
    entry: "workloads/sdk/classes/index.ts",
    introduction:
      "Classes and their tests import this module. Begin with [`OaaSObject`](#class-oaasobject) " +
      "and [`@method`](#function-method), or with [the guide](../guides/classes.md). " +
      "[Limits](../limits.md) lists all sizes and timeouts.",
  },
  {
    path: `${FOLDER}/client.md`,
    name: "oaas/client",
    entry: "workloads/sdk/client/index.ts",
    introduction:
      "Programs and web pages import this module to call and watch objects. It needs only " +
      "`fetch`. Begin with [`connect`](#function-connect), or with " +
      "[the guide](../guides/client.md). [REST](../rest.md) lists the codes of errors.",
  },
  {
    path: `${FOLDER}/react.md`,
    name: "oaas/react",
    entry: "workloads/sdk/react/index.ts",
    introduction:
      "Components import this module, or the same code as `oaas-client/react`. It needs the " +
      "package `react`. Begin with [`useWatch`](#function-usewatch), or with " +
      "[the guide](../guides/client.md#react).",
  },
  {
    path: `${FOLDER}/ai.md`,
    name: "oaas/ai",
    omitsInherited: true,
    entry: "workloads/sdk/ai/index.ts",
    introduction:
      "Classes that answer with a language model import this module. It needs the package `ai`. " +
      "Begin with [`ChatObject`](#class-chatobject), or with [the guide](../guides/agents.md).",
  },
  {
    path: `${FOLDER}/client-ai.md`,
    name: "oaas/client/ai",
    entry: "workloads/sdk/ai/client/index.ts",
    introduction:
      "Pages import this module, or the same code as `oaas-client/ai`. It needs the packages " +
      "`ai`, `@ai-sdk/react` and `react`. Begin with [`useObjectChat`](#function-useobjectchat), " +
      "or with [the guide](../guides/agents.md).",
  },
  {
    path: `${FOLDER}/zenoh.md`,
    name: "oaas/zenoh",
    entry: "workloads/sdk/zenoh/index.ts",
    introduction:
      "Programs and web pages import this module to call objects and follow their changes " +
      "through a Zenoh router. It needs the package `@eclipse-zenoh/zenoh-ts`. Begin with " +
      "[`connect`](#function-connect), or with [the guide](../guides/zenoh.md).",
  },
  {
    path: `${FOLDER}/testing.md`,
    name: "oaas/testing",
    entry: "cli/test-platform/index.ts",
    introduction:
      "Tests import this module to run a project on the real platform. It needs Node.js 26. " +
      "Begin with [`startPlatform`](#function-startplatform), or with " +
      "[the guide](../guides/platform-tests.md).",
  },
  {
    path: `${FOLDER}/functions.md`,
    name: "oaas/functions",
    entry: "workloads/sdk/functions.ts",
    introduction:
      "A function with its own image imports this module, for example to use a package with " +
      "native code. It needs Node.js 26. Begin with [`runFunctions`](#function-runfunctions), " +
      "and name the image in `spec.functions` of the [OPackage](kinds/opackage.md#specfunctions).",
  },
  {
    path: `${FOLDER}/runtime.md`,
    name: "oaas-operator/runtime",
    allowsBareMembers: true,
    entry: "controllers/runtime/index.ts",
    introduction:
      "Operators import this module. " +
      "Begin with [`defineController`](#function-definecontroller), " +
      "or with [the tutorial](../guides/first-operator.md). " +
      "[The operator framework](../runtime.md) lists guarantees, metrics and defaults.",
  },
  {
    path: `${FOLDER}/runtime-webhooks.md`,
    name: "oaas-operator/runtime/webhooks",
    allowsBareMembers: true,
    entry: "controllers/runtime/webhooks/index.ts",
    introduction:
      "Operators import this module to default, validate and convert objects. Begin with " +
      "[`defineAdmission`](#function-defineadmission), or with " +
      "[the guide](../guides/operator-webhooks.md).",
  },
  {
    path: `${FOLDER}/runtime-testing.md`,
    name: "oaas-operator/runtime/testing",
    allowsBareMembers: true,
    entry: "controllers/runtime/testing/index.ts",
    introduction:
      "Tests of operators import this module. [`simulate`](#function-simulate) runs controllers " +
      "under faults, and [`startApiServer`](#function-startapiserver) starts a real API server.",
  },
  {
    path: `${FOLDER}/runtime-meta.md`,
    name: "oaas-operator/meta",
    allowsBareMembers: true,
    entry: "api/meta/index.ts",
    introduction:
      "The types of kinds import this module. Begin with " +
      "[`KubeResource`](#interface-kuberesource) and [`StatusBase`](#interface-statusbase), or " +
      "with [the compiler's guide](../guides/crd-compiler.md).",
  },
] as const;

/** Writes the pages of the modules. Throws if an export has no description. */
export const moduleReference: Generator = {
  name: "sdk",
  describe: `the modules that users import -> ${FOLDER}/`,
  async run({ check }) {
    // TypeDoc is slow to load, and the other generators do not need it.
    const { renderModulePages } = await import("./modules.ts");
    const contents = await renderModulePages(MODULES);
    const files = MODULES.map(({ path }, index) => ({ path, content: contents[index] ?? "" }));
    return await settle(files, [], check);
  },
};

/** Writes the page of the command `oaas`. */
export const cliReference: Generator = {
  name: "cli",
  describe: `cli -> ${FOLDER}/cli.md`,
  run({ check }) {
    const content = renderCliPage(oaasCommands((program) => program));
    return settle([{ path: `${FOLDER}/cli.md`, content }], [], check);
  },
};

/** Writes the page of the chart's values. */
export const helmReference: Generator = {
  name: "helm",
  describe: `hack/release/chart -> ${FOLDER}/helm-values.md`,
  async run({ check }) {
    const content = renderHelmPage(await readChartValues());
    return await settle([{ path: `${FOLDER}/helm-values.md`, content }], [], check);
  },
};

/** Writes the page of the metrics. Throws if it cannot read a definition. */
export const metricsReference: Generator = {
  name: "metrics",
  describe: `the definitions of metrics -> ${FOLDER}/metrics.md`,
  async run({ check }) {
    const content = renderMetricsPage(await readMetrics());
    return await settle([{ path: `${FOLDER}/metrics.md`, content }], [], check);
  },
};

/**
 * Writes one page per kind, and the list of unsupported fields. It reads `crds/`, so it runs after
 * the generator of that folder.
 */
export const kindReference: Generator = {
  name: "kinds",
  describe: `crds/ -> ${FOLDER}/kinds/, ${FOLDER}/unsupported-fields.md`,
  async run({ check }) {
    const paths = (await pathsIn("crds")).filter((path) => path.endsWith(".yaml"));
    const crds = await Promise.all(paths.map(readCrd));
    const list = { path: `${FOLDER}/unsupported-fields.md`, content: renderUnsupportedPage(crds) };
    return await settle([...crds.map(kindFileOf), list], await pathsIn(`${FOLDER}/kinds`), check);
  },
};

async function readCrd(path: string): Promise<Schema> {
  return asSchema(parse(await readFile(join(repositoryRoot, path), "utf8")));
}

function kindFileOf(crd: Schema): GeneratedFile {
  const { kind, content } = renderKindPage(crd);
  return { path: `${FOLDER}/kinds/${kind.toLowerCase()}.md`, content };
}

async function pathsIn(folder: string): Promise<readonly string[]> {
  const names = await readdir(join(repositoryRoot, folder));
  return names.sort().map((name) => `${folder}/${name}`);
}
