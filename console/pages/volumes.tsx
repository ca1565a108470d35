// Volumes with their copies, rebuilds and snapshots.
import { Group } from "@mantine/core";
import type { ReactNode } from "react";

import { conditions, LABELS } from "#api/meta/index.ts";
import type { RawstorVolume } from "#api/rawstor/v1alpha1/index.ts";

import { useCluster } from "../client/use-cluster.ts";
import { findItem, isCurrent, itemsOf, keyOf, type Cluster } from "../model/cluster.ts";
import { conditionOf, healthOf } from "../model/health.ts";
import { hrefOf } from "../model/routes.ts";
import {
  copiesByVolume,
  copyCountsOf,
  orphanedSnapshotsOf,
  snapshotsOf,
  wantedCopiesOf,
  type Copy,
  type Snapshot,
} from "../model/storage.ts";
import { formatBytes } from "../model/values.ts";
import { emptyTextOf, ItemLink, ItemList, linkTo, nameOf } from "../parts/items.tsx";
import { Facts, Page } from "../parts/layout.tsx";
import { colorOf, Gaps, State } from "../parts/status.tsx";
import { List } from "../parts/tables.tsx";
import { Meter, When } from "../parts/values.tsx";

/** The page that lists all volumes. */
export function VolumesPage(): ReactNode {
  return (
    <Page title="Volumes">
      <VolumeList volumes={itemsOf(useCluster(), "RawstorVolume")} />
    </Page>
  );
}

/** A map calls a copy Current until it misses a write, even if its disk is down. */
function copyStateOf(cluster: Cluster, { target, state }: Copy): string {
  if (!isCurrent(cluster, "RawstorVolume")) return "Unknown";
  const disk = findItem(cluster, "OstTarget", target);
  const isDown = disk !== undefined && conditionOf(disk, conditions.READY)?.status === "False";
  return isDown && state !== "Out" ? "Unavailable" : state;
}

function progressOf({ status }: RawstorVolume): ReactNode {
  const work = status?.rebuild ?? status?.fill;
  return work && <Meter label="copied" bytes={{ used: work.doneBytes, total: work.totalBytes }} />;
}

/** Volumes, each with its copies counted by state. */
export function VolumeList({ volumes }: { readonly volumes: readonly RawstorVolume[] }): ReactNode {
  const cluster = useCluster();
  const copiesOf = copiesByVolume(cluster);
  const countsOf = (volume: RawstorVolume): ReactNode => (
    <Group gap={4}>
      {copyCountsOf(
        copiesOf(volume).map((copy) => ({ ...copy, state: copyStateOf(cluster, copy) })),
        wantedCopiesOf(volume),
      ).map(({ state, text }) => (
        <State key={state} state={text} color={colorOf(state)} />
      ))}
      {progressOf(volume)}
    </Group>
  );
  return (
    <>
      <Gaps kinds={["RawstorVolume"]} />
      <ItemList
        title="Volumes"
        items={volumes}
        empty={emptyTextOf(cluster, "RawstorVolume")}
        search={(volume) => [
          volume.status?.node,
          volume.metadata.labels?.[LABELS.s3Store],
          ...copiesOf(volume).map(({ target }) => target),
        ]}
        columns={[
          ["Size", ({ status }) => <span className="name">{formatBytes(status?.sizeBytes)}</span>],
          ["Copies", countsOf],
          ["Attached to", ({ status }) => linkTo("Node", status?.node)],
        ]}
      />
    </>
  );
}

/** The details of one volume. */
export function Volume({ volume }: { readonly volume: RawstorVolume }): ReactNode {
  const cluster = useCluster();
  const { spec, status = {}, metadata } = volume;
  const copies = copiesByVolume(cluster)(volume).map((copy) => ({
    ...copy,
    disk: findItem(cluster, "OstTarget", copy.target),
  }));
  return (
    <>
      <Gaps kinds={status.stripes === undefined ? ["OstTarget"] : ["OstTarget", "RawstorMap"]} />
      <Facts
        facts={{
          Volume: `${metadata.namespace}/${metadata.name}`,
          Size: formatBytes(status.sizeBytes),
          "Desired copies": wantedCopiesOf(volume),
          "Attached to": linkTo("Node", status.node),
          Encrypted: spec.policy?.encryption ? "Yes" : "No",
          [status.fill && !status.rebuild ? "Clone" : "Rebuild"]: progressOf(volume),
        }}
      />
      <List
        title="Copies"
        rows={copies}
        empty="None reported."
        columns={[
          ["Disk", ({ target }) => linkTo("OstTarget", target)],
          ["State", (copy) => <State state={copyStateOf(cluster, copy)} />],
          ["Part", ({ stripe }) => (stripe === undefined ? "Whole volume" : `Stripe ${stripe}`)],
          ["Node", ({ disk }) => linkTo("Node", disk?.spec.nodeName)],
          [
            "Health of the disk",
            ({ disk }) => <State state={disk && healthOf(cluster, disk).state} />,
          ],
        ]}
      />
      <SnapshotList snapshots={snapshotsOf(volume)} />
    </>
  );
}

/** The page that lists all snapshots. */
export function SnapshotsPage(): ReactNode {
  const cluster = useCluster();
  const snapshots = itemsOf(cluster, "RawstorVolume").flatMap(snapshotsOf);
  return (
    <Page title="Snapshots">
      <Gaps kinds={["RawstorVolume", "RawstorMap"]} />
      <SnapshotList snapshots={[...orphanedSnapshotsOf(cluster), ...snapshots]} />
    </Page>
  );
}

function SnapshotList({ snapshots }: { readonly snapshots: readonly Snapshot[] }): ReactNode {
  const cluster = useCluster();
  const orphaned = (
    <>
      Its volume was deleted.{" "}
      <a className="hint-link" href={hrefOf(["runbooks", "orphaned-snapshots"])}>
        Runbook
      </a>
    </>
  );
  return (
    <List
      title="Snapshots"
      rows={snapshots}
      rowKey={({ of, id }) => `${keyOf(of)}/${id}`}
      empty={emptyTextOf(cluster, "RawstorVolume")}
      textOf={({ name, state, of }) => `${name} ${state} ${keyOf(of)} ${nameOf(of)}`}
      columns={[
        ["Name", ({ name }) => name],
        [
          "State",
          ({ state, of }) => <State state={isCurrent(cluster, of.kind) ? state : undefined} />,
        ],
        ["Volume", ({ of }) => <ItemLink item={of} />],
        ["Taken", ({ time }) => <When time={time} />],
        ["Space per copy", ({ usedBytes }) => formatBytes(usedBytes)],
        ["Reason", ({ failure, of }) => failure ?? (of.kind === "RawstorMap" && orphaned)],
      ]}
    />
  );
}
