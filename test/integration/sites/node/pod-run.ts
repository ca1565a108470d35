// One pod as processes: its init containers, then its first container, which is restarted when it
// ends. Readiness is the container's probe; liveness and resources are ignored.
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { appendFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";

import type { Container, ContainerStatus, Pod, PodStatus } from "kubernetes-types/core/v1.js";

import type { Live, Reader } from "#controllers/runtime/index.ts";

import type { Programs } from "./programs.ts";
import { commandOf } from "./volumes.ts";

const PRELOAD = join(import.meta.dirname, "pod-network.ts");
const PROBE_MS = 250;
const RESTART_MS = 1_000;

/** The settings that a node provides to a pod. */
export interface PodSetting {
  readonly address: string;
  readonly programs: Programs;
  readonly folders: ReadonlyMap<string, string>;
  /** Provides the ConfigMaps that the environment of a container refers to. */
  readonly reader: Reader;
  /** Added to the arguments of its containers. */
  readonly flags: readonly string[];
  /** The file that pod-network.ts reads. */
  readonly networkPath: string;
  readonly logPath: string;
}

/** The number of a container's port, which may be given by name. */
export function portOf(pod: Pod, port: number | string | undefined): number {
  const ports = pod.spec?.containers[0]?.ports ?? [];
  return ports.find(({ name }) => name === port)?.containerPort ?? Number(port);
}

/** One pod, which runs from its construction until {@link PodRun.stop}. */
export class PodRun {
  readonly pod: Live<Pod>;
  readonly address: string;
  /** Set by a successful probe, and reset when the process ends. */
  isReady = false;
  /** How often the serving process has ended by itself. */
  restarts = 0;
  readonly #setting: PodSetting;
  readonly #initStatuses: ContainerStatus[] = [];
  readonly #ended: Promise<void>;
  readonly #startedAt = new Date().toISOString().replace(/\.\d+/, "");
  #child: ChildProcess | undefined;
  #isOver = false;

  constructor(pod: Live<Pod>, setting: PodSetting) {
    this.pod = pod;
    this.address = setting.address;
    this.#setting = setting;
    this.#ended = this.#run();
  }

  /** The status that a kubelet would report. */
  get status(): PodStatus {
    const [{ name, image = "" } = { name: "" }] = this.pod.spec?.containers ?? [];
    const finished = this.#initStatuses.filter((one) => one.ready);
    const isRunning = finished.length === (this.pod.spec?.initContainers ?? []).length;
    const startedAt = this.#startedAt;
    const { isReady: ready, restarts: restartCount } = this;
    const state = isRunning
      ? { running: { startedAt } }
      : { waiting: { reason: "PodInitializing" } };
    const status = ready ? "True" : "False";
    return {
      phase: isRunning ? "Running" : "Pending",
      podIP: this.address,
      podIPs: [{ ip: this.address }],
      startTime: startedAt,
      conditions: [{ type: "Ready", status, lastTransitionTime: startedAt }],
      initContainerStatuses: [...this.#initStatuses],
      containerStatuses: [{ name, image, imageID: image, ready, restartCount, state }],
    };
  }

  /** Resolves when the process has ended. */
  async stop(signal: "SIGTERM" | "SIGKILL"): Promise<void> {
    this.#isOver = true;
    this.isReady = false;
    this.#child?.kill(signal);
    await this.#ended;
  }

  async #run(): Promise<void> {
    const { initContainers = [], containers = [] } = this.pod.spec ?? {};
    for (const container of initContainers) await this.#initialize(container);
    const [serving] = containers;
    while (serving !== undefined && this.#isWanted()) {
      const ended = this.#execute(serving);
      await Promise.all([ended, this.#probe(serving)]);
      if (!this.#isWanted()) return;
      this.restarts += 1;
      await delay(RESTART_MS);
    }
  }

  #isWanted(): boolean {
    return !this.#isOver;
  }

  /** Our programs also print their termination message, so their output is used in its place. */
  async #initialize(container: Container): Promise<void> {
    const { name, image = "" } = container;
    const index = this.#initStatuses.length;
    while (this.#isWanted()) {
      const { code, output } = await this.#execute(container, true);
      const ready = code === 0;
      const reason = ready ? "Completed" : "Error";
      const state = { terminated: { exitCode: code ?? 1, reason, message: output.trim() } };
      this.#initStatuses[index] = { name, image, imageID: image, ready, restartCount: 0, state };
      if (ready) return;
      await delay(RESTART_MS);
    }
  }

  async #execute(
    container: Container,
    keepsOutput = false,
  ): Promise<{ readonly code: number | null; readonly output: string }> {
    const { address, programs, folders, reader, flags, networkPath, logPath } = this.#setting;
    const { args, env } = commandOf(this.pod, container, folders, reader);
    const argv = ["--import", PRELOAD, ...(programs.get(container.image ?? "") ?? []), ...args];
    const child = spawn(process.execPath, [...argv, ...flags], {
      env: { ...env, POD_ADDRESS: address, POD_NETWORK: networkPath },
      // Linux shares the processors among sessions, as it does among the cgroups of pods.
      detached: true,
      stdio: ["ignore", "pipe", "pipe"],
    });
    this.#child = child;
    let output = "";
    child.stderr.on("data", (chunk: Buffer) => appendFileSync(logPath, chunk));
    child.stdout.on("data", (chunk: Buffer) => {
      appendFileSync(logPath, chunk);
      if (keepsOutput) output += chunk.toString();
    });
    const [code] = (await once(child, "close")) as [number | null];
    this.#child = undefined;
    this.isReady = false;
    return { code, output };
  }

  async #probe({ readinessProbe: { httpGet, tcpSocket } = {} }: Container): Promise<void> {
    const port = portOf(this.pod, (httpGet ?? tcpSocket)?.port);
    const isRunning = (): boolean => this.#child !== undefined && this.#isWanted();
    while (isRunning() && !this.isReady) {
      const hasPassed = await passes(this.address, port, httpGet?.path);
      this.isReady = hasPassed && isRunning();
      await delay(PROBE_MS);
    }
  }
}

async function passes(host: string, port: number, path: string | undefined): Promise<boolean> {
  try {
    if (path === undefined) {
      const socket = connect(port, host);
      await once(socket, "connect");
      socket.destroy();
      return true;
    }
    const signal = AbortSignal.timeout(5_000);
    const answer = await fetch(`http://${host}:${port}${path}`, { signal });
    await answer.arrayBuffer();
    return answer.ok;
  } catch {
    return false;
  }
}
