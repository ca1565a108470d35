// An etcd cluster of three members on loopback, and the load of etcd's own client (go/etcd) on it.
import { spawn, type ChildProcess } from "node:child_process";
import { join } from "node:path";
import { createInterface } from "node:readline";

import { ensureBinaries } from "#hack/cluster/build/binaries.ts";
import { hostRunner } from "#hack/cluster/run-host.ts";
import { check } from "#hack/cluster/run.ts";
import { cpuSeconds } from "#test/bench/operator/proc.ts";
import { makeAuthority, writeLeaf } from "#test/conformance/odgm/support/certificates.ts";
import { scratch } from "#test/conformance/odgm/support/odgm-process.ts";
import { freePorts } from "#test/support/free-ports.ts";
import { buildGoProgram } from "#test/support/go-program.ts";
import { waitUntil } from "#test/support/wait.ts";

const REQUEST_MS = 1_000;

/** The output of one run of the Go client. */
export interface EtcdLoad {
  readonly operations: number;
  readonly seconds: number;
  readonly failed: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
}

interface EtcdMember {
  readonly name: string;
  readonly client: string;
  readonly peer: string;
  readonly dataDir: string;
  process: ChildProcess;
}

/**
 * Three etcd members with default settings: a write is on two disks before it is answered. They use
 * mutual TLS, as our members and those of every cluster do.
 */
export class EtcdSubject {
  readonly #program: string;
  readonly #client: string;
  readonly #tlsDir: string;
  readonly #members: EtcdMember[] = [];
  #initial = "";

  private constructor(program: string, client: string, tlsDir: string) {
    this.#program = program;
    this.#client = client;
    this.#tlsDir = tlsDir;
  }

  static async start(say: (line: string) => void): Promise<EtcdSubject> {
    const program = (await ensureBinaries(hostRunner, say, ["etcd"])).path("etcd");
    const module = join(import.meta.dirname, "go");
    const tool = await buildGoProgram({ name: "bench-etcd", module, main: "./etcd" }, say);
    const tlsDir = scratch();
    const by = await makeAuthority("etcd");
    await writeLeaf(tlsDir, { uri: "etcd:member", by, address: "127.0.0.1" });
    const subject = new EtcdSubject(program, tool, tlsDir);
    const ports = await freePorts(6);
    const places = ["m0", "m1", "m2"].map((name, at) => ({
      name,
      client: `127.0.0.1:${ports[2 * at] ?? 0}`,
      peer: `127.0.0.1:${ports[2 * at + 1] ?? 0}`,
      dataDir: scratch(),
    }));
    subject.#initial = places.map(({ name, peer }) => `${name}=https://${peer}`).join(",");
    for (const place of places) {
      subject.#members.push({ ...place, process: subject.#spawn(place) });
    }
    await subject.leader();
    return subject;
  }

  /** The leader's client address; waits until every member that runs agrees on one. */
  async leader(): Promise<string> {
    return waitUntil(
      async () => {
        const alive = this.#members.filter(isAlive);
        const answers = await Promise.all(alive.map(({ client }) => statusOf(client)));
        const [first] = answers;
        if (first === undefined || first.leader === "0") return undefined;
        if (answers.some(({ leader }) => leader !== first.leader)) return undefined;
        return alive.find((_, at) => answers[at]?.member === first.leader)?.client;
      },
      { what: "etcd to have a leader", deadlineMs: 60_000, intervalMs: 20 },
    );
  }

  cpuSeconds(): number {
    return this.#members.reduce((sum, { process }) => sum + cpuSeconds(process.pid ?? 0), 0);
  }

  /** Writes of uniformly chosen keys in closed loop, at the leader. */
  async writes(options: {
    readonly keys: number;
    readonly valueBytes: number;
    readonly concurrency: number;
    readonly connections: number;
    readonly seconds: number;
  }): Promise<EtcdLoad> {
    const { keys, valueBytes, concurrency, connections, seconds } = options;
    const flags = {
      endpoints: await this.leader(),
      keys,
      size: valueBytes,
      concurrency,
      connections,
    };
    const argv = Object.entries({ ...flags, seconds }).map(([name, is]) => `--${name}=${is}`);
    const { stdout } = await check(hostRunner, [this.#client, ...argv]);
    return JSON.parse(stdout) as EtcdLoad;
  }

  /**
   * Sends sequential writes to any member that accepts them. `onAcknowledged` gets the time in
   * milliseconds.
   */
  probe(onAcknowledged: (atMs: number) => void): { stop(): Promise<void> } {
    const endpoints = this.#members.map(({ client }) => client).join(",");
    const argv = ["--mode=probe", `--endpoints=${endpoints}`];
    const child = spawn(this.#client, argv, { stdio: ["pipe", "pipe", "inherit"] });
    const ended = new Promise<void>((resolve) => child.once("close", () => resolve()));
    createInterface({ input: child.stdout }).on("line", (line) => {
      onAcknowledged(Number(line) / 1000 - performance.timeOrigin);
    });
    return {
      stop: async () => {
        child.stdin.end();
        await ended;
      },
    };
  }

  /** Kills the leader. Returns a function that restarts it and waits until it is back. */
  async killLeader(): Promise<() => Promise<void>> {
    const address = await this.leader();
    const member = this.#members.find(({ client }) => client === address);
    if (member === undefined) throw new Error(`no member at ${address}`);
    await end(member.process);
    return async () => {
      member.process = this.#spawn(member);
      await this.leader();
    };
  }

  async end(): Promise<void> {
    await Promise.all(this.#members.filter(isAlive).map(({ process }) => end(process)));
  }

  #spawn(place: Omit<EtcdMember, "process">): ChildProcess {
    const { name, client, peer, dataDir } = place;
    const flags = {
      name,
      "data-dir": dataDir,
      "listen-client-urls": `http://${client}`,
      "advertise-client-urls": `http://${client}`,
      "listen-peer-urls": `https://${peer}`,
      "initial-advertise-peer-urls": `https://${peer}`,
      "peer-cert-file": join(this.#tlsDir, "tls.crt"),
      "peer-key-file": join(this.#tlsDir, "tls.key"),
      "peer-trusted-ca-file": join(this.#tlsDir, "ca.crt"),
      "peer-client-cert-auth": "true",
      "initial-cluster": this.#initial,
      "log-level": "fatal",
    };
    const argv = Object.entries(flags).map(([flag, is]) => `--${flag}=${is}`);
    const child = spawn(this.#program, argv, { stdio: ["ignore", "ignore", "inherit"] });
    process.once("exit", () => void child.kill("SIGKILL"));
    return child;
  }
}

function isAlive({ process: { exitCode, signalCode } }: EtcdMember): boolean {
  return exitCode === null && signalCode === null;
}

async function end(child: ChildProcess): Promise<void> {
  const ended = new Promise<void>((resolve) => child.once("exit", () => resolve()));
  child.kill("SIGKILL");
  await ended;
}

/** Returns a member's status, with ids as etcd's JSON gateway writes them. Throws if it is down. */
async function statusOf(
  client: string,
): Promise<{ readonly leader: string; readonly member: string }> {
  const response = await fetch(`http://${client}/v3/maintenance/status`, {
    method: "POST",
    body: "{}",
    signal: AbortSignal.timeout(REQUEST_MS),
  });
  const status = (await response.json()) as {
    readonly leader?: string;
    readonly header?: { readonly member_id?: string };
  };
  return { leader: status.leader ?? "0", member: status.header?.member_id ?? "" };
}
