// Plays the transcripts of host/workflow/testdata, whose README has the commands.
import { hash } from "node:crypto";
import { setTimeout as pause } from "node:timers/promises";
import { runInThisContext } from "node:vm";

import type { AttemptTerms } from "#api/workload/oaas/calls/attempts.ts";
import { renderStart } from "#api/workload/oaas/calls/marks.ts";
import { GrpcFailure } from "#workloads/platform/grpc/index.ts";

import { changed, sleep } from "../index.ts";
import { ScriptedCall, type Ended, type Tools } from "./scripted-call.ts";

const OUTPUT = "  ";
const TERMS = { holds: true, hasScopedKeys: true, seed: "seed", methodMs: 30_000 };

/** Returns the transcript with fresh output below each command. */
export async function playTranscript(text: string): Promise<string> {
  const lines = text.trimEnd().split("\n");
  const played: string[] = [];
  let player: Player | undefined;
  for (const line of lines.filter((one) => !one.startsWith(OUTPUT))) {
    played.push(line);
    const [command = "", ...words] = line.split(" ");
    if (command === "" || command === "#") continue;
    if (command === "workflow" || command === "durable") player = new Player(command);
    if (player === undefined) throw new Error(`"${line}" comes before workflow or durable`);
    played.push(...(await player.play(command, words.join(" "))).map((one) => OUTPUT + one));
  }
  return `${played.join("\n")}\n`;
}

/** One call, with its leader and the target of its nested calls. */
class Player {
  readonly #job: ScriptedCall;
  readonly #isWorkflow: boolean;
  /** The results that the target keeps, by key. */
  readonly #receipts = new Map<string | undefined, string>();
  #revision = "";
  /** What the current attempt has done, and its command and flags. */
  #events: string[] = [];
  #flags = "";
  #nowMs = 1;

  constructor(kind: "workflow" | "durable") {
    this.#isWorkflow = kind === "workflow";
    this.#job = new ScriptedCall({ [kind]: true }, () => null);
    const { world } = this.#job;
    world.isReadonly = (_ref, method) => Promise.resolve(method === "count");
    world.warn = (message) => void this.#events.push(`warns: ${message}`);
    world.invoke = (...[, method, argument, key, , , onAnswer]) => {
      if (method === "count") onAnswer?.("readonly");
      return this.#answer(`${method}(${String(argument ?? "")})`, key);
    };
  }

  async play(command: string, rest: string): Promise<readonly string[]> {
    this.#events = [];
    if (command === "attempt" || command === "check") await this.#attempt(command, rest);
    else if (["workflow", "durable", "deploy"].includes(command)) this.#deploy(rest);
    else if (command === "wake") this.#nowMs += 1;
    else throw new Error(`"${command}" is no command of a transcript`);
    return this.#events;
  }

  #answer(call: string, key: string | undefined): Promise<string> {
    const receipt = this.#receipts.get(key) ?? `receipt ${this.#receipts.size + 1}`;
    if (!this.#receipts.has(key))
      this.#events.push(`${call.startsWith("count") ? "reads" : "EFFECT"} ${call}: ${receipt}`);
    this.#receipts.set(key, receipt);
    if (!this.#flags.includes("--lose-answers")) return Promise.resolve(receipt);
    return Promise.reject(new GrpcFailure(2, "OUTCOME_UNKNOWN", "the answer is lost"));
  }

  #deploy(code: string): void {
    const scopeOf = ({ step, self, attempt }: Tools) => {
      const method = (name: string) => async (argument?: number) => {
        const receipt = await self.object("p.Bank/0/a").invoke(name, argument);
        this.#events.push(`${name}(${argument ?? ""}) gets ${String(receipt)}`);
      };
      return {
        ...Object.fromEntries(["pay", "log", "count"].map((name) => [name, method(name)])),
        step: (name: string, body?: () => unknown) =>
          step(name, body ?? (() => this.#events.push(`EFFECT step "${name}"`))),
        sleep: (name: string) => sleep(name, { after: 1 }),
        crash: () => this.#flags.includes("--crash") && Promise.reject(new Error("cut off")),
        isFirst: attempt === 1,
        changed,
        pause,
      };
    };
    const statements = code.split("; ").map((one) => `await (${one});`);
    const names = "{ pay, log, count, step, sleep, crash, isFirst, changed, pause }";
    const head = `(scopeOf) => async function () { const ${names} = scopeOf(this);`;
    const methodOf = runInThisContext(`${head} ${statements.join("\n")} }`, "flow.js");
    this.#job.replaceMethod((toolsOf) => methodOf((self: never) => scopeOf(toolsOf(self))));
    this.#revision = hash("sha256", code).slice(0, 16);
  }

  async #attempt(command: "attempt" | "check", flags: string): Promise<void> {
    const job = this.#job;
    const decisions = [...flags.matchAll(/--((?:skip|run|same) \S+)/g)].map(([, one = ""]) => one);
    const news = { nowMs: this.#nowMs, notices: 0, mustAsk: false };
    const terms: AttemptTerms = {
      ...TERMS,
      workflow: this.#isWorkflow ? { secret: "s", news } : undefined,
      acceptsCode: flags.includes("--accept-code") || decisions.length > 0,
      decisions,
      isCheck: command === "check",
    };
    const before = new Map(job.records);
    [job.terms, this.#flags] = [terms, flags];
    const ended = await job.attempt({ revision: this.#revision });
    for (const start of ended.report?.suspension?.open?.starts ?? []) {
      const { name, result } = renderStart(start, this.#revision, this.#nowMs);
      job.records.set(name, result);
    }
    // A check stores nothing.
    const added = [...job.records.keys()].filter((name) => !before.has(name));
    if (command === "check") for (const name of added) job.records.delete(name);
    const { decision } = ended.report ?? {};
    if (decision !== undefined && ended.report?.isCodeChanged !== true)
      this.#events.push(`decided: ${decision}`);
    this.#events.push(outcomeOf(ended, command));
  }
}

function outcomeOf({ error, report }: Ended, command: string): string {
  if (report?.isCodeChanged === true) return `PARKED: ${report.mismatch}`;
  if (command === "check") return "fits";
  if (report?.suspension !== undefined) return `waits at "${report.suspension.name}"`;
  return error === undefined ? "ends" : "fails, and will be retried";
}
