// A bundle is one ES module that holds a class with its imports. It reaches a pod without an image:
//
//   1. The CLI compresses the module with gzip, cuts the result into parts and writes one ConfigMap
//      per part. The names stay the same between versions, so Git and Argo CD update them in place.
//   2. The operator checks the parts against `code.bundle.sha256` and copies them into immutable
//      ConfigMaps, which the pods of that version mount.
//   3. The runner's `check` joins the mounted parts and verifies the digest again.
//
// The digest covers the uncompressed module, because the output of gzip differs between versions of
// zlib. This file is pure, so callers supply gzip and the hash function.

import { ANNOTATIONS, childName, LABELS, labelValue } from "../../../meta/index.ts";

/** Bytes of one part. As base64 it fits the 256 KiB annotation of `kubectl apply`. */
export const BUNDLE_PART_BYTES = 180 * 1024;
/** Maximum size of a compressed bundle. */
export const BUNDLE_BYTES_MAX = 3 * 1024 * 1024;
/** Maximum size of the uncompressed module. Readers stop decompressing at this size. */
export const BUNDLE_MODULE_BYTES_MAX = 32 * 1024 * 1024;

/** The key in `binaryData` of a ConfigMap that holds the bytes of a part. */
export const BUNDLE_PART_KEY = "part";

/** The class that a bundle belongs to. */
export interface BundleOwner {
  readonly package: string;
  readonly class: string;
}

/** The ConfigMap of one part, without a namespace. */
export interface BundlePartConfigMap {
  readonly apiVersion: "v1";
  readonly kind: "ConfigMap";
  readonly metadata: {
    readonly name: string;
    readonly labels: Readonly<Record<string, string>>;
    readonly annotations: Readonly<Record<string, string>>;
  };
  readonly binaryData: Readonly<Record<string, string>>;
}

/** Cuts a compressed bundle into parts, which are views of it. Concatenation joins them again. */
export function splitBundle(compressed: Uint8Array): readonly Uint8Array[] {
  const count = Math.ceil(compressed.length / BUNDLE_PART_BYTES);
  return Array.from({ length: count }, (_, index) =>
    compressed.subarray(index * BUNDLE_PART_BYTES, (index + 1) * BUNDLE_PART_BYTES),
  );
}

/** Why a bundle of these sizes is too large; undefined if it fits. */
export function bundleSizeProblem(moduleBytes: number, gzipBytes: number): string | undefined {
  const exceeds = (bytes: number, max: number, state: string): string | undefined =>
    bytes > max ? `the bundle has ${bytes} bytes ${state}; the limit is ${max}` : undefined;
  return (
    exceeds(gzipBytes, BUNDLE_BYTES_MAX, "compressed") ??
    exceeds(moduleBytes, BUNDLE_MODULE_BYTES_MAX, "uncompressed")
  );
}

/** The value of the label {@link LABELS.bundleOf} on the parts of a class. */
export function bundleLabelOf(owner: BundleOwner): string {
  return labelValue(`${owner.package}.${owner.class}`);
}

/** The ConfigMap of the part with this index, from 0. Its name belongs in `code.bundle.parts`. */
export function renderBundlePart(
  owner: BundleOwner,
  sha256: string,
  index: number,
  base64: string,
): BundlePartConfigMap {
  const name = childName({
    childKind: "ConfigMap",
    namespace: "",
    parentKind: "OPackage",
    parentName: owner.package,
    childKey: `${owner.class}-bundle-${index}`,
  });
  return {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: {
      name,
      labels: { [LABELS.bundleOf]: bundleLabelOf(owner) },
      annotations: { [ANNOTATIONS.bundleSha256]: sha256 },
    },
    binaryData: { [BUNDLE_PART_KEY]: base64 },
  };
}

/** Name of the file in which a pod finds the part with this index. */
export function bundlePartFile(index: number): string {
  return `bundle.${index}`;
}
