// Makes the calls of plan/bundle.ts, and renews the CA bundle of a halted runtime. The content of a
// bundle of code is in memory only during its copy.

import { createHash } from "node:crypto";

import type { ConfigMap } from "kubernetes-types/core/v1.js";

import { ANNOTATIONS, apiVersionOf, FIELD_MANAGERS, LABELS } from "#api/meta/index.ts";
import { CLASS_RUNTIME } from "#api/oaas/v1alpha1/index.ts";
import { BUNDLE_PART_BYTES, BUNDLE_PART_KEY } from "#api/workload/oaas/classes/bundle.ts";
import { metadataOf, type Rendered } from "#controllers/objects/index.ts";
import { deleteExactly, isStatus, KINDS, type Client } from "#controllers/runtime/index.ts";

import { computeModuleDigest, type ModuleDigest } from "./bundle-digest.ts";
import type { BundleCall, CopyBundle } from "./plan/bundle.ts";
import type { RenewCa } from "./plan/observed.ts";
import { CA_KEY } from "./render/trust.ts";

/** Copies bundles, deletes copies, and renews the CA bundle. */
export interface BundlePort {
  /** Idempotent. Parts that do not match their digest are no error, but a {@link rejection}. */
  call(call: BundleCall | RenewCa, signal: AbortSignal): Promise<void>;
  /** Why the parts in this state (see `bundleStateOf`) were not copied. Makes no request. */
  rejection(state: string): string | undefined;
}

/** A port that copies nothing, for tools that only plan. */
export const NO_BUNDLES: BundlePort = {
  call: () => Promise.reject(new Error("this controller was started without a port for bundles")),
  rejection: () => undefined,
};

/** Size of the cache of rejections. An evicted entry costs one more download of the parts. */
const REJECTIONS_MAX = 1_024;

type BundleClient = Pick<Client, "create" | "delete" | "get" | "jsonPatch">;
type Digest = (compressed: Uint8Array) => Promise<ModuleDigest>;

/** The implementation of `BundlePort` that a running operator uses. */
export class KubeBundlePort implements BundlePort {
  readonly #client: BundleClient;
  readonly #digest: Digest;
  /** Messages by state, oldest first. Without them, every pass would fetch a broken bundle. */
  readonly #rejections = new Map<string, string>();

  /** Tests on a simulated clock pass a `digest` that does not wait for another thread. */
  constructor(client: BundleClient, digest: Digest = computeModuleDigest) {
    this.#client = client;
    this.#digest = digest;
  }

  rejection(state: string): string | undefined {
    return this.#rejections.get(state);
  }

  async call(call: BundleCall | RenewCa, signal: AbortSignal): Promise<void> {
    if (call.kind === "copy") await this.#copy(call, signal);
    else if (call.kind === "renew-ca") await this.#renew(call, signal);
    else await deleteExactly(this.#client, KINDS.ConfigMap, call);
  }

  async #renew({ namespace, name, uid, caBundle }: RenewCa, signal: AbortSignal): Promise<void> {
    const operations = [
      { op: "test", path: "/metadata/uid", value: uid },
      { op: "add", path: "/data", value: { [CA_KEY]: caBundle } },
    ] as const;
    const options = { fieldManager: FIELD_MANAGERS.classRuntime, signal };
    await this.#client.jsonPatch(KINDS.ConfigMap, { namespace, name }, operations, options);
  }

  async #copy(call: CopyBundle, signal: AbortSignal): Promise<void> {
    const { namespace } = call.owner;
    const parts: Buffer[] = [];
    for (const { name, version } of call.parts) {
      const part = await this.#client.get(KINDS.ConfigMap, { namespace, name }, { signal });
      // The part has changed since it was observed. Its watch event starts another pass.
      if (part?.metadata.resourceVersion !== version) return;
      const bytes = Buffer.from(part.binaryData?.[BUNDLE_PART_KEY] ?? "", "base64");
      if (bytes.length === 0 || bytes.length > BUNDLE_PART_BYTES) {
        const size = `${bytes.length} bytes, not 1 to ${BUNDLE_PART_BYTES}`;
        return this.#reject(call, `binaryData.${BUNDLE_PART_KEY} of ConfigMap ${name} has ${size}`);
      }
      parts.push(bytes);
    }
    const compressed = Buffer.concat(parts);
    const digest = await this.#digest(compressed);
    if (digest.kind === "invalid" || digest.sha256 !== call.sha256) {
      return this.#reject(call, describeMismatch(call, parts, digest));
    }
    const gzipSha256 = createHash("sha256").update(compressed).digest("hex");
    for (const [index, { copy }] of call.parts.entries()) {
      const base64 = parts[index]?.toString("base64") ?? "";
      await this.#create(renderCopy(call, copy, gzipSha256, base64), call, signal);
    }
  }

  /** An immutable ConfigMap cannot be updated, so an outdated copy of this name is replaced. */
  async #create(
    copy: Rendered<ConfigMap>,
    { owner }: CopyBundle,
    signal: AbortSignal,
  ): Promise<void> {
    const options = { fieldManager: FIELD_MANAGERS.classRuntime, signal };
    try {
      await this.#client.create(KINDS.ConfigMap, copy, options);
      return;
    } catch (cause: unknown) {
      if (!isStatus(cause, 409)) throw cause;
    }
    const key = { namespace: owner.namespace, name: copy.metadata.name };
    const found = await this.#client.get(KINDS.ConfigMap, key, { signal, metadataOnly: true });
    if (found !== undefined) {
      const { uid, labels, annotations, ownerReferences = [] } = found.metadata;
      const copiedFor = labels?.[LABELS.bundleCopyFor];
      const gzip = ANNOTATIONS.bundleGzipSha256;
      if (copiedFor === owner.uid && annotations?.[gzip] === copy.metadata.annotations?.[gzip])
        return;
      if (copiedFor === undefined && !ownerReferences.some((one) => one.uid === owner.uid)) {
        throw new Error(`ConfigMap ${key.name} exists and is not the operator's; delete it`);
      }
      await deleteExactly(this.#client, KINDS.ConfigMap, { ...key, uid });
    }
    await this.#client.create(KINDS.ConfigMap, copy, options);
  }

  #reject({ state }: CopyBundle, message: string): void {
    const [oldest] = this.#rejections.keys();
    if (oldest !== undefined && this.#rejections.size >= REJECTIONS_MAX) {
      this.#rejections.delete(oldest);
    }
    this.#rejections.set(state, message);
  }
}

/** Every part but the last has the full size, so a shorter one is the likely cause. */
function describeMismatch(
  call: CopyBundle,
  parts: readonly Buffer[],
  digest: ModuleDigest,
): string {
  const what =
    digest.kind === "invalid"
      ? digest.message
      : `the parts have the digest ${digest.sha256}, not ${call.sha256}`;
  const at = parts.slice(0, -1).findIndex(({ length }) => length < BUNDLE_PART_BYTES);
  const short = call.parts[at];
  if (short === undefined) return what;
  const size = `${parts[at]?.length} of ${BUNDLE_PART_BYTES} bytes`;
  return `${what}: ConfigMap ${short.name} has only ${size}`;
}

/** A copy lacks the inventory label of children, which would put its content into their cache. */
function renderCopy(
  { owner, labels }: CopyBundle,
  name: string,
  gzipSha256: string,
  base64: string,
): Rendered<ConfigMap> {
  const annotations = { [ANNOTATIONS.bundleGzipSha256]: gzipSha256 };
  const reference = {
    apiVersion: apiVersionOf(CLASS_RUNTIME),
    kind: CLASS_RUNTIME.kind,
    name: owner.name,
    uid: owner.uid,
    controller: true,
  };
  return {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: {
      ...metadataOf({ name, namespace: owner.namespace, labels, annotations }),
      ownerReferences: [reference],
    },
    immutable: true,
    binaryData: { [BUNDLE_PART_KEY]: base64 },
  };
}
