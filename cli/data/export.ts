// `oaas export`. The objects of `oaas dev` pass through a temporary backup, which is one instant.
import { createWriteStream, existsSync, lstatSync } from "node:fs";
import { rename } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { pipeline } from "node:stream/promises";

import {
  errorMessage,
  JSON_DEPTH_MAX,
  printable,
  printableLines,
  tooDeepAt,
} from "#api/base/index.ts";
import type { BackupManifest } from "#workloads/core/grid/backup/index.ts";
import { byHistory, MANIFEST_NAME, parseManifest } from "#workloads/core/grid/backup/index.ts";
import { exportLines, type StoredPartition } from "#workloads/odgm/backup/job/export-lines.ts";
import { FolderStore } from "#workloads/odgm/backup/job/folder-store.ts";
import { readFolders } from "#workloads/odgm/backup/job/folders.ts";
import { checkFile } from "#workloads/odgm/backup/job/partition-file.ts";
import { runBackup } from "#workloads/odgm/backup/job/run-backup.ts";
import { silentLogger } from "#workloads/platform/index.ts";

import { command } from "../command.ts";
import { Problem } from "../problem.ts";
import { withDevClasses } from "./dev-classes.ts";
import { objectsWithPendingCalls } from "./pending-calls.ts";
import { objectsText, Progress } from "./progress.ts";
import { withTemporary } from "./temporary.ts";

/** The most objects that the warning about pending calls names. */
const NAMED_MAX = 20;

/** The flags of the command. */
export interface ExportOptions {
  readonly backup?: string;
  readonly output?: string;
}

/** Exports these classes, or all if none is named. Throws Problem. */
export async function runExport(
  project: string,
  classes: readonly string[],
  { backup, output }: ExportOptions,
): Promise<void> {
  try {
    if (output !== undefined && !existsSync(dirname(output))) {
      throw new Problem(`--output: there is no folder ${dirname(output)}`, "create it first");
    }
    if (backup === undefined) await exportDev(project, classes, output);
    else await exportBackup(new FolderStore(resolve(backup)), classes, output);
  } catch (cause: unknown) {
    if (cause instanceof Problem) throw cause;
    throw new Problem(printable(errorMessage(cause)), "the export is not complete", { cause });
  }
}

async function exportDev(project: string, names: readonly string[], output?: string) {
  const inCluster = `set spec.jsonLines of an OdgmBackup, or use "${command("export --backup")}"`;
  await withDevClasses(project, inCluster, async (classes, temporary) => {
    if (classes.length === 0) throw new Problem("oaas dev has no class", "see its output");
    const store = new FolderStore(temporary);
    await runBackup({
      store,
      collections: chosen(classes, names),
      consistency: "Required",
      keep: 1,
      owner: undefined,
      version: "dev",
      nowMs: () => Date.now(),
      log: silentLogger,
    });
    await exportBackup(store, [], output);
  });
}

async function exportBackup(store: FolderStore, names: readonly string[], output?: string) {
  const { id, collections, startedAt } = await findBackup(store);
  const partitions = chosen(collections, names).flatMap((collection) =>
    collection.files.map((file): StoredPartition => ({ id, collection, file })),
  );
  const total = partitions.reduce((sum, { file }) => sum + file.objects, 0);
  const progress = new Progress();
  let objects = 0;
  async function* lines(): AsyncGenerator<Uint8Array> {
    for (const { file } of partitions) {
      progress.show(`verifying ${printable(file.path)}`);
      await checkFile(store, `${id}/${file.path}`, file);
    }
    for (const partition of partitions) {
      yield* exportLines(store, partition, (count) => {
        objects += count;
        progress.show(`exporting object ${objects} of ${total}`);
      });
    }
  }
  const deepLines: number[] = [];
  await writeOutput(checked(lines(), deepLines), output).finally(() => progress.clear());
  if (deepLines.length > 0) {
    const problem = `an import refuses values with over ${JSON_DEPTH_MAX} levels`;
    const places = deepLines.slice(0, NAMED_MAX).join(", ");
    process.stderr.write(`warning: ${problem}, so edit or remove these lines: ${places}\n`);
  }
  process.stderr.write(`exported ${objectsText(objects)}, as of ${printable(startedAt)}\n`);
  const pending = partitions.reduce((sum, { file }) => sum + (file.pendingCalls ?? 0), 0);
  if (pending === 0) return;
  const owners = await objectsWithPendingCalls(store, partitions, NAMED_MAX + 1);
  const named = owners.map((name, at) => `  ${at < NAMED_MAX ? printable(name) : "and more"}\n`);
  const warning = `warning: pending calls are left out (${pending}), so work may be half done in:`;
  process.stderr.write(`${warning}\n${named.join("")}`);
}

/** Passes chunks of whole lines on as text, and notes the numbers of those that nest too deeply. */
async function* checked(chunks: AsyncIterable<Uint8Array>, deep: number[]): AsyncGenerator<string> {
  let number = 0;
  for await (const chunk of chunks) {
    const text = new TextDecoder().decode(chunk);
    for (const line of text.split("\n").slice(0, -1)) {
      number += 1;
      if (tooDeepAt(line) !== undefined) deep.push(number);
    }
    yield text;
  }
}

async function writeOutput(lines: AsyncIterable<string>, output = "-"): Promise<void> {
  if (output === "-" && process.stdout.isTTY) {
    for await (const text of lines) process.stdout.write(printableLines(text));
  } else if (output === "-") await pipeline(lines, process.stdout, { end: false });
  else if (lstatSync(output, { throwIfNoEntry: false })?.isFile() === false) {
    // A rename would replace the link, pipe or device.
    await pipeline(lines, createWriteStream(output));
  } else {
    await withTemporary(dirname(output), async (folder) => {
      const unfinished = join(folder, "lines");
      await pipeline(lines, createWriteStream(unfinished, { mode: 0o600, flush: true }));
      await rename(unfinished, output);
    });
  }
}

/** Returns the manifest, with the path of its folder in the store as its id. */
async function findBackup(store: FolderStore): Promise<BackupManifest> {
  const advice = `name the folder of one backup, which has a ${MANIFEST_NAME}`;
  const { backups, unreadable } = await readFolders(store);
  if (byHistory(backups).size > 1) {
    throw new Problem(`${store.place} has backups of several histories`, advice);
  }
  const ids = [...backups, ...unreadable].map((one) => one.id);
  const id = ids.toSorted().at(-1) ?? ".";
  const text = await store.readText(`${id}/${MANIFEST_NAME}`);
  if (text === undefined) throw new Problem(`there is no backup in ${store.place}`, advice);
  const parsed = parseManifest(text);
  if (parsed.kind === "ok") return { ...parsed.manifest, id };
  const path = join(store.place, id, MANIFEST_NAME);
  throw new Problem(`${path} cannot be used: ${parsed.problem}`, "name another backup");
}

/** A class may be named without its package, or by its collection. */
function chosen<T extends { readonly name: string; readonly collection: string }>(
  all: readonly T[],
  names: readonly string[],
): readonly T[] {
  const isNamed = (one: T, name: string): boolean =>
    one.name === name || `.${one.collection}`.toLowerCase().endsWith(`.${name}`.toLowerCase());
  const unknown = names.find((name) => !all.some((one) => isNamed(one, name)));
  if (unknown !== undefined) {
    const known = printable(all.map(({ collection }) => collection).join(", "));
    throw new Problem(`there is no class ${unknown}`, `the classes are ${known}`);
  }
  return all.filter((one) => names.length === 0 || names.some((name) => isNamed(one, name)));
}
