// Turns a bundle into what a cluster stores: `code.bundle` and its ConfigMaps.
import { createHash } from "node:crypto";
import { constants, gzipSync } from "node:zlib";

import type { CodeBundle } from "#api/oaas/v1alpha1/index.ts";
import type { BundleOwner, BundlePartConfigMap } from "#api/workload/oaas/classes/bundle.ts";
import { renderBundlePart, splitBundle } from "#api/workload/oaas/classes/bundle.ts";
import type { CodeMethod } from "#api/workload/oaas/classes/code.ts";
import { hasAttachments } from "#workloads/runner/module-folder.ts";

/** The byte of a gzip header that names the operating system, and its value for "unknown". */
const SYSTEM_BYTE = { at: 9, unknown: 255 };

/** A compressed bundle in the form that is applied to a cluster. */
export interface PackedBundle {
  readonly reference: CodeBundle;
  readonly parts: readonly BundlePartConfigMap[];
}

/** Compresses the module with gzip. The header has no timestamp and no operating system. */
export function compress(module: string): Buffer {
  // The best level can take a minute for the escaped bytes of a WASM file.
  const { Z_BEST_COMPRESSION, Z_DEFAULT_COMPRESSION } = constants;
  const level = hasAttachments(module) ? Z_DEFAULT_COMPRESSION : Z_BEST_COMPRESSION;
  const compressed = gzipSync(module, { level });
  compressed[SYSTEM_BYTE.at] = SYSTEM_BYTE.unknown;
  return compressed;
}

/** What a cluster is told about the module of a class with these methods, wherever it is stored. */
export function identityOf(
  module: string,
  methods: readonly CodeMethod[],
): Pick<CodeBundle, "sha256" | "methodTimeoutMs"> {
  const sha256 = createHash("sha256").update(module).digest("hex");
  const methodTimeoutMs = Math.max(0, ...methods.map(({ timeoutMs = 0 }) => timeoutMs));
  return methodTimeoutMs === 0 ? { sha256 } : { sha256, methodTimeoutMs };
}

/** Compresses the module of a class with these methods, and splits it into parts. */
export function packBundle(
  owner: BundleOwner,
  module: string,
  methods: readonly CodeMethod[],
): PackedBundle {
  const { sha256, ...timeout } = identityOf(module, methods);
  const parts = splitBundle(compress(module)).map((bytes, index) =>
    renderBundlePart(owner, sha256, index, Buffer.from(bytes).toString("base64")),
  );
  const names = parts.map(({ metadata }) => metadata.name);
  return { reference: { sha256, parts: names, ...timeout }, parts };
}
