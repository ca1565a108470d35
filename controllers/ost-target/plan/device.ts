// Keeps the kubelet from formatting a device that has had a file system. Pure.
//
// At every mount of a local volume, the kubelet runs mkfs if blkid finds no signature, which is
// also what a damaged ext4 superblock looks like. It refuses instead if the mount options contain
// "ro" (k8s.io/mount-utils, SafeFormatAndMount). mount(8) obeys the last of "ro" and "rw", and the
// kubelet's sorting keeps that order, so the pair gives a writable mount that is never formatted.
// Unlike the source of a PersistentVolume, its options can be changed while it is in use.
import type { Observed, TargetPlan } from "./plan.ts";

/** The mount option at which the kubelet refuses to format. It also skips `fsck -a` then. */
export const NO_FORMAT_OPTION = "ro";

/** Whether the device must not be formatted. Once true, it stays so for the life of the target. */
export function isDeviceProtected(observed: Observed, { record }: TargetPlan): boolean {
  const { target, pod, seen } = observed;
  // If the program has run, the device had a file system, whether or not the program accepted it.
  const hasRun = seen.kind === "known" || pod?.refusal !== undefined;
  return (
    target.spec.formatDevice === false ||
    target.spec.device?.startsWith("/dev/disk/by-uuid/") === true ||
    record.incarnation !== undefined ||
    hasRun ||
    observed.isVolumeProtected === true
  );
}

/** The mount options of a device's PersistentVolume. */
export function mountOptionsOf(observed: Observed, plan: TargetPlan): string[] {
  return isDeviceProtected(observed, plan) ? ["noatime", NO_FORMAT_OPTION, "rw"] : ["noatime"];
}

/** Explains the kubelet's report that it could not mount the device. */
export function mountFailureText(device: string, report: string): string {
  if (!report.includes("cannot mount unformatted disk")) {
    return `${device} is not mounted: ${report}`;
  }
  return (
    `${device} is not mounted, because it has no readable file system, and it is not formatted: ` +
    "its ext4 superblock is damaged (repair it with e2fsck), or it is a blank disk"
  );
}
