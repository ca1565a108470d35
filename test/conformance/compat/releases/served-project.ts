// Serves a project that `oaas dev` of a release has written, with today's `oaas dev`.
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { freePort } from "#test/support/free-ports.ts";
import { OaasDev } from "#test/support/oaas-dev.ts";
import type { Release } from "#test/support/releases.ts";

import { clockAfter, unpack } from "./archives.ts";

const OAAS = join(import.meta.dirname, "..", "..", "..", "..", "bin", "oaas.mjs");

/** The one class of a running project. */
export interface ServedProject {
  /** Resolves when the class serves. */
  isLive(): Promise<void>;
  /** Requests a path below the objects of the class. Rejects unless the answer is a success. */
  request(path: string, init?: RequestInit): Promise<Response>;
  invoke(id: string, method: string, headers?: Record<string, string>): Promise<Response>;
  /** Stops the program, and removes the folder. */
  stop(): Promise<void>;
}

/** Starts the project of this release. `laterMs` is the time since its recording. */
export async function serveProject(
  release: Release,
  cls: string,
  laterMs?: number,
): Promise<ServedProject> {
  const home = await mkdtemp(join(tmpdir(), "released-project-"));
  const folder = unpack(release, "project", home);
  const clock = clockAfter(join(folder, ".oaas", "data"), laterMs);
  const script = `#!/bin/sh\nNODE_OPTIONS='${clock}' exec node '${OAAS}' "$@"\n`;
  await mkdir(join(folder, "node_modules", ".bin"), { recursive: true });
  await writeFile(join(folder, "node_modules", ".bin", "oaas"), script, { mode: 0o755 });
  const port = await freePort();
  const dev = new OaasDev(folder, port);
  const stop = async (): Promise<void> => {
    await dev.stop();
    await rm(home, { recursive: true });
  };
  const request = async (path: string, init?: RequestInit): Promise<Response> => {
    const answer = await fetch(`http://127.0.0.1:${port}/api/class/${cls}/objects/${path}`, init);
    if (!answer.ok) throw new Error(`${path}: ${answer.status} ${await answer.text()}`);
    return answer;
  };
  const invoke = (id: string, method: string, headers = {}): Promise<Response> =>
    request(`${encodeURIComponent(id)}/invokes/${method}`, { method: "POST", body: "{}", headers });
  return { request, invoke, stop, isLive: () => dev.prints("is live") };
}
