// Binds a textarea to a Yjs text. Editors such as CodeMirror and Tiptap have bindings of their own.
import type { Awareness } from "y-protocols/awareness";
import * as Y from "yjs";

/** Keeps both equal, and puts the caret into the awareness. Returns a function that ends this. */
export function bind(area: HTMLTextAreaElement, text: Y.Text, awareness: Awareness): () => void {
  const onChange = ({ delta, transaction }: Y.YTextEvent): void => {
    if (transaction.origin === area) return;
    let at = 0;
    for (const { retain, insert, delete: deleted = 0 } of delta) {
      const added = typeof insert === "string" ? insert : "";
      if (retain === undefined) area.setRangeText(added, at, at + deleted, "preserve");
      at += retain ?? added.length;
    }
  };
  const onSelection = (): void => {
    const caret = Y.createRelativePositionFromTypeIndex(text, area.selectionEnd, -1);
    awareness.setLocalStateField("caret", Y.relativePositionToJSON(caret));
  };
  area.value = text.toString();
  area.oninput = () => {
    const { at, deleted, added } = editOf(text.toString(), area.value, area.selectionEnd);
    awareness.doc.transact(() => {
      text.delete(at, deleted);
      text.insert(at, added);
    }, area);
    onSelection();
  };
  area.onselectionchange = area.onfocus = onSelection;
  text.observe(onChange);
  return () => {
    area.oninput = area.onselectionchange = area.onfocus = null;
    text.unobserve(onChange);
  };
}

/** The index of a caret from an awareness; undefined if its text has not arrived, or it is none. */
export function indexOf(caret: unknown, doc: Y.Doc): number | undefined {
  try {
    const position = Y.createRelativePositionFromJSON(caret);
    return Y.createAbsolutePositionFromRelativePosition(position, doc)?.index;
  } catch {
    return undefined;
  }
}

/** The replacement that turns one text into the other. The caret tells which "a" of "aa" is new. */
export function editOf(before: string, after: string, caret: number) {
  let [at, kept] = [0, 0];
  while (kept < after.length - caret && before.at(-1 - kept) === after.at(-1 - kept)) kept += 1;
  while (at < Math.min(before.length, after.length) - kept && before[at] === after[at]) at += 1;
  // An emoji is two code units, which must stay together.
  if (/[\ud800-\udbff]/.test(after.charAt(at - 1))) at -= 1;
  if (/[\udc00-\udfff]/.test(after.charAt(after.length - kept))) kept -= 1;
  return { at, deleted: before.length - kept - at, added: after.slice(at, after.length - kept) };
}
