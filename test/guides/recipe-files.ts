// The classes of docs/guides/recipes.md, with the files that they import.
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";

import { filesOf, readBlocks } from "#hack/operator/guide.ts";

const ROOT = join(import.meta.dirname, "..", "..");

/** The files that the recipes import. */
const OTHERS = {
  "stock.ts": `import { method, OaaSObject } from "oaas";
    export default class Stock extends OaaSObject {
      left = 5;
      @method() take() { this.left -= 1; }
      @method() putBack() { this.left += 1; }
    }`,
  "wallet.ts": `import { method, OaaSError, OaaSObject } from "oaas";
    export default class Wallet extends OaaSObject {
      cents = 100;
      @method() debit(cents: number) {
        if (cents > this.cents) throw new OaaSError("too little money");
        this.cents -= cents;
      }
    }`,
  "payments.ts": `import { OaaSError } from "oaas";
    export const provider = { state: "up", keys: new Set<string>() };
    export async function charge(_customer: string, _cents: number, key: string) {
      if (provider.state === "declining") throw new OaaSError("declined");
      provider.keys.add(key);
      if (provider.state === "losing answers") throw new Error("timeout");
    }`,
};

/** Writes them all into a folder. */
export async function writeRecipes(folder: string): Promise<void> {
  const page = await readFile(join(ROOT, "docs/guides/recipes.md"), "utf8");
  for (const [name, text] of [...filesOf(readBlocks(page)), ...Object.entries(OTHERS)]) {
    await writeFile(join(folder, name), text);
  }
}
