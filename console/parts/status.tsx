// States, reasons, and notices about what could not be read. A state is never shown by color alone.
import { Alert, Badge } from "@mantine/core";
import type { UseQueryResult } from "@tanstack/react-query";
import { useState, type ReactNode } from "react";

import { useCluster } from "../client/use-cluster.ts";
import type { Health } from "../model/health.ts";
import { hrefOf } from "../model/routes.ts";
import { Note } from "./layout.tsx";

const STATES_BY_COLOR = {
  teal: ["Ready", "Running", "Current", "Live", "Connected", "Met"],
  blue: ["running", "Syncing", "Moving", "Deploying", "Joining", "Draining"],
  orange: ["Degraded", "Behind", "failing", "Stale", "Missed"],
  red: [
    "Stalled",
    "Not ready",
    "Down",
    "Out",
    "Lost",
    "Unavailable",
    "Unreachable",
    "Refused",
    "Disconnected",
    "dead",
  ],
};

/** Gray for a state that is neither good nor bad. */
export function colorOf(state: string): string {
  return (
    Object.entries(STATES_BY_COLOR).find(([, states]) => states.includes(state))?.[0] ?? "gray"
  );
}

/** A state as a badge. */
export function State({
  state = "Unknown",
  color,
}: {
  readonly state: string | undefined;
  readonly color?: string;
}): ReactNode {
  return (
    <Badge className="state" variant="light" radius="sm" color={color ?? colorOf(state)}>
      {state}
    </Badge>
  );
}

/** Why an object is not Ready, with the link to its runbook. */
export function Why({ health }: { readonly health: Health }): ReactNode {
  if (health.state === "Ready")
    return ["Available", "KubeletReady"].includes(health.reason) ? null : health.reason;
  return (
    <div className="stored message">
      {health.reason !== health.state && <b>{health.reason}: </b>}
      {health.message}{" "}
      {health.runbook && (
        <a className="hint-link" href={hrefOf(["runbooks", ...health.runbook])}>
          Runbook
        </a>
      )}
    </div>
  );
}

/** {@link Why} as a notice at the top of a page. */
export function Trouble({ health }: { readonly health: Health }): ReactNode {
  return (
    health.state !== "Ready" && (
      <Alert color={colorOf(health.state)}>
        <Why health={health} />
      </Alert>
    )
  );
}

const GAP_TITLES = {
  Forbidden: "You may not read",
  NotInstalled: "Not installed:",
  Unreachable: "Cannot watch",
  Disconnected: "Out of date:",
};

/**
 * A notice that lists which of these kinds are not being watched. The shell reports a lost stream.
 */
export function Gaps({ kinds }: { readonly kinds: readonly string[] }): ReactNode {
  const cluster = useCluster();
  if (cluster.link !== "live") return null;
  const gaps = kinds.flatMap((kind) => {
    const gap = cluster.kinds.get(kind)?.gap;
    return gap === undefined ? [] : [{ ...gap, kind }];
  });
  return [...Map.groupBy(gaps, ({ reason }) => reason)].map(([reason, group]) => (
    <Alert
      key={reason}
      color={reason === "NotInstalled" ? "gray" : "orange"}
      title={`${GAP_TITLES[reason]} ${group.map(({ kind }) => kind).join(", ")}`}
    >
      {group[0]?.message}
    </Alert>
  ));
}

/** Shows the error of a failed request. */
export function Failure({ children }: { readonly children: ReactNode }): ReactNode {
  return (
    <Alert color="red" className="stored">
      {children}
    </Alert>
  );
}

/** The error of a query. A query without data forgets its error while it tries again. */
export function useLastError({ error, errorUpdateCount, isPending }: UseQueryResult): Error | null {
  const [last, setLast] = useState(error);
  if (error !== null && error !== last) setLast(error);
  return isPending && errorUpdateCount > 0 ? last : error;
}

/** The data of a query. After a failure it shows the error, and never the earlier data. */
export function Loaded<T>({
  query,
  children,
}: {
  readonly query: UseQueryResult<T>;
  readonly children: (data: T) => ReactNode;
}): ReactNode {
  const error = useLastError(query);
  if (error !== null) return <Failure>{error.message}</Failure>;
  return query.data === undefined ? <Note>Loading…</Note> : children(query.data);
}
