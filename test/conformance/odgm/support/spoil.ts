// Corrupts the log of a stopped member.
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/** Corrupts every occurrence of this text in the log of a stopped member. */
export function spoil(dataDir: string, text: string): number {
  let count = 0;
  for (const name of readdirSync(join(dataDir, "log"))) {
    const path = join(dataDir, "log", name);
    const content = readFileSync(path);
    for (let at = content.indexOf(text); at !== -1; at = content.indexOf(text, at + 1)) {
      content[at] = (content[at] ?? 0) ^ 1;
      count += 1;
    }
    writeFileSync(path, content);
  }
  return count;
}
