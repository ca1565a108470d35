// The restricted profile of the Pod Security Standards (kubernetes.io/docs/concepts/security/
// pod-security-standards), plus a read-only root file system, for every pod that we render.
import type { PodSecurityContext, SecurityContext } from "kubernetes-types/core/v1.js";

/** User and group of every container: "nonroot" of the distroless images. */
export const NONROOT_ID = 65532;

/**
 * The pod's security context: non-root, with the default seccomp profile. With `ownsVolumes`, the
 * pod's group owns the volumes.
 */
export function restrictedPodSecurity(
  options: { readonly ownsVolumes?: boolean } = {},
): PodSecurityContext {
  return {
    ...(options.ownsVolumes === true
      ? { fsGroup: NONROOT_ID, fsGroupChangePolicy: "OnRootMismatch" }
      : {}),
    runAsGroup: NONROOT_ID,
    runAsNonRoot: true,
    runAsUser: NONROOT_ID,
    seccompProfile: { type: "RuntimeDefault" },
  };
}

/**
 * The container's security context: no capabilities, no privilege escalation, and a read-only root
 * file system.
 */
export function restrictedContainerSecurity(): SecurityContext {
  return {
    allowPrivilegeEscalation: false,
    capabilities: { drop: ["ALL"] },
    readOnlyRootFilesystem: true,
  };
}
