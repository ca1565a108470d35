import { errorMessage, isRecord } from "#api/base/index.ts";
import { apiVersionOf, type KindId } from "#api/meta/index.ts";

import { convert, convertWhole } from "../webhooks/convert.ts";
import type { Conversion, Webhook } from "../webhooks/define.ts";
import { conversionsOf, resourceOf, versionsOf } from "../webhooks/define.ts";
import {
  computePatch,
  contentOf,
  isHollow,
  metadataOf,
  type Document,
} from "../webhooks/documents.ts";
import { frozen, type Json } from "./json.ts";

/**
 * The kinds that the fake server serves in several versions. It stores the hub. Versions without a
 * conversion differ only in `apiVersion`, as under the strategy `None`, and the first is stored.
 * Field managers keep the paths of the version that they wrote.
 */
export class FakeVersions {
  readonly #conversions = new Map<string, Conversion>();

  constructor(kinds: readonly KindId[] = [], webhooks: readonly Webhook[] = []) {
    const same = (object: unknown): unknown => object;
    for (const [resource, [hub, ...others]] of Map.groupBy(kinds, resourceOf)) {
      if (hub === undefined || others.every(({ version }) => version === hub.version)) continue;
      const spokes = others.map((kind) => ({ hub, kind, toHub: same, fromHub: same }));
      this.#conversions.set(resource, { hub, spokes });
    }
    for (const one of conversionsOf(webhooks)) this.#conversions.set(resourceOf(one.hub), one);
  }

  /** All versions of these kinds. */
  get kinds(): readonly KindId[] {
    return [...this.#conversions.values()].flatMap(versionsOf);
  }

  /** The version in which objects of this kind are stored. */
  storedKind(kind: KindId): KindId {
    return this.#conversionOf(kind)?.hub ?? kind;
  }

  /** The object in the version of `kind`. */
  objectAs<T extends Json>(kind: KindId, object: T): T {
    const conversion = this.#conversionOf(kind);
    if (conversion === undefined || object["apiVersion"] === apiVersionOf(kind)) return object;
    return frozen(convert(conversion, structuredClone(object), apiVersionOf(kind))) as T;
  }

  /** An entry of the storage with its object in the version of `kind`. */
  storedAs<T extends { readonly object: Json }>(kind: KindId, stored: T): T {
    const object = this.objectAs(kind, stored.object);
    return object === stored.object ? stored : { ...stored, object };
  }

  /** Describes how a round trip through another version fails or changes the object, if one does. */
  faultOf(kind: KindId, object: Json): string | undefined {
    const conversion = this.#conversionOf(kind);
    if (conversion === undefined) return undefined;
    for (const other of versionsOf(conversion)) {
      let hint = "";
      try {
        const back = this.objectAs(kind, this.objectAs(other, object));
        const paths = changedPaths(object, back);
        if (paths.length > 0) {
          return `converting ${kind.kind} from ${kind.version} to ${other.version} and back changes ${paths.join(", ")}; convert each field, or keep it in an annotation`;
        }
        const own = withForeignEntries(object);
        const there = convertWhole(conversion, structuredClone(own), apiVersionOf(other));
        convertWhole(conversion, structuredClone(there), apiVersionOf(kind));
        hint = "; server-side apply also converts objects without spec and status";
        convertWhole(conversion, bareOf(own), apiVersionOf(other));
        convertWhole(conversion, bareOf(there), apiVersionOf(kind));
      } catch (cause: unknown) {
        return errorMessage(cause) + hint;
      }
    }
    return undefined;
  }

  #conversionOf(kind: KindId): Conversion | undefined {
    return this.#conversions.size === 0 ? undefined : this.#conversions.get(resourceOf(kind));
  }
}

/** Adds a label and an annotation, which real objects get from other tools and a test's rarely have. */
function withForeignEntries(object: Document): Document {
  const metadata = { ...metadataOf(object) };
  for (const key of ["labels", "annotations"]) {
    const map = metadata[key];
    metadata[key] = { ...(isRecord(map) ? map : {}), "of-another-tool": "kept" };
  }
  return { ...object, metadata };
}

/** A copy without spec and status. */
function bareOf({ apiVersion, kind, metadata }: Document): Document {
  return structuredClone({ apiVersion, kind, metadata });
}

/** The paths that differ. Added empty maps, which converting absent fields leaves, do not count. */
function changedPaths(before: Json, after: Json): readonly string[] {
  return computePatch(contentOf(before), contentOf(after))
    .filter(({ op, value }) => op !== "add" || !isHollow(value))
    .map(({ path }) => path);
}
