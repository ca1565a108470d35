// `oaas logs`: what the pods of a class have printed.
import { PassThrough } from "node:stream";
import { createInterface } from "node:readline";

import type { KubeConfig, V1Pod } from "@kubernetes/client-node";
import { CoreV1Api, Log } from "@kubernetes/client-node";

import { LABELS, labelValue } from "#api/meta/index.ts";
import { codeFunctionName } from "#controllers/opackage/plan/code.ts";

import { command } from "../command.ts";
import { shownLine } from "../dev/output.ts";
import { Problem } from "../problem.ts";
import { clusterProblem } from "./connection.ts";

/** Which lines. */
export interface LogQuery {
  readonly namespace: string;
  /** Wire id "package.Class". */
  readonly cls: string;
  readonly follow: boolean;
  /** Newest lines of each pod. */
  readonly tail: number;
}

/** Prints the lines; ends with them, or with the process if they are followed. */
export async function printLogs(
  config: KubeConfig,
  query: LogQuery,
  print: (line: string) => void,
): Promise<void> {
  const { namespace, cls, follow, tail } = query;
  const functionName = codeFunctionName(cls.slice(cls.lastIndexOf(".") + 1));
  const labels = {
    [LABELS.class]: labelValue(cls),
    [LABELS.function]: labelValue(functionName),
  };
  const labelSelector = Object.entries(labels)
    .map(([name, value]) => `${name}=${value}`)
    .join();
  const found = await config
    .makeApiClient(CoreV1Api)
    .listNamespacedPod({ namespace, labelSelector })
    .catch((cause: unknown) => {
      throw clusterProblem(config, cause);
    });
  if (found.items.length === 0) {
    const advice = `deploy it with "${command("deploy")}", or name its namespace with -n`;
    throw new Problem(`no pod of ${cls} is in namespace ${namespace}`, advice);
  }
  const log = new Log(config);
  const printPod = async (pod: V1Pod): Promise<void> => {
    const { name = "" } = pod.metadata ?? {};
    const [container] = pod.spec?.containers ?? [];
    const stream = new PassThrough();
    const lines = createInterface({ input: stream });
    const prefix = found.items.length > 1 ? `[${name.slice(-5)}] ` : "";
    lines.on("line", (line) => print(prefix + shownLine(line, "/source")));
    const ended = new Promise((resolve) => lines.once("close", resolve));
    await log.log(namespace, name, container?.name ?? "", stream, { follow, tailLines: tail });
    await ended;
  };
  await Promise.all(found.items.map(printPod)).catch((cause: unknown) => {
    throw clusterProblem(config, cause);
  });
}
