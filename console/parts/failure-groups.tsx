// Failed calls by cause, with buttons that retry or cancel all calls of a cause.
import { Button, Group } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";
import { useState, type ReactNode } from "react";

import { hasSucceeded } from "#api/workload/oaas/calls/call-inspection.ts";
import { FAILED_STATES } from "#cli/calls/bulk/selection.ts";

import type { CallSelection } from "../client/calls.ts";
import { countFailures, type FailureGroup } from "../client/failures.ts";
import { classKeyOf } from "../model/classes.ts";
import { BulkDialog, type BulkRequest } from "./bulk-dialog.tsx";
import { errorCell } from "./call-list.tsx";
import { Note } from "./layout.tsx";
import { State } from "./status.tsx";
import { List, type Column } from "./tables.tsx";

const COUNT_MS = 10_000;
const COLUMNS: readonly Column<FailureGroup>[] = [
  ["Calls", ({ count, isPartial }) => <b>{count.toLocaleString("en") + (isPartial ? "+" : "")}</b>],
  [
    "Function",
    ({ cls, example }) => (
      <>
        <span className="stored">{example.function}</span>
        <small className="below">{classKeyOf(cls)}</small>
      </>
    ),
  ],
  ["State", ({ example }) => <State state={example.state} />],
  ["Example of the error", ({ cls, example }) => errorCell({ cls, call: example })],
];

/** A section that is shown only while some of the selected calls are failing or dead. */
export function FailureGroups({ classes, object, filter = {} }: CallSelection): ReactNode {
  const listOf = (name: string): string[] | undefined => (filter[name] || undefined)?.split(",");
  const state = FAILED_STATES.filter((one) => listOf("state")?.includes(one) ?? true);
  const selector = { state, kind: listOf("kind"), function: filter["function"] || undefined };
  const scopes = state.length === 0 ? [] : classes.map((cls) => ({ cls, object, selector }));
  const { data } = useQuery({
    queryKey: ["failures", classes.map(classKeyOf), object, selector],
    queryFn: ({ signal }) => countFailures(scopes, signal),
    refetchInterval: COUNT_MS,
  });
  const [asked, setAsked] = useState<BulkRequest>();
  const buttonsOf = (group: FailureGroup): ReactNode => (
    <Group gap={6} wrap="nowrap" w="max-content">
      <Button
        size="compact-xs"
        variant="light"
        disabled={hasSucceeded(group.example)}
        onClick={() => setAsked({ group, action: "retry" })}
      >
        Retry all
      </Button>
      <Button
        size="compact-xs"
        variant="default"
        onClick={() => setAsked({ group, action: "cancel" })}
      >
        Cancel all
      </Button>
    </Group>
  );
  return (
    <>
      {asked && <BulkDialog {...asked} onClose={() => setAsked(undefined)} />}
      {data !== undefined && data.groups.length > 0 && (
        <>
          <List
            title="Failures by cause"
            rows={data.groups}
            rowKey={({ cls, key }) => classKeyOf(cls) + key}
            columns={[...COLUMNS, ["Actions", buttonsOf]]}
          />
          {data.notes.map((text) => (
            <Note key={text}>{text}</Note>
          ))}
        </>
      )}
    </>
  );
}
