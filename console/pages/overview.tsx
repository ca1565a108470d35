// The first page: counts by health, and everything that needs attention.
import { Group, Paper, Text } from "@mantine/core";
import type { ReactNode } from "react";

import { useInfo } from "../client/gateway.ts";
import { useCluster } from "../client/use-cluster.ts";
import { causesOf, type Cause } from "../model/causes.ts";
import { classesOf, hasData, hasFailingCalls } from "../model/classes.ts";
import { installed, isComplete, isCurrent, itemsOf, keyOf } from "../model/cluster.ts";
import { HEALTH_STATES, healthOf, rankOf } from "../model/health.ts";
import { hrefOf, itemHref, KIND_PAGES } from "../model/routes.ts";
import { spaceOf } from "../model/storage.ts";
import { ABSENT } from "../model/values.ts";
import { CallList } from "../parts/call-list.tsx";
import { ItemLink, nameOf } from "../parts/items.tsx";
import { Note, Page, Section } from "../parts/layout.tsx";
import { colorOf, Gaps, State, Why } from "../parts/status.tsx";
import { List } from "../parts/tables.tsx";
import { Meter, When } from "../parts/values.tsx";
import { ClassList } from "./packages.tsx";

/** The overview page. */
export function OverviewPage(): ReactNode {
  const cluster = useCluster();
  const isDev = useInfo()?.mode === "dev";
  const causes = causesOf(cluster).toSorted((a, b) => rankOf(a.health) - rankOf(b.health));
  const space = spaceOf(itemsOf(cluster, "OstTarget"));
  const classes = classesOf(cluster);
  // In a cluster, a condition says which classes have such calls, so the others are not polled.
  const failing = classes.filter((cls) => hasData(cls) && (isDev || hasFailingCalls(cluster, cls)));
  // Under `oaas dev` no condition tells of failing calls, so an empty list would claim too much.
  return (
    <Page title="Overview">
      <Gaps kinds={installed(cluster)} />
      {!isDev && (
        <div className="tiles">
          {installed(cluster, [...KIND_PAGES.keys()]).map((kind) => (
            <Tile key={kind} kind={kind} />
          ))}
        </div>
      )}
      {(!isDev || causes.length > 0) && (
        <List
          title="Needs attention"
          rows={causes}
          rowKey={({ source, health }) => `${source.kind}/${keyOf(source)}/${health.type}`}
          {...(!isDev && { textOf })}
          empty={
            isComplete(cluster)
              ? "Every resource is Ready."
              : "No fault is known, but some kinds have not been read."
          }
          columns={[
            ["Name", ({ item }) => <ItemLink item={item} />],
            ["Health", ({ health }) => <State state={health.state} />],
            ["Kind", ({ item }) => item.kind],
            ["Reported by", ({ source }) => <a href={itemHref(source)}>{source.kind}</a>],
            ["Since", ({ health }) => <When time={health.since} />],
            ["Reason", ({ health }) => <Why health={health} />],
          ]}
        />
      )}
      {failing.length > 0 && (
        <CallList
          title="Failing calls and dead letters"
          classes={failing}
          filter={{ state: "running,failing,dead" }}
          hasFailed
        />
      )}
      {isDev && <ClassList classes={classes} />}
      {space && (
        <Section title="Space on all disks">
          <Meter label="allocated" bytes={space} />
        </Section>
      )}
    </Page>
  );
}

function textOf({ item, source, health }: Cause): string {
  return [keyOf(item), nameOf(item), item.kind, source.kind, health.state, health.reason].join(" ");
}

function Tile({ kind }: { readonly kind: string }): ReactNode {
  const cluster = useCluster();
  const label = KIND_PAGES.get(kind) ?? kind;
  const items = itemsOf(cluster, kind);
  const byState = Map.groupBy(items, (item) => healthOf(cluster, item).state);
  return (
    <Paper component="a" href={hrefOf([label.toLowerCase()])} withBorder p="md">
      <Note>{label}</Note>
      <Text fz={28} fw={600}>
        {isCurrent(cluster, kind) ? items.length.toLocaleString("en") : ABSENT}
      </Text>
      <Group gap={4}>
        {HEALTH_STATES.filter((state) => byState.has(state)).map((state) => (
          <State
            key={state}
            state={`${byState.get(state)?.length.toLocaleString("en")} ${state.toLowerCase()}`}
            color={colorOf(state)}
          />
        ))}
      </Group>
    </Paper>
  );
}
