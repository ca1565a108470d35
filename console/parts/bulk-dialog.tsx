// Selects all calls of one cause, asks with their number, and then changes exactly those calls.
import { Button, Group, Modal, NumberInput, Stack, Text } from "@mantine/core";
import { useForceUpdate, useInterval } from "@mantine/hooks";
import { useMutation, useQuery, useQueryClient } from "@tanstack/react-query";
import { useEffect, useId, useState, type ReactNode } from "react";

import { errorMessage } from "#api/base/index.ts";
import type { CallAction, Selection } from "#cli/calls/bulk/change.ts";
import { BulkChange, callsText, RATE_DEFAULT, selectCalls } from "#cli/calls/bulk/change.ts";

import { routesOf, type FailureGroup } from "../client/failures.ts";
import { errorCell } from "./call-list.tsx";
import { Failure, Loaded } from "./status.tsx";

/** Streams and polls need the rest of the browser's six connections. */
const CONCURRENCY = 2;
const PROGRESS_MS = 250;
const TEXTS = {
  retry: [
    "Retry",
    "They run with the current code. Effects outside their objects can happen again.",
  ],
  cancel: ["Cancel", "They will not run again. Steps that have already run are not undone."],
} as const;

/** The change that the user has asked for. */
export interface BulkRequest {
  readonly group: FailureGroup;
  readonly action: Exclude<CallAction, "interrupt">;
}

type DialogProps = BulkRequest & { readonly onClose: () => void };

/** The dialog. Closing it stops the change. */
export function BulkDialog(props: DialogProps): ReactNode {
  const { group, action, onClose } = props;
  const { cls, example, selector } = group;
  const query = useQuery({
    queryKey: ["selection", useId()],
    queryFn: ({ signal }) => selectCalls(routesOf(group, signal).list, selector),
    staleTime: "static",
    gcTime: 0,
  });
  const [verb, warning] = TEXTS[action];
  return (
    <Modal opened onClose={onClose} closeOnClickOutside={false} title={`${verb} these calls?`}>
      <Stack gap="sm">
        <Text size="sm" className="stored">
          The {example.state} calls of {example.function} at {cls.id} with an error like this:
        </Text>
        {errorCell({ cls, call: example })}
        <Text size="sm">{warning}</Text>
        <Loaded query={query}>{(selection) => <Change {...props} selection={selection} />}</Loaded>
      </Stack>
    </Modal>
  );
}

function Change({
  group,
  action,
  onClose,
  selection,
}: DialogProps & { readonly selection: Selection }): ReactNode {
  const queries = useQueryClient();
  const [rate, setRate] = useState<number | string>(RATE_DEFAULT);
  const [refusal, setRefusal] = useState<string>();
  const {
    mutate,
    variables: bulk,
    error,
    isPending,
  } = useMutation({
    mutationFn: (change: BulkChange) => change.run(),
    onSettled: () => void queries.invalidateQueries(),
  });
  useEffect(() => () => bulk?.stop(), [bulk]);
  useInterval(useForceUpdate(), PROGRESS_MS, { autoInvoke: true });
  const start = (): void =>
    mutate(
      new BulkChange(routesOf(group, new AbortController().signal), selection, {
        action,
        ratePerSecond: Number(rate),
        concurrency: CONCURRENCY,
        onRefused: (_call, cause) => setRefusal(errorMessage(cause)),
      }),
    );
  const failure = error?.message ?? refusal;
  return (
    <>
      {bulk === undefined ? (
        <NumberInput label="Most calls per second" min={1} value={rate} onChange={setRate} />
      ) : (
        <Text size="sm" fw={600} role="status">
          {bulk.summary}
        </Text>
      )}
      {failure !== undefined && <Failure>{failure}</Failure>}
      <Group justify="end">
        <Button variant="default" onClick={onClose}>
          {isPending ? "Stop" : "Close"}
        </Button>
        {bulk === undefined && (
          <Button
            color={action === "cancel" ? "red" : "indigo"}
            disabled={!(Number(rate) >= 1)}
            onClick={start}
          >
            {TEXTS[action][0]} {callsText(selection.count)}
          </Button>
        )}
      </Group>
    </>
  );
}
