// The Helm chart of a release, made from config/ and crds/.
import { Document, isMap, isScalar, type Node } from "yaml";
import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { gzipSync } from "node:zlib";

import { yamlText } from "#hack/gen/yaml-text.ts";
import { packLayer } from "#hack/images/layer.ts";

import type { Manifest } from "./manifest.ts";
import { PRODUCTION_FILE, productionNotes, productionValuesText } from "./production.ts";
import { readmeOf } from "./readme.ts";
import { defaultsOf, schemaOf, type Group } from "./schema.ts";
import { crdTemplate, PARTS, templateOf } from "./templates.ts";
import { valuesOf, type ImageSource } from "./values.ts";

/** Name of the chart and of its folder in the archive. */
export const CHART = "oaas-operator";

const FILES = join(import.meta.dirname, "files");
const NOTES = "templates/NOTES.txt";

/** Files of the chart by path. `render` returns the objects of a folder of config/. */
export async function chartFiles(
  source: ImageSource,
  render: (folder: string) => Promise<readonly Manifest[]>,
  crds: readonly Manifest[],
): Promise<ReadonlyMap<string, string>> {
  const files = new Map<string, string>();
  const all: Manifest[] = [];
  for (const [name, { folders }] of Object.entries(PARTS)) {
    const objects = (await Promise.all(folders.map(render))).flat();
    all.push(...objects);
    files.set(`templates/${name}.yaml`, templateOf(name, objects));
  }
  for (const crd of crds) files.set(`templates/crds/${crd.metadata.name}.yaml`, crdTemplate(crd));
  for (const name of await readdir(FILES)) {
    files.set(`templates/${name}`, await readFile(join(FILES, name), "utf8"));
  }
  files.set(NOTES, `${files.get(NOTES) ?? ""}${productionNotes()}`);
  files.set(PRODUCTION_FILE, productionValuesText());
  const values = valuesOf(source, all);
  const schema = { $schema: "http://json-schema.org/draft-07/schema#", ...schemaOf(values) };
  files.set("values.yaml", valuesText(values));
  files.set("README.md", readmeOf(CHART, chartVersion(source.version), values));
  files.set("values.schema.json", `${JSON.stringify(schema, undefined, 2)}\n`);
  files.set("Chart.yaml", yamlText(metadataOf(source.version)));
  return files;
}

/** Version of the chart with images of this tag: `v1.2.3` -> `1.2.3`. */
export function chartVersion(tag: string): string {
  return tag.replace(/^v/, "");
}

function metadataOf(tag: string): object {
  return {
    apiVersion: "v2",
    name: CHART,
    description: "Object-as-a-Service and Rawstor storage: operators, gateway and their kinds",
    type: "application",
    version: chartVersion(tag),
    appVersion: tag,
    kubeVersion: ">=1.31.0-0",
  };
}

/** Renders the defaults as YAML, each below its description. */
function valuesText(values: Group): string {
  const document = new Document(defaultsOf(values), { version: "1.1" });
  comment(document.contents, values);
  return document.toString({ lineWidth: 100 });
}

function comment(node: Node | null, { values }: Group): void {
  if (!isMap(node)) return;
  for (const { key, value } of node.items) {
    const one = isScalar(key) ? values[String(key.value)] : undefined;
    if (one === undefined || !isScalar(key)) continue;
    key.commentBefore = one.describe.replaceAll(/^/gm, " ");
    if ("values" in one) comment(value as Node, one);
  }
}

/** The chart as `helm package` packs it; equal files give equal bytes. */
export async function packChart(files: ReadonlyMap<string, string>): Promise<Buffer> {
  const entries = [...files].map(([path, text]) => {
    const data = Buffer.from(text);
    return { kind: "file", path: `${CHART}/${path}`, mode: 0o644, data } as const;
  });
  return gzipSync(await packLayer(entries), { level: 9 });
}
