// The first page: counts by health, and everything that needs attention.
import { Group, Paper, Text } from "@mantine/core";
import type { ReactNode } from "react";

import { useInfo } from "../client/gateway.ts";
import { useCluster } from "../client/use-cluster.ts";
import { classesOf, hasData, hasFailingCalls } from "../model/classes.ts";
import { installed, isComplete, isCurrent, itemsOf } from "../model/cluster.ts";
import { HEALTH_STATES, healthOf, troubledItems } from "../model/health.ts";
import { hrefOf, KIND_PAGES } from "../model/routes.ts";
import { spaceOf } from "../model/storage.ts";
import { ABSENT } from "../model/values.ts";
import { CallList } from "../parts/call-list.tsx";
import { ItemList } from "../parts/items.tsx";
import { Note, Page, Section } from "../parts/layout.tsx";
import { colorOf, Gaps, State } from "../parts/status.tsx";
import { Meter, When } from "../parts/values.tsx";
import { ClassList } from "./packages.tsx";

/** The overview. */
export function OverviewPage(): ReactNode {
  const cluster = useCluster();
  const isDev = useInfo()?.mode === "dev";
  const troubled = troubledItems(cluster);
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
      {(!isDev || troubled.length > 0) && (
        <ItemList
          title="Needs attention"
          items={troubled}
          {...(!isDev && { search: ({ kind }) => [kind] })}
          empty={
            isComplete(cluster)
              ? "Every resource is Ready."
              : "No fault is known, but some kinds have not been read."
          }
          columns={[
            ["Kind", ({ kind }) => kind],
            ["Since", (item) => <When time={healthOf(cluster, item).since} />],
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
