// The open waits and children of a workflow, as nested lists.
import { useQuery } from "@tanstack/react-query";
import type { ReactNode } from "react";

import {
  waitText,
  type CallChild,
  type CallDetail,
} from "#api/workload/oaas/calls/call-inspection.ts";
import { readTree, type Branch, type CallTree } from "#cli/calls/bulk/tree.ts";

import { gatewayUrl, getJson } from "../client/gateway.ts";
import { HttpError } from "../client/http.ts";
import { useCluster } from "../client/use-cluster.ts";
import { classesOf } from "../model/classes.ts";
import { callHref } from "./call-list.tsx";
import { Section } from "./layout.tsx";
import { Loaded, State } from "./status.tsx";
import { When } from "./values.tsx";

/** A tree takes up to fifty requests, which count against the user's rate limit. */
const TREE_POLL_MS = 10_000;

type HrefOf = (child: CallChild, call: CallDetail) => string;

/** The section with the tree below a call. */
export function CallTreeSection({
  namespace,
  call,
}: {
  readonly namespace: string;
  readonly call: CallDetail;
}): ReactNode {
  const classes = classesOf(useCluster()).filter((cls) => cls.namespace === namespace);
  const query = useQuery({
    queryKey: ["tree", namespace, call.object, call.id],
    queryFn: ({ signal }) => readTree(call, (child) => getChild(namespace, child, signal)),
    refetchInterval: TREE_POLL_MS,
  });
  const hrefOf: HrefOf = ({ class: id }, child) => {
    const isExplicit = classes.some((cls) => cls.id === id && cls.isExplicit);
    const partition = isExplicit ? String(child.partition) : undefined;
    return callHref({ cls: { namespace, id, partition }, call: child });
  };
  return (
    <Section title="Waits and children">
      <div className="tree stored">
        {call.function}
        <Loaded query={query}>{(tree) => <Branches tree={tree} hrefOf={hrefOf} />}</Loaded>
      </div>
    </Section>
  );
}

async function getChild(
  namespace: string,
  { class: id, object, link }: CallChild,
  signal: AbortSignal,
): Promise<CallDetail | undefined> {
  try {
    return await getJson(gatewayUrl({ namespace, id }, object, ["calls", link]), signal);
  } catch (cause: unknown) {
    if (cause instanceof HttpError && cause.code === "NO_CALL") return undefined;
    throw cause;
  }
}

function Branches({
  tree: { branches, omitted },
  hrefOf,
}: {
  readonly tree: CallTree;
  readonly hrefOf: HrefOf;
}): ReactNode {
  if (branches.length + omitted === 0) return undefined;
  return (
    <ul>
      {branches.map((branch, at) => (
        <li key={at}>
          {labelOf(branch, hrefOf)}
          <Branches tree={branch} hrefOf={hrefOf} />
        </li>
      ))}
      {omitted > 0 && <li>… {omitted} more</li>}
    </ul>
  );
}

function labelOf({ wait, call, problem }: Branch, hrefOf: HrefOf): ReactNode {
  const { name, child, deadline } = wait;
  if (problem !== undefined) return `${name} is not shown: ${problem}`;
  if (child !== undefined && call !== undefined) {
    return (
      <>
        <a href={hrefOf(child, call)}>{name}</a> <State state={call.state} />{" "}
        {call.last_error?.code}
      </>
    );
  }
  if (deadline === undefined) return waitText(wait);
  return (
    <>
      {waitText(wait)}, deadline <When time={deadline} />
    </>
  );
}
