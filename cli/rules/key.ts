// `oaas key create`: a new API key. Only its hash is written anywhere.
import { createHash, randomBytes } from "node:crypto";

import { kubectlYaml } from "#api/convert/kubectl-yaml.ts";
import {
  API_KEY_PREFIX,
  BUILT_IN_ISSUERS,
  principalOf,
} from "#api/workload/oaas/access/principal.ts";

import { command } from "../command.ts";
import { Problem } from "../problem.ts";
import { addEntry, readRules, RULES_FILE } from "./file.ts";
import { KEY_NAME } from "./parse.ts";

const KEY_BYTES = 32;

/** A new key, and instructions for its owner. */
export interface CreatedKey {
  readonly key: string;
  readonly notes: readonly string[];
}

/** Makes a key, and adds its hash to the folder's rules if there are any. Throws Problem. */
export async function createKey(folder: string, name: string): Promise<CreatedKey> {
  if (!KEY_NAME.test(name)) {
    const advice = "use at most 63 lower case letters, digits and -";
    throw new Problem(`"${name}" cannot name a key`, advice);
  }
  const rules = await readRules(folder);
  if (rules?.apiKeys?.some((known) => known.name === name) === true) {
    const advice = "choose another name, or remove that entry first to replace the key";
    throw new Problem(`${RULES_FILE} already has a key ${name}`, advice);
  }
  const key = API_KEY_PREFIX + randomBytes(KEY_BYTES).toString("base64url");
  const entry = { name, sha256: createHash("sha256").update(key).digest("hex") };
  if (rules !== undefined) await addEntry(folder, "apiKeys", entry);
  const { id } = principalOf(BUILT_IN_ISSUERS.key, name);
  return {
    key,
    notes: [
      rules === undefined
        ? `add this to the spec of a package with rules:\n${kubectlYaml({ apiKeys: [entry] })}`
        : `added the key's hash to ${RULES_FILE}; apply it to a cluster: ${command("deploy")}`,
      `admit the key in a rule: caller.id == "${id}"`,
      "the key is not stored and cannot be shown again",
    ],
  };
}
