// Links to kube objects, and lists of them.
import type { ReactNode } from "react";

import { ANNOTATIONS } from "#api/meta/index.ts";

import { useCluster } from "../client/use-cluster.ts";
import { isCurrent, keyOf, type Cluster, type Item } from "../model/cluster.ts";
import { healthOf, rankOf, type Health } from "../model/health.ts";
import { itemHref } from "../model/routes.ts";
import { Note, Page } from "./layout.tsx";
import { Gaps, State, Why } from "./status.tsx";
import { List, type Column } from "./tables.tsx";

/** The name that users know: for the volume of a claim, that of the claim. */
export function nameOf({ metadata }: Item): string {
  return metadata.annotations?.[ANNOTATIONS.claim] ?? metadata.name ?? "";
}

/** The name of an object as a link, after its namespace. */
export function ItemLink({ item }: { readonly item: Item }): ReactNode {
  const { namespace } = item.metadata;
  return (
    <div className="name">
      {namespace && <small>{namespace}/</small>}
      <a href={itemHref(item)}>{nameOf(item)}</a>
    </div>
  );
}

/** A link to a node or disk, which the stream may not have delivered yet. */
export function linkTo(kind: "Node" | "OstTarget", name: string | undefined): ReactNode {
  return (
    name && (
      <a className="name" href={itemHref({ kind, metadata: { name } })}>
        {name}
      </a>
    )
  );
}

/** The text of an empty list, which says "None" only if that is known. */
export function emptyTextOf(cluster: Cluster, kind: string): string {
  if (!cluster.kinds.has(kind)) return "Loading…";
  return isCurrent(cluster, kind) ? "None." : "Not available.";
}

interface ItemListProps<T> {
  readonly title: string;
  readonly items: readonly T[];
  readonly columns: readonly Column<T>[];
  readonly empty: string;
  /** Adds a filter over name, health and these texts. */
  readonly search?: (item: T) => readonly (string | undefined)[];
}

/** Objects with their health and reason, the worst first. */
export function ItemList<T extends Item>({
  items,
  columns,
  search,
  ...list
}: ItemListProps<T>): ReactNode {
  type Row = { readonly item: T; readonly health: Health };
  const cluster = useCluster();
  const rows = items
    .map((item): Row => ({ item, health: healthOf(cluster, item) }))
    .sort((a, b) => rankOf(a.health) - rankOf(b.health));
  const textOf = ({ item, health }: Row): string =>
    [keyOf(item), nameOf(item), health.state, health.reason, ...(search?.(item) ?? [])].join(" ");
  return (
    <List
      {...list}
      {...(search && { textOf })}
      rows={rows}
      rowKey={({ item }) => `${item.kind}/${keyOf(item)}`}
      columns={[
        ["Name", ({ item }) => <ItemLink item={item} />],
        ["Health", ({ health }) => <State state={health.state} />],
        ...columns.map(([heading, cell]): Column<Row> => [heading, ({ item }) => cell(item)]),
        ["Reason", ({ health }) => <Why health={health} />],
      ]}
    />
  );
}

/** The page of an object that the stream has not delivered. */
export function Missing({ kind, name }: Readonly<Record<"kind" | "name", string>>): ReactNode {
  const cluster = useCluster();
  return (
    <Page title={name}>
      <Gaps kinds={[kind]} />
      <Note>
        {isCurrent(cluster, kind)
          ? "Not found. It may have been deleted."
          : `The kind ${kind} has not been read.`}
      </Note>
    </Page>
  );
}
