import type { DnsName, KubeResource, StatusBase } from "oaas-operator/meta";

/**
 * A notice in the team's calendar.
 *
 * @crd {
 *   group: "jobs.example.com", version: "v1", scope: "Namespaced",
 *   plural: "calendarentries", singular: "calendarentry",
 * }
 * @printcolumns [{name: "Ready", condition: "Ready"}]
 */
export interface CalendarEntry extends KubeResource<CalendarEntrySpec, StatusBase> {
  readonly apiVersion: "jobs.example.com/v1";
  readonly kind: "CalendarEntry";
}

/** The desired notice. */
export interface CalendarEntrySpec {
  /**
   * The text to show.
   * @maxLength 1000
   */
  readonly text: string;
  /** A Secret with the label jobs.example.com/calendar and the key `token`. */
  readonly secretName: DnsName;
}
