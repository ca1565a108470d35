// Mutual exclusion for asynchronous jobs.

/** Runs jobs one at a time, in the order of submission. A failed job does not stop the next. */
export class SerialQueue {
  /** Resolves when the last submitted job has ended; never rejects. */
  #tail: Promise<unknown> = Promise.resolve();
  #size = 0;

  /** True if no job is running or waiting. */
  get isIdle(): boolean {
    return this.#size === 0;
  }

  /** Resolves or rejects as `job` does. The job never starts before this call has returned. */
  run<T>(job: () => Promise<T>): Promise<T> {
    const result = this.#tail.then(job);
    const leave = (): void => void (this.#size -= 1);
    this.#size += 1;
    this.#tail = result.then(leave, leave);
    return result;
  }

  /** Resolves when all jobs that were submitted so far have ended, also if they failed. */
  async drained(): Promise<void> {
    await this.#tail;
  }
}

/** One {@link SerialQueue} per key. Jobs of different keys run concurrently. */
export class KeyedSerialQueue {
  readonly #queues = new Map<string, SerialQueue>();

  /** Resolves or rejects as `job` does. A key takes no memory once its last job has ended. */
  async run<T>(key: string, job: () => Promise<T>): Promise<T> {
    const queue = this.#queues.get(key) ?? new SerialQueue();
    this.#queues.set(key, queue);
    try {
      return await queue.run(job);
    } finally {
      if (queue.isIdle) this.#queues.delete(key);
    }
  }
}
