// Retries and cancels calls. The dialog and the outcome outlive the row of a call that has ended.
import { Alert, Button, Group, Modal, Text } from "@mantine/core";
import { useMutation, useQueryClient } from "@tanstack/react-query";
import { useState, type ReactNode } from "react";

import { hasSucceeded } from "#api/workload/oaas/calls/call-inspection.ts";

import type { PlacedCall } from "../client/calls.ts";
import { gatewayUrl, request } from "../client/gateway.ts";

interface CallActions {
  readonly buttonsOf: (placed: PlacedCall) => ReactNode;
  /** The confirmation dialog and the outcome of the last action. Render it once. */
  readonly feedback: ReactNode;
}

function describe({ cls, call }: PlacedCall): string {
  return `${call.function} at ${cls.id}${call.object === undefined ? "" : ` “${call.object}”`}`;
}

/** A retry does not shorten the wait of a workflow; it only checks whether that is over. */
function retryLabelOf({ call: { state, wait } }: PlacedCall): string {
  if (state !== "waiting") return "Retry";
  return wait === undefined ? "Run now" : "Check now";
}

/** Provides the Retry and Cancel buttons of calls, with their dialog and result message. */
export function useCallActions(size: "compact-xs" | "sm"): CallActions {
  const queries = useQueryClient();
  const [asked, setAsked] = useState<PlacedCall>();
  const action = useMutation({
    mutationFn: async ({ verb, ...placed }: PlacedCall & { readonly verb: "retry" | "cancel" }) => {
      const { cls, call } = placed;
      await request(gatewayUrl(cls, call.object, ["calls", call.id, verb]), { method: "POST" });
      return `${verb === "retry" ? "Requested a new attempt:" : "Cancelled:"} ${describe(placed)}.`;
    },
    onSettled: () => void queries.invalidateQueries(),
  });
  const close = (): void => setAsked(undefined);
  const confirm = (): void => {
    if (asked !== undefined) action.mutate({ ...asked, verb: "cancel" });
    close();
  };
  const buttonsOf = (placed: PlacedCall): ReactNode => (
    <Group gap={6} wrap="nowrap" w="max-content">
      <Button
        size={size}
        variant="light"
        disabled={placed.call.state === "running" || hasSucceeded(placed.call)}
        onClick={() => action.mutate({ ...placed, verb: "retry" })}
      >
        {retryLabelOf(placed)}
      </Button>
      <Button size={size} variant="default" onClick={() => setAsked(placed)}>
        Cancel
      </Button>
    </Group>
  );
  const feedback = (
    <>
      {(action.isError || action.isSuccess) && (
        <Alert
          role={action.isError ? "alert" : "status"}
          color={action.isError ? "red" : "indigo"}
          className="stored toast"
          withCloseButton
          closeButtonLabel="Dismiss"
          onClose={action.reset}
        >
          {action.error?.message ?? action.data}
        </Alert>
      )}
      <Modal opened={asked !== undefined} onClose={close} title="Cancel this call?">
        <Text size="sm" className="stored">
          The call of {asked && describe(asked)} will not run again. Steps that have already run are
          not undone, and nested calls that have begun can still finish.
        </Text>
        <Group justify="end" mt="md">
          <Button variant="default" data-autofocus onClick={close}>
            Keep the call
          </Button>
          <Button color="red" onClick={confirm}>
            Cancel the call
          </Button>
        </Group>
      </Modal>
    </>
  );
  return { buttonsOf, feedback };
}
