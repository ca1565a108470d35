// Released programs, alerts and scaffolds name pages of the manual, and cannot be changed. So these
// pages keep their paths and anchors. console/model/runbooks.test.ts holds the anchors of reasons.
import { readFileSync } from "node:fs";
import { join } from "node:path";

import { expect, it } from "@jest/globals";

import { anchorOf } from "./markdown.ts";

const DOCS = join(import.meta.dirname, "../../docs");

/** Paths below docs/. A release adds those that it names for the first time; none is removed. */
const RELEASED_LINKS: readonly string[] = [
  "guides/crd-compiler.md",
  "guides/first-operator.md",
  "guides/identity.md",
  "guides/install.md",
  "guides/proxies.md",
  "guides/python.md",
  "guides/rename-class.md",
  "guides/sites.md",
  "guides/volumes.md",
  "guides/workflows.md#large-fan-outs",
  "runbooks/backup-overdue.md",
  "runbooks/certificates.md",
  "runbooks/clock-skew.md",
  "runbooks/connection-failed.md",
  "runbooks/crowded-replicas.md",
  "runbooks/damaged-blocks.md",
  "runbooks/degraded-redundancy.md",
  "runbooks/failing-calls.md",
  "runbooks/lost-maps.md",
  "runbooks/lost-s3-index.md",
  "runbooks/lost-site.md",
  "runbooks/lost-volume.md",
  "runbooks/not-ready.md",
  "runbooks/operator-away.md",
  "runbooks/reasons.md",
  "runbooks/replica-lag.md",
  "runbooks/restore-after-namespace-deletion.md",
  "runbooks/s3-store.md",
  "runbooks/site-cut-off.md",
  "runbooks/slow-or-failing-calls.md",
  "runbooks/snapshot-overdue.md",
  "runbooks/storage-full.md",
  "runbooks/unacknowledged-ca.md",
  "testing.md",
];

it.each(RELEASED_LINKS)("docs/%s still exists", (link) => {
  const [path = "", anchor] = link.split("#");
  const headings = readFileSync(join(DOCS, path), "utf8").match(/(?<=^#+ ).*/gm) ?? [];
  expect(headings.map(anchorOf)).toContainEqual(anchor ?? expect.any(String));
});
