// Buckets, and the S3 stores and keys that belong to them.
import type { ReactNode } from "react";

import { useCluster } from "../client/use-cluster.ts";
import { itemsOf } from "../model/cluster.ts";
import { formatBytes } from "../model/values.ts";
import { emptyTextOf, ItemList } from "../parts/items.tsx";
import { Note, Page } from "../parts/layout.tsx";
import { Gaps } from "../parts/status.tsx";
import { When } from "../parts/values.tsx";

/** The page that lists all buckets, stores and keys. */
export function BucketsPage(): ReactNode {
  const cluster = useCluster();
  return (
    <Page title="Buckets">
      <Gaps kinds={["S3Bucket", "S3Store", "S3Key"]} />
      <Note>Counts and sizes are from the last scan of each store.</Note>
      <ItemList
        title="Buckets"
        items={itemsOf(cluster, "S3Bucket")}
        empty={emptyTextOf(cluster, "S3Bucket")}
        search={({ spec }) => [spec.store]}
        columns={[
          ["Store", ({ spec }) => spec.store],
          ["Objects", ({ status }) => status?.usage?.objects.toLocaleString("en")],
          ["Size", ({ status }) => formatBytes(status?.usage?.bytes)],
          ["Damaged objects", ({ status }) => status?.damage?.objects.toLocaleString("en")],
          ["Quota", ({ spec }) => spec.quota],
        ]}
      />
      <ItemList
        title="Stores"
        items={itemsOf(cluster, "S3Store")}
        empty={emptyTextOf(cluster, "S3Store")}
        columns={[
          ["Endpoint", ({ status }) => status?.endpoint],
          ["Ready gateways", ({ status }) => status?.readyReplicas],
          ["Last scan", ({ status }) => <When time={status?.lastScanAt} />],
          ["Last backup", ({ status }) => <When time={status?.lastBackupAt} />],
        ]}
      />
      <ItemList
        title="Keys"
        items={itemsOf(cluster, "S3Key")}
        empty={emptyTextOf(cluster, "S3Key")}
        columns={[
          ["Store", ({ spec }) => spec.store],
          [
            "Buckets",
            ({ spec }) => spec.buckets.map(({ name, access }) => `${name} (${access})`).join(", "),
          ],
        ]}
      />
    </Page>
  );
}
