import { expect, it } from "@jest/globals";

import { Graph } from "./graph.ts";
import type { Tree } from "./tree.ts";

function treeOf(files: Readonly<Record<string, string>>): Tree {
  return { files: Object.keys(files).sort(), read: (path) => Buffer.from(files[path] ?? "") };
}

const FILES = {
  "api/index.ts": 'export { one as first } from "./one.ts";\nexport * from "./two.ts";',
  "api/one.ts": "export const one = 1;",
  "api/two.ts": "export function two() {}",
  "app/main.ts": 'import "#api/two.ts";',
  "test/data/disk.tgz": "",
};
const API = ["api/index.ts", "api/one.ts", "api/two.ts"];

it.each([
  { text: 'import { first } from "#api/index.ts";', want: ["api/index.ts", "api/one.ts"] },
  { text: 'import {\n  two,\n  type T,\n} from "../api/index.ts";', want: [API[0], API[2]] },
  { text: 'import * as api from "#api/index.ts";', want: API },
  { text: 'import { unknown } from "#api/index.ts";', want: API },
  { text: 'import type { T } from "#api/index.ts";', want: [] },
  { text: 'await import("#api/one.ts");', want: ["api/one.ts"] },
  { text: 'spawn(join(ROOT, "app", "main.ts"));', want: ["api/two.ts", "app/main.ts"] },
  { text: 'spawn("node", ["app/main.ts", "serve"]);', want: ["api/two.ts", "app/main.ts"] },
  { text: 'read(join(here, "data"));', want: ["test/data/deleted.tgz", "test/data/disk.tgz"] },
])("$text reaches $want", ({ text, want }) => {
  const graph = new Graph(treeOf({ ...FILES, "test/a.test.ts": text }), ["test/data/deleted.tgz"]);
  expect([...graph.reach(["test/a.test.ts"])].sort()).toEqual([...want, "test/a.test.ts"].sort());
});
