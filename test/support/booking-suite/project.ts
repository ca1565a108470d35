// A project whose bookings wait for an approval, are charged through the Stripe SDK, and are
// confirmed by Stripe's webhook.
import { mkdir, mkdtemp, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { link, ROOT } from "#test/integration/cli/project-folder.ts";

/** A "day" is `DAY_MS` long, so that a test sees deadlines pass. */
const BOOKING = `import { index, method, OaaSError, OaaSObject, remote, send, sleep, until } from "oaas";
import { z } from "zod";
import type Mail from "./mail.ts";
import { charge } from "./lib/stripe.ts";

const DAY = Number(process.env.DAY_MS ?? 86_400_000);
const Order = z.object({ day: z.string(), cents: z.number() });

export default class Booking extends OaaSObject {
  static indexes = { byDay: index("state", "day") };

  state = "new";
  day = "";
  approved = false;

  @method({ workflow: true, input: Order })
  async book({ day, cents }: z.infer<typeof Order>) {
    const self = remote<Booking>(this.ref);
    await self.reserve(day);
    await until("approval", self.isApproved, { after: 3 * DAY });
    if (!(await self.settle(cents))) return;
    await sleep("eve", { at: Date.parse(day) - DAY });
    await send(remote<Mail>("shop.Mail", this.ref.id)).remind(day);
  }

  @method({ access: "Private" })
  reserve(day: string) {
    if (this.state !== "new") throw new OaaSError("taken");
    this.state = "unpaid";
    this.day = day;
  }

  @method({ durable: true, access: "Private" })
  async settle(cents: number) {
    if (this.approved) await this.step("charge", (key) => charge(cents, key));
    this.state = this.approved ? "paid" : "expired";
    return this.approved;
  }

  @method()
  approve() { this.approved = true; }

  @method({ readonly: true })
  isApproved() { return this.approved; }

  @method({ readonly: true })
  show() { return { state: this.state, day: this.day, code: "first" }; }
}
`;

const INVOICE = `import { method, OaaSObject, remote, send } from "oaas";
import { verify } from "./lib/stripe.ts";

export default class Invoice extends OaaSObject {
  payments: string[] = [];

  @method({ http: ["POST"], stateless: true })
  async stripe(request: Request) {
    const event = verify(await request.text(), request.headers.get("stripe-signature"));
    const invoice = remote<Invoice>("shop.Invoice", event.invoice);
    await send(invoice).paid(event.payment, { idempotencyKey: event.id });
    return new Response(null, { status: 204 });
  }

  @method({ access: "Private" })
  paid(payment: string) { this.payments.push(payment); }

  @method({ readonly: true })
  show() { return this.payments; }
}
`;

const MAIL = `import { emit, method, OaaSObject, remote } from "oaas";

async function complete(question: string, { onWord }: { key: string; signal: AbortSignal; onWord: typeof emit }) {
  for (const word of question.split(" ")) onWord(word);
  return question;
}

export default class Mail extends OaaSObject {
  lines: string[] = [];

  @method({ workflow: true })
  async ask(question: string) {
    const answer = await this.step("model", (key, { signal }) =>
      complete(question, { key, signal, onWord: emit }));
    await remote<Mail>(this.ref).remind(answer);
    return answer;
  }

  @method({ access: "Internal" })
  remind(line: string) { this.lines.push(line); }

  @method({ readonly: true })
  show() { return this.lines; }
}
`;

const STRIPE = `import { OaaSError } from "oaas";
import Stripe from "stripe";

export async function charge(amount: number, idempotencyKey: string) {
  const { hostname: host, port } = new URL(process.env.STRIPE_URL!);
  const stripe = new Stripe("sk_test_local", { host, port, protocol: "http", telemetry: false });
  return (await stripe.paymentIntents.create({ amount, currency: "eur" }, { idempotencyKey })).id;
}

export function verify(body: string, signature: string | null) {
  try {
    const event = Stripe.webhooks.constructEvent(body, signature ?? "", process.env.STRIPE_SECRET!);
    const { id: payment, metadata } = event.data.object as Stripe.PaymentIntent;
    return { id: event.id, invoice: metadata.invoice!, payment };
  } catch (cause) {
    throw new OaaSError("wrong signature", { cause });
  }
}
`;

const TEST = `import assert from "node:assert/strict";
import { test } from "node:test";
import { TestWorld } from "oaas";
import Stripe from "stripe";
import Booking from "./booking.ts";
import Invoice from "./invoice.ts";
import Mail from "./mail.ts";

const world = new TestWorld({ "shop.Booking": Booking, "shop.Invoice": Invoice, "shop.Mail": Mail });

test("a webhook that comes twice counts once", async () => {
  const payload = JSON.stringify({ id: "evt", data: { object: { id: "pi", metadata: { invoice: "anna" } } } });
  const signature = Stripe.webhooks.generateTestHeaderString({ payload, secret: process.env.STRIPE_SECRET! });
  const init = { method: "POST", headers: { "stripe-signature": signature }, body: payload };
  const invoice = world.object("shop.Invoice", "anna");
  for (const _ of [1, 2]) await invoice.invoke("stripe", new Request("http://localhost/", init));
  await world.pass();
  assert.deepEqual(await invoice.get("payments"), ["pi"]);
});

test("an approved booking is paid, and another expires", async () => {
  const day = new Date().toISOString();
  for (const id of ["anna", "ben"]) await world.object("shop.Booking", id).send("book", { day, cents: 1 });
  await world.object("shop.Booking", "anna").invoke("approve");
  await world.pass(4 * 86_400_000);
  const { items } = await world.query("shop.Booking", "byDay");
  assert.deepEqual(items.map(({ id, fields }) => [id, fields.state]), [["ben", "expired"], ["anna", "paid"]]);
  assert.equal(await world.object("shop.Mail", "anna").invoke("ask", "a b"), "a b");
  assert.deepEqual(await world.object("shop.Mail", "anna").get("lines"), [day, "a b"]);
});
`;

/** The project in a temporary folder, with the repository as its package "oaas". */
export class BookingProject {
  readonly folder: string;

  constructor(folder: string) {
    this.folder = folder;
  }

  static async create(): Promise<BookingProject> {
    const folder = await mkdtemp(join(tmpdir(), "bookings-"));
    await link(folder, "oaas", ROOT);
    await link(folder, ".bin/oaas", join(ROOT, "bin/oaas.mjs"));
    for (const name of ["stripe", "zod"])
      await link(folder, name, join(ROOT, "node_modules", name));
    await mkdir(join(folder, "lib"));
    const project = new BookingProject(folder);
    const files = {
      "package.json": JSON.stringify({ name: "shop", type: "module" }),
      "booking.ts": BOOKING,
      "invoice.ts": INVOICE,
      "mail.ts": MAIL,
      "lib/stripe.ts": STRIPE,
      "shop.test.ts": TEST,
    };
    for (const [name, text] of Object.entries(files)) await project.write(name, text);
    return project;
  }

  async write(name: string, text: string): Promise<void> {
    await writeFile(join(this.folder, name), text);
  }

  /** Adds a step after the last wait, and makes `show` answer the code "second". */
  async changeCode(): Promise<void> {
    const changed = BOOKING.replace('"first"', '"second"').replace(
      "    await send(",
      '    await this.step("added", () => 1);\n    await send(',
    );
    await this.write("booking.ts", changed);
  }
}
