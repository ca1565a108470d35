/**
 * Delays the writes of one partition, so that a backup can pin it at the same instant as others.
 * To the partition's callers, a hold looks like a slow disk. See docs/design/objects.md.
 */
export interface WriteHold {
  /** True from {@link begin} to {@link end}. */
  readonly isOn: boolean;
  /** Queues new writes, and lets those finish that are under way. The caller bounds the time. */
  begin(): void;
  /** Passes the queued writes on, in their order. */
  end(): void;
  /**
   * Names the committed state, which has not changed between two equal marks. Undefined while
   * writes are under way, or if this replica does not decide them.
   */
  mark(): string | undefined;
  /** Resolves with true if no other replica had taken over the partition when it was called. */
  confirm(): Promise<boolean>;
}
