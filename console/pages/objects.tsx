// Finds objects by id, prefix or index. The gateway pages, so the number of objects does not
// matter.
import { Autocomplete, Button, Group, NativeSelect, NumberInput, TextInput } from "@mantine/core";
import { useDebouncedValue } from "@mantine/hooks";
import type { ReactNode, SyntheticEvent } from "react";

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
            setQuery({ class: target.value, partition: undefined, index: undefined })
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

function filterOf(prefix: string, index: string, where: string): Record<string, string> {
  return index === "" ? { prefix } : { index, where: where || "{}" };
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
        data={[...new Set(indexes.map(({ name }) => name))]}
        value={index}
        onChange={(name) => setQuery({ index: name, prefix: undefined })}
      />
      <TextInput
        label={fields.length === 0 ? "Where, as JSON" : `Where, as JSON: ${fields.join(", ")}`}
        placeholder='{"state":"unpaid","day":{"lt":"2031"}}'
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
  const filter = JSON.parse(json) as Record<string, string>;
  const paging = usePaging<string>(objectHref(cls, json));
  const page = { ...filter, limit: String(PAGE_ROWS), cursor: paging.trail.at(-1) };
  const query = useJson<ObjectListing>(gatewayUrl(cls, undefined, ["objects"], page), {
    pollMs: POLL_MS,
  });
  return (
    <Section title={cls.id} actions={<Pager {...paging} next={query.data?.next_cursor} />}>
      <Loaded query={query}>
        {({ objects }) => (
          <Rows
            title="Objects"
            rows={objects}
            rowKey={({ object_id: id }) => id}
            empty={
              paging.trail.length > 0
                ? "No more objects."
                : "No object found. To create one, open its id and call a method."
            }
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
