// Pods may have IPv4, IPv6 or both, so a server that listens on all addresses must answer on
// either.
import { connect } from "node:net";
import { join } from "node:path";

import { afterAll, describe, expect, it } from "@jest/globals";

import { serveHealth } from "#controllers/runtime/lifecycle/health.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";
import { serveFunctions } from "#workloads/sdk/index.ts";

import { startOst, stopOst } from "../ost/ost-process.ts";
import { makeFolder, startProgram, type Program } from "./support/process.ts";

const ends: (() => Promise<unknown>)[] = [];

afterAll(async () => {
  for (const end of ends.toReversed()) await end();
});

function answers(host: string, port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(port, host);
    const end = (isThere: boolean) => (): void => {
      socket.destroy();
      resolve(isThere);
    };
    socket.once("connect", end(true)).once("error", end(false));
  });
}

async function program(name: string, args: readonly string[], said: string): Promise<Program> {
  const started = await startProgram(name, args, said, { LOG_FORMAT: "json" });
  ends.push(() => started.stop());
  return started;
}

async function ports(): Promise<Readonly<Record<string, number>>> {
  const folder = await makeFolder();
  ends.push(() => folder.remove());
  const all = ["--listen", ":0", "--health-listen", ":0"];
  const data = join(folder.path, "odgm");
  const odgm = await program("odgm", [...all, "--format", "--data", data], "serving");
  const to = ["--odgm", `127.0.0.1:${Number(odgm.fields["grpc"])}`, "--log-format", "json"];
  const gateway = await program("gateway", [...all, ...to], "gateway serves");
  const functions = await serveFunctions({}, { port: 0, log: silentLogger });
  ends.push(() => functions.close(0));
  const operator = await serveHealth({
    port: 0,
    logger: silentLogger,
    illness: () => undefined,
    problems: () => [],
    metrics: () => Promise.resolve({ contentType: "text/plain", text: "" }),
  });
  ends.push(() => operator.close());
  const ost = await startOst({ dataDir: join(folder.path, "ost"), args: ["--listen", ":0"] });
  ends.push(() => stopOst(ost));
  return {
    odgm: Number(odgm.fields["grpc"]),
    "health of odgm": Number(odgm.fields["health"]),
    gateway: Number(gateway.fields["port"]),
    ost: ost.port,
    functions: functions.port,
    "health of operators": operator.port,
  };
}

describe("without a host", () => {
  it("every program listens on IPv4 and IPv6", async () => {
    const found = Object.entries(await ports());
    const seen = await Promise.all(
      found.map(async ([name, port]) => [
        name,
        await answers("127.0.0.1", port),
        await answers("::1", port),
      ]),
    );
    expect(seen).toEqual(found.map(([name]) => [name, true, true]));
  });
});
