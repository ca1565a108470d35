// Decides which pods of the shared cluster a suite has started, and whether it declares their
// images. Other suites leave workloads behind.
import { IMAGE_FOLDERS, type E2eSuite } from "./e2e-suites.ts";

/** Makes kubectl print a pod as one line: namespace, name, UIDs of its owner and itself, images. */
export const POD_LINE = [
  "{.metadata.namespace} {.metadata.name} {.metadata.ownerReferences[0].uid},{.metadata.uid}",
  "{.spec.initContainers[*].image} {.spec.containers[*].image}",
].join(" ");

/**
 * Describes each undeclared image of this repository in the pods `seen` during the suite. A pod is
 * not the suite's if it or a pod of the same owner is among those `before` the suite, as when a
 * node's pods are replaced. Both lists have the format of {@link POD_LINE}.
 */
export function findUndeclared(
  suite: E2eSuite,
  before: readonly string[],
  seen: readonly string[],
): readonly string[] {
  const earlier = new Set(before.map((line) => parsePod(line).origin));
  const undeclared = Object.keys(IMAGE_FOLDERS).filter(
    (image) => !suite.images.some((declared) => declared === image),
  );
  const found = seen.map(parsePod).flatMap(({ namespace, name, origin, images }) => {
    if (earlier.has(origin)) return [];
    return undeclared
      .filter((image) => images.some((reference) => reference.includes(`/${image}:`)))
      .map((image) => `${image} in the pod ${namespace}/${name}`);
  });
  return [...new Set(found)];
}

interface Pod {
  readonly namespace: string;
  readonly name: string;
  /** The UID of the pod's owner, or else its own. */
  readonly origin: string;
  readonly images: readonly string[];
}

function parsePod(line: string): Pod {
  const [namespace = "", name = "", uids = "", ...images] = line.split(" ");
  return { namespace, name, origin: uids.split(",").find((uid) => uid !== "") ?? "", images };
}
