// Shifts `Date`, so that methods in a TestWorld see the time that the test has let pass. It is
// replaced only while such code runs; code outside of it, such as the test or another world, sees
// no shift.
import { AsyncLocalStorage } from "node:async_hooks";

const shift = new AsyncLocalStorage<() => number>();
let replaced: { readonly real: DateConstructor; readonly shifted: DateConstructor } | undefined;
let running = 0;

/** Runs a function in which Date.now() and new Date() are `shiftMs()` ahead. */
export async function withShiftedDate<T>(shiftMs: () => number, run: () => Promise<T>): Promise<T> {
  if (running === 0) {
    replaced = { real: Date, shifted: shiftedDate(Date) };
    globalThis.Date = replaced.shifted;
  }
  running += 1;
  try {
    return await shift.run(shiftMs, run);
  } finally {
    running -= 1;
    // A test's fake timers may have replaced Date meanwhile.
    if (running === 0 && Date === replaced?.shifted) globalThis.Date = replaced.real;
  }
}

/** Runs a synchronous function with a `Date` that is `shiftMs` ahead. */
export function runShifted<T>(shiftMs: number, run: () => T): T {
  const real = Date;
  globalThis.Date = shiftedDate(real);
  try {
    return shift.run(() => shiftMs, run);
  } finally {
    globalThis.Date = real;
  }
}

/** The time without the shift of the calling method. */
export function unshiftedNowMs(): number {
  return shift.exit(() => Date.now());
}

function shiftedDate(real: DateConstructor): DateConstructor {
  const now = (): number => real.now() + (shift.getStore()?.() ?? 0);
  return new Proxy(real, {
    apply: () => new real(now()).toString(),
    construct: (target, args, newTarget): object =>
      Reflect.construct(target, args.length === 0 ? [now()] : args, newTarget) as object,
    get: (target, name): unknown => (name === "now" ? now : Reflect.get(target, name)),
  });
}
