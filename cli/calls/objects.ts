// Objects as their author knows them: fields with JSON values.
import { SYSTEM_ENTRY } from "#api/workload/code.ts";

import { Problem } from "../problem.ts";
import type { GatewayClient } from "./gateway.ts";
import { pathOf } from "./gateway.ts";
import type { ObjectName } from "./object-name.ts";

/** Entries that classes write have this type: bytes. */
const BYTES = 0;
const PAGE = 1000;

/** The fields of an object, by name. An entry that is no JSON is given as text. */
export async function getObject(
  gateway: GatewayClient,
  name: ObjectName,
): Promise<Readonly<Record<string, unknown>>> {
  const text = await gateway.ask({ method: "GET", path: pathOf(name), isRepeatable: true });
  const { entries } = JSON.parse(text) as {
    readonly entries: Readonly<Record<string, { readonly data: string }>>;
  };
  return Object.fromEntries(
    Object.entries(entries)
      .filter(([key]) => key !== SYSTEM_ENTRY)
      .map(([key, { data }]) => [key, valueOf(Buffer.from(data, "base64").toString("utf8"))]),
  );
}

/** Writes these fields in one step; others stay. */
export async function setFields(
  gateway: GatewayClient,
  name: ObjectName,
  fields: Readonly<Record<string, unknown>>,
): Promise<void> {
  const values = Object.fromEntries(
    Object.entries(fields).map(([key, value]) => {
      const data = Buffer.from(JSON.stringify(value)).toString("base64");
      return [key, { data, type: BYTES }];
    }),
  );
  await gateway.ask({
    method: "POST",
    path: `${pathOf(name)}/batch-set`,
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ values }),
    isRepeatable: true,
  });
}

/** Deletes an object with all its fields. */
export async function deleteObject(gateway: GatewayClient, name: ObjectName): Promise<void> {
  await gateway.ask({ method: "DELETE", path: pathOf(name), isRepeatable: true });
}

/** The ids of a class that begin with `prefix`, page by page. */
export async function* listObjects(
  gateway: GatewayClient,
  name: ObjectName,
  prefix: string,
): AsyncGenerator<string> {
  let cursor: string | undefined;
  do {
    const query = new URLSearchParams({ limit: String(PAGE), prefix });
    if (cursor !== undefined) query.set("cursor", cursor);
    const path = `${pathOf(name)}/objects?${query.toString()}`;
    const text = await gateway.ask({ method: "GET", path, isRepeatable: true });
    const page = JSON.parse(text) as {
      readonly objects: readonly { readonly object_id: string }[];
      readonly next_cursor?: string;
    };
    for (const { object_id: id } of page.objects) yield id;
    cursor = page.next_cursor;
  } while (cursor !== undefined);
}

/** Reads FIELD=VALUE; a value that is no JSON is a text. Throws Problem. */
export function parseFields(texts: readonly string[]): Readonly<Record<string, unknown>> {
  return Object.fromEntries(
    texts.map((text) => {
      const at = text.indexOf("=");
      if (at < 1) throw new Problem(`"${text}" is no field`, "write FIELD=VALUE, as in count=3");
      return [text.slice(0, at), valueOf(text.slice(at + 1))];
    }),
  );
}

function valueOf(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return text;
  }
}
