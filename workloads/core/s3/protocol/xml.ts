// XML of S3. Writing goes through a branded type, so that text from a client reaches a document
// only through `field`, which escapes it.
import type { Brand } from "#api/base/index.ts";

import type { Refusal } from "./refusal.ts";

/** Well-formed markup. */
export type Xml = Brand<string, "Xml">;

/** Children of an element; undefined ones are left out. */
export type XmlChildren = readonly (Xml | undefined)[];

/** A parsed element, without attributes and without the prefix of its name. */
export interface XmlNode {
  readonly name: string;
  readonly text: string;
  readonly children: readonly XmlNode[];
}

/** The declaration at the start of every XML document. */
export const XML_DECLARATION = '<?xml version="1.0" encoding="UTF-8"?>\n';

const ENTITIES: Readonly<Record<string, string>> = {
  "&": "&amp;",
  "<": "&lt;",
  ">": "&gt;",
  '"': "&quot;",
};

/**
 * An element with text, or nothing for undefined. As in S3, control characters become character
 * references, although XML 1.0 forbids most; clients ask for `encoding-type=url` to avoid them.
 */
export function field(name: string, value: string | number | boolean | undefined): Xml | undefined {
  if (value === undefined) return undefined;
  const text = String(value).replace(
    /[&<>"]|[^\x20-\ufffd]/g,
    (sign) => ENTITIES[sign] ?? `&#x${sign.charCodeAt(0).toString(16)};`,
  );
  return `<${name}>${text}</${name}>` as Xml;
}

/** An element with children. `attributes` is constant markup that begins with a space. */
export function element(name: string, children: XmlChildren, attributes = ""): Xml {
  return `<${name}${attributes}>${children.join("")}</${name}>` as Xml;
}

/** A whole response in the namespace of S3. */
export function renderDocument(root: string, children: XmlChildren): string {
  return (
    XML_DECLARATION + element(root, children, ' xmlns="http://s3.amazonaws.com/doc/2006-03-01/"')
  );
}

/** A whole response that is one element with constant text. */
export function renderTextDocument(root: string, text: string): string {
  return renderDocument(root, [text as Xml]);
}

/** Renders the XML body of an error response. */
export function renderError({ refused, message }: Refusal, requestId: string): string {
  const fields = [field("Code", refused), field("Message", message), field("RequestId", requestId)];
  return XML_DECLARATION + element("Error", fields);
}
