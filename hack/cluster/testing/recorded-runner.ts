// A command runner for tests. It returns results from a table and records the commands.
import type { CommandOptions, CommandResult, CommandRunner } from "../run.ts";
import type { StateFiles } from "../files.ts";

/** The response to commands with a given prefix. The first match is used. */
export interface RecordedAnswer {
  /** The command line that this answer matches, or a prefix of it, with single spaces. */
  readonly when: string;
  readonly stdout?: string;
  readonly stderr?: string;
  readonly code?: number;
}

/** A command runner that records the commands that it was given. */
export interface RecordedRunner extends CommandRunner {
  /** Command lines in order, words joined by spaces, newlines as `;`, cut after 160 characters. */
  readonly lines: string[];
  /** The options of each recorded command, in the order of `lines`. */
  readonly options: CommandOptions[];
}

/** Returns a runner that replies from `answers`. Other commands succeed without output. */
export function recordedRunner(answers: readonly RecordedAnswer[]): RecordedRunner {
  const lines: string[] = [];
  const seen: CommandOptions[] = [];
  return {
    lines,
    options: seen,
    run(argv, options = {}): Promise<CommandResult> {
      const line = argv.join(" ");
      lines.push(line.replaceAll("\n", ";").slice(0, 160));
      seen.push(options);
      const answer = answers.find(({ when }) => line.startsWith(when));
      return Promise.resolve({
        code: answer?.code ?? 0,
        stdout: answer?.stdout ?? "",
        stderr: answer?.stderr ?? "",
      });
    },
  };
}

/** Returns state files that record changes in memory instead of writing to disk. */
export function recordedFiles(): StateFiles & { readonly lines: string[] } {
  const lines: string[] = [];
  return {
    lines,
    makeFolder: (path) => void lines.push(`folder ${path}`),
    write: (path, text) => void lines.push(`write ${path}: ${text}`),
    remove: (path) => void lines.push(`remove ${path}`),
  };
}
