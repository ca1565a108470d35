// Attempts on other code that TestWorld cannot make: after a lost record, and with --accept-code.
import { setTimeout as delay } from "node:timers/promises";

import { describe, expect, it } from "@jest/globals";

import type { AttemptTerms } from "#api/workload/oaas/calls/attempts.ts";
import { STEPS_MAX } from "#api/workload/oaas/calls/durable.ts";
import { encodeMark, INTERRUPTION_MARK } from "#api/workload/oaas/calls/marks.ts";
import { GrpcFailure } from "#workloads/platform/grpc/index.ts";

import { sleep } from "../../api/waits.ts";
import { ScriptedCall, type Ended, type Tools } from "../../testing/scripted-call.ts";
import { reportStored } from "./stored-calls.ts";

const PATIENCE_MS = 30_000;
const SEEDED = { holds: true, hasScopedKeys: true, seed: "seed" };
const ACCEPT = { acceptsCode: true };
const named = (...decisions: string[]) => ({ ...ACCEPT, decisions });
const NO_NEWS = { nowMs: 2, notices: 0, mustAsk: false };

/**
 * A call whose code is a list of words, which is also its revision: "pay:1" is a nested call, "~a"
 * a sleep, "!" a failure, "=" a write to another object, and any other word a step.
 * "s>a,b" is a step with the tasks a and b inside, and "?a" catches the failure of a.
 * "a&b" runs both at once, " | " separates concurrent branches, and "_" is a short pause.
 * A sleep is over in the next attempt.
 */
function open(isWorkflow: boolean, base: AttemptTerms = SEEDED) {
  let code = "";
  const results: unknown[] = [];
  let wait: { kind: "sleep"; name: string; isOver: true } | undefined;
  const perform = async ({ self, step, call }: Tools): Promise<void> => {
    results.length = 0;
    const act = async (word: string): Promise<void> => {
      const [method = "", argument] = word.split(":");
      const [name = "", inner] = word.split(">");
      if (word === "!") throw new Error("down");
      if (word.startsWith("?")) await act(word.slice(1)).catch(String);
      else if (inner !== undefined) await step(name, () => actAll(inner.split(",")));
      else if (word.includes("&")) await Promise.all(word.split("&").map(act));
      else if (word === "_") await delay(50);
      else if (word.startsWith("~")) await sleep(word, { after: 1 });
      else if (word === "=") await self.object("p.C/0/other").set("a", 1);
      else if (argument === undefined) await step(word, () => job.requests.push(word));
      else results.push(await call(method, argument));
    };
    const actAll = async (words: readonly string[]): Promise<void> => {
      for (const word of words) await act(word);
    };
    await Promise.all(code.split(" | ").map((branch) => actAll(branch.split(" "))));
  };
  const job: ScriptedCall = new ScriptedCall(
    isWorkflow ? { workflow: true } : { durable: true },
    perform,
  );
  const run = async (words: string, more: Partial<AttemptTerms> = {}): Promise<Ended> => {
    code = words;
    job.terms = { ...base, workflow: isWorkflow ? { secret: "s", wait } : undefined, ...more };
    const ended = await job.attempt({ revision: words });
    const name = ended.report?.suspension?.name;
    if (name !== undefined) wait = { kind: "sleep", name, isOver: true };
    return ended;
  };
  return {
    job,
    run,
    results,
    effects: () => job.requests.filter((one) => one !== "commit").join(" "),
  };
}

describe.each([
  ["a durable method", false],
  ["a workflow", true],
])("%s", (_, isWorkflow) => {
  it.concurrent.each(["pay", "s>pay"])(
    "does not change the argument of %s, whose result was lost",
    async (pay) => {
      const { job, run } = open(isWorkflow);
      job.answer = () => new GrpcFailure(2, "OUTCOME_UNKNOWN", "lost");
      await run(`${pay}:1`);
      job.answer = () => null;
      const { error, report } = await run(`${pay}:2`);
      expect([report?.isCodeChanged, job.keys.length]).toEqual([true, 1]);
      expect(String(error)).toContain('its argument is "2", and was "1"');
      await run(`${pay}:2 !`, ACCEPT);
      expect(await run(`${pay}:2`)).toMatchObject({ result: null, report: { unreached: [] } });
      expect(job.keys).toEqual([job.keys[0], job.keys[0]]);
    },
    PATIENCE_MS,
  );

  it.concurrent(
    "may correct a call that was refused",
    async () => {
      const { job, run, effects } = open(isWorkflow);
      job.answer = (method) => (method === "pya" ? new GrpcFailure(5, "NO_FUNCTION", "no") : null);
      await run("pya:1");
      expect(await run("pay:1")).toMatchObject({ result: null, report: { unreached: [] } });
      expect(effects()).toBe("pya pay");
    },
    PATIENCE_MS,
  );

  it.concurrent(
    "does not take an inserted call for a changed one",
    async () => {
      const { job, run, results } = open(isWorkflow);
      job.answer = () => job.keys.length;
      await run("pay:1 !");
      expect((await run("pay:2 pay:1 !", ACCEPT)).report?.mismatch).toContain("--run pay#1");
      await run("pay:2 pay:1 !", named("run pay#1"));
      expect([(await run("pay:2 pay:1")).result, results]).toEqual([null, [2, 1]]);
    },
    PATIENCE_MS,
  );

  it.concurrent(
    "is parked if an effect hides that a paired call was an inserted one",
    async () => {
      const { run, effects } = open(isWorkflow);
      const code = "pay:2 log:1 pay:1";
      await run("pay:1 !");
      for (const terms of [ACCEPT, {}]) {
        expect((await run(code, terms)).report?.mismatch).toContain("instead --run pay#2");
      }
      expect(effects()).toBe("pay log");
      expect((await run(code, named("run pay#2"))).result).toBe(null);
      expect(effects()).toBe("pay log pay");
    },
    PATIENCE_MS,
  );
});

it.concurrent.each([
  ["pay:1 a pay:1 ~w", "a pay:1 ~w", [2], "skip pay#1"],
  ["pay:1 a pay:1 ~w", "pay:1 a ~w", [1], ""],
  ["pay:1 a pay:1 b pay:1 c pay:1 ~w", "a pay:1 b c pay:1 ~w", [2, 4], "skip pay#1,skip pay#3"],
  ["pay:1 a pay:1 !", "a pay:1", [2], "skip pay#1"],
  ["pay:1 a pay:2 ~w", "a pay:3 ~w", [2], "same pay#1=pay#2"],
  ["a pay:1 pay:1 ~w", "pay:1 a pay:1 pay:1 ~w", [3, 1, 2], "run pay#1"],
  ["pay:1 a ~w", "pay:1 a pay:1 ~w", [1, 2], ""],
  ["pay:1 ~w", "pay:1 pay:1 ~w", [1, 2], ""],
  ["~v pay:1 ~w", "pay:1 ~v pay:1 ~w", [2, 1], "run pay#1"],
])(
  "accepted calls keep their own results from %s to %s",
  async (before, after, expected, flags) => {
    const decisions = flags.split(",").filter(Boolean);
    const check = async (seed: string | undefined): Promise<void> => {
      const { job, run, results } = open(true, { ...SEEDED, seed });
      job.answer = () => job.keys.length;
      for (const _ of before.matchAll(/[~!]/g)) await run(before);
      for (const [at, next] of decisions.entries()) {
        const { report } = await run(after, named(...decisions.slice(0, at)));
        expect(report?.mismatch).toContain(`--${next}`);
      }
      for (const terms of [named(...decisions), {}]) {
        expect([(await run(after, terms)).result, results]).toEqual([null, expected]);
      }
    };
    await Promise.all(["seed", undefined].map(check));
  },
  PATIENCE_MS,
);

it.concurrent(
  "an accepted method repeats no call after a write has stored a wrong guess",
  async () => {
    const { job, run } = open(false);
    await run("pay:1 !");
    const { report } = await run("pay:2 = pay:1", ACCEPT);
    expect([job.keys.length, report?.mismatch]).toEqual([
      1,
      expect.stringContaining("--run pay#1"),
    ]);
  },
  PATIENCE_MS,
);

it.concurrent.each([
  ["pay:1 ! pay:2", "pay:2", "the result of recorded pay#1"],
  ["pay:1 pay:2", "pay:3", "--same pay#1=pay#1, or instead --same pay#1=pay#2"],
  ["pay:1 a pay:1", "a pay:1 b", "--skip pay#1, or instead --skip pay#2"],
])(
  "a dry run from the unfinished %s to %s shows the pairing or the choice",
  async (before, after, text) => {
    const { job, run } = open(true);
    job.answer = () => job.keys.length > 1 && new GrpcFailure(2, "OUTCOME_UNKNOWN", "lost");
    await run(before);
    const { report } = await run(after, { ...ACCEPT, isCheck: true });
    expect(report?.mismatch ?? report?.decision).toContain(text);
  },
  PATIENCE_MS,
);

it.each([
  ["a call of another method", SEEDED, "log:1 pay:1", "pay log"],
  ["any call under Interleave", { ...SEEDED, holds: false }, "pay:2", "pay pay"],
])("a durable method may add %s", async (_, terms, code, expected) => {
  const { run, effects } = open(false, terms);
  await run("pay:1 !");
  expect([(await run(code)).result, effects()]).toEqual([null, expected]);
});

it.each([
  ["kept", 4],
  ["unkeyed", 6],
] as const)("three calls with %s results take %i commits", async (kind, count) => {
  const { job, run } = open(false);
  const { recordStep } = { ...job.world };
  const stored: number[] = [];
  let commits = 0;
  job.world.recordStep = (...record) => recordStep(...record).finally(() => (commits += 1));
  job.world.invoke = (...[, , , , , , onAnswer]) => {
    stored.push(job.records.size);
    return Promise.resolve(onAnswer?.(kind));
  };
  await run("a:1 b:1 c:1");
  expect([commits, stored, job.records.size]).toEqual([count, [1, 3, 5], 6]);
});

it.concurrent(
  "a step that was removed from a long loop does not outlast the attempt",
  async () => {
    const { run, effects } = open(true);
    const rounds = Array.from({ length: 100 }, (_, round) => round);
    const before = rounds.map((round) => `log${round} ~${round}`).join(" ");
    for (const _ of rounds) await run(before);
    const ended = await run(`${rounds.map((round) => `~${round}`).join(" ")} ship`);
    expect(ended).toMatchObject({ result: null });
    expect(effects()).toBe(`${rounds.map((round) => `log${round}`).join(" ")} ship`);
  },
  PATIENCE_MS,
);

describe("an accepted workflow repeats no call", () => {
  const losing = (method: string): unknown =>
    method === "log" && new GrpcFailure(2, "OUTCOME_UNKNOWN", "lost");
  it.concurrent.each([
    ["if an added one needs two attempts", ["pay:1 !", "log:1 pay:1"], {}],
    ["if it is swapped with an open one", ["pay:1 log:1"], ACCEPT],
  ])(
    "%s",
    async (_, earlier, terms) => {
      const { job, run, effects } = open(true);
      job.answer = losing;
      for (const code of earlier) await run(code, ACCEPT);
      job.answer = () => null;
      expect([(await run("log:1 pay:1", terms)).result, effects()]).toEqual([null, "pay log log"]);
    },
    PATIENCE_MS,
  );
});

it.concurrent(
  "one acceptance runs only the added task that its preview has shown",
  async () => {
    const { run, effects } = open(true);
    await run("pay:1 !");
    const { error } = await run("audit refund:1 pay:1", ACCEPT);
    expect([effects(), String(error)]).toEqual([
      "pay audit",
      expect.stringContaining("revert the"),
    ]);
    await run("audit refund:1 pay:1", ACCEPT);
    expect(effects()).toBe("pay audit refund");
  },
  PATIENCE_MS,
);

it.concurrent.each([
  ["s>pay:1,!", "s>pay:2,pay:1 ~w", [named("run s/pay#1")], "pay pay"],
  ["pay:1 ~w", "?s>! pay:2 ~w ~x", [ACCEPT, ACCEPT], "pay"],
])(
  "acceptances free a workflow from %s to %s",
  async (before, after, acceptances, expected) => {
    const { run, effects } = open(true);
    await run(before);
    for (const terms of acceptances.slice(0, -1)) await run(after, terms);
    const { report } = await run(after, acceptances.at(-1));
    expect([report?.suspension?.name, effects()]).toEqual([after.slice(-2), expected]);
  },
  PATIENCE_MS,
);

it.concurrent(
  "an acceptance ends at the result of a resumed call, where its dry run says that it stops",
  async () => {
    const { job, run, effects } = open(true);
    const code = "log:1 renamed";
    job.answer = () => new GrpcFailure(2, "OUTCOME_UNKNOWN", "lost");
    await run("charge !");
    await run(code, ACCEPT);
    job.answer = () => null;
    const { report } = await run(code, { ...ACCEPT, isCheck: true });
    expect(report?.decision).toContain("is not checked beyond the call of log");
    await run(code, ACCEPT);
    expect(effects()).toBe("charge log log");
  },
  PATIENCE_MS,
);

it.concurrent(
  "a dry run says that it stops at an unfinished step",
  async () => {
    const { run } = open(true);
    const code = "pay:2 log:1 ?s>! pay:1";
    await run("pay:1 !");
    await run(code, ACCEPT);
    const { report } = await run(code, { ...ACCEPT, isCheck: true });
    expect(report?.decision).toContain('is not checked beyond step "s"');
  },
  PATIENCE_MS,
);

it.concurrent.each([
  ["_ pay:1", "pay:2", true],
  ["s>_,pay:1", "s>pay:2", true],
  ["_ pay:1", "_ pay:1 | pay:2", undefined],
])(
  "beside a stored child, a branch that changes from %s to %s does not hang",
  async (before, after, isCodeChanged) => {
    const { job, run } = open(true);
    const terms = { workflow: { secret: "s", wait: undefined, news: NO_NEWS } };
    let isRefused = true;
    job.world.invoke = async (_ref, method) => {
      for (; method === "child"; await delay(100, null, { ref: false })) await reportStored(true);
      if (isRefused) throw new GrpcFailure(5, "NO_FUNCTION", "no");
      return null;
    };
    await run(`child:1 | ${before}`, terms);
    isRefused = false;
    expect((await run(`child:1 | ${after}`, terms)).report?.isCodeChanged).toBe(isCodeChanged);
  },
  PATIENCE_MS,
);

it.concurrent(
  "a call whose step fails while its start is stored does not keep the replay busy",
  async () => {
    const { job, run } = open(true);
    const { recordStep } = { ...job.world };
    job.world.recordStep = (...record) => delay(5).then(() => recordStep(...record));
    await run("s>pay:1,!");
    expect((await run("?s>log:1&! t>pay:2")).report?.isCodeChanged).toBe(true);
  },
  PATIENCE_MS,
);

it.concurrent(
  "a check names the step that it skips",
  async () => {
    const { run } = open(true);
    await run("audit ~a");
    const { report } = await run("~a", { isCheck: true });
    expect([report?.decision, report?.isCodeChanged]).toEqual(['skips "audit"', undefined]);
  },
  PATIENCE_MS,
);

describe("--accept-code, for a workflow of an older release,", () => {
  const rows = [
    ["pay:1 ~a", "pay:2 ~a", "the result of recorded pay#1", "pay"],
    ["pay:1 ~a pay:1 ~b", "pay:2 ~a pay:1 ~b", "the result of recorded pay#1", "pay pay"],
    ["pay:1 ~a", "~a pay:1", "skips the call of pay", "pay pay"],
    ["pay:1 ~a", "audit pay:1 ~a", 'runs step "audit" now', "pay audit"],
    ["~a pay:1 ~b", "pay:2 ~a pay:1 ~b", "runs the call of pay now", "pay pay"],
    [
      "pay:1 mail ~a",
      "pay:2 email ~a",
      'then runs step "email" now, before it has reached "mail"',
      "pay mail email",
    ],
    ["pay:1 ~a", "pay:1 ~b", 'runs sleep "~b" now', "pay"],
    ["audit ~a ~b", "~a audit ~b", "the result of recorded audit", "audit"],
  ] as const;
  it.concurrent.each(rows)(
    "takes %s to %s: %s",
    async (before, after, decision, expected) => {
      const terms = { ...SEEDED, seed: undefined };
      const [dry, real] = [open(true, terms), open(true, terms)];
      for (const _ of before.matchAll(/~/g)) await Promise.all([dry.run(before), real.run(before)]);
      const [code, earlier] = [`${after} ~z ship`, dry.effects()];
      const [{ report }] = await Promise.all([
        dry.run(code, { ...ACCEPT, isCheck: true }),
        real.run(code, ACCEPT),
      ]);
      expect([report?.decision, dry.effects()]).toEqual([
        expect.stringContaining(decision),
        earlier,
      ]);
      await real.run(code);
      expect([(await real.run(code)).result, real.effects()]).toEqual([null, `${expected} ship`]);
      const kinds = [...real.job.records.values()].map(
        (one) => Buffer.from(one).toString().split("\n")[0],
      );
      expect(kinds).not.toContain("started");
    },
    PATIENCE_MS,
  );
});

it("a workflow that is interrupted before its first attempt still applies its schema", async () => {
  const validate = () => ({ issues: [{ message: "amount is required" }] });
  const input = { "~standard": { version: 1, vendor: "test", validate } } as const;
  const job = new ScriptedCall({ workflow: true, input }, () => "ran");
  job.records.set(INTERRUPTION_MARK, encodeMark({ atMs: 1, position: 1 }));
  const news = { nowMs: 2, notices: 1, mustAsk: false };
  job.terms = { ...SEEDED, workflow: { secret: "s", wait: undefined, news } };
  const { result, error } = await job.attempt();
  expect(result ?? String(error)).toContain("amount is required");
});

it.each([undefined, "seed"])(
  "starts take no room from reads, with the seed %s",
  async (seed) => {
    const job = new ScriptedCall({ durable: true }, async ({ self, call }) => {
      const other = self.object("p.C/0/other");
      for (let at = 0; at < STEPS_MAX; at += 1) {
        await Promise.all([other.get("price"), other.get("count")]);
        await call("pay", at);
      }
      return "paid";
    });
    job.world.readEntry = () => Promise.resolve({ version: 0n, value: undefined });
    job.terms = { ...SEEDED, seed };
    const { result, error } = await job.attempt();
    expect(result ?? error).toBe("paid");
  },
  PATIENCE_MS,
);

it.concurrent.each([
  ["screen pay:1 !", "pay:1 ~w", "~w"],
  ["screen pay:1 !", "renamed pay:1 ~w", undefined],
  ["pay:1 screen !", "pay:1 ~w renamed", undefined],
])(
  "a workflow that was cut off in %j, and runs as %j, waits at %j",
  async (before, after, wait) => {
    const { run, effects } = open(true);
    await run(before);
    const had = effects();
    const { report } = await run(after);
    expect([report?.suspension?.name, effects()]).toEqual([wait, had]);
  },
  PATIENCE_MS,
);
