// The public exports for Linux kernel features that Node lacks, for programs that serve block
// devices.
export { blockingCall, setPoolThreads } from "./blocking-calls.ts";
export { mountFuse, openFuse, openFuseAbort, openServedFile, readFuse } from "./fuse-device.ts";
export { KernelError } from "./libc.ts";
export type { KernelErrorCode } from "./libc.ts";
export {
  attachLoop,
  backingMinor,
  detachLoop,
  detachLoopWithLastUser,
  deviceBytes,
  LOOP_NAME_BYTES_MAX,
  loopName,
  resizeLoop,
  syncDevice,
} from "./loop-device.ts";
export { bindMount, hasExt4ShutDown, mountDevice, syncFileSystem, unmount } from "./mounts.ts";
export type { MountOptions } from "./mounts.ts";
export {
  becomeIoFlusher,
  isIoFlusher,
  mayUseReservedResources,
  takeDescriptor,
} from "./processes.ts";
export { Readiness } from "./readiness.ts";
export { checkKernel, isLinuxAtLeast } from "./requirements.ts";
export { limitUnacknowledged } from "./tcp.ts";
