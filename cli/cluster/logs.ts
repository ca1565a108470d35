// `oaas logs`: prints the output of a class's pods in the order of its timestamps. This includes
// the process before a crash, a failed check of the source, and the error of a version that was
// rolled back. Pods that are starting or gone do not fail the command.
import type { IncomingMessage } from "node:http";
import type { RequestOptions } from "node:https";
import { createInterface } from "node:readline";
import { text as readText } from "node:stream/consumers";
import { setTimeout as delay } from "node:timers/promises";

import type { KubeConfig, V1ContainerStatus, V1Pod } from "@kubernetes/client-node";
import { ApiException, CoreV1Api } from "@kubernetes/client-node";

import { LABELS, labelValue } from "#api/meta/index.ts";
import { sendRequest } from "#api/node/index.ts";
import { RUNNER_PATHS } from "#api/workload/oaas/programs/runner.ts";
import { codeFunctionName } from "#controllers/opackage/plan/code.ts";

import { command } from "../command.ts";
import { shownLine } from "../dev/output.ts";
import { Problem } from "../problem.ts";
import { clusterProblem } from "./connection.ts";
import { listRuntimes } from "./deployments.ts";
import { inTimeOrder, nsOf, parseLogLine, timeText, type LogLine } from "./log-lines.ts";

/** How often new pods and restarts are looked for while following. */
const POLL_MS = 2000;

/** Selects the log lines to print. */
export interface LogQuery {
  readonly namespace: string;
  /** Wire id "package.Class". */
  readonly cls: string;
  readonly follow: boolean;
  /** How many of the newest lines to show per process; undefined for all. */
  readonly tail: number | undefined;
  /** Older lines are left out. */
  readonly sinceNs?: bigint | undefined;
}

/** One run of a container. */
interface Run {
  readonly id: string;
  readonly pod: string;
  readonly container: string;
  readonly isPrevious: boolean;
  /** How it ended; undefined while it runs. */
  readonly end: LogLine | undefined;
}

/** Prints the lines. When following, it returns only by throwing Problem. */
export async function printLogs(
  config: KubeConfig,
  query: LogQuery,
  print: (line: string) => void,
): Promise<void> {
  const { namespace, cls, follow, sinceNs = 0n } = query;
  const show = ({ atNs, text }: LogLine): void => {
    if (atNs >= sinceNs) print(`${timeText(atNs)} ${text}`);
  };
  try {
    const [pods, rollbacks] = await Promise.all([
      podsOf(config, query),
      rollbacksOf(config, query),
    ]);
    if (pods.length === 0 && rollbacks.length === 0) {
      const advice = `deploy it with "${command("deploy")}", or name its namespace with -n`;
      throw new Problem(`no pod of ${cls} is in namespace ${namespace}`, advice);
    }
    const label = (pod: string, { atNs, text }: LogLine): LogLine => ({
      atNs,
      text: follow || pods.length > 1 ? `[${pod.slice(-5)}] ${text}` : text,
    });
    const lines = [...rollbacks];
    const positions = new Map<string, bigint | undefined>();
    const readPast = async (run: Run): Promise<void> => {
      const keep = (line: LogLine): void => void lines.push(label(run.pod, line));
      positions.set(run.id, await readRun(config, { ...query, follow: false }, run, keep));
    };
    await Promise.all(pods.flatMap(runsOf).map(readPast));
    for (const pod of pods.filter((one) => !follow && runsOf(one).length === 0)) {
      lines.push(label(pod.metadata?.name ?? "", note(`not started yet: ${waitingReason(pod)}`)));
    }
    for (const line of inTimeOrder(lines)) show(line);
    if (!follow) return;
    const past = { pods, rollbacks, positions };
    await followLogs(config, query, past, (line, pod) => show(pod ? label(pod, line) : line));
  } catch (cause: unknown) {
    throw clusterProblem(config, cause);
  }
}

/** The pods, rollbacks and log positions that were printed before following began. */
interface Past {
  readonly pods: readonly V1Pod[];
  readonly rollbacks: readonly LogLine[];
  /** The time of the last line of each run, by the run's id. */
  readonly positions: ReadonlyMap<string, bigint | undefined>;
}

/** Shows new lines as they arrive, also those of new pods, until a request fails. */
async function followLogs(
  config: KubeConfig,
  query: LogQuery,
  past: Past,
  show: (line: LogLine, pod?: string) => void,
): Promise<never> {
  const ended = past.pods.flatMap(runsOf).filter(({ end }) => end !== undefined);
  const seen = new Set([...ended.map(({ id }) => id), ...past.rollbacks.map(rollbackIdOf)]);
  const failure = Promise.withResolvers<never>();
  let { pods } = past;
  for (;;) {
    for (const run of pods.flatMap(runsOf).filter(({ id }) => !seen.has(id))) {
      seen.add(run.id);
      const lastNs = past.positions.get(run.id);
      const rest =
        lastNs === undefined ? query : { ...query, tail: undefined, sinceNs: lastNs + 1n };
      readRun(config, rest, run, (line) => show(line, run.pod)).catch(failure.reject);
    }
    await Promise.race([failure.promise, delay(POLL_MS)]);
    pods = await podsOf(config, query);
    for (const line of await rollbacksOf(config, query)) {
      if (!seen.has(rollbackIdOf(line))) show(line);
      seen.add(rollbackIdOf(line));
    }
  }
}

function rollbackIdOf({ atNs, text }: LogLine): string {
  return `${atNs} ${text}`;
}

/**
 * A line for each version that is rolled back. Its pods are gone with their logs, but the
 * ClassRuntime keeps its last error. A user who may read only pods gets the other lines.
 */
async function rollbacksOf(
  config: KubeConfig,
  { namespace, cls }: LogQuery,
): Promise<readonly LogLine[]> {
  const runtimes = await listRuntimes(
    config,
    namespace,
    `${LABELS.class}=${labelValue(cls)}`,
  ).catch((cause: unknown) => {
    if (cause instanceof ApiException && [403, 404].includes(cause.code)) return [];
    throw cause;
  });
  return runtimes
    .flatMap(({ status }) => status?.functions ?? [])
    .flatMap(({ name, rollback }) => {
      if (rollback === undefined) return [];
      const { message, exceptions, time } = rollback;
      const why = exceptions === undefined ? message : `${message}; its exceptions: ${exceptions}`;
      return note(`a version of ${name} was rolled back: ${why}`, Date.parse(time));
    });
}

/** Creates a message of this command, to be printed among the pods' log lines. */
function note(text: string, atMs = Date.now()): LogLine {
  return { atNs: nsOf(atMs), text: `(${text})` };
}

async function podsOf(config: KubeConfig, { namespace, cls }: LogQuery): Promise<readonly V1Pod[]> {
  const functionName = codeFunctionName(cls.slice(cls.lastIndexOf(".") + 1));
  const labelSelector = [
    `${LABELS.class}=${labelValue(cls)}`,
    `${LABELS.function}=${labelValue(functionName)}`,
  ].join();
  const found = await config
    .makeApiClient(CoreV1Api)
    .listNamespacedPod({ namespace, labelSelector });
  return found.items;
}

/** The runs that have a log, oldest first. */
function runsOf({ metadata, spec, status }: V1Pod): readonly Run[] {
  const runsOfContainer = (seen: V1ContainerStatus): readonly Run[] =>
    [seen.lastState, seen.state].flatMap((state, index) => {
      const { terminated, running } = state ?? {};
      if (terminated === undefined && running === undefined) return [];
      const pod = metadata?.name ?? "";
      const id = `${pod}/${terminated?.containerID ?? seen.containerID}`;
      const how = `code ${terminated?.exitCode}, ${terminated?.reason ?? "Error"}`;
      const end = terminated && note(`the process ended: ${how}`, terminated.finishedAt?.getTime());
      return [{ id, pod, container: seen.name, isPrevious: index === 0, end }];
    });
  const failedChecks = (status?.initContainerStatuses ?? []).filter(({ ready }) => !ready);
  const serving = status?.containerStatuses?.filter(
    ({ name }) => name === spec?.containers[0]?.name,
  );
  return [
    ...failedChecks.flatMap(runsOfContainer).filter(({ end }) => end !== undefined),
    ...(serving ?? []).flatMap(runsOfContainer),
  ];
}

function waitingReason({ status }: V1Pod): string {
  const all = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])];
  return all.flatMap(({ state }) => state?.waiting?.reason ?? [])[0] ?? status?.phase ?? "Pending";
}

/** Passes on the lines of a run, oldest first. Returns the time of the last one, if any. */
async function readRun(
  config: KubeConfig,
  { namespace, follow, tail, sinceNs }: LogQuery,
  run: Run,
  show: (line: LogLine) => void,
): Promise<bigint | undefined> {
  const search = new URLSearchParams({
    container: run.container,
    previous: String(run.isPrevious),
    follow: String(follow && run.end === undefined),
    timestamps: "true",
  });
  if (tail !== undefined) search.set("tailLines", String(tail));
  // The API server takes whole seconds, so it may send some older lines.
  if (sinceNs !== undefined) search.set("sinceTime", timeText(sinceNs).replace(/\.\d+/, ""));
  const path = `/api/v1/namespaces/${encodeURIComponent(namespace)}/pods/${run.pod}/log`;
  const response = await request(config, `${path}?${search.toString()}`);
  const { statusCode = 0 } = response;
  let lastNs: bigint | undefined;
  if (statusCode === 200) {
    for await (const line of createInterface({ input: response })) {
      // The kubelet's own remarks have no timestamp.
      const { atNs, text } = parseLogLine(line) ?? { atNs: lastNs ?? nsOf(Date.now()), text: line };
      lastNs = atNs;
      if (atNs >= (sinceNs ?? 0n)) show({ atNs, text: shownLine(text, RUNNER_PATHS.compiled) });
    }
  } else {
    const refusal = new ApiException(statusCode, "no log", await readText(response), {});
    if (statusCode === 401 || statusCode === 403) throw refusal;
    // The pod is gone or its node does not answer; the other pods still have logs.
    show(note(`no log: ${clusterProblem(config, refusal).message}`));
  }
  if (run.end !== undefined) {
    // The time of the end is rounded down to seconds.
    const { atNs, text } = run.end;
    show({ atNs: lastNs !== undefined && lastNs > atNs ? lastNs : atNs, text });
  }
  return lastNs;
}

/** The library's own reader of logs drops the server's messages and `tailLines=0`. */
async function request(config: KubeConfig, path: string): Promise<IncomingMessage> {
  const url = `${config.getCurrentCluster()?.server ?? ""}${path}`;
  const options: RequestOptions = {};
  await config.applyToHTTPSOptions(options);
  return await sendRequest(url, options);
}
