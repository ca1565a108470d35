// One object: its fields and tables while they change, its methods, calls and alarms.
import { Group, Stack, Switch, TextInput } from "@mantine/core";
import { useDebouncedValue } from "@mantine/hooks";
import { useMemo, useState, type ReactNode } from "react";

import { isRecord } from "#api/base/index.ts";
import { ROW_SEPARATOR, TABLE_MARKER } from "#api/workload/oaas/classes/tables.ts";

import { gatewayUrl, useJson } from "../client/gateway.ts";
import { HttpError } from "../client/http.ts";
import { OBJECT_QUERIES, useChanges } from "../client/use-changes.ts";
import { classKeyOf, type ClassRef } from "../model/classes.ts";
import { classHref, hrefOf } from "../model/routes.ts";
import { decodeEntry, parseLossless, type EntryValue } from "../model/values.ts";
import { CallList } from "../parts/call-list.tsx";
import { Note, Page, Section } from "../parts/layout.tsx";
import { MethodForm } from "../parts/method-form.tsx";
import { Loaded, State, useLastError } from "../parts/status.tsx";
import { List, Pager, Rows, usePaging, type Column } from "../parts/tables.tsx";
import { Value } from "../parts/values.tsx";

const TABLE_ROWS = 10;
/** Rows with more properties than this are shown as JSON. */
const COLUMNS_MAX = 6;
/** The entry in which the SDK keeps its own records. */
const SDK_ENTRY = "$oaas";

interface Props {
  readonly cls: ClassRef;
  readonly id: string;
}

interface Entry {
  readonly key: string;
  readonly text: string;
}

interface EntryListing {
  readonly entries: readonly { readonly key: string; readonly value: EntryValue }[];
  readonly next_cursor?: string;
}

const KEY: Column<Entry> = ["Key", ({ key }) => <code className="name">{key}</code>];
const VALUE: Column<Entry> = ["Value", ({ text }) => <Value text={text} />];

/** The page of an object, which need not exist. */
export function ObjectPage({ cls, id }: Props): ReactNode {
  const isLive = useChanges(gatewayUrl(cls, id, ["changes"]));
  const [isRaw, setRaw] = useState(false);
  const siblings = hrefOf(["objects"], { class: classKeyOf(cls), partition: cls.partition });
  return (
    <Page
      title={id}
      trail={[
        [cls.id, classHref(cls)],
        ["Objects", siblings],
      ]}
      badge={<State state={isLive ? "Live" : "Polling"} />}
      actions={
        <Switch label="All stored entries" checked={isRaw} onChange={() => setRaw(!isRaw)} />
      }
    >
      <div className="columns">
        <Stack miw={0}>
          {isRaw ? <Entries cls={cls} id={id} /> : <Fields cls={cls} id={id} />}
        </Stack>
        <MethodForm cls={cls} object={id} />
      </div>
      <CallList
        title="Calls and alarms"
        classes={[{ ...cls, isExplicit: cls.partition !== undefined }]}
        object={id}
      />
      <CallList
        title="Finished durable calls"
        classes={[{ ...cls, isExplicit: cls.partition !== undefined }]}
        object={id}
        filter={{ state: "finished" }}
      />
    </Page>
  );
}

function Fields({ cls, id }: Props): ReactNode {
  const query = useJson<{ readonly entries: Readonly<Record<string, EntryValue>> }>(
    gatewayUrl(cls, id, [], { rows: "false" }),
    { group: OBJECT_QUERIES },
  );
  const error = useLastError(query);
  const entries = useMemo(
    () =>
      Object.entries(query.data?.entries ?? {}).map(([key, value]) => ({
        key,
        text: decodeEntry(value),
      })),
    [query.data],
  );
  if (error instanceof HttpError && error.code === "NO_OBJECT") {
    return (
      <Section title="Fields">
        <Note>This object does not exist. A method that writes creates it.</Note>
      </Section>
    );
  }
  const tables = entries.filter(({ text }) => text === TABLE_MARKER);
  const fields = entries.filter(({ key, text }) => text !== TABLE_MARKER && key !== SDK_ENTRY);
  return (
    <Loaded query={query}>
      {() => (
        <>
          <List title="Fields" rows={fields} rowKey={({ key }) => key} columns={[KEY, VALUE]} />
          {tables.map(({ key }) => (
            <Entries key={key} cls={cls} id={id} table={key} />
          ))}
        </>
      )}
    </Loaded>
  );
}

/** The rows of a table or, without one, all entries. */
function Entries({ cls, id, table }: Props & { readonly table?: string }): ReactNode {
  const [typed, setTyped] = useState("");
  const [prefix] = useDebouncedValue(typed, 250);
  const [isReverse, setReverse] = useState(table !== undefined);
  const paging = usePaging<string>(`${isReverse} ${prefix}`);
  const base = table === undefined ? "" : table + ROW_SEPARATOR;
  const page = {
    prefix: base + prefix,
    reverse: String(isReverse),
    limit: String(TABLE_ROWS),
    cursor: paging.trail.at(-1),
  };
  const query = useJson<EntryListing>(gatewayUrl(cls, id, ["entries"], page), {
    group: OBJECT_QUERIES,
  });
  const rows = useMemo(
    () =>
      (query.data?.entries ?? []).map(({ key, value }) => ({
        key: key.slice(base.length),
        text: decodeEntry(value),
      })),
    [query.data, base],
  );
  const title = table === undefined ? "Entries" : `Table ${table}`;
  const actions = (
    <Group>
      <TextInput
        type="search"
        size="xs"
        aria-label="Key prefix"
        placeholder="Key prefix"
        value={typed}
        onChange={({ target }) => setTyped(target.value)}
      />
      <Switch
        size="xs"
        label="Last first"
        checked={isReverse}
        onChange={() => setReverse(!isReverse)}
      />
    </Group>
  );
  return (
    <Section title={title} actions={actions}>
      <Loaded query={query}>
        {() => (
          <Rows
            title={title}
            rows={rows}
            rowKey={({ key }) => key}
            columns={table === undefined ? [KEY, VALUE] : columnsOf(rows)}
          />
        )}
      </Loaded>
      <Pager {...paging} next={query.data?.next_cursor} />
    </Section>
  );
}

/** One column for each property, if all rows are JSON objects. */
function columnsOf(rows: readonly Entry[]): readonly Column<Entry>[] {
  const records = rows.map(({ text }) => parseLossless(text));
  if (!records.every(isRecord)) return [KEY, VALUE];
  const names = [...new Set(records.flatMap(Object.keys))];
  if (names.length === 0 || names.length > COLUMNS_MAX) return [KEY, VALUE];
  const cellOf = (row: Entry, name: string): ReactNode => {
    const record = records[rows.indexOf(row)] ?? {};
    return Object.hasOwn(record, name) ? <Value text={JSON.stringify(record[name])} /> : undefined;
  };
  return [KEY, ...names.map((name): Column<Entry> => [name, (row) => cellOf(row, name)])];
}
