// The state machine of a replicated volume's client, without I/O. machine.ts states its guarantees.
export { READ_LEASE_MS, stepVolume, TAKEOVER_MS } from "./machine.ts";
export { ShortMap, ShortSet } from "./short-lists.ts";
export { isBusy, startVolume } from "./state.ts";
export type { VolumeState } from "./state.ts";
export type {
  CopyFailure,
  MembersView,
  MemberView,
  OpId,
  VolumeEffect,
  VolumeFailure,
  VolumeInput,
  VolumeRequest,
} from "./model.ts";
