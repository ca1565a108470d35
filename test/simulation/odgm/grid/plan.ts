// The plan of a simulated grid's operator, as the members store it: which members hold which group.
import { utf8Decode, utf8Encode } from "#api/base/index.ts";
import type { GroupId, MemberId } from "#workloads/core/grid/raft/index.ts";

/** One group in a plan. */
export interface PlannedGroup {
  readonly number: GroupId;
  readonly founders: readonly MemberId[];
  /** The members of the group. The first one is the preferred leader. */
  readonly members: readonly MemberId[];
}

/** One generation of the plan. */
export interface Plan {
  readonly generation: number;
  /** With sites: how many there are, and the name of the history. */
  readonly sites?: { readonly count: number; readonly founder: string };
  readonly groups: readonly PlannedGroup[];
}

/** The `founder` of the generation that a plan stands for. */
export function founderOf({ sites }: Plan): { readonly founder: string } {
  return { founder: sites?.founder ?? "" };
}

/** Encodes a plan as bytes. */
export function encodePlan(plan: Plan): Uint8Array {
  return utf8Encode(JSON.stringify(plan));
}

/** Decodes a plan that {@link encodePlan} has encoded. */
export function decodePlan(bytes: Uint8Array): Plan {
  return JSON.parse(utf8Decode(bytes) ?? "") as Plan;
}
