// Finds objects by id, prefix or index. The gateway pages, so the number of objects does not
// matter.
import { Autocomplete, Button, Group, NativeSelect, NumberInput, TextInput } from "@mantine/core";
import { useDebouncedValue } from "@mantine/hooks";
import type { ReactNode, SyntheticEvent } from "react";

import { parseJson } from "#api/base/index.ts";

import { gatewayUrl, POLL_MS, useJson } from "../client/gateway.ts";
import { useCluster } from "../client/use-cluster.ts";
import { setQuery, useRoute } from "../client/use-route.ts";
import {
  classesOf,
  classKeyOf,
  hasData,
  selectClass,
  type ClassRef,
  type ClassView,
} from "../model/classes.ts";
import { objectHref } from "../model/routes.ts";
import { emptyTextOf } from "../parts/items.tsx";
import { Note, Page, Section } from "../parts/layout.tsx";
import { Gaps, Loaded } from "../parts/status.tsx";
import { PAGE_ROWS, Pager, Rows, usePaging } from "../parts/tables.tsx";

interface ObjectListing {
  readonly objects: readonly {
    readonly object_id: string;
    readonly version: number;
    readonly entry_count: number;
    readonly fields?: object;
  }[];
  readonly next_cursor?: string;
}

/** The parameters of a listing. */
type Filter = Readonly<Record<string, string>>;

/** The search for objects. */
export function ObjectsPage(): ReactNode {
  const { class: key, prefix = "", partition, index = "", where = "" } = useRoute().query;
  const cluster = useCluster();
  const all = classesOf(cluster).filter(hasData);
  const chosen = key ? selectClass(all, key) : all[0];
  if (chosen === undefined) {
    return (
      <Page title="Objects">
        <Gaps kinds={["OPackage"]} />
        <Note>{emptyTextOf(cluster, "OPackage")}</Note>
      </Page>
    );
  }
  const cls = { ...chosen, partition: partition ?? (chosen.isExplicit ? "0" : undefined) };
  const open = (event: SyntheticEvent): void => {
    event.preventDefault();
    location.hash = objectHref(cls, prefix);
  };
  return (
    <Page title="Objects">
      <Group component="form" align="end" onSubmit={open}>
        <NativeSelect
          label="Class"
          data={[...new Set([...all, cls].map(classKeyOf))]}
          value={classKeyOf(cls)}
          onChange={({ target }) =>
            setQuery({
              class: target.value,
              partition: undefined,
              index: undefined,
              where: undefined,
            })
          }
        />
        {cls.partition !== undefined && (
          <NumberInput
            label="Partition"
            w={100}
            min={0}
            allowDecimal={false}
            value={Number(cls.partition)}
            onChange={(value) => setQuery({ partition: String(value) })}
          />
        )}
        <TextInput
          type="search"
          label="Id or prefix"
          w={320}
          value={prefix}
          onChange={({ target }) => setQuery({ prefix: target.value, index: undefined })}
        />
        <Button type="submit" disabled={prefix === ""}>
          Open this id
        </Button>
      </Group>
      <QueryForm view={all.find((one) => classKeyOf(one) === classKeyOf(cls))} />
      <Listing cls={cls} typed={JSON.stringify(filterOf(prefix, index, where))} />
    </Page>
  );
}

function filterOf(prefix: string, index: string, where: string): Filter {
  return index === "" ? { prefix } : { index, where: where || "{}" };
}

/** Whether a query's condition is not JSON, as while it is being typed. */
function isUnfinished(where: string | undefined): boolean {
  return where !== undefined && parseJson(where) === undefined;
}

function emptyListTextOf(isQuery: boolean, isFirstPage: boolean, hasNext: boolean): string {
  if (hasNext) return "None on this page. More may follow.";
  if (!isFirstPage) return "No more objects.";
  return isQuery
    ? "No object matches the query."
    : "No object found. To create one, open its id and call a method.";
}

/** A class of `oaas dev` has no runtime that lists its indexes, so the name is typed. */
function QueryForm({ view }: { readonly view: ClassView | undefined }): ReactNode {
  const { index = "", where = "" } = useRoute().query;
  const indexes = view?.runtimes.flatMap(({ status }) => status?.indexes ?? []) ?? [];
  if (indexes.length === 0 && view?.runtimes.length !== 0) return null;
  const fields = indexes.find(({ name }) => name === index)?.fields ?? [];
  return (
    <Group align="end">
      <Autocomplete
        label="Index"
        placeholder="Name of an index"
        data={[...new Set(indexes.map(({ name }) => name))]}
        value={index}
        onChange={(name) => setQuery({ index: name, prefix: undefined })}
      />
      <TextInput
        label={fields.length === 0 ? "Where, as JSON" : `Where, as JSON: ${fields.join(", ")}`}
        placeholder={`{"${fields[0] ?? "field"}":"value"} or {"${fields[0] ?? "field"}":{"lt":10}}`}
        w={420}
        disabled={index === ""}
        value={where}
        onChange={({ target }) => setQuery({ where: target.value })}
      />
    </Group>
  );
}

/** `typed` is the JSON of the listing's parameters. */
function Listing({ cls, typed }: { readonly cls: ClassRef; readonly typed: string }): ReactNode {
  const [json] = useDebouncedValue(typed, 250);
  const filter = JSON.parse(json) as Filter;
  if (isUnfinished(filter["where"])) return <Note>The query runs once “Where” is valid JSON.</Note>;
  return <Results cls={cls} filter={filter} />;
}

function Results({ cls, filter }: { readonly cls: ClassRef; readonly filter: Filter }): ReactNode {
  const paging = usePaging<string>(objectHref(cls, JSON.stringify(filter)));
  const page = { ...filter, limit: String(PAGE_ROWS), cursor: paging.trail.at(-1) };
  const query = useJson<ObjectListing>(gatewayUrl(cls, undefined, ["objects"], page), {
    pollMs: POLL_MS,
  });
  return (
    <Section title={cls.id} actions={<Pager {...paging} next={query.data?.next_cursor} />}>
      <Loaded query={query}>
        {({ objects, next_cursor: next }) => (
          <Rows
            title="Objects"
            rows={objects}
            rowKey={({ object_id: id }) => id}
            empty={emptyListTextOf(
              "index" in filter,
              paging.trail.length === 0,
              next !== undefined,
            )}
            columns={[
              [
                "Id",
                ({ object_id: id }) => (
                  <a className="stored" href={objectHref(cls, id)}>
                    {id}
                  </a>
                ),
              ],
              ["Version", ({ version }) => version],
              "index" in filter
                ? [
                    "Fields",
                    ({ fields }) => <span className="stored">{JSON.stringify(fields)}</span>,
                  ]
                : ["Entries", ({ entry_count: count }) => count],
            ]}
          />
        )}
      </Loaded>
    </Section>
  );
}
