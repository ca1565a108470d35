// Distinguishes a replica that is slow from one that has failed. A maintenance request may time out
// on a healthy disk, and that must not cost the volume a current replica.
import { RawstorError } from "../errors.ts";
import { CopyError, type CopyLink } from "./copy-link.ts";

type OnFailed = (target: string, cause: CopyError) => void;

/** Whether a request failed only because the replica did not answer it. */
export function isUnanswered(error: unknown): boolean {
  const isGone = error instanceof CopyError && error.failure === "gone";
  return isGone && error.cause instanceof RawstorError;
}

/**
 * Wraps `onFailed` for maintenance. A replica whose request got no answer is reported only if it
 * also fails a request that needs no disk. A disk that hangs is found by the requests of users.
 */
export function unlessOnlySlow(links: ReadonlyMap<string, CopyLink>, onFailed: OnFailed): OnFailed {
  const probing = new Set<CopyLink>();
  const probe = async (link: CopyLink, first: CopyError): Promise<void> => {
    probing.add(link);
    let failure: CopyError | undefined;
    try {
      await link.runOnTarget((target) => target.record());
      if (link.hasLostWrites) failure = first;
    } catch (cause: unknown) {
      if (!(cause instanceof CopyError)) throw cause;
      failure = cause;
    }
    probing.delete(link);
    // A link that was replaced meanwhile says nothing about the replica that is being rebuilt.
    if (failure !== undefined && links.get(link.target) === link) onFailed(link.target, failure);
  };
  return (target, cause) => {
    const link = links.get(target);
    if (link === undefined || !isUnanswered(cause)) onFailed(target, cause);
    else if (!probing.has(link)) void probe(link, cause);
  };
}
