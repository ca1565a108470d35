// `oaas console` beside a running `oaas dev`. It relays the resources of that process's console,
// and calls the gateway as the caller that the options choose.
import { readFile } from "node:fs/promises";
import { pipeline } from "node:stream/promises";

import { sendRequest } from "#api/node/index.ts";

import { chosenToken, type CredentialOptions } from "../calls/credential.ts";
import { consoleFile } from "../dev/state.ts";
import type { Project } from "../project.ts";
import { CONSOLE_PATHS, TOKEN_HEADER } from "./protocol.ts";
import { explanationOf, Refusal } from "./refusal.ts";
import type { Backend } from "./server.ts";

/** `url` is the gateway of `oaas dev`. */
export function devBackend(project: Project, url: string, options: CredentialOptions): Backend {
  return {
    info: { mode: "dev", name: project.packageName },
    gateway: { url, token: () => chosenToken(options) },
    streamResources: async (response) => {
      const events = await openResources(project.folder).catch((cause: unknown) => {
        const message = `the console of oaas dev does not answer: ${explanationOf(cause)}`;
        throw new Refusal(502, "DEV_UNREACHABLE", message);
      });
      await pipeline(events, response);
    },
  };
}

/** Reads the address each time, because it changes when `oaas dev` restarts. */
async function openResources(folder: string): Promise<AsyncIterable<Uint8Array>> {
  const { origin, hash } = new URL(await readFile(consoleFile(folder), "utf8"));
  const headers = { [TOKEN_HEADER]: new URLSearchParams(hash.slice(1)).get("token") ?? "" };
  const response = await sendRequest(origin + CONSOLE_PATHS.resources, { headers });
  if (response.statusCode === 200) return response;
  response.destroy();
  throw new Error(`status ${response.statusCode}`);
}
