// Replays a sample of a class's pending workflows on the code of this folder, without effects. The
// records come through the gateway, under the rules of the class, and the code runs here.
import { fromBinary, toBinary } from "@bufbuild/protobuf";

import { RunnerCheckSchema } from "#api/gen/oaas-runner_pb.ts";
import type {
  CallDetail,
  CallPage,
  CallReplay,
  CallSummary,
} from "#api/workload/oaas/calls/call-inspection.ts";
import { CHECK_MS_MAX, decodeVerdict, type Verdict } from "#api/workload/oaas/calls/code-check.ts";
import { FunctionPool } from "#workloads/platform/functions/index.ts";

import { Refused, type GatewayClient } from "../calls/gateway.ts";
import { callPath, routesOf, unlessGone } from "../calls/stored-calls.ts";
import type { BuiltClass } from "../cluster/classes.ts";
import { withLoadedClass } from "../dev/class-name.ts";
import { Problem } from "../problem.ts";
import type { Project } from "../project.ts";

const SAMPLE_MAX = 256;
/** A mismatch takes a second of idle waiting, so several replays run together. */
const CONCURRENCY = 32;

/** The built classes of a project. `program` is cli/dev/class/main. */
export interface Build {
  readonly project: Project;
  readonly classes: readonly BuiltClass[];
  readonly program: string;
}

/** A replayed workflow. Its mismatch is empty if the code fits it. */
export interface Replayed extends Verdict {
  readonly object: string;
}

/** Replays the sample of one class; undefined if it stores no calls. Throws Problem. */
export async function replaySample(
  gateway: GatewayClient,
  { project, classes, program }: Build,
  built: BuiltClass,
): Promise<readonly Replayed[] | undefined> {
  const { name, file } = built;
  const cls = `${project.packageName}.${name}`;
  const sample = await readSample(gateway, cls).catch((cause: unknown) => {
    if (cause instanceof Refused && cause.refusal.code === "UNSUPPORTED") return undefined;
    throw cause;
  });
  if (sample === undefined || sample.length === 0) return sample && [];
  const writing = classes.flatMap((one) =>
    one.methods.flatMap((method) =>
      method.readonly ? [] : `${project.packageName}.${one.name}/${method.name}`,
    ),
  );
  const replayed: Replayed[] = [];
  const shared = sample.values();
  const pool = new FunctionPool();
  const work = async (url: string): Promise<void> => {
    for (const { object = "", id } of shared) {
      const input = await readReplay(gateway, cls, object, id);
      if (input === undefined) continue;
      replayed.push({ object, ...(await replay(pool, url, input, writing)) });
    }
  };
  const refused = await withLoadedClass(built, { ...project, file, program }, async ({ url }) => {
    await Promise.all(Array.from({ length: CONCURRENCY }, () => work(url)));
    return undefined;
  }).finally(() => pool.close());
  if (refused !== undefined) throw new Problem(refused.problem, "correct it and check again");
  return replayed;
}

async function readSample(gateway: GatewayClient, cls: string): Promise<readonly CallSummary[]> {
  const { list } = routesOf(gateway, { cls });
  const calls: CallSummary[] = [];
  let cursor: string | undefined = "";
  while (cursor !== undefined && calls.length < SAMPLE_MAX) {
    // The filters apply in older pods, which take no sample.
    const limit = String(SAMPLE_MAX - calls.length);
    const page: CallPage = await list({ sample: "true", kind: "durable", limit, cursor });
    calls.push(...page.calls);
    cursor = page.next_cursor;
  }
  return calls;
}

/** Resolves to undefined if the call has ended meanwhile. */
async function readReplay(
  gateway: GatewayClient,
  cls: string,
  object: string,
  id: string,
): Promise<CallReplay | undefined> {
  const path = `${callPath({ cls, id: object }, id)}?replay=true`;
  const text = await unlessGone(gateway.ask({ method: "GET", path, isRepeatable: true }));
  if (text === undefined) return undefined;
  const { replay: input, state, function: method } = JSON.parse(text) as CallDetail;
  if (input !== undefined || state === "finished" || state === "dead") return input;
  throw new Problem(
    `the records of ${method} are hidden from this caller, or the pods run an older release`,
    "a check needs allow.read and allow.write for the class or, without rules, a Public method",
  );
}

function replay(
  pool: FunctionPool,
  url: string,
  input: CallReplay,
  writingMethods: string[],
): Promise<Verdict> {
  const check = fromBinary(RunnerCheckSchema, Buffer.from(input.request, "base64"));
  const request = toBinary(RunnerCheckSchema, { ...check, writingMethods });
  const { headers } = input;
  return new Promise((resolve, reject) => {
    pool.call({ url, method: "check", request, headers, timeoutMs: CHECK_MS_MAX }, (result) => {
      if (result instanceof Uint8Array) resolve(decodeVerdict(result));
      else
        reject(
          new Problem(`a replay has failed: ${result.message}`, "check the code outside of steps"),
        );
    });
  });
}
