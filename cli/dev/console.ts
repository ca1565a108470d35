// The console that `oaas dev` serves for its folder.
import { writeFile } from "node:fs/promises";

import { OPACKAGE } from "#api/oaas/v1alpha1/index.ts";

import type { ProgramOf } from "../command.ts";
import { loadApplication } from "../console/application.ts";
import { ResourceFeed } from "../console/feed.ts";
import { CONSOLE_KINDS } from "../console/kinds.ts";
import { startConsole, type Backend, type ConsoleServer } from "../console/server.ts";
import type { Project } from "../project.ts";
import { renderPackage, type FolderState } from "./package-view.ts";
import { consoleFile } from "./state.ts";

/** The console's port and the sources of the state that it shows. */
export interface DevConsoleOptions {
  readonly port: number;
  readonly gatewayPort: number;
  readonly programOf: ProgramOf;
  /** Calls the listener with the current state, and again after each change. */
  readonly observe: (listener: (state: FolderState) => void) => void;
}

/** Starts the console and records its address for `oaas console`. */
export async function startDevConsole(
  { folder, packageName }: Project,
  { port, gatewayPort, programOf, observe }: DevConsoleOptions,
): Promise<ConsoleServer> {
  const feed = new ResourceFeed();
  for (const { kind } of CONSOLE_KINDS) {
    const message = `${kind} exists only in a cluster`;
    feed.publish({ type: "unavailable", kind, reason: "NotInstalled", message });
  }
  let last: { readonly isReady: boolean; readonly since: string } | undefined;
  observe((state) => {
    const isReady = state.problems.length === 0;
    if (last?.isReady !== isReady) last = { isReady, since: new Date().toISOString() };
    const items = [renderPackage(packageName, state, last.since)];
    feed.publish({ type: "list", kind: OPACKAGE.kind, items });
  });
  const backend: Backend = {
    info: { mode: "dev", name: packageName },
    streamResources: (response) => feed.stream(response),
    gateway: { url: `http://127.0.0.1:${gatewayPort}`, token: () => Promise.resolve(undefined) },
  };
  const server = await startConsole(backend, port, () => loadApplication(programOf));
  await writeFile(consoleFile(folder), server.url, { mode: 0o600 }).catch((cause: unknown) => {
    server.close();
    throw cause;
  });
  return server;
}
