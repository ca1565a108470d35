// `oaas check`, and the same check before `oaas deploy`: whether the code of this folder can run
// the workflows that are waiting.
import { printable } from "#api/base/index.ts";

import { print } from "../calls/gateway-command.ts";
import { NoClass, Unreachable, type GatewayClient } from "../calls/gateway.ts";
import { withGateway, type TargetOptions } from "../calls/target.ts";
import type { BuiltClass } from "../cluster/classes.ts";
import { command } from "../command.ts";
import { Problem } from "../problem.ts";
import { replaySample, type Build } from "./replay.ts";

const REMEDY = `correct the code, or deploy it and run "${command("calls retry --accept-code")}"`;

/** The outcome for one class. The last three kinds were not checked. */
interface Outcome {
  readonly lines: readonly string[];
  readonly kind: "fits" | "mismatch" | "problem" | "skipped" | "absent";
}

/** Prints the outcomes. Throws Problem unless every class was checked and fits. */
export async function runCheck(build: Build, target: TargetOptions): Promise<void> {
  const outcomes = await checkClasses(build, build.classes, target);
  for (const line of outcomes.flatMap(({ lines }) => lines)) print(line);
  if (outcomes.some(({ kind }) => kind === "mismatch")) {
    throw new Problem("this code would park waiting workflows", REMEDY);
  }
  if (outcomes.some(({ kind }) => kind === "problem")) {
    throw new Problem("not all workflows were checked", "read the reasons above");
  }
  // A single absent class is a new one.
  if (outcomes.every(({ kind }) => kind === "absent")) {
    throw new Problem(
      `no class of ${build.project.packageName} is deployed here, so nothing was checked`,
      "choose its namespace with -n; a first deploy needs no check",
    );
  }
}

/**
 * Warns of mismatches, and throws Problem if the user then declines. A deploy needs no access to
 * calls, so a check that cannot be made is only a warning.
 */
export async function checkBeforeDeploy(
  build: Build,
  target: TargetOptions,
  user: {
    readonly warn: (line: string) => void;
    readonly confirm: ((question: string) => Promise<boolean>) | undefined;
  },
): Promise<void> {
  const classes = build.classes.filter(hasWorkflows);
  if (classes.length === 0) return;
  const outcomes = await checkClasses(build, classes, target).catch((cause: unknown) => [
    problemOf(build.project.packageName, cause),
  ]);
  const warnings = outcomes.filter(({ kind }) => kind === "mismatch" || kind === "problem");
  for (const line of warnings.flatMap(({ lines }) => lines)) user.warn(line);
  if (user.confirm === undefined || !outcomes.some(({ kind }) => kind === "mismatch")) return;
  if (await user.confirm("Deploy code that will park these workflows?")) return;
  throw new Problem("nothing was deployed", REMEDY);
}

async function checkClasses(
  build: Build,
  classes: readonly BuiltClass[],
  target: TargetOptions,
): Promise<readonly Outcome[]> {
  const outcomes: Outcome[] = [];
  await withGateway(build.project.folder, target, {
    isWrite: false,
    run: async (gateway) => {
      for (const cls of classes) outcomes.push(await checkClass(gateway, build, cls));
    },
  });
  return outcomes;
}

async function checkClass(gateway: GatewayClient, build: Build, cls: BuiltClass): Promise<Outcome> {
  const name = `${build.project.packageName}.${cls.name}`;
  try {
    const replayed = await replaySample(gateway, build, cls);
    if (replayed === undefined) return { kind: "skipped", lines: [`${name}: stores no calls`] };
    const of = `of ${replayed.length} sampled workflows`;
    const groups = Map.groupBy(replayed, ({ mismatch }) => mismatch);
    groups.delete("");
    const lines = [...groups].map(([mismatch, calls]) => {
      const which = `${calls.length} ${of}, such as that of "${calls[0]?.object}"`;
      return printable(`${name}: would park ${which}: ${mismatch}`);
    });
    if (lines.length > 0) return { kind: "mismatch", lines };
    const text = replayed.length === 0 ? "no workflow is waiting" : `fits ${replayed.length} ${of}`;
    const decisions = new Set(replayed.flatMap(({ decision }) => decision || []));
    return { kind: "fits", lines: [text, ...decisions].map((one) => printable(`${name}: ${one}`)) };
  } catch (cause: unknown) {
    // The tunnel knows why a gateway does not answer.
    if (cause instanceof Unreachable) throw cause;
    if (cause instanceof NoClass) {
      return { kind: "absent", lines: [printable(`${name}: not deployed here: ${cause.message}`)] };
    }
    // A class without workflows is checked only for removed ones, and need not admit the caller.
    return { ...problemOf(name, cause), kind: hasWorkflows(cls) ? "problem" : "skipped" };
  }
}

function problemOf(name: string, cause: unknown): Outcome {
  if (!(cause instanceof Problem)) throw cause;
  const line = `${name}: waiting workflows were not checked: ${cause.message}; ${cause.advice}`;
  return { kind: "problem", lines: [printable(line)] };
}

function hasWorkflows({ methods }: BuiltClass): boolean {
  return methods.some(({ workflow }) => workflow === true);
}
