// Classes as an author's editor sees them: checked with the compiler options of `oaas init`.
import { join } from "node:path";

import { expect, it } from "@jest/globals";
import ts from "typescript";

import { LEDGER_SOURCE } from "#test/support/class-suite/ledger-source.ts";
import { bookingSource, CHAT_SOURCE, MAIL_SOURCE } from "#test/support/workflow-suite/sources.ts";

const SDK = join(import.meta.dirname, "..", "..", "..", "workloads/sdk/classes/index.ts");

const SOURCES = {
  "ledger.ts": LEDGER_SOURCE,
  "payments.ts": `export async function charge(cents: number, key: string) { return key + cents; }`,
  "account.ts": `import { method, OaaSObject, Table } from "oaas";
import { z } from "zod";
import { charge } from "./payments.ts";

const Order = z.object({ cents: z.int().positive() });

export default class Account extends OaaSObject {
  payments = new Table<{ receipt: string; at: Date }>();

  @method({ input: Order, durable: true })
  async pay({ cents }: z.infer<typeof Order>) {
    const receipt = await this.step("charge", (key) => charge(cents, key));
    this.payments.push({ receipt, at: new Date() });
  }

  @method({ readonly: true })
  recent() {
    return this.payments.list({ reverse: true, limit: 20 });
  }
}`,
  "booking.ts": bookingSource(),
  "mail.ts": MAIL_SOURCE,
  "chat.ts": CHAT_SOURCE,
  "typed.ts": `import { remote, send, until } from "oaas";
import type Booking from "./booking.ts";
import type Mail from "./mail.ts";

export async function wrong() {
  const mail = remote<Mail>("hotel.Mail", "a");
  const notes: string[] = await mail.show();
  // @ts-expect-error
  await mail.note(1);
  // @ts-expect-error
  await send(mail).note();
  // @ts-expect-error
  await mail.notes;
  // @ts-expect-error
  const sent: string[] = await send(mail).show();
  const approved: true | undefined = await until("a", remote<Booking>("hotel.Booking", "a").isApproved);
  // @ts-expect-error
  await until("b", mail.note, { argument: 1 });
}`,
  "others.ts": `import { OaaSObject, Table } from "oaas";

export class Wrong extends OaaSObject {
  rows = new Table<Date>();
  async run() {
    // @ts-expect-error
    const step: number = await this.step("a", async (key) => key);
    // @ts-expect-error
    const id: number = this.callId;
    // @ts-expect-error
    this.rows.push("text");
    // @ts-expect-error
    const row: Date = await this.rows.get("a");
  }
}
export class WithFields extends OaaSObject {
  private step = 1;
  callId: string[] = [];
  run(): number { return this.step + this.callId.length; }
}
export class WithMethods extends OaaSObject {
  step(by: number) { return by; }
  get callId() { return 1; }
  run(): number { return this.step(this.callId); }
}`,
};

it("steps, schemas and tables have their types, and a class may have its own `step`", () => {
  const options: ts.CompilerOptions = {
    target: ts.ScriptTarget.ES2023,
    module: ts.ModuleKind.NodeNext,
    strict: true,
    noEmit: true,
    allowImportingTsExtensions: true,
    skipLibCheck: true,
    types: ["node"],
    paths: { oaas: [SDK] },
  };
  const files = new Map(
    Object.entries(SOURCES).map(([name, text]) => [join(import.meta.dirname, name), text]),
  );
  const host = ts.createCompilerHost(options);
  host.fileExists = (path) => files.has(path) || ts.sys.fileExists(path);
  host.readFile = (path) => files.get(path) ?? ts.sys.readFile(path);
  const program = ts.createProgram([...files.keys()], options, host);
  const problems = [...files.keys()]
    .flatMap((path) => program.getSemanticDiagnostics(program.getSourceFile(path)))
    .map(
      ({ file, messageText }) =>
        `${file?.fileName}: ${ts.flattenDiagnosticMessageText(messageText, "\n")}`,
    );
  expect(problems).toEqual([]);
}, 120_000);
