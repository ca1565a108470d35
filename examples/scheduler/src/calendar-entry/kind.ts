// Ties the types of CalendarEntry to its place in the API.
import { defineKind } from "oaas-operator/runtime";

import type { CalendarEntry } from "./v1.ts";

/** Identifies the kind to the API server, and types the objects that are read. */
export const CALENDAR_ENTRY_V1 = defineKind<CalendarEntry>({
  group: "jobs.example.com",
  version: "v1",
  kind: "CalendarEntry",
  plural: "calendarentries",
  namespaced: true,
});
