// The record of a target's disk as data of ConfigMap `<name>-identity`.
import type { TargetRecord } from "./plan.ts";

const INTENT = "intent";

/**
 * Keys: target (uid that the superblock names), incarnation (or that formatting is intended), and
 * blankFor while a device waits to be formatted.
 */
export function encodeRecord(record: TargetRecord): Readonly<Record<string, string>> {
  const { target, incarnation = INTENT, blankFor } = record;
  return { target, incarnation, ...(blankFor === undefined ? {} : { blankFor }) };
}

/** Parses the record's ConfigMap data, or describes why it is malformed. */
export function parseRecord(
  data: Readonly<Record<string, string>> | undefined,
): TargetRecord | { readonly malformed: string } {
  const target = data?.["target"];
  const incarnation = data?.["incarnation"];
  if (target === undefined || incarnation === undefined || incarnation === "") {
    return { malformed: "the identity ConfigMap lacks target or incarnation" };
  }
  if (incarnation !== INTENT) return { target, incarnation };
  const blankFor = data?.["blankFor"];
  return blankFor === undefined ? { target } : { target, blankFor };
}
