// The decisions of a replay, as pure functions of its `ReplayState`, which is called `now`.
// testdata/ has an example of each.
//
// The code that wrote a workflow's records asks for all of them, and for its open waits and calls,
// without needing a new result. So every effect is held until this attempt has done the same. If
// the method becomes idle before that, its code has changed. The rules then make a choice that
// cannot repeat an effect, or one that an operator has accepted, or else they park the call.
//
// A durable method and the function of a step may take another path in each attempt. There a new
// call is held only while other code has made an unreached one to the same method and object.
import { claimsRecord } from "#api/workload/oaas/calls/decisions.ts";

import { isOaaSError } from "../../errors.ts";
import { sameCall, matches, NEVER, titleOf, type PastTask } from "../steps/history.ts";
import { RESERVED_PREFIX } from "../steps/options.ts";
import { isWait, type Task } from "../steps/task.ts";
import * as why from "./mismatch.ts";
import type { Requested, ReplayState } from "./replay-state.ts";

/** Changed code is stuck if no concurrent branch has asked for a task for this long. */
const STUCK_MS = 1_000;
/** Unchanged code is first parked after this long. Each retry waits four times as long. */
const DIVERGED_MS = 3_000;

/**
 * - passed: a marker is false, because the workflow has passed it.
 * - probe: find out whether a call is readonly.
 * - run, insert: a task starts although records are missing. `insert` also holds in later attempts.
 * - paired: a task uses the records and the key of `past`.
 * - skip: the code no longer has `past`, whose record answers no task after the result `before`.
 *   The step `next`, which comes behind a wait, will use that record.
 * - release: the method gets the result that is held.
 * - end: a check has found no mismatch.
 * - note: only tells the operator something, as any decision may.
 */
export type Decision = { readonly note?: string } & (
  | { readonly kind: "passed" | "probe" | "run" | "insert"; readonly task: Requested }
  | { readonly kind: "paired"; readonly task: Requested; readonly past: PastTask }
  | { readonly kind: "skip"; readonly past: PastTask; readonly before: number; next?: string }
  | { readonly kind: "release" | "end" | "note" }
);
/** An error parks the call. Undefined means that a rule does not apply. */
export type RuleResult = readonly Decision[] | why.CodeChanged | undefined;

/** Whether a task without a result must wait for a decision. */
export function mustHold(now: ReplayState, task: Task): boolean {
  if (task.parent === undefined && now.isBehind) return true;
  return similarWrites(now, task).length > 0 || replacedBy(now, task) !== undefined;
}

/**
 * Whether the recorded result with this number must wait, because an earlier record is missing.
 * The result of a wait does, so that removed steps are skipped before it. Any other result waits
 * while an added task is held or running, because the delay could change the winner of a race.
 */
export function isEarly(now: ReplayState, number: number): boolean {
  const [first] = now.history.missing.values();
  const isAhead = now.isBehind && number > Math.max(first?.number ?? 0, now.place, now.released);
  return isAhead && (now.waits.includes(number) || now.late.size > 0 || now.added.length > 0);
}

/** Whether the operator has named this very call as an added one, before its record's place. */
export function isAddedBefore(now: ReplayState, task: Task): boolean {
  const isAhead = now.accepted && now.place < (now.history.get(task.slot)?.place ?? 0);
  return isAhead && now.flags.includes(`run ${now.nameOf(task)}`);
}

/** Before the method starts: skips the records that the operator has named. */
export function decideAtStart(now: ReplayState): RuleResult {
  const named = now.accepted ? now.history.unreached().filter((it) => now.hasFlag("skip", it)) : [];
  return named.flatMap((past) => skip([past], Math.min(past.place + 1, NEVER - 1)));
}

/** When the method asks for a task, before that gets a record. */
export function decideOnRequest(now: ReplayState, task: Requested): RuleResult {
  const { history } = now;
  const [own, pair] = [history.get(task.own), history.pairOf(task.own)];
  if (own && !pair && task.role !== "changed" && history.isSkippedAt(task.own, now.place))
    return now.accepted ? paired(now, task, own) : why.movedStep(now, own, task);
  const mayBePaired = history.hasPairs || now.flags.length > 0;
  if (own || !mayBePaired || history.isInserted(task.own)) return undefined;
  // A call with the argument of a paired record shows that the paired call may be an added one.
  const clash = [...now.requests.values()].find(
    (one) => one.wait === now.wait && sameCall(one.slot, task.own) && !sameCall(one.own, task.own),
  );
  if (now.hasFlag("run", task)) return (pair ?? clash) ? insert(now, task) : undefined;
  if (pair !== undefined) return undefined;
  const past = history
    .unreached()
    .filter((one) => (task.role === "step" ? one.record.role === "step" : matches(task, one)))
    .find((one) => now.hasFlag("same", task, one));
  if (past !== undefined) return paired(now, task, past);
  return clash && why.undecided(now, task, { run: [clash, task] });
}

/**
 * When nothing has run for `idleMs` while something is held. Unchanged code may pause in one branch
 * for up to `pauseMsMax`.
 */
export function decideOnIdle(now: ReplayState, idleMs: number, pauseMsMax: number): RuleResult {
  const { heldResult: result, history } = now;
  const [added] = now.added;
  if (idleMs >= STUCK_MS && onlySleepsLeft(now)) return skip(now.missing, NEVER);
  // A check does not wait for a slow branch, because it looks only for edits.
  if (isUnchanged(now) && now.ctx.call.terms?.isCheck === true) return [{ kind: "end" }];
  if (isUnchanged(now) && idleMs < pauseMsMax) {
    const isOverdue = !now.accepted && idleMs >= DIVERGED_MS * 4 ** history.divergences;
    return isOverdue ? why.otherPath(now, added ?? [...now.requests.values()].at(-1)) : undefined;
  }
  // Only the first choice takes a second. One for each record would outlast the attempt.
  const hasChosen = now.notes.size > 0 || now.released > 0;
  const quick = admitNoOp(now) ?? (hasChosen ? acceptPair(now) : undefined);
  if (quick || (idleMs < STUCK_MS && !(hasChosen && result !== undefined))) return quick;
  if (added === undefined || isBeforeWait(now) || onlyRemoved(now))
    return parkIfUnsure(now) ?? skipRemoved(now);
  if (result !== undefined && !(now.accepted && now.waits.includes(result)))
    return acceptPair(now) ?? [{ kind: "release" }];
  return parkIfUnsure(now) ?? acceptPair(now) ?? acceptAdded(now, added) ?? parkAt(now, added);
}

/**
 * When only a late task is open, which may be a child that waits for a held branch. Nothing is
 * skipped, because the missing tasks may come after the late one.
 */
export function decideWhileLate(now: ReplayState): RuleResult {
  const [added] = now.added;
  const task = [...now.held].find(({ slot }) => now.history.isBegun(slot));
  const inserted = added && now.ctx.call.terms?.seed ? acceptAdded(now, added) : undefined;
  const choice = admitNoOp(now) ?? acceptPair(now) ?? inserted;
  if (choice || now.heldResult !== undefined) return choice ?? [{ kind: "release" }];
  return task ? [{ kind: "run", task }] : added && parkAt(now, added);
}

/** When the method has ended before its records did. */
export function decideAtEnd(now: ReplayState, thrown?: { readonly error: unknown }): RuleResult {
  const mayEnd = mayInfer(now) ? !thrown || isOaaSError(thrown.error) : !thrown && onlyRemoved(now);
  if (mayEnd || onlySleepsLeft(now)) return parkIfUnsure(now) ?? skip(now.missing, NEVER);
  if (thrown === undefined && isUnchanged(now)) return why.otherPath(now, undefined);
  return why.earlyEnd(now, thrown ?? "has returned");
}

/** Lets the first added task pass that has no effect: a marker, or a readonly call. */
function admitNoOp(now: ReplayState): RuleResult {
  const task = now.added
    .filter(({ slot }) => !now.isBehind || !now.history.followsEqual(slot))
    .find(({ role, isReadonly, call }) => role === "changed" || (isReadonly ?? call));
  return task && [{ kind: task.call ? (task.isReadonly ? "run" : "probe") : "passed", task }];
}

/**
 * Skips finished tasks. The method has come to a wait or an open task, and asks for nothing new,
 * so they were removed and not renamed, unless the outline shows a successor.
 */
function skipRemoved(now: ReplayState): RuleResult {
  const { history, heldResult: result } = now;
  const removed = now.missing.filter(({ number }) => result === undefined || number < result);
  const before = result ?? history.lastNumber + 1;
  const effects = removed.filter((it) => it.state !== "finished" || history.followsEqual(it.slot));
  if (effects.length > 0 || now.hasEnded) {
    // Without a wait in between, an equal call that comes later is the same one in another order.
    const isAtWait = result !== undefined || [...now.held].some(isWait);
    // So is one that `--same` names.
    const isMoved = removed.some((past) => claimsRecord(now.flags, history.nameOf(past)));
    if (isMoved || mayInfer(now)) return skip(removed, isAtWait && !isMoved ? before : NEVER);
    if (result !== undefined) return [{ kind: "release" }];
    return now.hasEnded ? why.earlyEnd(now, "has ended") : why.removedTask(now, effects);
  }
  const notes: Decision[] = [];
  for (const past of removed) {
    const next = now.outline.successorOf(past, history);
    if (next === undefined) continue;
    if (now.flags.includes(`same ${next}=${past.slot}`))
      return [{ kind: "skip", past, before: NEVER, next, note: `gives "${next}" an old record` }];
    const isAllowed = now.flags.length === 0 || now.flags.includes(`run ${next}`);
    if (!now.accepted || !isAllowed) return why.movedStep(now, past, next);
    notes.push({ kind: "note", note: `takes "${next}" for a new step, which will run` });
  }
  return [...notes, ...skip(removed, before)];
}

/**
 * Parks the call if it is unclear which of several equal calls was removed. They differ only in
 * their numbers, so one that is requested after its record's place may own a later record.
 */
function parkIfUnsure(now: ReplayState): RuleResult {
  for (const task of now.accepted ? now.requests.values() : []) {
    const past = task.call && now.history.get(task.slot);
    const left =
      past && task.place > past.place && now.missing.find((it) => sameCall(it.slot, task.slot));
    if (left) return why.undecided(now, task, { skip: [past, left] });
  }
  return undefined;
}

/**
 * Pairs an added call or send with a record, if each is the only one that fits the other, and the
 * method's text has not gained or lost such a call.
 */
function acceptPair(now: ReplayState): RuleResult {
  const added = mayInfer(now) ? now.added.filter((task) => !now.hasFlag("run", task)) : [];
  for (const task of added) {
    const [past, other] = matchesOf(now, task);
    if (!past || other || now.outline.hasOtherCount(past, task)) continue;
    if (added.every((one) => one === task || !matches(one, past))) return paired(now, task, past);
  }
  return undefined;
}

/**
 * Runs an added task, unless it may own a record, also one that another call has got. An
 * acceptance that names decisions runs only named tasks, because a name may be misspelt.
 */
function acceptAdded(now: ReplayState, task: Requested): RuleResult {
  // Without a seed, the key of an open call takes no other argument, so it cannot be paired.
  const start = `start of ${task.callee?.method} on ${task.callee?.target}`;
  const mayRun = now.accepted || now.hasFlag("run", task);
  if (!mayRun || now.missing.some((past) => titleOf(past) === start)) return undefined;
  const steps = now.missing.filter(({ record }) => record.role === "step" && task.role === "step");
  // A wait that was asked for beside the task may be in another branch, and so separates nothing.
  const same = matchesOf(now, task, []);
  const early = [...now.requests.values()].filter((one) => mayBelongTo(now, one, task));
  if (same.length + early.length + now.flags.length > 0 && !now.hasFlag("run", task))
    return why.undecided(now, task, { same: [...same, ...steps], run: [...early, task] });
  if (!isWait(task) || now.late.size > 0) return insert(now, task);
  // The attempts after a wait are not accepted, so they must find nothing missing.
  return [{ kind: "note", note: why.runNote(now, task) }, ...skip(now.missing, NEVER)];
}

/** Whether the record that `one` has got may be that of the added `task`. */
function mayBelongTo(now: ReplayState, one: Requested, task: Requested): boolean {
  const past = one.call && now.isBehind ? now.history.get(one.slot) : undefined;
  if (past && one.slot !== one.own && one.wait === now.wait && matches(task, past)) return true;
  return sameCall(one.slot, task.slot) && one.place < (past?.place ?? 0);
}

/** Whether an acceptance covers choices that it does not name. One with a typo covers none. */
function mayInfer({ accepted, flags, matched }: ReplayState): boolean {
  return accepted && matched.length === flags.length;
}

function parkAt(now: ReplayState, task: Requested): RuleResult {
  const [twin] = now.isBehind ? [] : similarWrites(now, task);
  const step = twin ? undefined : replacedBy(now, task);
  return step ? why.movedStep(now, step, task) : why.addedTask(now, task, twin);
}

/** The records that a call or send could stand for. No recorded wait lies between them. */
function matchesOf(now: ReplayState, task: Task, asked = now.waits): readonly PastTask[] {
  if (task.parent !== undefined || !now.isBehind) return similarWrites(now, task);
  // The records of older runners do not tell a step from a wait.
  const waits = now.missing
    .filter(({ slot, record }) => record.role !== "step" && !slot.startsWith(RESERVED_PREFIX))
    .map(({ number }) => number);
  const next = Math.min(...[...asked, ...waits].filter((number) => number > now.wait));
  return now.missing.filter((it) => it.number >= now.wait && it.number < next && matches(task, it));
}

/** The unreached calls or sends of other code to the method and object of this new one. */
function similarWrites({ history }: ReplayState, task: Task): readonly PastTask[] {
  if (task.role !== undefined || history.isBegun(task.slot)) return [];
  return history.guardedWrites().filter((past) => matches(task, past));
}

/** A skipped or finished step whose effect this new call or send may repeat. */
function replacedBy({ history, outline }: ReplayState, task: Task): PastTask | undefined {
  if (task.role !== undefined || history.isBegun(task.slot)) return undefined;
  const isLeft = (past: PastTask): boolean =>
    matches(task, past) && outline.mayHaveLeftStep(past, task);
  const step = task.parent ? undefined : history.closedWrites().find(isLeft)?.record.within;
  if (step !== undefined) return history.get(step);
  return [...history.skipped.values()].find((past) => outline.mayReplace(past, task));
}

/**
 * Whether only a wait is new, and the method is past the place of every missing step. The last
 * attempt was then cut off just before that wait.
 */
function isBeforeWait({ heldResult, held, missing, place }: ReplayState): boolean {
  const isPassed = ({ state, record, number }: PastTask): boolean =>
    state === "finished" && record.role === "step" && number < place;
  return heldResult === undefined && [...held].every(isWait) && missing.every(isPassed);
}

/** Whether the text of the method shows that all missing tasks are steps without a successor. */
function onlyRemoved({ isBehind, heldResult, missing, added, outline }: ReplayState): boolean {
  const isRemoved = (past: PastTask): boolean => outline.isOnlyRemoved(past, added);
  return isBehind && heldResult === undefined && missing.every(isRemoved);
}

function isUnchanged({ isBehind, missing, history }: ReplayState): boolean {
  return isBehind && missing.every((past) => history.isOfThisCode(past));
}

/** Unchanged code leaves a sleep out when its time has passed: `if (at > Date.now())`. */
function onlySleepsLeft(now: ReplayState): boolean {
  return isUnchanged(now) && now.missing.every(({ record }) => record.role === "sleep");
}

function skip(all: readonly PastTask[], before: number): readonly Decision[] {
  return all.map((past) => ({ kind: "skip", past, before, note: `skips ${why.pastNameOf(past)}` }));
}

function paired(now: ReplayState, task: Requested, past: PastTask): RuleResult {
  const note = `gives ${why.locate(now, task)} the result of recorded ${now.history.nameOf(past)}`;
  return [{ kind: "paired", task, past, note }];
}

function insert(now: ReplayState, task: Requested): RuleResult {
  return [{ kind: "insert", task, note: why.runNote(now, task) }];
}
