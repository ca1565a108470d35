// `oaas import` and `oaas dev --seed`.
import { randomInt } from "node:crypto";
import { createReadStream, createWriteStream } from "node:fs";
import { access, constants, stat } from "node:fs/promises";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";

import { errorMessage, isRecord, parseJson, printable } from "#api/base/index.ts";
import { LineSplitter } from "#workloads/core/grid/lines/index.ts";
import { RefusedError } from "#workloads/odgm/backup/job/choice.ts";
import type { LineFile } from "#workloads/odgm/backup/job/import-lines.ts";
import { describeOmitted, importLines } from "#workloads/odgm/backup/job/import-lines.ts";

import { Problem } from "../problem.ts";
import { withDevClasses } from "./dev-classes.ts";
import { objectsText, Progress } from "./progress.ts";

/** The lines say nothing about these losses, because older releases refuse unknown members. */
const EXPORT_WARNINGS =
  "warning: an export has no pending calls, so its alarms, sends and workflows do not continue\n" +
  "warning: an export has no erased ids, so they are open again unless you erase them here too\n";

/** Imports files into the project's `oaas dev`, and returns a summary. Throws Problem. */
export async function importFiles(
  project: string,
  paths: readonly string[],
  replace: boolean,
): Promise<string> {
  const inCluster = "create an OdgmRestore with spec.jsonLines";
  return await withDevClasses(project, inCluster, async (collections, temporary) => {
    const files: LineFile[] = [];
    for (const path of paths) files.push(await openFile(path, join(temporary, `${files.length}`)));
    const progress = new Progress();
    const onProgress = (text: string): void => progress.show(text);
    try {
      const restore = randomInt(1, 2 ** 47);
      const imported = await importLines({ files, collections, restore, replace, onProgress });
      progress.clear();
      if (imported.written > 0 && (await hasExport(files))) process.stderr.write(EXPORT_WARNINGS);
      const parts = [`imported ${objectsText(imported.written)}`, describeOmitted(imported)];
      return parts.filter(Boolean).join("; ");
    } catch (cause: unknown) {
      const advice =
        cause instanceof RefusedError
          ? "nothing was imported"
          : "some objects may be imported, each of them whole; run the command again";
      throw new Problem(printable(errorMessage(cause)), advice, { cause });
    } finally {
      progress.clear();
    }
  });
}

/** Every line of an export has the member `nulls`, which a file written by hand does not need. */
async function hasExport(files: readonly LineFile[]): Promise<boolean> {
  for (const file of files) {
    const line = parseJson(await firstLineOf(file));
    if (isRecord(line) && typeof line["nulls"] === "number") return true;
  }
  return false;
}

async function firstLineOf(file: LineFile): Promise<string> {
  const splitter = new LineSplitter();
  for await (const chunk of file.read()) {
    const [line] = splitter.push(chunk);
    if (line !== undefined) return line.text;
  }
  return splitter.end()[0]?.text ?? "";
}

/** A pipe can be read only once, so it is stored as `copy`. */
async function openFile(path: string, copy: string): Promise<LineFile> {
  const name = path === "-" ? "standard input" : path;
  try {
    if (path !== "-" && (await stat(path)).isFile()) {
      await access(path, constants.R_OK);
      return { name, read: () => createReadStream(path) };
    }
    await pipeline(path === "-" ? process.stdin : createReadStream(path), createWriteStream(copy));
    return { name, read: () => createReadStream(copy) };
  } catch (cause: unknown) {
    const problem = `${name} cannot be read: ${errorMessage(cause)}`;
    throw new Problem(problem, "name files of JSON lines; nothing was imported", { cause });
  }
}
