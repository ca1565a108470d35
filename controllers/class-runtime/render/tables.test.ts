import { expect, it } from "@jest/globals";

import { withTables } from "./tables.ts";

const resolvedClass = { keys: [{ name: "log", access: "Private" }] } as const;

it.each([
  [{ source: 'import { method,\n Table as T } from "oaas";' }, true],
  [{ source: "import * as oaas from 'oaas'; new oaas.Table();" }, true],
  [{ source: 'const { Table } = await import("oaas");' }, true],
  [{ bundle: { sha256: "0".repeat(64), parts: ["part"] } }, true],
  [{ source: 'import { method } from "oaas"; export default class Table {}' }, undefined],
  [{ source: 'import * as oaas from "oaas";' }, undefined],
])("the code %j has tables: %s", (code, want) => {
  const functions = [{ name: "code", provision: { code } }];
  expect(withTables({ resolvedClass, functions }, undefined)?.hasTables).toBe(want);
  expect(withTables({ resolvedClass: {}, functions }, undefined)).toEqual({});
});
