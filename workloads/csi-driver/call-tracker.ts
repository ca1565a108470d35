// The CSI calls that a driver is working on. A call goes on when its caller has hung up, so closing
// the server does not end it.

type Handler = (request: never, context: never) => Promise<unknown>;

/** Tracks the calls of handlers, so that a shutdown can wait until all have ended. */
export class CallTracker {
  readonly #running = new Set<Promise<unknown>>();

  /** Wraps the handlers so that their calls are counted. */
  track<H extends Readonly<Record<string, Handler | undefined>>>(handlers: H): H {
    const tracked: Record<string, Handler> = {};
    for (const [name, handler] of Object.entries(handlers)) {
      if (handler === undefined) continue;
      tracked[name] = (request, context) => {
        const call: Promise<unknown> = handler(request, context).finally(() =>
          this.#running.delete(call),
        );
        this.#running.add(call);
        return call;
      };
    }
    return { ...handlers, ...tracked };
  }

  /** Resolves when the calls that run now have ended. */
  async ended(): Promise<void> {
    await Promise.allSettled(this.#running);
  }
}
