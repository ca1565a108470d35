// The calls of all classes with filters, and one call with its argument and steps.
import { Alert, Group, NativeSelect, Text, TextInput } from "@mantine/core";
import { useDebouncedValue } from "@mantine/hooks";
import type { ReactNode } from "react";

import {
  absenceOf,
  CALL_KINDS,
  CALL_STATES,
  durationOf,
  type CallDetail,
  type CallError,
  type CallValue,
  type CallWait,
} from "#api/workload/oaas/calls/call-inspection.ts";
import { hasTree } from "#cli/calls/bulk/tree.ts";

import { gatewayUrl, POLL_MS, useJson } from "../client/gateway.ts";
import { HttpError } from "../client/http.ts";
import { useCluster } from "../client/use-cluster.ts";
import { setQuery, useRoute } from "../client/use-route.ts";
import { classesOf, classKeyOf, hasData, selectClass, type ClassRef } from "../model/classes.ts";
import { classHref, hrefOf, objectHref } from "../model/routes.ts";
import { formatBytes } from "../model/values.ts";
import { useCallActions } from "../parts/call-actions.tsx";
import { callHref, CallList } from "../parts/call-list.tsx";
import { CallTreeSection } from "../parts/call-tree.tsx";
import { FailureGroups } from "../parts/failure-groups.tsx";
import { emptyTextOf } from "../parts/items.tsx";
import { Facts, Note, Page, Section } from "../parts/layout.tsx";
import { Gaps, Loaded, State, useLastError } from "../parts/status.tsx";
import { List } from "../parts/tables.tsx";
import { Value, When } from "../parts/values.tsx";

/** The list of calls. */
export function CallsPage(): ReactNode {
  const { query } = useRoute();
  const cluster = useCluster();
  const all = classesOf(cluster).filter(hasData);
  const [object] = useDebouncedValue(query["object"], 250);
  const [fn] = useDebouncedValue(query["function"], 250);
  const classes = query["class"] ? [selectClass(all, query["class"])] : all;
  const filter = { state: query["state"], kind: query["kind"], function: fn };
  const bind = (name: string): object => ({
    value: query[name] ?? "",
    onChange: ({ target }: { target: { value: string } }) => setQuery({ [name]: target.value }),
  });
  const select = (label: string, name: string, values: readonly string[]): ReactNode => {
    const choices = new Set(values.concat(query[name] || []));
    return (
      <NativeSelect
        label={label}
        miw={130}
        data={[{ value: "", label: "All" }, ...choices]}
        {...bind(name)}
      />
    );
  };
  return (
    <Page title="Calls">
      <Gaps kinds={["OPackage"]} />
      <Group>
        {select("Class", "class", all.map(classKeyOf))}
        {select("State", "state", CALL_STATES)}
        {select("Kind", "kind", CALL_KINDS)}
        <TextInput type="search" label="Object id" {...bind("object")} />
        <TextInput type="search" label="Function" {...bind("function")} />
      </Group>
      <FailureGroups classes={classes} object={object || undefined} filter={filter} />
      {classes.length === 0 ? (
        <Note>{emptyTextOf(cluster, "OPackage")}</Note>
      ) : (
        <CallList title="Calls" classes={classes} object={object || undefined} filter={filter} />
      )}
      {classes.length > 0 && !query["state"] && (query["kind"] || "durable") === "durable" && (
        <CallList
          title="Finished durable calls"
          classes={classes}
          object={object || undefined}
          filter={{ state: "finished", function: fn }}
        />
      )}
    </Page>
  );
}

/** The page of one call. */
export function CallPage({ cls, id }: { readonly cls: ClassRef; readonly id: string }): ReactNode {
  const { object } = useRoute().query;
  const query = useJson<CallDetail>(gatewayUrl(cls, object, ["calls", id]), { pollMs: POLL_MS });
  const error = useLastError(query);
  const { buttonsOf, feedback } = useCallActions("sm");
  const call = error === null ? query.data : undefined;
  const isGone = error instanceof HttpError && ["NO_CALL", "NO_INVOCATION"].includes(error.code);
  return (
    <Page
      title={query.data?.function ?? "Call"}
      trail={[
        ["Calls", hrefOf(["calls"])],
        [cls.id, classHref(cls)],
      ]}
      badge={call && <State state={call.state} />}
      actions={call && call.state !== "finished" && buttonsOf({ cls, call })}
    >
      {feedback}
      {isGone ? (
        <Alert color="gray">
          This call is not pending. It has ended or was cancelled, or it has a new id because it
          became a dead letter or was queued again.{" "}
          <a className="hint-link" href={hrefOf(["calls"], { class: classKeyOf(cls), object })}>
            Show the pending and finished calls
          </a>
        </Alert>
      ) : (
        <Loaded query={query}>{(detail) => <Detail cls={cls} call={detail} />}</Loaded>
      )}
    </Page>
  );
}

function LastError({ error }: { readonly error: CallError }): ReactNode {
  const { code, at, step, message } = error;
  const title = (
    <>
      {code}
      {step && ` in step “${step.name}”`}
      {at && (
        <>
          , <When time={at} />
        </>
      )}
    </>
  );
  return (
    <Alert color="red" title={title}>
      <Value text={message ?? "Only callers that allow.write admits see the message."} />
      {step?.started_at && (
        <Text size="sm">
          The step began at {step.started_at} and ran for {durationOf(step)}.
        </Text>
      )}
      <a className="hint-link" href={hrefOf(["runbooks", "failing-calls"])}>
        Runbook
      </a>
    </Alert>
  );
}

function Wait({ wait: { kind, name, since, deadline } }: { readonly wait: CallWait }): ReactNode {
  const what = {
    sleep: `sleeps at “${name}”`,
    until: `waits for the condition “${name}”`,
    call: `waits for its call of ${name}`,
  }[kind];
  return (
    <Alert color="gray" className="stored">
      This workflow {what}. The wait began <When time={since} />
      {deadline && (
        <>
          {" "}
          and ends <When time={deadline} />
          {kind === "until" && " at the latest"}
        </>
      )}
      .
    </Alert>
  );
}

function Detail({ cls, call }: { readonly cls: ClassRef; readonly call: CallDetail }): ReactNode {
  const { object, target, last_error: error, held_by: holder, wait } = call;
  const isFinished = call.state === "finished";
  return (
    <>
      {error && <LastError error={error} />}
      {call.holds && (
        <Alert color="gray">
          This call holds its object. Other writing calls wait until it ends or is cancelled.
        </Alert>
      )}
      {holder && (
        <Alert color="gray">
          The object is held by a call of{" "}
          <a className="hint-link" href={callHref({ cls, call: { ...call, id: holder.id } })}>
            {holder.function}
          </a>
          . This call cannot run until that one ends.
        </Alert>
      )}
      {wait && <Wait wait={wait} />}
      {call.open_steps?.map(({ name, started_at: since }, at) => (
        <Alert key={at} color="gray" className="stored">
          {call.state === "running" ? "Waits for" : "Unfinished:"} “{name}”, begun{" "}
          <When time={since} />. It may still take effect.
        </Alert>
      ))}
      <Facts
        facts={{
          Object: object && <a href={objectHref(cls, object)}>{object}</a>,
          Kind: `${call.kind} ${call.name ?? ""}`,
          Target: target && `${target.class} ${target.object ?? ""}`,
          Partition: call.partition,
          Attempts: call.attempts,
          Accepted: <When time={call.accepted_at} />,
          [isFinished ? "Ended" : "Due"]: <When time={call.ended_at ?? call.due_at} />,
          Id: <Value text={call.id} />,
        }}
      />
      {hasTree(call) && <CallTreeSection namespace={cls.namespace} call={call} />}
      {!isFinished && <Work call={call} />}
      {isFinished && !error && (
        <Section title="Result">
          <Recorded call={call} value={call.result} />
        </Section>
      )}
      {isFinished && <Note>A finished call keeps neither its argument nor its steps.</Note>}
    </>
  );
}

function Work({ call }: { readonly call: CallDetail }): ReactNode {
  return (
    <>
      <Section title="Argument">
        <Recorded call={call} value={call.argument} />
      </Section>
      <List
        title="Steps"
        rows={call.steps}
        empty="No step has been recorded."
        columns={[
          [
            "Step",
            ({ name, failed, skipped }) => (
              <>
                {name} {failed && <State state="failed" color="red" />}
                {skipped && <State state="skipped" color="yellow" />}
              </>
            ),
          ],
          ["Began", (step) => <When time={step.started_at} />],
          ["Took", durationOf],
          ["Result", ({ result }) => <Recorded call={call} value={result} />],
        ]}
      />
    </>
  );
}

function Recorded({
  call,
  value,
}: {
  readonly call: CallDetail;
  readonly value: CallValue | undefined;
}): ReactNode {
  if (value === undefined) return <Note>The value is {absenceOf(call)}.</Note>;
  if (value.bytes === 0) return <Note>Empty.</Note>;
  return (
    <>
      <Value text={value.text} />
      {value.truncated && <Note>This is the start of {formatBytes(value.bytes)}.</Note>}
    </>
  );
}
