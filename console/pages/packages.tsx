// The packages and their classes.
import type { ReactNode } from "react";

import { useCluster } from "../client/use-cluster.ts";
import {
  classesOf,
  classHealthOf,
  classKeyOf,
  collectionsOf,
  type ClassView,
} from "../model/classes.ts";
import { installed, itemsOf } from "../model/cluster.ts";
import { conditionOf, rankOf } from "../model/health.ts";
import { classHref, hrefOf } from "../model/routes.ts";
import { emptyTextOf, ItemList } from "../parts/items.tsx";
import { Page } from "../parts/layout.tsx";
import { Gaps, State, Why } from "../parts/status.tsx";
import { List } from "../parts/tables.tsx";

/** The page that lists all packages and classes. */
export function PackagesPage(): ReactNode {
  const cluster = useCluster();
  return (
    <Page title="Packages">
      <Gaps kinds={["OPackage", ...installed(cluster, ["ClassRuntime", "OdgmCollection"])]} />
      <ItemList
        title="Packages"
        items={itemsOf(cluster, "OPackage")}
        empty={emptyTextOf(cluster, "OPackage")}
        columns={[
          ["Version", ({ spec }) => spec.version],
          ["Classes", ({ spec }) => spec.classes?.length ?? 0],
          ["Access", (pkg) => conditionOf(pkg, "Protected")?.reason],
        ]}
      />
      <ClassList classes={classesOf(cluster)} />
    </Page>
  );
}

/** Classes with their health, the worst first. */
export function ClassList({ classes }: { readonly classes: readonly ClassView[] }): ReactNode {
  const cluster = useCluster();
  const rows = classes
    .map((cls) => ({
      cls,
      health: classHealthOf(cluster, cls),
      data: collectionsOf(cluster, cls)[0]?.status,
    }))
    .sort((a, b) => rankOf(a.health) - rankOf(b.health));
  return (
    <List
      title="Classes"
      rows={rows}
      rowKey={({ cls }) => classKeyOf(cls)}
      textOf={({ cls, health }) => `${classKeyOf(cls)} ${health.state}`}
      empty={emptyTextOf(cluster, "OPackage")}
      columns={[
        [
          "Name",
          ({ cls }) => (
            <div className="name">
              <small>{cls.namespace}/</small>
              <a href={classHref(cls)}>{cls.id}</a>
            </div>
          ),
        ],
        ["Health", ({ health }) => <State state={health.state} />],
        [
          "Objects",
          ({ cls, data }) => (
            <a href={hrefOf(["objects"], { class: classKeyOf(cls) })}>
              {data?.objects?.toLocaleString("en") ?? "Browse"}
            </a>
          ),
        ],
        [
          "Partitions",
          ({ data }) => data?.partitions && `${data.partitions.serving}/${data.partitions.total}`,
        ],
        ["Copies", ({ data }) => data?.copies],
        ["Sites", ({ cls }) => cls.status?.environments?.join(", ")],
        ["Goals", ({ cls }) => cls.runtimes[0]?.status?.nfr?.summary],
        ["Reason", ({ health }) => <Why health={health} />],
      ]}
    />
  );
}
