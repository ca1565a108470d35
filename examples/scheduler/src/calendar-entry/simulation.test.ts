import assert from "node:assert/strict";
import { test } from "node:test";

import { KINDS } from "oaas-operator/runtime";
import { simulate, type Dice, type SimWorld } from "oaas-operator/runtime/testing";

import { entryAdmission } from "./admission.ts";
import type { Calendar } from "./calendar.ts";
import { calendarController } from "./controller.ts";
import { CALENDAR_ENTRY_V1 as ENTRY } from "./kind.ts";

const key = { namespace: "default", name: "report" };

function apply({ server }: SimWorld, dice: Dice): string {
  const metadata = { ...key, labels: { "jobs.example.com/calendar": "true" } };
  const secret = { apiVersion: "v1", kind: "Secret", metadata, data: { token: btoa("demo") } };
  const spec = { text: `text ${dice.int(1, 9)}`, secretName: key.name };
  const entry = { apiVersion: "jobs.example.com/v1", kind: "CalendarEntry", metadata: key, spec };
  server.userApply(KINDS.Secret, secret);
  server.userApply(ENTRY, entry);
  return spec.text;
}

function remove({ server }: SimWorld): undefined {
  if (server.read(ENTRY, key)) server.userDelete(ENTRY, key);
}

for (let seed = 1; seed <= 10; seed++) {
  test(`the calendar follows the cluster with seed ${seed}`, async () => {
    let shown: string | undefined;
    const calendar: Calendar = async ({ method, text }) => {
      if (method !== "GET") shown = text;
      return shown;
    };
    const { violations, trace } = await simulate({
      seed,
      kinds: [ENTRY],
      webhooks: [entryAdmission],
      controllers: () => [calendarController(calendar)],
      actions: [apply, remove].map((run) => ({ name: run.name, run })),
      troubles: ({ server }) =>
        server.read(ENTRY, key)?.spec.text === shown ? [] : [`the calendar shows ${shown}`],
    });
    assert.deepEqual(violations, [], trace.join("\n"));
  });
}
