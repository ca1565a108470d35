// Fetches the input schemas of a class from a pod that runs its code, and caches them by the code's
// revision. The schemas so take no room in custom resources or in the routing table.
import { fromBinary } from "@bufbuild/protobuf";
import { LRUCache } from "lru-cache";

import { errorMessage } from "#api/base/index.ts";
import { ClassDescriptionSchema } from "#api/gen/oaas-runner_pb.ts";
import { INPUT_SCHEMA_BYTES_MAX, REPORT_BYTES_MAX } from "#api/workload/oaas/classes/code.ts";
import { ANONYMOUS, PRINCIPAL_HEADER } from "#api/workload/oaas/access/principal.ts";
import { CALLER_HEADER } from "#workloads/core/grid/call-metadata/index.ts";
import type { InputSchema } from "#workloads/core/net/openapi/index.ts";
import { GrpcFailure, status } from "#workloads/platform/grpc/index.ts";

import type { DispatcherOptions } from "../calls/options.ts";
import type { ClassRoute, FunctionTarget } from "../routing/class-route.ts";

/** The dependencies for fetching the schemas. */
export interface InputSchemasOptions extends Pick<DispatcherOptions, "credentialOf" | "log"> {
  readonly functions: Pick<DispatcherOptions["functions"], "call">;
}

/** The inputs by method; undefined if the pod gave no usable answer. */
type Inputs = ReadonlyMap<string, InputSchema> | undefined;

/** The timeout of a fetch. It allows for the start of a pod that was scaled to zero. */
const FETCH_MS = 10_000;
/** Bounds the life of an answer that new code gave before the routing table named its revision. */
const KEPT_MS = 300_000;
const FAILURE_KEPT_MS = 2_000;
const CACHE_BYTES_MAX = 16 * 1024 * 1024;
/** The overhead that the cache counts for an entry and for each of its inputs. */
const OVERHEAD_BYTES = 256;
/** The size limit of an answer, with room for names and problems besides the schemas. */
const ANSWER_BYTES_MAX = INPUT_SCHEMA_BYTES_MAX.class + 32 * REPORT_BYTES_MAX;
const UNANSWERED: InputSchema = {
  schemaJson: "",
  problem: "the class has not answered; fetch the document again when it is ready",
};

/** The input schemas of all classes. Concurrent readers share one request to a pod. */
export class InputSchemas {
  readonly #options: InputSchemasOptions;
  readonly #known = new LRUCache<string, { readonly inputs: Inputs }>({
    maxSize: CACHE_BYTES_MAX,
    ttl: KEPT_MS,
  });
  readonly #pending = new Map<string, Promise<Inputs>>();

  constructor(options: InputSchemasOptions) {
    this.#options = options;
  }

  /** The input of a function; undefined if it declares none. */
  async find(route: ClassRoute, fn: FunctionTarget): Promise<InputSchema | undefined> {
    const mayBeMethod = fn.url !== "" && fn.protocol !== "Http" && !fn.external;
    if (route.codeRevision === "" || !mayBeMethod) return undefined;
    if (route.disabled || fn.disabled) return UNANSWERED;
    const key = JSON.stringify([route.namespace, route.cls, route.codeRevision, fn.url]);
    const known = this.#known.get(key);
    if (known === undefined && !this.#pending.has(key)) {
      this.#pending.set(
        key,
        this.#load(key, route, fn).finally(() => this.#pending.delete(key)),
      );
    }
    const inputs = known === undefined ? await this.#pending.get(key) : known.inputs;
    return inputs === undefined ? UNANSWERED : inputs.get(fn.name);
  }

  async #load(key: string, route: ClassRoute, fn: FunctionTarget): Promise<Inputs> {
    try {
      const answer = await this.#ask(route, fn);
      if (answer.length > ANSWER_BYTES_MAX) throw new Error(`it has ${answer.length} bytes`);
      const described = fromBinary(ClassDescriptionSchema, answer, { readUnknownFields: false });
      const inputs = new Map(described.inputs.map((input) => [input.method, input]));
      this.#known.set(
        key,
        { inputs },
        { size: answer.length + OVERHEAD_BYTES * (inputs.size + 1) },
      );
      return inputs;
    } catch (cause: unknown) {
      const about = { class: route.name, error: errorMessage(cause) };
      this.#options.log.warn("the description of a class cannot be read", about);
      this.#known.set(key, { inputs: undefined }, { size: OVERHEAD_BYTES, ttl: FAILURE_KEPT_MS });
      return undefined;
    }
  }

  #ask({ cls, namespace, rules }: ClassRoute, fn: FunctionTarget): Promise<Uint8Array> {
    const { functions, credentialOf } = this.#options;
    const credential = rules && credentialOf?.(cls, namespace, true);
    const headers =
      credential === undefined
        ? {}
        : { [CALLER_HEADER]: credential, [PRINCIPAL_HEADER]: ANONYMOUS };
    const route = { timeoutMs: FETCH_MS, wakeTimeoutMs: fn.wakeTimeoutMs };
    const call = { url: fn.url, request: new Uint8Array(0), timeoutMs: FETCH_MS, headers, route };
    return new Promise((resolve, reject) => {
      functions.call({ ...call, confinement: fn.confinement, method: "describe" }, (result) => {
        if (!(result instanceof GrpcFailure)) resolve(result);
        // A function with an image of its own, or the runner of an older release.
        else if (result.status === status.UNIMPLEMENTED) resolve(new Uint8Array(0));
        else reject(result);
      });
    });
  }
}
