// `oaas logs`: what the pods of a class have printed, including the process before a crash and a
// check of the source that failed. Pods that are starting or gone do not fail the command.
import type { IncomingMessage } from "node:http";
import { get as httpGet } from "node:http";
import type { RequestOptions } from "node:https";
import { get as httpsGet } from "node:https";
import { createInterface } from "node:readline";
import { text as readText } from "node:stream/consumers";
import { setTimeout as delay } from "node:timers/promises";

import type { KubeConfig, V1ContainerStatus, V1Pod } from "@kubernetes/client-node";
import { ApiException, CoreV1Api } from "@kubernetes/client-node";

import { LABELS, labelValue } from "#api/meta/index.ts";
import { RUNNER_PATHS } from "#api/workload/runner.ts";
import { codeFunctionName } from "#controllers/opackage/plan/code.ts";

import { command } from "../command.ts";
import { shownLine } from "../dev/output.ts";
import { Problem } from "../problem.ts";
import { clusterProblem } from "./connection.ts";

/** How often new pods and restarts are looked for while following. */
const POLL_MS = 2000;

/** Which lines. */
export interface LogQuery {
  readonly namespace: string;
  /** Wire id "package.Class". */
  readonly cls: string;
  readonly follow: boolean;
  /** Newest lines of each process. */
  readonly tail: number;
}

/** One run of a container. */
interface Run {
  readonly id: string;
  readonly container: string;
  readonly isPrevious: boolean;
  /** How it ended; undefined while it runs. */
  readonly end: string | undefined;
}

/** Prints the lines. When following, it returns only by throwing Problem. */
export async function printLogs(
  config: KubeConfig,
  query: LogQuery,
  print: (line: string) => void,
): Promise<void> {
  const { namespace, cls, follow } = query;
  let pods = await podsOf(config, query);
  if (pods.length === 0) {
    const advice = `deploy it with "${command("deploy")}", or name its namespace with -n`;
    throw new Problem(`no pod of ${cls} is in namespace ${namespace}`, advice);
  }
  const printed = new Set<string>();
  const printPod = async (pod: V1Pod): Promise<void> => {
    const { name = "" } = pod.metadata ?? {};
    const prefix = follow || pods.length > 1 ? `[${name.slice(-5)}] ` : "";
    const show = (line: string): void => print(prefix + line);
    const runs = runsOf(pod);
    if (runs.length === 0 && !follow) show(`(not started yet: ${waitingReason(pod)})`);
    const fresh = runs.filter(({ id }) => !printed.has(id));
    for (const { id } of fresh) printed.add(id);
    for (const run of fresh) await printRun(config, { ...query, pod: name, run }, show);
  };
  const failure = Promise.withResolvers<never>();
  try {
    if (!follow) await Promise.all(pods.map(printPod));
    while (follow) {
      for (const pod of pods) printPod(pod).catch(failure.reject);
      await Promise.race([failure.promise, delay(POLL_MS)]);
      pods = await podsOf(config, query);
    }
  } catch (cause: unknown) {
    throw clusterProblem(config, cause);
  }
}

async function podsOf(config: KubeConfig, { namespace, cls }: LogQuery): Promise<readonly V1Pod[]> {
  const functionName = codeFunctionName(cls.slice(cls.lastIndexOf(".") + 1));
  const labelSelector = [
    `${LABELS.class}=${labelValue(cls)}`,
    `${LABELS.function}=${labelValue(functionName)}`,
  ].join();
  const found = await config
    .makeApiClient(CoreV1Api)
    .listNamespacedPod({ namespace, labelSelector })
    .catch((cause: unknown) => {
      throw clusterProblem(config, cause);
    });
  return found.items;
}

/** The runs that have a log, oldest first. */
function runsOf({ metadata, spec, status }: V1Pod): readonly Run[] {
  const runsOfContainer = (seen: V1ContainerStatus): readonly Run[] =>
    [seen.lastState, seen.state].flatMap((state, index) => {
      const { terminated, running } = state ?? {};
      if (terminated === undefined && running === undefined) return [];
      const id = `${metadata?.name}/${terminated?.containerID ?? seen.containerID}`;
      const end = terminated && `code ${terminated.exitCode}, ${terminated.reason ?? "Error"}`;
      return [{ id, container: seen.name, isPrevious: index === 0, end }];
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

async function printRun(
  config: KubeConfig,
  { namespace, pod, run, follow, tail }: LogQuery & { readonly pod: string; readonly run: Run },
  show: (line: string) => void,
): Promise<void> {
  const search = new URLSearchParams({
    container: run.container,
    previous: String(run.isPrevious),
    follow: String(follow && run.end === undefined),
    tailLines: String(tail),
  });
  const path = `/api/v1/namespaces/${encodeURIComponent(namespace)}/pods/${pod}/log`;
  const response = await request(config, `${path}?${search.toString()}`);
  const { statusCode = 0 } = response;
  if (statusCode === 200) {
    for await (const line of createInterface({ input: response })) {
      show(shownLine(line, RUNNER_PATHS.compiled));
    }
  } else {
    const refusal = new ApiException(statusCode, "no log", await readText(response), {});
    if (statusCode === 401 || statusCode === 403) throw refusal;
    // The pod is gone or its node does not answer; the other pods still have logs.
    show(`(no log: ${clusterProblem(config, refusal).message})`);
  }
  if (run.end !== undefined) show(`(the process ended: ${run.end})`);
}

/** The library's own reader of logs drops the server's messages and `tailLines=0`. */
async function request(config: KubeConfig, path: string): Promise<IncomingMessage> {
  const url = `${config.getCurrentCluster()?.server ?? ""}${path}`;
  const options: RequestOptions = {};
  await config.applyToHTTPSOptions(options);
  const get = url.startsWith("https:") ? httpsGet : httpGet;
  return await new Promise(
    (resolve, reject) => void get(url, options, resolve).on("error", reject),
  );
}
