// The bearer token that the user has chosen for a command.
import { readFile } from "node:fs/promises";

import { errorMessage } from "#api/base/index.ts";

import { devTokenOf } from "../dev/dev-token.ts";
import { Problem } from "../problem.ts";

/** The variable that holds a token or an API key. */
export const TOKEN_ENV = "OAAS_TOKEN";

/** Options that choose the caller. */
export interface CredentialOptions {
  readonly tokenFile?: string;
  readonly serviceAccount?: string;
  readonly as?: string;
  readonly claim?: readonly string[];
}

/** The token of the options, else of the environment; undefined if none. Throws Problem. */
export async function chosenToken(options: CredentialOptions): Promise<string | undefined> {
  const { tokenFile, serviceAccount, as, claim = [] } = options;
  if (as !== undefined) return devTokenOf(as, claim);
  if (claim.length > 0) throw new Problem("--claim needs a caller", "add --as ISSUER:SUBJECT");
  if (serviceAccount !== undefined) return undefined;
  if (tokenFile === undefined) {
    const text = process.env[TOKEN_ENV] ?? "";
    return text === "" ? undefined : tokenIn(text, TOKEN_ENV);
  }
  const text = await readFile(tokenFile, "utf8").catch((cause: unknown) => {
    const advice = "name a file that holds a token or an API key";
    throw new Problem(`--token-file: ${errorMessage(cause)}`, advice, { cause });
  });
  return tokenIn(text, tokenFile);
}

function tokenIn(text: string, source: string): string {
  const token = text.trim();
  if (/^[!-~]+$/.test(token)) return token;
  const advice = 'it must hold one token or API key, without "Bearer"';
  throw new Problem(`${source} does not hold a token`, advice);
}
