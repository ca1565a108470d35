import { readFileSync } from "node:fs";
import { join } from "node:path";

import { expect, it } from "@jest/globals";

import { REASONS, type Reason } from "#api/meta/index.ts";
import { ostExitCodes, refusalOfExitCode } from "#api/workload/rawstor/ost.ts";

import { entryOf, REASONS_PAGE } from "./runbooks.ts";

const PAGE = readFileSync(
  join(import.meta.dirname, `../../docs/runbooks/${REASONS_PAGE}.md`),
  "utf8",
);

/** Reasons of conditions that report no fault. */
const WELL: readonly Reason[] = [
  "Asleep",
  "Available",
  "Met",
  "NothingDeployed",
  "Observed",
  "Protected",
  "Succeeded",
];

const OF_EVENTS_ONLY: readonly Reason[] = [
  "Applied",
  "AttachmentRevoked",
  "CallsFailing",
  "Converted",
  "DataDeleted",
  "DataRetained",
  "ForceDeleted",
  "ImplicitDeployment",
  "NfrApplied",
  "NotForceDeleted",
  "Pruned",
  "ReplicasLowered",
  "Restored",
  "Reverted",
];

/** An OstTarget also reports why its program has refused the disk. */
const FAILING = new Set<string>([
  ...Object.values(REASONS).filter((one) => ![...WELL, ...OF_EVENTS_ONLY].includes(one)),
  ...Object.values(ostExitCodes).flatMap((code) => refusalOfExitCode(code) ?? []),
]);

it("the runbook has one entry for each reason of a failing condition, and no other", () => {
  expect(PAGE.match(/(?<=^### ).*/gm)?.toSorted()).toEqual([...FAILING].toSorted());
});

it.each([...FAILING])("the entry of %s has a cause, a check and a remedy", (reason) => {
  expect(entryOf(PAGE, reason.toLowerCase())?.body.replaceAll("\n  ", " ").trim()).toMatch(
    /^- \*\*Cause\.\*\* .+\n- \*\*Check\.\*\* .+\n- \*\*Remedy\.\*\* .+$/,
  );
});
