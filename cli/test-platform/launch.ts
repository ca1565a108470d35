// What the ways to start a platform have in common.

/** A platform has not started. The message has the reason, such as a file and line with a fault. */
export class StartError extends Error {
  /** Always "StartError". */
  override readonly name = "StartError";

  /** @internal */
  constructor(message: string, options?: ErrorOptions) {
    super(message, options);
  }
}

/** The project to serve, and the receiver of the platform's output. */
export interface Launch {
  /** The real, absolute path of the project. */
  readonly folder: string;
  readonly env: Readonly<Record<string, string>>;
  readonly print: (line: string) => void;
}

/** A platform that serves all classes of its project. */
export interface Launched {
  readonly url: string;
  /** Ends the platform and removes its data. Call it once. */
  stop(): Promise<void>;
}

/** The time for a start, generous enough for many classes on a busy machine. */
export const START_MS = 180_000;
/** The time for a stop. It exceeds the bound of the program's own shutdown. */
export const STOP_MS = 15_000;

/** The result of `work`, or undefined if it takes longer than `limitMs`. */
export async function within<T>(limitMs: number, work: Promise<T>): Promise<T | undefined> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<undefined>((resolve) => {
    timer = setTimeout(() => resolve(undefined), limitMs);
  });
  try {
    return await Promise.race([work, late]);
  } finally {
    clearTimeout(timer);
  }
}
