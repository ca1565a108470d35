// Entry of the s3 image. The rawstor operator writes its configuration (api/workload/s3/s3.ts).
import { Command } from "commander";

import { errorMessage } from "#api/base/index.ts";
import { endProcess } from "#api/node/exit.ts";
import { s3Env, type S3GatewayConfig } from "#api/workload/s3/s3.ts";
import { podKubeClient } from "#workloads/platform/kube/index.ts";
import { createLogger } from "#workloads/platform/log/index.ts";
import { exitOnSignal } from "#workloads/platform/shutdown/index.ts";

import { startGateway } from "./program.ts";

/** The time limit of the shutdown, below the pod's grace period of 30 s. */
const SHUTDOWN_MS = 25_000;

new Command("s3")
  .description(`The S3 gateway of an S3Store. It reads ${s3Env.config} and ${s3Env.node}.`)
  .parse();

const log = createLogger({ service: "s3", level: "info", format: "json" });

function required(name: string): string {
  const value = process.env[name];
  if (value === undefined) throw new Error(`${name} is not set; an S3Store starts this program`);
  return value;
}

try {
  const config = JSON.parse(required(s3Env.config)) as S3GatewayConfig;
  const kube = podKubeClient(process.env);
  if (kube === undefined) throw new Error("this program runs only in a Kubernetes pod");
  const steps = startGateway(config, { node: required(s3Env.node), kube, log });
  exitOnSignal({ steps, boundMs: SHUTDOWN_MS, log });
  await steps;
  log.info("the S3 gateway serves", { store: config.store });
} catch (cause: unknown) {
  log.error("the S3 gateway did not start", { error: errorMessage(cause) });
  endProcess(1);
}
