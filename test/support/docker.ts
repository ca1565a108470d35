// Debian's Docker engine in network, mount and process namespaces of its own. It reaches no other
// machine, leaves the firewall alone and hides the sockets of any other engine. Its data lies in a
// tmpfs, and it ends with all its containers when this process does.
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { delimiter, dirname, join } from "node:path";

import { hostRunner } from "#hack/cluster/run-host.ts";
import { check } from "#hack/cluster/run.ts";

import { ensureDebianServer } from "./debian-programs.ts";
import { waitUntil } from "./wait.ts";

const NAMESPACES = ["--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"];
const SOCKET = "unix:///run/test-docker.sock";
/** The script stops the engine when its own input closes. */
const ENGINE = `
  set -e
  mount -t tmpfs tmpfs /run
  ip link set lo up
  echo '{"deprecated-key-path": "/run/key.json"}' > /run/daemon.json
  dockerd --config-file /run/daemon.json --host ${SOCKET} --data-root /run/docker-data \\
    --iptables=false --exec-opt native.cgroupdriver=cgroupfs &
  echo isolated
  cat
  kill $!
  wait`;

/** Why this machine cannot run the engine; undefined if it can. */
export const DOCKER_SKIP_REASON: string | undefined = skipReasonOf();

/** A running engine. */
export interface Docker {
  /** The variables with which testcontainers uses this engine, and pulls no image of its own. */
  readonly env: Readonly<Record<string, string>>;
  /** The command line that runs a command in the engine's namespaces. */
  inside(command: readonly string[], folder: string): readonly string[];
  /** Runs the command `docker` and returns its output. Throws if it fails. */
  run(args: readonly string[]): Promise<string>;
  stop(): Promise<void>;
}

function skipReasonOf(): string | undefined {
  if (!existsSync("/etc/debian_version")) return "Docker is taken from Debian's packages";
  const bridge = ["ip", "link", "add", "probe", "type", "bridge"];
  if (spawnSync("unshare", [...NAMESPACES, ...bridge]).status !== 0) {
    return "Docker needs root, with namespaces and a network bridge";
  }
  const isWritable = spawnSync("find", [
    "/sys/fs/cgroup",
    "-maxdepth",
    "2",
    "-name",
    "cgroup.procs",
    "-writable",
  ]);
  return isWritable.stdout.length > 0 ? undefined : "Docker needs writable cgroups";
}

/** Starts the engine, and waits until it answers. */
export async function startDocker(): Promise<Docker> {
  const dockerd = await ensureDebianServer("dockerd", "docker.io");
  const folders = ["../sbin", "../bin"].map((name) => join(dirname(dockerd.path), name));
  const tools = { ...dockerd.env, PATH: [...folders, process.env["PATH"]].join(delimiter) };
  const child = spawn("unshare", [...NAMESPACES, "sh", "-c", ENGINE], {
    env: { ...process.env, ...tools },
  });
  let log = "";
  child.stderr.on("data", (chunk: Buffer) => (log += chunk.toString("utf8")));
  const ended = once(child, "exit");
  const stop = async (): Promise<void> => {
    child.stdin.end();
    await ended;
  };
  const inside = (command: readonly string[], folder: string): readonly string[] => [
    ...["nsenter", `--target=${child.pid}`, "--net", "--mount"],
    ...[`--pid=/proc/${child.pid}/ns/pid_for_children`, "env", `--chdir=${folder}`, ...command],
  ];
  const run = async (args: readonly string[]): Promise<string> => {
    const command = inside(["docker", `--host=${SOCKET}`, ...args], "/");
    return (await check(hostRunner, command, { env: tools, timeoutMs: 120_000 })).stdout;
  };
  try {
    await Promise.race([once(child.stdout, "data"), ended]);
    const answers = async (): Promise<boolean> => (await run(["version"])) !== "";
    await waitUntil(answers, { what: "dockerd", deadlineMs: 60_000 });
  } catch (cause: unknown) {
    await stop();
    throw new Error(`dockerd has not started:\n${log}`, { cause });
  }
  const env = {
    DOCKER_HOST: SOCKET,
    TESTCONTAINERS_RYUK_DISABLED: "true",
    TESTCONTAINERS_HOST_OVERRIDE: "127.0.0.1",
    // testcontainers looks for other engines and for credentials in these folders.
    HOME: "/run",
    XDG_RUNTIME_DIR: "/run",
  };
  return { env, inside, run, stop };
}
