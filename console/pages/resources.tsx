// Kube objects of any kind: the list of all, and the page of one.
import { Switch } from "@mantine/core";
import { useState, type ReactNode } from "react";

import { useCluster } from "../client/use-cluster.ts";
import { classesOf } from "../model/classes.ts";
import { findItem, installed, isKind, reportingItems, type Item } from "../model/cluster.ts";
import { healthOf, isFault } from "../model/health.ts";
import { classHref, hrefOf, KIND_PAGES, NO_NAMESPACE } from "../model/routes.ts";
import { settingsOf } from "../model/settings.ts";
import { Change, Yaml } from "../parts/change.tsx";
import { ItemList, Missing, nameOf } from "../parts/items.tsx";
import { Note, Page, Section } from "../parts/layout.tsx";
import { Gaps, State, Trouble } from "../parts/status.tsx";
import { List } from "../parts/tables.tsx";
import { When } from "../parts/values.tsx";
import { Partitions, Runtime } from "./class.tsx";
import { Disk, DiskList } from "./disks.tsx";
import { ClassList } from "./packages.tsx";
import { Volume } from "./volumes.tsx";

/** The page that lists all objects, including the kinds that have no page of their own. */
export function ResourcesPage(): ReactNode {
  const cluster = useCluster();
  return (
    <Page title="Resources">
      <Gaps kinds={installed(cluster)} />
      <ItemList
        title="Resources"
        items={reportingItems(cluster)}
        empty="None that could be read."
        search={({ kind }) => [kind]}
        columns={[
          ["Kind", ({ kind }) => kind],
          ["Created", ({ metadata }) => <When time={metadata.creationTimestamp} />],
        ]}
      />
    </Page>
  );
}

/** One object, with the details of its kind, its conditions and its YAML. */
export function ResourcePage({
  kind,
  namespace,
  name,
}: Readonly<Record<"kind" | "namespace" | "name", string>>): ReactNode {
  const cluster = useCluster();
  const [showsYaml, setShowsYaml] = useState(false);
  const item = findItem(cluster, kind, name, namespace === NO_NAMESPACE ? "" : namespace);
  if (item === undefined) return <Missing kind={kind} name={name} />;
  if (kind === "RawstorMap")
    return (
      <Page title={name}>
        <Gaps kinds={[kind]} />
        <Yaml value={item} />
      </Page>
    );
  const list = KIND_PAGES.get(kind) ?? "Resources";
  const health = healthOf(cluster, item);
  return (
    <Page
      title={nameOf(item)}
      trail={[[list, hrefOf([list.toLowerCase()])]]}
      badge={
        <>
          <State state={health.state} />
          <Note>
            {kind}
            {item.metadata.namespace && ` in ${namespace}`}
          </Note>
        </>
      }
      actions={<Change settings={settingsOf(item)} />}
    >
      <Gaps kinds={[kind]} />
      <Trouble health={health} />
      <Details item={item} />
      <List
        title="Conditions"
        rows={item.status?.conditions ?? []}
        empty="None reported."
        columns={[
          ["Type", ({ type }) => type],
          ["Status", (one) => <State state={one.status} color={isFault(one) ? "red" : "gray"} />],
          ["Reason", ({ reason }) => reason],
          ["Since", ({ lastTransitionTime }) => <When time={lastTransitionTime} />],
          ["Message", ({ message }) => <div className="stored message">{message}</div>],
        ]}
      />
      <Section
        title="Spec and status"
        actions={
          <Switch label="Show YAML" checked={showsYaml} onChange={() => setShowsYaml(!showsYaml)} />
        }
      >
        {showsYaml && (
          <>
            <Note>The source code of classes is left out, so this is not a manifest to apply.</Note>
            <Yaml value={item} />
          </>
        )}
      </Section>
    </Page>
  );
}

function Details({ item }: { readonly item: Item }): ReactNode {
  const cluster = useCluster();
  if (isKind(item, "RawstorVolume")) return <Volume volume={item} />;
  if (isKind(item, "OstTarget")) return <Disk disk={item} />;
  if (isKind(item, "OPackage"))
    return <ClassList classes={classesOf(cluster).filter(({ pkg }) => pkg === item)} />;
  if (isKind(item, "OdgmCollection")) return <Partitions collection={item} />;
  if (isKind(item, "ClassRuntime")) {
    const cls = { namespace: item.metadata.namespace ?? "", id: item.spec.class };
    return (
      <>
        <div>
          Runs the class <a href={classHref(cls)}>{cls.id}</a>.
        </div>
        <Runtime runtime={item} />
      </>
    );
  }
  return item.kind === "Node" && <DiskList node={item.metadata.name} />;
}
