// Documents of entries of the type CRDT_MAP: Automerge, in whose format upstream stores them. The
// library is WebAssembly and is loaded only where a shard merges.
import type * as Automerge from "@automerge/automerge/slim";

import { assert } from "#api/base/index.ts";
import type { Documents } from "#workloads/core/grid/merge/index.ts";

let loaded: typeof Automerge | undefined;

/** Loads the library once; must have resolved before {@link automergeDocuments} is used. */
export async function loadDocuments(): Promise<void> {
  if (loaded !== undefined) return;
  const [library, { automergeWasmBase64 }] = await Promise.all([
    import("@automerge/automerge/slim"),
    import("@automerge/automerge/automerge.wasm.base64"),
  ]);
  await library.initializeBase64Wasm(automergeWasmBase64);
  loaded = library;
}

/** Implements the merge core's `Documents` interface with Automerge. */
export const automergeDocuments: Documents = {
  merge: (a, b) => {
    const { load, merge, save } = library();
    return save(merge(load(a), load(b)));
  },
  // The heads name the whole history, however it is encoded.
  identity: (document) => {
    const { getHeads, load } = library();
    return Buffer.from([...getHeads(load(document))].sort().join(","));
  },
  isValid: (document) => {
    try {
      library().load(document);
      return true;
    } catch {
      // Throwing is the library's only way to report that the bytes are not a document.
      return false;
    }
  },
};

function library(): typeof Automerge {
  assert(loaded !== undefined, "the library is loaded before a shard that merges is served");
  return loaded;
}
