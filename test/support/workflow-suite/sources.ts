// Classes with workflows, an index, a webhook and streams, as an author writes them. Each is one
// source, so a package can also carry it inline.

/** The platform under test, which serves these classes. */
export interface WorkflowBed {
  /** The gateway, as http://host:port. */
  url(): string;
  /** Resolves when this source serves Booking. */
  deploy(source: string): Promise<void>;
  /** Kills the processes that hold the objects, and resolves when they serve again. */
  crash(): Promise<void>;
}

/** The name of the package that serves these classes. */
export const PACKAGE = "hotel";

/** `charge` is the name of the step that a deploy may change. */
export function bookingSource(charge = "charge"): string {
  return `import { index, interrupt, method, OaaSError, OaaSObject, query, remote, send, sleep, until } from "oaas";
import type Mail from "./mail.ts";

export default class Booking extends OaaSObject {
  static indexes = { byDay: index("state", "day") };

  state = "new";
  day = 0;
  approved = false;
  charges: string[] = [];

  @method({ workflow: true })
  async book({ cents, waitMs, eveMs }: { cents: number; waitMs: number; eveMs: number }) {
    const self = remote<Booking>(this.ref);
    await self.reserve();
    const key = await this.step("${charge}", (key) => key);
    await self.noteCharge(key);
    await until("approval", self.isApproved, { after: waitMs });
    if (!(await self.settle(cents))) return "expired";
    await sleep("eve", { after: eveMs });
    await send(remote<Mail>("hotel.Mail", this.ref.id)).note("remind");
    return "paid";
  }

  @method({ workflow: true })
  async bookFor(id: string) {
    return await remote<Booking>("hotel.Booking", id).book({ cents: 1, waitMs: 600_000, eveMs: 0 });
  }

  @method({ workflow: true, timeout: 3_000 })
  async bookAtRandom() {
    const child = remote<Booking>("hotel.Booking", "random").book({ cents: Math.random(), waitMs: 600_000, eveMs: 0 });
    for (let round = 1; round <= 20; round += 1) await sleep("round " + round, { after: 3_000 });
    await child;
  }

  @method({ workflow: true })
  async report() {
    return await remote<Booking>(this.ref).slowly();
  }

  @method({ readonly: true })
  async slowly() {
    return await new Promise((resolve) => setTimeout(resolve, 6_000, "report"));
  }

  @method({ workflow: true })
  async nap() {
    await sleep("nap", { after: 600_000 });
  }

  @method({ workflow: true })
  async approval() {
    await until("approval", remote<Booking>(this.ref).isApproved);
    return this.ref.id;
  }

  @method({ workflow: true })
  async compose(how: string) {
    const [a, b] = ["-a", "-b"].map((end) => remote<Booking>(this.ref.cls, this.ref.id + end));
    const named = (error: Error & { code?: unknown }) => error.code ?? error.name;
    if (how === "race") return await Promise.race([a.approval(), b.approval()]).catch(named);
    if (how === "timeout") return await this.step("child", () => a.approval(), { timeout: 300, attempts: 1 }).catch(named);
    if (how === "step") {
      const slow = this.step("slow", () => new Promise((resolve) => setTimeout(resolve, 3_000, "step")));
      return (await Promise.race([slow, sleep("limit", { after: 50 })])) ?? "sleep";
    }
    const child = a.approval();
    await b.approve();
    await sleep("pause", { after: 100 });
    await (how === "signal" ? a.approve() : interrupt(child));
    return await child.catch(named);
  }

  @method()
  setDay(day: number) {
    this.day = day;
  }

  @method({ stateless: true, readonly: true })
  async daysFrom(gte: number) {
    const { items } = await query<Booking>("hotel.Booking", "byDay", { where: { state: "new", day: { gte } } });
    return items.map(({ id }) => id);
  }

  @method()
  async bookInTurn(id: string) {
    await remote<Booking>("hotel.Booking", id).book({ cents: 1, waitMs: 0, eveMs: 0 });
  }

  @method({ access: "Private" })
  reserve() {
    if (this.state !== "new") throw new OaaSError("taken", { code: "taken" });
    this.state = "unpaid";
  }

  @method({ access: "Private" })
  noteCharge(key: string) {
    this.charges.push(key);
  }

  @method({ durable: { hold: true }, access: "Private" })
  async settle(cents: number) {
    if (this.approved) await this.step("charge", () => cents);
    this.state = this.approved ? "paid" : "expired";
    return this.approved;
  }

  @method()
  approve() {
    this.approved = true;
  }

  @method()
  remove() {
    this.destroy();
  }

  @method({ readonly: true })
  isApproved() {
    return this.approved;
  }

  @method({ readonly: true })
  show() {
    return { state: this.state, charges: this.charges.length };
  }

  @method({ http: ["GET"], readonly: true })
  form() {
    const headers = { "content-type": "text/html", "set-cookie": "a=1" };
    return new Response('<form method="post" action="confirm"><button>Yes</button></form>', { headers });
  }

  @method({ http: ["POST"] })
  async confirm(request: Request) {
    this.approved = (await request.formData()).get("answer") === "yes";
    return new Response(null, { status: 303, headers: { location: "form" } });
  }
}
`;
}

/** Receives sends, and has the webhook. */
export const MAIL_SOURCE = `import { method, OaaSError, OaaSObject, remote, send } from "oaas";

export default class Mail extends OaaSObject {
  notes: string[] = [];

  @method({ access: "Internal" })
  note(text: string) {
    this.notes.push(text);
  }

  @method({ readonly: true })
  show() {
    return this.notes;
  }

  @method()
  reply() {
    if (this.notes.length === 0) throw new OaaSError("no mail yet");
    this.notes.push("reply");
  }

  @method({ durable: true })
  replyDurably() {
    this.reply();
  }

  @method()
  greet() {
    this.notes.push("hello");
  }

  @method({ http: ["POST"], stateless: true })
  async relay(request: Request) {
    const name = (await request.text()) as "reply";
    await send(remote<Mail>("hotel.Mail", name))[name](undefined, { idempotencyKey: "event" });
  }

  @method({ http: ["POST", "PATCH"], stateless: true })
  async hook(request: Request) {
    const hex = Buffer.from(await request.arrayBuffer()).toString("hex");
    const idempotencyKey = request.headers.get("x-event");
    if (idempotencyKey !== null) await send(remote<Mail>("hotel.Mail", "hook")).note(hex, { idempotencyKey });
    return { method: request.method, url: request.url, headers: Object.fromEntries(request.headers), hex };
  }
}
`;

/** Streams words. A step whose text has "break" fails once in the middle. */
export const CHAT_SOURCE = `import { emit, method, OaaSError, OaaSObject, remote, until } from "oaas";

const broken = new Set<string>();
const pause = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

export default class Chat extends OaaSObject {
  isApproved = false;

  @method({ workflow: true })
  async ask({ text, needsApproval }: { text: string; needsApproval?: boolean }) {
    const answer = await this.step("model", async (key) => {
      for (const word of text.split(" ")) {
        await pause(5);
        if (word === "break" && !broken.has(key) && broken.add(key)) throw new Error("the stream has broken");
        emit(word);
      }
      return text;
    });
    if (needsApproval === true) {
      emit("approve?");
      await until("approval", remote<Chat>(this.ref).approved);
      emit("thanks");
    }
    return { answer, at: new Date(0) };
  }

  @method()
  count({ to, bytes = 0, fails = false }: { to: number; bytes?: number; fails?: boolean }) {
    for (let at = 1; at <= to; at += 1) emit(bytes === 0 ? BigInt(at) : "x".repeat(bytes));
    return fails ? pause(200).then(() => Promise.reject(new OaaSError("no", { code: "refused" }))) : to;
  }

  @method({ timeout: 120_000 })
  async flood() {
    for (let at = 0; at < 500; at += 1) await pause(2).then(() => emit("x".repeat(60_000)));
    this.isApproved = true;
  }

  @method()
  approve() {
    this.isApproved = true;
  }

  @method({ readonly: true })
  approved() {
    return this.isApproved;
  }
}
`;
