// Keeps each CalendarEntry in the calendar, and removes it from there before it is deleted.
import { defineController, keyOf, KINDS, watch, type AnyController } from "oaas-operator/runtime";

import { httpCalendar, type Calendar, type Call } from "./calendar.ts";
import { CALENDAR_ENTRY_V1 } from "./kind.ts";

/** Keeps a deleted entry until the calendar has dropped it. */
export const FINALIZER = "jobs.example.com/calendar-entry";
const LABEL = "jobs.example.com/calendar";
const NO_TOKEN = {
  reason: "NoToken",
  message: `spec.secretName must name a Secret with the label ${LABEL} and the key "token"`,
};

const secrets = watch({
  kind: KINDS.Secret,
  labelSelector: LABEL,
  wakes: (secret, reader) =>
    reader
      .list(CALENDAR_ENTRY_V1, { namespace: keyOf(secret).namespace })
      .filter(({ spec }) => spec.secretName === secret.metadata.name)
      .map(keyOf),
});

/** The controller for one calendar. Tests pass a calendar of their own. */
export function calendarController(calendar: Calendar): AnyController {
  return defineController({
    name: "calendar-entry",
    kind: CALENDAR_ENTRY_V1,
    watches: [secrets],
    port: calendar,
    async observe(key, reader, port) {
      const entry = reader.get(CALENDAR_ENTRY_V1, key);
      if (entry === undefined) return undefined;
      const secret = reader.get(KINDS.Secret, { ...key, name: entry.spec.secretName });
      const token = atob(secret?.data?.["token"] ?? "");
      const id = `${key.namespace}.${key.name}`;
      const shown = token ? await port({ method: "GET", id, token }, reader.signal) : undefined;
      return { id, token, shown, text: entry.spec.text };
    },
    plan: ({ id, token, shown, text }): Call[] =>
      shown === text ? [] : [{ method: "PUT", id, token, text }],
    calls: (planned) => planned,
    render: ({ token }) => (token ? [] : { held: NO_TOKEN }),
    async act(calls, port, signal) {
      for (const call of calls) await port(call, signal);
    },
    // The calendar has no watch, so only polling finds an edit that was made there.
    requeueAfterMs: () => 300_000,
    computeStatus({ token, shown, text }) {
      const missing = token ? { reason: "Pending", message: "not in the calendar" } : NO_TOKEN;
      return {
        fields: {},
        conditions: [
          shown === text
            ? { type: "Ready", status: "True", reason: "Published", message: "in the calendar" }
            : { type: "Ready", status: "False", ...missing },
        ],
      };
    },
    finalizer: {
      name: FINALIZER,
      timeoutMs: 300_000,
      escapeAnnotation: "jobs.example.com/skip-cleanup",
      finalize({ id, token, shown }) {
        if (!token) return { kind: "waiting", ...NO_TOKEN };
        if (shown === undefined) return { kind: "done" };
        const calls: Call[] = [{ method: "DELETE", id, token }];
        return { kind: "waiting", reason: "Removing", message: "still in the calendar", calls };
      },
    },
  });
}

/** The controller for the calendar that the environment names. */
export const controller = calendarController(
  httpCalendar(process.env["CALENDAR_URL"] ?? "http://127.0.0.1:8080"),
);
