// Workflows, webhooks and streams through a gateway, in `oaas dev` and on a cluster.
import { gzipSync } from "node:zlib";

import { describe, expect, it } from "@jest/globals";

import type { CallPage, CallSummary } from "#api/workload/oaas/calls/call-inspection.ts";
import { connect, start, stream } from "#workloads/sdk/client/index.ts";

import { waitUntil } from "../wait.ts";
import { describeQueries } from "./queries.ts";
import { describeRevert } from "./revert.ts";
import { bookingSource, type WorkflowBed } from "./sources.ts";

interface Booking {
  book(order: { cents: number; waitMs: number; eveMs: number }): string;
  bookFor(id: string): string;
  bookInTurn(id: string): void;
  bookAtRandom(): void;
  report(): string;
  nap(): void;
  compose(how: string): string;
  reserve(): void;
  approve(): void;
  remove(): void;
  show(): { state: string; charges: number };
}

interface Chat {
  ask(question: { text: string; needsApproval?: boolean }): { answer: string; at: Date };
  count(order: { to: number; bytes?: number; fails?: boolean }): number;
  approve(): void;
  approved(): boolean;
}

const ORDER = { cents: 500, waitMs: 3_600_000, eveMs: 50 };
const PATIENCE_MS = 120_000;

class Hotel {
  readonly #bed: WorkflowBed;

  constructor(bed: WorkflowBed) {
    this.#bed = bed;
  }

  urlOf(path: string): string {
    return `${this.#bed.url()}/api/class/hotel.${path}`;
  }

  object<T>(cls: string, id: string) {
    return connect({ url: this.#bed.url() }).object<T>(`hotel.${cls}`, id);
  }

  booking(id: string) {
    return this.object<Booking>("Booking", id);
  }

  /** Resolves to the first stored call of an object that matches. */
  async callOf(
    id: string,
    matches: (call: CallSummary) => boolean,
    cls = "Booking",
  ): Promise<CallSummary | undefined> {
    let found: CallSummary | undefined;
    const isListed = async (): Promise<boolean> => {
      const response = await fetch(this.urlOf(`${cls}/objects/${id}/calls`));
      found = ((await response.json()) as Partial<CallPage>).calls?.find(matches);
      return found !== undefined;
    };
    await waitUntil(isListed, { deadlineMs: PATIENCE_MS, what: `a call of ${id}` });
    return found;
  }

  awaitsApproval(id: string): Promise<CallSummary | undefined> {
    return this.callOf(id, ({ state, wait }) => state === "waiting" && wait?.name === "approval");
  }

  async mails(id: string, count: number): Promise<string[]> {
    const mail = this.object<{ show(): string[] }>("Mail", id);
    const isSent = async (): Promise<boolean> => (await mail.show()).length >= count;
    await waitUntil(isSent, { deadlineMs: PATIENCE_MS, what: `the mail of ${id}` });
    return await mail.show();
  }
}

/** Declares the tests. */
export function describeWorkflows(bed: WorkflowBed): void {
  const hotel = new Hotel(bed);
  describe("a workflow", () => describeWaits(hotel));
  describe("a workflow", () => describeNested(hotel));
  describe("a workflow", () => describeComposition(hotel));
  describe("an http method", () => describeHttp(hotel));
  describe("an http method", () => describeRefusedSends(hotel));
  describe("a stream", () => describeStreams(hotel));
  describe("a stream", () => describeStalledReader(hotel));
  describe("a waiting workflow", () => describeChanges(hotel, bed));
  describe("a waiting workflow", () => describeOtherKind(hotel, bed));
  describe("an order", () => describeRevert(bed));
  // This comes last, because no later deploy may remove its migration.
  describe("a query", () => describeQueries(bed));
}

function describeWaits(hotel: Hotel): void {
  it("answers 202 when it suspends, shows its wait, and goes on after the approval", async () => {
    const headers = { "idempotency-key": "first" };
    const body = JSON.stringify(ORDER);
    const response = await fetch(hotel.urlOf("Booking/objects/a/invokes/book"), {
      method: "POST",
      headers,
      body,
    });
    expect(response.status).toBe(202);
    const { wait, attempts } = (await hotel.awaitsApproval("a")) ?? {};
    expect([attempts, Date.parse(wait?.deadline ?? "") - Date.parse(wait?.since ?? "")]).toEqual([
      0,
      ORDER.waitMs,
    ]);
    await hotel.booking("a").approve();
    expect(await hotel.booking("a").book(ORDER, { idempotencyKey: "first" })).toBe("paid");
    expect([await hotel.booking("a").show(), await hotel.mails("a", 1)]).toEqual([
      { state: "paid", charges: 1 },
      ["remind"],
    ]);
  });

  it("expires at its deadline, and throws the error of a nested call", async () => {
    expect(await hotel.booking("b").book({ ...ORDER, waitMs: 200 })).toBe("expired");
    await expect(hotel.booking("b").book(ORDER)).rejects.toMatchObject({
      thrown: { code: "taken" },
    });
  });

  it(
    "suspends while it waits for another workflow, which a method may not do",
    async () => {
      const parent = await start(hotel.booking("parent")).bookFor("child");
      await hotel.callOf("parent", ({ wait }) => wait?.kind === "call");
      await hotel.booking("child").approve();
      expect(await parent.result()).toBe("paid");
      await expect(hotel.booking("parent").bookInTurn("other")).rejects.toThrow(
        "start it with send",
      );
    },
    PATIENCE_MS,
  );

  it("becomes a dead letter when its object is deleted, or it is cancelled", async () => {
    const calls = await Promise.all(
      ["gone", "cancelled"].map((id) => start(hotel.booking(id)).book(ORDER)),
    );
    await hotel.awaitsApproval("gone").then(() => hotel.booking("gone").remove());
    const { id = "" } = (await hotel.awaitsApproval("cancelled")) ?? {};
    await fetch(hotel.urlOf(`Booking/objects/cancelled/calls/${id}/cancel`), { method: "POST" });
    for (const call of calls)
      await expect(call.result()).rejects.toMatchObject({ code: "CALL_CANCELLED" });
    const letter = await hotel.callOf("gone", ({ state }) => state === "dead");
    expect(letter?.last_error?.message).toBe(
      'object "gone" was deleted while its workflow book waited',
    );
  });

  it("ends when an object that was never written is deleted or destroyed", async () => {
    const ids = ["unwritten", "unwritten-too"] as const;
    const calls = await Promise.all(ids.map((id) => start(hotel.booking(id)).nap()));
    for (const id of ids) await hotel.callOf(id, ({ wait }) => wait?.name === "nap");
    await fetch(hotel.urlOf(`Booking/objects/${ids[0]}`), { method: "DELETE" });
    await hotel.booking(ids[1]).remove();
    for (const call of calls)
      await expect(call.result()).rejects.toMatchObject({ code: "CALL_CANCELLED" });
  });

  it("keeps its Private methods from clients", async () => {
    await expect(hotel.booking("c").reserve()).rejects.toMatchObject({ status: 403 });
  });
}

function describeNested(hotel: Hotel): void {
  it(
    "awaits a slow call that its target does not store, and is parked if a stored one changes",
    async () => {
      const report = hotel.booking("slow").report();
      await start(hotel.booking("chance")).bookAtRandom();
      const parked = await hotel.callOf("chance", ({ state }) => state === "failing");
      expect(parked?.last_error?.message).toContain(
        'earlier steps "book on hotel.Booking/0/random"',
      );
      expect(await report).toBe("report");
    },
    PATIENCE_MS,
  );

  it(
    "is refused with 429 if its object has 64",
    async () => {
      await Promise.all(Array.from({ length: 64 }, () => start(hotel.booking("full")).nap()));
      const url = hotel.urlOf("Booking/objects/full/invokes/nap");
      expect((await fetch(url, { method: "POST" })).status).toBe(429);
    },
    PATIENCE_MS,
  );
}

function describeComposition(hotel: Hotel): void {
  it.each([
    ["timeout", "TimeoutError"],
    ["step", "sleep"],
    ["signal", "with-signal-a"],
    ["interrupt", "INTERRUPTED"],
  ])(
    "combines a wait with a %s",
    async (how, result) => {
      expect(await hotel.booking(`with-${how}`).compose(how)).toBe(result);
    },
    PATIENCE_MS,
  );

  it.each([
    ["approve", "by-approve-b"],
    ["remove", "CALL_CANCELLED"],
  ] as const)(
    "is woken by the child that %s ends, and leaves the other",
    async (end, result) => {
      const id = `by-${end}`;
      const race = await start(hotel.booking(id)).compose("race");
      await hotel.callOf(id, ({ state, due_at: due = "" }) => {
        return state === "waiting" && Date.parse(due) > Date.now() + 3_600_000;
      });
      await hotel.booking(`${id}-b`)[end]();
      expect(await race.result()).toBe(result);
      await hotel.awaitsApproval(`${id}-a`);
    },
    PATIENCE_MS,
  );
}

function describeHttp(hotel: Hotel): void {
  it("sees exactly the bytes that were sent, and no cookie", async () => {
    const body = gzipSync(Buffer.of(0xff, 0, 0x0d, 0x0a));
    const headers = {
      "content-encoding": "gzip",
      cookie: "a=1",
      authorization: "Basic eA==",
      "idempotency-key": "event 17",
    };
    const url = hotel.urlOf("Mail/http/hook?a=%2F&b");
    const seen = (await (await fetch(url, { method: "PATCH", body, headers })).json()) as {
      headers: object;
    };
    const { cookie: _, ...passed } = headers;
    expect(seen).toMatchObject({
      method: "PATCH",
      url,
      hex: body.toString("hex"),
      headers: passed,
    });
    expect(seen.headers).not.toHaveProperty("cookie");
  });

  it("sends once for twenty deliveries of one event", async () => {
    const deliver = (event: string, body = event) =>
      fetch(hotel.urlOf("Mail/http/hook"), {
        method: "POST",
        body,
        headers: { "x-event": event },
      });
    const answers = await Promise.all(Array.from({ length: 20 }, () => deliver("1")));
    answers.push(await deliver("1", "changed"));
    expect(new Set(answers.map(({ status }) => status))).toEqual(new Set([200]));
    await hotel.mails("hook", 1).then(() => deliver("2"));
    expect(await hotel.mails("hook", 2)).toEqual(["31", "32"]);
  });

  it("shows a form in a sandbox, whose post approves a booking", async () => {
    const call = await start(hotel.booking("form")).book(ORDER);
    const { headers } = await fetch(hotel.urlOf("Booking/objects/form/http/form"));
    expect([headers.get("content-security-policy"), headers.get("set-cookie")]).toEqual([
      expect.stringContaining("sandbox allow-forms"),
      null,
    ]);
    const post = {
      method: "POST",
      body: new URLSearchParams({ answer: "yes" }),
      headers: { origin: "null" },
    };
    const answer = await fetch(hotel.urlOf("Booking/objects/form/http/confirm"), {
      ...post,
      redirect: "manual",
    });
    expect([answer.status, answer.headers.get("location"), await call.result()]).toEqual([
      303,
      "form",
      "paid",
    ]);
  });

  it.each([
    ["GET", "Booking/objects/x/http/confirm", 405, "allows POST"],
    ["GET", "Booking/objects/x/http/approve", 404, "call it at invokes/approve"],
    ["POST", "Booking/objects/x/invokes/confirm", 404, "call it at http/confirm"],
    ["POST", "Booking/http/confirm", 400, "applies only to calls on an object"],
  ])("%s %s is refused with %i", async (method, path, status, text) => {
    const response = await fetch(hotel.urlOf(path), { method });
    expect([response.status, await response.text()]).toEqual([
      status,
      expect.stringContaining(text),
    ]);
  });

  it("refuses a body of more than 1 MiB", async () => {
    const body = Buffer.alloc(2 ** 20 + 1);
    expect((await fetch(hotel.urlOf("Mail/http/hook"), { method: "POST", body })).status).toBe(413);
  });
}

function describeRefusedSends(hotel: Hotel): void {
  it.each(["reply", "replyDurably"])(
    "leaves a dead letter if %s refuses its send, and a retry delivers it",
    async (name) => {
      const answer = await fetch(hotel.urlOf("Mail/http/relay"), { method: "POST", body: name });
      expect(answer.ok).toBe(true);
      const letter = await hotel.callOf(name, ({ state }) => state === "dead", "Mail");
      expect(letter?.last_error?.message).toContain("no mail yet");
      await hotel.object<{ greet(): void }>("Mail", name).greet();
      await fetch(hotel.urlOf(`Mail/objects/${name}/calls/${letter?.id}/retry`), {
        method: "POST",
      });
      expect(await hotel.mails(name, 2)).toEqual(["hello", "reply"]);
    },
  );
}

function describeStalledReader(hotel: Hotel): void {
  it(
    "that is not read delays no method",
    async () => {
      const unread = await fetch(hotel.urlOf("Chat/objects/stalled/streams/flood"), {
        method: "POST",
      });
      const hasCommitted = () => hotel.object<Chat>("Chat", "stalled").approved();
      await waitUntil(hasCommitted, { deadlineMs: PATIENCE_MS, what: "the end of the method" });
      const events = (await unread.text()).match(/^event: \w+/gm);
      expect([events?.includes("event: gap"), events?.at(-1)]).toEqual([true, "event: result"]);
    },
    PATIENCE_MS,
  );
}

function describeStreams(hotel: Hotel): void {
  const chat = (id: string) => hotel.object<Chat>("Chat", id);

  it("brings the typed chunks of an ordinary method, and then its result or error", async () => {
    const call = stream(chat("a")).count({ to: 3 });
    expect([await Array.fromAsync(call), await call.result()]).toEqual([[1n, 2n, 3n], 3]);
    const failing = Array.fromAsync(stream(chat("a")).count({ to: 1, fails: true }));
    await expect(failing).rejects.toMatchObject({
      status: 422,
      message: "no",
      thrown: { code: "refused" },
    });
  });

  it("withdraws the chunks of a step that breaks, or throws without onReset", async () => {
    let [words, resets] = [[] as readonly string[], 0];
    const onReset = (kept: readonly string[]): void => void ([words, resets] = [kept, resets + 1]);
    const text = "do not break it";
    const call = stream(chat("b")).ask<string>({ text }, { onReset });
    for await (const word of call) words = [...words, word];
    expect([words.join(" "), resets, await call.result()]).toEqual([
      text,
      1,
      { answer: text, at: new Date(0) },
    ]);
    await expect(Array.fromAsync(stream(chat("b")).ask({ text }))).rejects.toMatchObject({
      code: "STREAM_RESET",
    });
  });

  it("stays open while its workflow waits, and resumes after the last event", async () => {
    const call = stream(chat("c")).ask({ text: "one two", needsApproval: true });
    const words: unknown[] = [];
    for await (const word of call) if (words.push(word) === 3) break;
    const rest = Array.fromAsync(call);
    await chat("c").approve();
    expect([...words, ...(await rest)]).toEqual(["one", "two", "approve?", "thanks"]);
  });

  it("of one method does not bring the chunks of another", async () => {
    const idempotencyKey = "shared";
    await chat("e").count({ to: 1 }, { idempotencyKey });
    expect(
      await Array.fromAsync(stream(chat("e")).approved(undefined, { idempotencyKey })),
    ).toEqual([]);
  });

  it("reports a gap after an overflow", async () => {
    const kept: unknown[] = [];
    const call = stream(chat("d")).count(
      { to: 100, bytes: 60_000 },
      { onReset: (left) => kept.push(left) },
    );
    expect((await Array.fromAsync(call)).length).toBeLessThan(100);
    expect([kept[0], await call.result()]).toEqual([[], 100]);
  });
}

function describeChanges(hotel: Hotel, bed: WorkflowBed): void {
  it(
    "is parked by a renamed step, and goes on once the name is back",
    async () => {
      const call = await start(hotel.booking("renamed")).book(ORDER);
      await hotel.awaitsApproval("renamed");
      await bed.deploy(bookingSource("pay"));
      const parked = await hotel.callOf(
        "renamed",
        ({ last_error }) => last_error?.code === "CODE_CHANGED",
      );
      expect(parked).toMatchObject({ state: "failing", wait: { name: "approval" } });
      expect(parked?.last_error?.message).toMatch(
        /has come to step "pay" before its earlier steps .*"charge".*changed\("pay"\)/,
      );
      await hotel.booking("renamed").approve();
      await bed.deploy(bookingSource());
      expect([await call.result(), await hotel.booking("renamed").show()]).toEqual([
        "paid",
        { state: "paid", charges: 1 },
      ]);
    },
    4 * PATIENCE_MS,
  );

  it(
    "of twenty callers survives a crash, and each ends paid once or expired",
    async () => {
      const ids = Array.from({ length: 20 }, (_, at) => `crash-${at}`);
      const isPaid = (at: number): boolean => at % 2 === 0;
      const calls = await Promise.all(
        ids.map((id, at) =>
          start(hotel.booking(id)).book(isPaid(at) ? ORDER : { ...ORDER, waitMs: 500 }),
        ),
      );
      await bed.crash();
      await Promise.all(ids.filter((_, at) => isPaid(at)).map((id) => hotel.booking(id).approve()));
      const states = ids.map((_, at) => (isPaid(at) ? "paid" : "expired"));
      expect(await Promise.all(calls.map((call) => call.result()))).toEqual(states);
      expect(await Promise.all(ids.map((id) => hotel.booking(id).show()))).toEqual(
        states.map((state) => ({ state, charges: 1 })),
      );
      expect(await hotel.mails("crash-0", 1)).toEqual(["remind"]);
      const paid = await fetch(hotel.urlOf('Booking/objects?index=byDay&where={"state":"paid"}'));
      const { objects } = (await paid.json()) as { objects: { object_id: string }[] };
      expect(objects.map(({ object_id: id }) => id).filter((id) => ids.includes(id))).toEqual(
        ids.filter((_, at) => isPaid(at)).sort(),
      );
    },
    2 * PATIENCE_MS,
  );
}

function describeOtherKind(hotel: Hotel, bed: WorkflowBed): void {
  it(
    "is parked while its method is no workflow",
    async () => {
      const call = await start(hotel.booking("kind")).book(ORDER);
      await hotel.awaitsApproval("kind");
      await bed.deploy(bookingSource().replace("workflow: true", "durable: true"));
      await hotel.booking("kind").approve();
      await hotel.callOf("kind", ({ last_error }) => last_error?.code === "CODE_CHANGED");
      await bed.deploy(bookingSource());
      expect(await call.result()).toBe("paid");
    },
    4 * PATIENCE_MS,
  );
}
