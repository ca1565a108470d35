import { createHash } from "node:crypto";

import { method, OaaSError, OaaSObject, presence, Table } from "oaas";
import * as Y from "yjs";
import { z } from "zod";

import { Assembly, PART_BYTES, split, type Part } from "./parts.ts";

const User = z.object({
  user: z.string().regex(/^[a-z0-9.-]+:.{1,200}$/, "write it as login:ben"),
});
const Saved = z.object({
  id: z.string().max(64),
  index: z.int().min(0).max(63),
  count: z.int().min(1).max(64),
  bytes: z.instanceof(Uint8Array).refine(({ length }) => length <= PART_BYTES, "over 256 KiB"),
});

/** A row counts as 4 KiB more than its bytes, so 512 keystrokes or 2 MiB start a compaction. */
const ROW_WEIGHT = 4096;
const COMPACTION_WEIGHT = 2 * 1024 * 1024;
/** The rows that one call can delete, with room to spare. */
const COMPACTION_ROWS = 4000;
/** After this time, the missing parts of an update are no longer expected. */
const ABANDONED_MS = 24 * 3600_000;

/** What a page shows to the others. Any member can send any JSON here. */
export type Shown = { clientId: number; awareness: Record<string, unknown> | null };

/** A Yjs document, stored as a table of its updates. */
export default class Doc extends OaaSObject {
  /** The role of each member, by the caller's id. */
  members = new Table<"owner" | "editor">();
  updates = new Table<Part & { atMs: number }>();
  /** The weight of the rows that were saved since the last compaction began. */
  weight = 0;
  /** While set, the rows before `end` are being replaced by the snapshot `id`. */
  compaction: { end: string; id: string; written: number } | null = null;

  /** Returns the caller's id. The first caller becomes the owner. */
  @method()
  async open() {
    const isNew = (await this.members.size()) === 0;
    if (isNew && this.caller) this.members.set(this.caller.id, "owner");
    return await this.member();
  }

  @method({ input: User })
  async invite({ user }: z.infer<typeof User>) {
    await this.checkChangeOf(user);
    this.members.set(user, "editor");
  }

  /** The user's feeds and presence end within five seconds. */
  @method({ input: User })
  async remove({ user }: z.infer<typeof User>) {
    await this.checkChangeOf(user);
    this.members.delete(user);
  }

  /** A feed, because a watch would run for each member after each keystroke. */
  @method({ readonly: true })
  async team() {
    await this.member();
    return this.members.feed();
  }

  @method({ readonly: true })
  async changes() {
    await this.member();
    return this.updates.feed();
  }

  @method({ readonly: true })
  async enter() {
    return presence<Shown>({ user: await this.member() });
  }

  @method({ input: Saved })
  async save(part: Part) {
    await this.member();
    const key = this.updates.push({ ...part, atMs: Date.now() });
    this.weight += ROW_WEIGHT + part.bytes.length;
    if (this.weight < COMPACTION_WEIGHT || this.compaction) return;
    this.weight = 0;
    this.compaction = { end: key, id: "", written: 0 };
    this.setAlarm("compact", { after: 0 });
  }

  /**
   * One step of a compaction: adds the next part of the snapshot, or at last deletes the rows that
   * it contains. Edits go on between the steps, and the table always holds the whole document.
   */
  @method()
  async compact() {
    const { compaction } = this;
    if (!compaction) return;
    const rows = await this.updates.list({ end: compaction.end, limit: COMPACTION_ROWS });
    const assembly = new Assembly();
    for (const { value } of rows) assembly.add(value);
    const snapshot = Y.encodeStateAsUpdate(assembly.doc);
    // After a deploy, another version of Yjs may encode other bytes, whose parts must not mix.
    const id = createHash("sha256").update(snapshot).digest("hex");
    if (id !== compaction.id) Object.assign(compaction, { id, written: 0 });
    const part = split(snapshot, id).at(compaction.written++);
    if (part) {
      this.updates.push({ ...part, atMs: Date.now() });
      return this.setAlarm("compact", { after: 0 });
    }
    for (const { key, value } of rows) {
      const isArriving =
        assembly.incomplete.has(value.id) && Date.now() - value.atMs < ABANDONED_MS;
      if (!isArriving) this.updates.delete(key);
    }
    this.compaction = null;
  }

  private async member(): Promise<string> {
    if (this.caller && (await this.members.has(this.caller.id))) return this.caller.id;
    throw new OaaSError("you are not a member of this document");
  }

  private async checkChangeOf(user: string): Promise<void> {
    const id = await this.member();
    if ((await this.members.get(id)) !== "owner") throw new OaaSError("only the owner may do this");
    if (user === id) throw new OaaSError("the owner stays the owner");
  }
}
