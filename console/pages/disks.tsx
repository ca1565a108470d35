// Nodes, their disks and the space on them.
import type { ReactNode } from "react";

import type { OstTarget } from "#api/rawstor/v1alpha1/index.ts";

import { useCluster } from "../client/use-cluster.ts";
import { isCurrent, itemsOf } from "../model/cluster.ts";
import { healthOf } from "../model/health.ts";
import { copiesByVolume, spaceOf } from "../model/storage.ts";
import { formatBytes } from "../model/values.ts";
import { emptyTextOf, ItemList, linkTo } from "../parts/items.tsx";
import { Facts, Page } from "../parts/layout.tsx";
import { Gaps } from "../parts/status.tsx";
import { List } from "../parts/tables.tsx";
import { Meter, When } from "../parts/values.tsx";
import { VolumeList } from "./volumes.tsx";

/** The page that lists all nodes. */
export function NodesPage(): ReactNode {
  const cluster = useCluster();
  const byNode = Map.groupBy(itemsOf(cluster, "OstTarget"), ({ spec }) => spec.nodeName);
  const attached = Map.groupBy(itemsOf(cluster, "RawstorVolume"), ({ status }) => status?.node);
  const readyOf = (disks: readonly OstTarget[] | undefined): ReactNode =>
    disks &&
    `${disks.filter((disk) => healthOf(cluster, disk).state === "Ready").length}/${disks.length}`;
  return (
    <Page title="Nodes">
      <Gaps kinds={["Node", "OstTarget"]} />
      <ItemList
        title="Nodes"
        items={itemsOf(cluster, "Node")}
        empty={emptyTextOf(cluster, "Node")}
        search={() => []}
        columns={[
          ["Scheduling", ({ spec }) => (spec?.unschedulable ? "Cordoned" : "Enabled")],
          ["Healthy disks", ({ metadata }) => readyOf(byNode.get(metadata.name ?? ""))],
          [
            "Space",
            ({ metadata }) => (
              <Meter label="allocated" bytes={spaceOf(byNode.get(metadata.name ?? "") ?? [])} />
            ),
          ],
          [
            "Attached volumes",
            ({ metadata }) =>
              isCurrent(cluster, "RawstorVolume")
                ? (attached.get(metadata.name)?.length ?? 0)
                : undefined,
          ],
        ]}
      />
    </Page>
  );
}

/** The page that lists all disks. */
export function DisksPage(): ReactNode {
  return (
    <Page title="Disks">
      <DiskList />
    </Page>
  );
}

/** The disks of one node, or of all. */
export function DiskList({ node }: { readonly node?: string | undefined }): ReactNode {
  const cluster = useCluster();
  const disks = itemsOf(cluster, "OstTarget").filter(
    ({ spec }) => node === undefined || spec.nodeName === node,
  );
  return (
    <>
      <Gaps kinds={["OstTarget"]} />
      <ItemList
        title="Disks"
        items={disks}
        empty={emptyTextOf(cluster, "OstTarget")}
        search={({ spec }) => [spec.nodeName, spec.maintenance]}
        columns={[
          ["Node", ({ spec }) => linkTo("Node", spec.nodeName)],
          ["Space", (disk) => <Meter label="allocated" bytes={spaceOf([disk])} />],
          ["For new volumes", ({ status }) => formatBytes(status?.capacity?.availableBytes)],
          ["Free on disk", ({ status }) => formatBytes(status?.capacity?.diskFreeBytes)],
          ["Copies", ({ status }) => status?.objects],
          ["Maintenance", ({ spec }) => spec.maintenance ?? "None"],
        ]}
      />
    </>
  );
}

/** One disk, with the volumes that have a copy on it. */
export function Disk({ disk }: { readonly disk: OstTarget }): ReactNode {
  const cluster = useCluster();
  const { spec, status = {}, metadata } = disk;
  const copiesOf = copiesByVolume(cluster);
  const volumes = itemsOf(cluster, "RawstorVolume").filter((volume) =>
    copiesOf(volume).some(({ target }) => target === metadata.name),
  );
  return (
    <>
      <Facts
        facts={{
          Node: linkTo("Node", spec.nodeName),
          Source: spec.device ?? spec.path ?? "Claim",
          Space: <Meter label="allocated" bytes={spaceOf([disk])} />,
          "For new volumes": formatBytes(status.capacity?.availableBytes),
          "Free on disk": formatBytes(status.capacity?.diskFreeBytes),
          Maintenance: spec.maintenance ?? "None",
          "Last scrub": <When time={status.lastScrubTime} />,
        }}
      />
      {status.lastErrors?.[0] && (
        <List
          title="Errors"
          rows={status.lastErrors}
          columns={[
            ["When", ({ time }) => <When time={time} />],
            ["Code", ({ code }) => code],
            ["Count", ({ count }) => count],
            ["Message", ({ message }) => message],
          ]}
        />
      )}
      <VolumeList volumes={volumes} />
    </>
  );
}
