// Edits that only the text of a method tells apart.
import { runInThisContext } from "node:vm";

import { expect, it } from "@jest/globals";

import type { AttemptTerms } from "#api/workload/oaas/calls/attempts.ts";

import { changed, sleep } from "../../index.ts";
import { ScriptedCall, type Tools } from "../../testing/scripted-call.ts";

const PATIENCE_MS = 30_000;
const MOVE = ['act("charge"); nap()', 'nap(); act("charge card")'] as const;
const MARKER = '(await changed("without charge"))';

/** Makes an attempt of each code, whose statements are awaited. `cut` ends the first attempt. */
async function outcomeOf(before: string, after: string, terms: Partial<AttemptTerms> = {}) {
  const job: ScriptedCall = new ScriptedCall({ workflow: true }, () => null);
  const scopeOf = ({ step, call, attempt }: Tools) => ({
    call,
    changed,
    act: (name: string) => step(name, () => job.requests.push(name)),
    nap: () => sleep("nap", { after: 1 }),
    cut: () => attempt === 1 && Promise.reject(new Error("cut off")),
    helper: () => call("pay"),
  });
  const run = (code: string, more: Partial<AttemptTerms>) => {
    const body = `await (${code.replaceAll("; ", "); await (")});`;
    const text = `(tools) => async function () {
      const { call, changed, act, nap, cut, helper } = tools(this); ${body} }`;
    job.replaceMethod((toolsOf) => runInThisContext(text)((self: never) => scopeOf(toolsOf(self))));
    job.terms = { holds: true, hasScopedKeys: true, seed: "s", ...more };
    return job.attempt({ revision: code });
  };
  const first = await run(before, { workflow: { secret: "s" } });
  const wait = first.report?.suspension && ({ kind: "sleep", name: "nap", isOver: true } as const);
  const { report } = await run(after, { workflow: { secret: "s", wait }, ...terms });
  return [job.requests.join(), report?.mismatch ?? report?.decision ?? "fits"];
}

const EDITS: readonly (readonly [string, string, string, string, Partial<AttemptTerms>?])[] = [
  [...MOVE, "charge", "may repeat"],
  [...MOVE, "charge", MARKER, { isCheck: true }],
  [...MOVE, "charge,charge card", "a new step, which will run", { acceptsCode: true }],
  [MOVE[0], `${MARKER} || act("charge"); nap(); ${MARKER} && act("card")`, "charge", "fits"],
  ['act("a" + 1); nap()', `nap(); act(\`b\${1}\`)`, "a1", 'its new step "b..."'],
  ['act("a"); nap(); act("b")', 'nap(); act("b"); Math.abs(1)', "a,b", "skips"],
  ['act("a"); nap(); act("b")', 'nap(); act("b"); call("pay")', "a,b", "call of pay may repeat"],
  ['act("a"); nap()', 'nap(); call("pay")', "a", MARKER.replace("charge", "a")],
  ['act("a"); cut(); call("pay")', 'cut(); call("pay")', "a,pay", "skips"],
  ['act("a"); cut(); act("b")', 'cut(); act("b")', "a,b", "skips"],
  ['act("a"); cut()', "cut()", "a", "skips"],
  ['act("a"); cut(); call("pay")', 'call("pay"); cut(); call("pay")', "a", "has come to"],
  ['act("a"); cut(); helper()', "cut(); helper()", "a", "has come to"],
  ['1 ? act("a") : act("b"); cut()', '0 ? act("a") : act("b")', "a", "has come to"],
  ['1 ? act("a") : act("b"); cut()', 'act("b"); cut()', "a", "has come to"],
  ['(await act("a")) || call("pay"); cut()', 'call("pay"); cut()', "a", "has come to"],
];

for (const [before, after, effects, text, terms] of EDITS) {
  it.concurrent(
    `${before} becomes ${after}: ${text}`,
    async () => {
      expect(await outcomeOf(before, after, terms)).toEqual([
        effects,
        expect.stringContaining(text),
      ]);
    },
    PATIENCE_MS,
  );
}
