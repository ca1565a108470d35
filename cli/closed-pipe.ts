// A reader such as `head` may close standard output before a command has ended.

/** The exit code that a shell reports for a program that SIGPIPE has ended. */
export const CLOSED_PIPE_CODE = 141;

/**
 * Sets the action for a closed stdout pipe, replacing an earlier one. Other write errors are
 * thrown.
 */
export function onClosedPipe(action: () => void): void {
  process.stdout.removeAllListeners("error").on("error", (cause: NodeJS.ErrnoException) => {
    if (cause.code !== "EPIPE") throw cause;
    action();
  });
}
