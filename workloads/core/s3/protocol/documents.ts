// The request documents of DeleteObjects, CompleteMultipartUpload and PutBucketVersioning.
import { checkKeyLength } from "./address.ts";
import { CHECKSUM_ALGORITHMS, type StatedChecksum } from "./checksum.ts";
import { unquoted } from "./conditions.ts";
import { isRefusal, refuse, type Refusal } from "./refusal.ts";
import type { XmlNode } from "./xml.ts";

/** The maximum number of keys in one DeleteObjects request. */
export const DELETE_KEYS_MAX = 1000;
/** The highest part number. */
export const PART_NUMBER_MAX = 10_000;

/** The body of DeleteObjects. */
export interface DeleteDocument {
  readonly quiet: boolean;
  readonly objects: readonly {
    readonly key: string;
    readonly versionId: string | undefined;
    /** The entity tag without quotes. The object is deleted only if it has this tag. */
    readonly etag: string | undefined;
  }[];
}

/** A part as CompleteMultipartUpload lists it. */
export interface ListedPart {
  readonly number: number;
  /** The part's ETag, without quotes. */
  readonly etag: string;
  readonly checksums: readonly StatedChecksum[];
}

/** A number from 1 to {@link PART_NUMBER_MAX}. */
export function parsePartNumber(text: string | undefined): number | Refusal {
  const number = /^\d{1,5}$/.test(text ?? "") ? Number(text) : 0;
  if (number >= 1 && number <= PART_NUMBER_MAX) return number;
  return refuse("InvalidArgument", `A part number must be from 1 to ${PART_NUMBER_MAX}.`);
}

/**
 * Parses the body of DeleteObjects. Keys keep their white space. An unimplemented condition causes
 * the whole request to be refused.
 */
export function parseDeleteDocument(root: XmlNode): DeleteDocument | Refusal {
  const nodes = root.children.filter(({ name }) => name === "Object");
  if (root.name !== "Delete" || nodes.length === 0 || nodes.length > DELETE_KEYS_MAX) {
    return refuse("MalformedXML", `The body must be a Delete of 1 to ${DELETE_KEYS_MAX} objects.`);
  }
  const objects: DeleteDocument["objects"][number][] = [];
  for (const node of nodes) {
    const other = node.children.find(({ name }) => !["Key", "VersionId", "ETag"].includes(name));
    if (other !== undefined) {
      return refuse("NotImplemented", "An Object may have only a Key, a VersionId and an ETag.");
    }
    const keys = node.children.filter(({ name }) => name === "Key");
    const key = keys.length === 1 && keys[0]?.children.length === 0 ? keys[0].text : "";
    if (key === "") return refuse("MalformedXML", "Each Object must have one Key, as text.");
    const [etag, versionId] = [textOf(node, "ETag"), textOf(node, "VersionId")];
    const tooLong = checkKeyLength(key, "A Key") ?? checkKeyLength(versionId ?? "", "A VersionId");
    if (tooLong !== undefined) return tooLong;
    objects.push({ key, versionId, etag: etag && unquoted(etag) });
  }
  return { quiet: textOf(root, "Quiet")?.toLowerCase() === "true", objects };
}

/** Parses the list of parts, which must be non-empty and in strictly ascending order. */
export function parseCompleteDocument(root: XmlNode): ListedPart[] | Refusal {
  const nodes = root.children.filter(({ name }) => name === "Part");
  if (root.name !== "CompleteMultipartUpload" || nodes.length === 0) {
    return refuse(
      "MalformedXML",
      "The body must be a CompleteMultipartUpload with parts. For an empty object, use PutObject.",
    );
  }
  const parts: ListedPart[] = [];
  for (const node of nodes) {
    const number = parsePartNumber(textOf(node, "PartNumber"));
    if (isRefusal(number)) return number;
    if (number <= (parts.at(-1)?.number ?? 0)) {
      return refuse("InvalidPartOrder", "Parts must be listed once each, in ascending order.");
    }
    const etag = textOf(node, "ETag");
    if (etag === undefined) return refuse("MalformedXML", `Part ${number} must have an ETag.`);
    const checksums = CHECKSUM_ALGORITHMS.flatMap((algorithm) => {
      const value = textOf(node, `Checksum${algorithm}`);
      return value === undefined || value === "" ? [] : [{ algorithm, value }];
    });
    parts.push({ number, etag: unquoted(etag), checksums });
  }
  return parts;
}

/** Parses the body of PutBucketVersioning. */
export function parseVersioningDocument(root: XmlNode): "Enabled" | "Suspended" | Refusal {
  if ((textOf(root, "MfaDelete") ?? "Disabled") !== "Disabled") {
    return refuse("NotImplemented", "MfaDelete is not implemented; see protectVersions of S3Key.");
  }
  const status = root.name === "VersioningConfiguration" ? textOf(root, "Status") : undefined;
  if (status === "Enabled" || status === "Suspended") return status;
  return refuse("MalformedXML", "The Status of the versioning must be Enabled or Suspended.");
}

function textOf(parent: XmlNode, name: string): string | undefined {
  return parent.children.find((child) => child.name === name)?.text.trim();
}
