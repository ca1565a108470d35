// Public face: the client of a redundant volume as a machine, without I/O.
export { isBusy, READ_LEASE_MS, startVolume, stepVolume, TAKEOVER_MS } from "./machine.ts";
export type { VolumeState } from "./machine.ts";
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
