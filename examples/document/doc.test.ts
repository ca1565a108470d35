import assert from "node:assert/strict";
import { test } from "node:test";

import { TestWorld } from "oaas";
import * as Y from "yjs";

import Doc from "./doc.ts";
import { editOf } from "./page/textarea.ts";
import { Assembly, split, type Part } from "./parts.ts";

async function openDocument() {
  const world = new TestWorld({ "document.Doc": Doc });
  const as = (name: string) => world.as(`login:${name}`).object("document.Doc", "notes");
  const changesFor = (name: string) =>
    world.as(`login:${name}`).feed("document.Doc", "notes", "changes");
  await as("anna").invoke("open");
  await as("anna").invoke("invite", { user: "login:ben" });
  const save = async (parts: Part[]): Promise<void> => {
    for (const part of parts) await as("ben").invoke("save", part);
  };
  /** What a new page gets: the number of rows, and the letters of the text with their counts. */
  const load = async () => {
    const assembly = new Assembly();
    let rows = 0;
    for await (const page of changesFor("anna")) {
      for (const { value } of page.rows) assembly.add(value as Part);
      rows += page.rows.length;
      if (!page.more) break;
    }
    const letters: Record<string, number> = {};
    for (const letter of assembly.doc.getText().toString()) {
      letters[letter] = (letters[letter] ?? 0) + 1;
    }
    return { rows, letters };
  };
  /** Types until a compaction is due. Returns the number of keystrokes. */
  const typeUntilDue = async (): Promise<number> => {
    let count = 0;
    for (; !(await as("anna").get("compaction")); count += 1) await save(insertion("k"));
    return count;
  };
  return { world, as, changesFor, save, load, typeUntilDue };
}

function insertion(text: string): Part[] {
  const doc = new Y.Doc();
  doc.getText().insert(0, text);
  return split(Y.encodeStateAsUpdate(doc), crypto.randomUUID());
}

test("only the owner changes members, and a removed one is cut off", async () => {
  const { world, as, changesFor, save } = await openDocument();
  await assert.rejects(as("eve").invoke("open"), /not a member/);
  await assert.rejects(as("ben").invoke("invite", { user: "login:eve" }), /only the owner/);
  await assert.rejects(as("anna").invoke("invite", { user: "eve" }), /login:ben/);
  await assert.rejects(as("anna").invoke("remove", { user: "login:anna" }), /stays the owner/);
  const changes = changesFor("ben");
  const others = world.as("login:ben").presence("document.Doc", "notes", "enter");
  await changes.next();
  await as("anna").invoke("remove", { user: "login:ben" });
  await assert.rejects(changes.next(), /not a member/);
  await assert.rejects(others[Symbol.asyncIterator]().next(), /not a member/);
  await assert.rejects(save(insertion("x")), /not a member/);
});

test("600 KB are compacted without losing the edits that arrive meanwhile", async () => {
  const { world, as, save, load, typeUntilDue } = await openDocument();
  await save([...insertion("a".repeat(350_000)), ...insertion("b".repeat(250_000))]);
  const [begun, rest] = insertion("c".repeat(350_000));
  await save([begun]);
  const k = await typeUntilDue();
  await as("anna").invoke("compact");
  await save(insertion("d"));
  assert.deepEqual((await load()).letters, { a: 350_000, b: 250_000, d: 1, k });
  await world.pass();
  await save([rest]);
  // Three parts of the snapshot, two of "c", the last "k", and "d".
  const letters = { a: 350_000, b: 250_000, c: 350_000, d: 1, k };
  assert.deepEqual(await load(), { rows: 7, letters });
});

test("a compaction drops an abandoned paste and an update that Yjs cannot read", async (t) => {
  const warn = t.mock.method(console, "warn", () => {});
  const { world, save, load, typeUntilDue } = await openDocument();
  await save([insertion("a".repeat(350_000))[0], ...split(Uint8Array.of(9, 9, 9), "damaged")]);
  await world.pass(25 * 3600_000);
  const k = await typeUntilDue();
  await world.pass();
  assert.deepEqual(await load(), { rows: 2, letters: { k } });
  assert.match(String(warn.mock.calls[0].arguments[0]), /damaged is skipped/);
});

test("an edit of the textarea is found at the caret, and splits no emoji", () => {
  assert.deepEqual(editOf("aa", "aaa", 1), { at: 0, deleted: 0, added: "a" });
  assert.deepEqual(editOf("abc", "ac", 1), { at: 1, deleted: 1, added: "" });
  assert.deepEqual(editOf("x😀", "x😁", 3), { at: 1, deleted: 2, added: "😁" });
});
