// The table of calls. It polls, because an attempt does not change the version of its object.
import { useQuery } from "@tanstack/react-query";
import type { ReactNode } from "react";

import { waitText } from "#api/workload/oaas/calls/call-inspection.ts";

import {
  listCalls,
  type CallCursor,
  type CallListing,
  type CallSelection,
  type PlacedCall,
} from "../client/calls.ts";
import { POLL_MS } from "../client/gateway.ts";
import { classKeyOf } from "../model/classes.ts";
import { hrefOf, objectHref } from "../model/routes.ts";
import { useCallActions } from "./call-actions.tsx";
import { Note, Section } from "./layout.tsx";
import { Failure, Loaded, State } from "./status.tsx";
import { Pager, Rows, usePaging, type Column } from "./tables.tsx";
import { When } from "./values.tsx";

/** The page of a call. */
export function callHref({ cls, call }: PlacedCall): string {
  return hrefOf(["calls", cls.namespace, cls.id, call.id], {
    object: call.object,
    partition: cls.partition,
  });
}

const COLUMNS: readonly Column<PlacedCall>[] = [
  [
    "Function",
    (placed) => (
      <>
        <a href={callHref(placed)}>{placed.call.function}</a>
        <small className="below">
          {placed.call.kind} {placed.call.name}
        </small>
        {placed.call.target && (
          <small className="below stored">
            to {placed.call.target.class} {placed.call.target.object}
          </small>
        )}
      </>
    ),
  ],
  [
    "State",
    ({ call }) => (
      <>
        <State state={call.state} />
        {call.holds && <small className="below">holds its object</small>}
        {call.wait && <small className="below stored">{waitText(call.wait)}</small>}
      </>
    ),
  ],
  [
    "Object",
    ({ cls, call: { object } }) => (
      <>
        {object !== undefined && (
          <a className="stored" href={objectHref(cls, object)}>
            {object}
          </a>
        )}
        <small className="below">{classKeyOf(cls)}</small>
      </>
    ),
  ],
  ["Attempts", ({ call }) => call.attempts],
];
const PENDING_COLUMNS: readonly Column<PlacedCall>[] = [
  ...COLUMNS,
  ["Due", ({ call }) => <When time={call.due_at} />],
  ["Last error", errorCell],
];
const FINISHED_COLUMNS: readonly Column<PlacedCall>[] = [
  ...COLUMNS,
  ["Ended", ({ call }) => <When time={call.ended_at} />],
  ["Outcome", (placed) => errorCell(placed) ?? "Succeeded"],
];

/** The last error of a call. */
export function errorCell({ call: { last_error: error } }: PlacedCall): ReactNode {
  return (
    error && (
      <div className="stored message clamped">
        <b>
          {error.code}
          {error.step && ` in ${error.step.name}:`}
        </b>{" "}
        {error.message}
      </div>
    )
  );
}

function emptyTextOf({ failures, unsupported, next }: CallListing): string {
  if (next !== undefined) return "None on this page. More may follow.";
  return failures.length + unsupported.length > 0 ? "None that could be read." : "None.";
}

/** A section with the selected calls, and buttons to retry and cancel them. */
export function CallList({
  title,
  ...selection
}: CallSelection & { readonly title: string }): ReactNode {
  const { classes, object, filter } = selection;
  const key = JSON.stringify([
    classes.map((cls) => [classKeyOf(cls), cls.partition]),
    object,
    filter,
  ]);
  const paging = usePaging<CallCursor>(key);
  const from = paging.trail.at(-1) ?? { index: 0 };
  const query = useQuery({
    queryKey: ["calls", key, from],
    queryFn: ({ signal }) => listCalls(selection, from, signal),
    refetchInterval: ({ state }) => state.data?.pollMs ?? POLL_MS,
  });
  const { buttonsOf, feedback } = useCallActions("compact-xs");
  return (
    <Section title={title} actions={<Pager {...paging} next={query.data?.next} />}>
      {feedback}
      <Loaded query={query}>
        {(listing) => (
          <>
            {listing.failures.length > 0 && <Failure>{listing.failures.join("\n")}</Failure>}
            {listing.unsupported.map((text) => (
              <Note key={text}>{text}</Note>
            ))}
            <Rows
              title={title}
              rows={listing.calls}
              rowKey={callHref}
              columns={
                filter?.["state"] === "finished"
                  ? FINISHED_COLUMNS
                  : [...PENDING_COLUMNS, ["Actions", buttonsOf]]
              }
              empty={emptyTextOf(listing)}
            />
          </>
        )}
      </Loaded>
    </Section>
  );
}
