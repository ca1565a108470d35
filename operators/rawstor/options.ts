// Flags and environment of the rawstor operator: the only place of this program that reads them.
import { Command, InvalidArgumentError } from "commander";

import { DEFAULT_PRIORITY_CLASS } from "#controllers/ost-target/plan/plan.ts";
import { parseTracingEnv, type TracingEnv } from "#api/workload/tracing.ts";
import {
  addOperatorFlags,
  clusterConfigOf,
  leaveMeshOption,
  parseNames,
  podOf,
  userIdsOption,
  type CommonOptions,
  type Environment,
  type LogLevel,
  type ObjectKey,
  type OperatorFlags,
  type UserIds,
} from "#controllers/runtime/index.ts";

/** All options of the rawstor operator. */
export interface OperatorOptions extends CommonOptions {
  /** The image of the targets; by default derived from the operator's own image. */
  readonly ostImage?: string;
  /** The operator's own pod, from which its image is read; undefined outside of pods. */
  readonly pod: ObjectKey | undefined;
  /** Names of Secrets in the operator's namespace. */
  readonly imagePullSecrets: readonly string[];
  /** Folders of nodes under which `spec.path` may lie. */
  readonly allowedPathPrefixes: readonly string[];
  /** A target that has not served for this long is replaced. */
  readonly replaceAfterSeconds: number;
  /** Whether terminating pods of a lost node are removed once their volumes are fenced. */
  readonly forceDeletePods: boolean;
  /** PriorityClass of the targets' pods; empty for none. */
  readonly targetPriorityClass: string;
  /** The default of a target's `spec.publishedProtocol`. */
  readonly publishedProtocol: boolean;
  /** Whether a retained map that names no namespace is closed to adoption. */
  readonly requireAdoptableBy: boolean;
  /** Whether copies move from fuller targets to emptier ones. */
  readonly rebalance: boolean;
  /** The uid of the cluster that is recorded on the disks; this cluster's by default. */
  readonly disksOfCluster?: string;
  /** Whether S3Store, S3Bucket and S3Key are served. */
  readonly s3: boolean;
  /** The image of the S3 gateways; by default derived from the operator's own image. */
  readonly s3Image?: string;
  /** The pods that the operator creates opt out of service meshes. */
  readonly leaveMesh?: boolean | undefined;
  readonly userIds: UserIds;
  readonly logLevel: LogLevel;
}

type Flags = OperatorFlags & Omit<OperatorOptions, keyof CommonOptions | "pod">;

function parseSeconds(text: string): number {
  const value = Number(text);
  if (Number.isInteger(value) && value >= 0 && value <= 604_800) return value;
  throw new InvalidArgumentError("a whole number from 0 to 604800 is wanted");
}

function parseBoolean(text: string): boolean {
  if (text === "true" || text === "false") return text === "true";
  throw new InvalidArgumentError("use true or false");
}

function parseClassName(text: string): string {
  if (text.length <= 253 && /^([a-z0-9]([-a-z0-9.]*[a-z0-9])?)?$/.test(text)) return text;
  throw new InvalidArgumentError("use the name of a PriorityClass, or an empty value for none");
}

function parseUid(text: string): string {
  if (/^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/.test(text)) return text;
  throw new InvalidArgumentError("a UUID in lower case is wanted, as the superblock has it");
}

function parsePrefixes(text: string): readonly string[] {
  const prefixes = text.split(",").map((prefix) => prefix.trim().replace(/\/+$/, ""));
  const bad = prefixes.find((prefix) => !/^\/[^/]/.test(prefix) || prefix.includes(".."));
  if (bad !== undefined) throw new InvalidArgumentError(`"${bad}" is not an absolute path`);
  return prefixes;
}

/** The flags that decide who reaches stored data. */
function addAccessFlags(program: Command): Command {
  return program
    .option(
      "--published-protocol <true|false>",
      "default of an OstTarget's spec.publishedProtocol; that protocol admits every client",
      parseBoolean,
      true,
    )
    .option(
      "--require-adoptable-by",
      "refuse the adoption of a RawstorMap without the annotation rawstor.io/adoptable-by",
      false,
    )
    .option("--rebalance", "move copies from fuller targets to emptier ones", false);
}

function command(env: Environment): Command {
  const bare = new Command("rawstor-operator").description(
    "Reconciles OstTarget and RawstorVolume.",
  );
  const defaults = { name: "rawstor-operator", namespace: "rawstor-system" };
  return addAccessFlags(addOperatorFlags(bare, defaults, env))
    .addOption(userIdsOption())
    .addOption(leaveMeshOption())
    .option(
      "--ost-image <image>",
      "image of the object storage targets; default: registry and tag of the operator's image",
    )
    .option(
      "--image-pull-secrets <a,b>",
      "Secrets of the operator's namespace with which targets pull their image",
      parseNames,
      [],
    )
    .option(
      "--allowed-path-prefixes <a,b>",
      "folders of nodes under which spec.path may lie",
      parsePrefixes,
      ["/var/lib/rawstor/disks"],
    )
    .option(
      "--replace-after-seconds <n>",
      "copies on a target that is unavailable for so long are replaced",
      parseSeconds,
      300,
    )
    .option(
      "--force-delete-pods <true|false>",
      "remove terminating pods of a lost node once all their volumes are fenced",
      parseBoolean,
      true,
    )
    .option(
      "--target-priority-class <name>",
      "PriorityClass of the targets' pods; empty for none",
      parseClassName,
      DEFAULT_PRIORITY_CLASS,
    )
    .option(
      "--disks-of-cluster <uid>",
      "the disks are those of a lost cluster; their superblocks name it",
      parseUid,
    )
    .option("--s3", "serve S3Store, S3Bucket and S3Key; needs config/optional/s3", false)
    .option(
      "--s3-image <image>",
      "image of the S3 gateways; default: registry and tag of the operator's image",
    );
}

function checkS3({ s3, s3Image, watchNamespaces }: Flags, isInPod: boolean): void {
  if (s3 && watchNamespaces !== undefined) {
    throw new InvalidArgumentError("--s3 serves all namespaces: remove it, or --watch-namespaces");
  }
  if (s3 && s3Image === undefined && !isInPod) {
    throw new InvalidArgumentError("not in a pod: name the gateways' image with --s3-image IMAGE");
  }
}

/** The operator's tracing settings, from the OTEL_* variables. */
export const TRACING: TracingEnv = parseTracingEnv(process.env, "rawstor-operator");

/** Parses flags (without node and script). Ends the process with a message if they are wrong. */
export function parseOptions(
  args: readonly string[],
  env: Environment = process.env,
): OperatorOptions {
  const program = command(env);
  program.parse([...args], { from: "user" });
  const { healthListen, kubeconfig: _, context: __, ...flags } = program.opts<Flags>();
  const pod = podOf(env);
  try {
    if (flags.ostImage === undefined && pod === undefined) {
      throw new InvalidArgumentError(
        "not in a pod: name the targets' image with --ost-image IMAGE",
      );
    }
    checkS3(program.opts<Flags>(), pod !== undefined);
    const cluster = clusterConfigOf(program.opts<Flags>(), env);
    return { ...flags, pod, cluster, health: healthListen };
  } catch (error) {
    if (!(error instanceof InvalidArgumentError)) throw error;
    return program.error(`error: ${error.message}`);
  }
}
