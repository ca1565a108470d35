// Damage to the log of a member that does not run.
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/** Spoils this text in the log of a stopped member, as often as it is there. */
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
