// Every image starts once before it is pushed: its program must answer --help from the files of the
// image alone, and its native packages must load. An image that started is not started again.
import { existsSync } from "node:fs";
import { glob, mkdir, rm, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";

import { tail, type CommandRunner } from "#hack/cluster/run.ts";

import type { ArchivedImage } from "../archive.ts";
import type { StoredLayer } from "../base-layer.ts";
import { ENTRYPOINT } from "../dockerfile.ts";
import type { ReadImage } from "../image.ts";
import { ImageError } from "../model.ts";
import { REQUIRED_NATIVE_PACKAGES } from "../native-packages.ts";
import type { Starter } from "./foreign-system.ts";

/** The timeout of a start, long enough for an emulated program on a busy machine. */
const START_DEADLINE_MS = 180_000;

/** A script that loads the packages named by its arguments, in the way that the program does. */
const LOADER = "for (const name of process.argv.slice(2)) await import(name);\n";

/** Starts images of one platform in a folder; `close` removes it. */
export class StartCheck {
  readonly #options: {
    readonly folder: string;
    readonly name: string;
    readonly base: StoredLayer;
    readonly starter: Starter;
    readonly runner: CommandRunner;
  };
  #root: string | undefined;

  constructor(options: {
    /** The folder of the marker files that record which images have started. */
    readonly folder: string;
    /** A name that is unique among the checks that share the folder. */
    readonly name: string;
    readonly base: StoredLayer;
    readonly starter: Starter;
    readonly runner: CommandRunner;
  }) {
    this.#options = options;
  }

  /** Throws IMAGE_START with the program's last output if the image does not start. */
  async check(image: ArchivedImage, read: ReadImage): Promise<void> {
    const { folder, starter } = this.#options;
    const mark = join(folder, image.config.digest.replace(":", "-"));
    if (existsSync(mark)) return;
    const root = await this.#unpack(image);
    const words = read.declaration.entrypoint.map((word) => {
      return ENTRYPOINT.some((path) => path === word) ? join(root, word) : word;
    });
    const help = await this.#run(image.name, starter.command(root, [...words, "--help"]));
    if (help.trim() === "") {
      throw new ImageError("IMAGE_START", `${image.name}: --help printed nothing`);
    }
    const nativePackages = read.program.nativePackages.filter((name) =>
      REQUIRED_NATIVE_PACKAGES.includes(name),
    );
    if (nativePackages.length > 0) {
      const loader = join(dirname(join(root, ENTRYPOINT[1])), "start-check.mjs");
      await writeFile(loader, LOADER);
      const words = [join(root, ENTRYPOINT[0]), loader, ...nativePackages];
      await this.#run(image.name, starter.command(root, words));
    }
    for await (const program of glob("app/node_modules/**/bin/*", { cwd: root })) {
      await this.#run(image.name, starter.direct(root, [join(root, program), "--version"]));
    }
    await writeFile(mark, "");
  }

  /** Removes the files of the images. */
  async close(): Promise<void> {
    if (this.#root !== undefined) await rm(this.#root, { recursive: true, force: true });
  }

  async #unpack(image: ArchivedImage): Promise<string> {
    const { folder, name, base, runner } = this.#options;
    if (this.#root === undefined) {
      this.#root = join(folder, `root-${name}`);
      // A check that was killed may have left its files behind.
      await rm(this.#root, { recursive: true, force: true });
      await mkdir(this.#root, { recursive: true });
      await this.#tar(["-xf", base.path]);
    }
    await rm(join(this.#root, "app"), { recursive: true, force: true });
    const result = await runner.run(["tar", "-x", "-C", this.#root], { input: image.app });
    if (result.code !== 0) throw new ImageError("IMAGE_START", tail(result.stderr));
    return this.#root;
  }

  async #tar(args: readonly string[]): Promise<void> {
    const result = await this.#options.runner.run(["tar", "-C", this.#root ?? "", ...args]);
    if (result.code !== 0) throw new ImageError("IMAGE_START", tail(result.stderr));
  }

  async #run(name: string, command: readonly string[]): Promise<string> {
    const result = await this.#options.runner.run(command, {
      env: { NODE_ENV: "production", NODE_OPTIONS: "" },
      timeoutMs: START_DEADLINE_MS,
    });
    if (result.code === 0) return result.stdout;
    const said = tail(result.stderr || result.stdout, 10);
    throw new ImageError(
      "IMAGE_START",
      `${name} does not start (exit code ${result.code}):\n${said}`,
    );
  }
}
