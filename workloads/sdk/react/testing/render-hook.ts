// Runs a hook in React's real renderer, under StrictMode. The component renders nothing, so it
// needs no DOM beyond the few members that React reads from its container and from `window`.
import { setImmediate } from "node:timers/promises";

import { createElement, StrictMode } from "react";
import { flushSync } from "react-dom";
import { createRoot } from "react-dom/client";

import { waitUntil } from "#test/support/wait.ts";

/** A mounted component that calls one hook. */
export interface RenderedHook<Props, Result> {
  /** The results of all renders, oldest first. */
  readonly results: readonly Result[];
  /** The result of the newest render. */
  readonly current: Result;
  /** Renders again, and runs the effects. */
  rerender(props: Props): void;
  /** Waits until the newest result passes the check, and returns it. */
  until(check: (result: Result) => boolean): Promise<Result>;
  /** Unmounts at once, and resolves when React has no work left. Call it exactly once. */
  unmount(): Promise<void>;
}

/** The number of mounted hooks. The global `window` exists while it is above 0. */
let mounted = 0;

/** Mounts a component that calls `hook`. */
export function renderHook<Props, Result>(
  hook: (props: Props) => Result,
  first: Props,
): RenderedHook<Props, Result> {
  if (mounted++ === 0) {
    Object.assign(globalThis, { window: { document: {}, HTMLIFrameElement: class {} } });
  }
  const results: Result[] = [];
  const Probe = ({ props }: { readonly props: Props }): null => {
    results.push(hook(props));
    return null;
  };
  const container = Object.assign(new EventTarget(), {
    nodeType: 1,
    tagName: "div",
    namespaceURI: "http://www.w3.org/1999/xhtml",
    ownerDocument: null,
  });
  const root = createRoot(container);
  const rerender = (props: Props): void =>
    flushSync(() => root.render(createElement(StrictMode, {}, createElement(Probe, { props }))));
  const current = (): Result => results.at(-1) as Result;
  rerender(first);
  return {
    results,
    get current() {
      return current();
    },
    rerender,
    until: async (check) => {
      await waitUntil(() => check(current()), { what: String(check), deadlineMs: 60_000 });
      return current();
    },
    unmount: async () => {
      root.unmount();
      // React's scheduler reads `window` in tasks that it has already queued.
      for (let turn = 0; turn < 10; turn += 1) await setImmediate();
      if (--mounted === 0) Reflect.deleteProperty(globalThis, "window");
    },
  };
}
