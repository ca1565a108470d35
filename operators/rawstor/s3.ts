// The controllers of S3Store, S3Bucket and S3Key and their ports, which run with --s3.
import { assert } from "#api/base/index.ts";
import { s3GatewayIdentity, s3Ports } from "#api/workload/s3/s3.ts";
import type { LeafFiles } from "#controllers/runtime/certificates/secret-data.ts";
import type { AnyController, OperatorParts } from "#controllers/runtime/index.ts";
import { readOwnImage, requireImageBeside } from "#controllers/runtime/index.ts";
import { storeHost } from "#controllers/s3/plan/model.ts";
import { s3Controllers } from "#controllers/s3/reconcile.ts";
import { OperatorKubePort } from "#controllers/s3/kube-port.ts";

import type { OperatorOptions } from "./options.ts";
import { HttpsAdminPort } from "./s3-admin.ts";

/** The three controllers. `ownLeaf` returns the operator's certificate once it is issued. */
export async function s3ControllersOf(
  parts: OperatorParts<OperatorOptions>,
  ownLeaf: () => LeafFiles | undefined,
): Promise<readonly AnyController[]> {
  const { manager, options, clusterUid, log } = parts;
  const { namespace, imagePullSecrets } = options;
  const image = await imageOf(parts);
  log.info("images", { s3Gateway: image });
  const admin = new HttpsAdminPort({
    ownLeaf,
    gatewayIdentity: s3GatewayIdentity(clusterUid),
    originOf: (store) => `https://${storeHost(store)}:${s3Ports.admin}`,
  });
  const kube = new OperatorKubePort(manager.client);
  return s3Controllers({ image, namespace, imagePullSecrets }, { admin, kube });
}

/** The image that the flag names, or the one beside the operator's own. */
async function imageOf({ manager, options }: OperatorParts<OperatorOptions>): Promise<string> {
  const { s3Image, pod } = options;
  if (s3Image !== undefined) return s3Image;
  assert(pod !== undefined, "options name an image or a pod");
  return requireImageBeside(await readOwnImage(manager.client, pod), "s3", "--s3-image");
}
