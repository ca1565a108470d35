import { Server, ServerCredentials, type sendUnaryData, type ServerUnaryCall } from "@grpc/grpc-js";

import type {
  InvocationRequest,
  InvocationResponse,
  ObjectInvocationRequest,
} from "#api/gen/oprc-invoke_pb.ts";
import { OprcFunction, ResponseStatus } from "#api/gen/oprc-invoke_pb.ts";
import { serviceDefinition } from "#operators/oaas/grpc/definition.ts";
import { waitUntil } from "#test/support/wait.ts";

/** `event_info` of a oprc.TriggerPayload in JSON. */
export interface EventInfoJson {
  readonly source_cls_id: string;
  readonly source_partition_id: number;
  readonly source_object_id?: string;
  readonly event_type: number;
  readonly key?: string;
  readonly fn_id?: string;
  readonly timestamp: number;
  readonly context: Readonly<Record<string, string>>;
}

/** A call as the function received it. */
export interface Told {
  readonly fn: string;
  readonly object: string | undefined;
  readonly options: Readonly<Record<string, string>>;
  readonly payload: Uint8Array;
  /** Set if the payload is the JSON of an event. */
  readonly info: EventInfoJson | undefined;
  readonly headers: Readonly<Record<string, string>>;
}

type Request = InvocationRequest | ObjectInvocationRequest;

/**
 * A function that events call. It records its calls, answers as the test specifies, and can be
 * stopped.
 */
export class EventTarget {
  readonly told: Told[] = [];
  /** Produces the response status. A test can replace this function to act before answering. */
  answer: (told: Told) => ResponseStatus | Promise<ResponseStatus> = () => ResponseStatus.OKAY;
  #server: Server | undefined;
  #port = 0;

  get url(): string {
    return `http://127.0.0.1:${this.#port}`;
  }

  /** Starts serving. A restart uses the same address. */
  async start(): Promise<void> {
    const server = new Server();
    const handle = (
      call: ServerUnaryCall<Request, Partial<InvocationResponse>>,
      done: sendUnaryData<Partial<InvocationResponse>>,
    ): void => {
      const told = toldOf(call);
      this.told.push(told);
      void Promise.resolve(this.answer(told)).then((status) => {
        const response = { payload: Buffer.from("said"), status, headers: {}, invocationId: "" };
        done(null, { $typeName: "oprc.InvocationResponse", ...response });
      });
    };
    server.addService(serviceDefinition(OprcFunction), { invokeObj: handle, invokeFn: handle });
    this.#port = await new Promise<number>((resolve, reject) => {
      const address = `127.0.0.1:${this.#port}`;
      server.bindAsync(address, ServerCredentials.createInsecure(), (error, port) => {
        if (error === null) resolve(port);
        else reject(error);
      });
    });
    this.#server = server;
  }

  /** Stops the server, so that further calls fail. */
  stop(): void {
    this.#server?.forceShutdown();
    this.#server = undefined;
  }

  /** Waits for the first `count` calls about this object, and returns them. */
  whenTold(object: string, count: number): Promise<readonly Told[]> {
    return waitUntil(
      () => {
        const about = this.told.filter(({ info }) => info?.source_object_id === object);
        return about.length >= count && about;
      },
      { what: `${count} events of ${object}`, deadlineMs: 20_000, intervalMs: 10 },
    );
  }

  /** Returns the events that this function received about these objects, in order. */
  about(fn: string, object?: string): readonly Told[] {
    return this.told.filter(
      (told) => told.fn === fn && (object === undefined || told.info?.source_object_id === object),
    );
  }
}

function toldOf(call: ServerUnaryCall<Request, unknown>): Told {
  const { fnId: fn, payload, options } = call.request;
  const object = "objectId" in call.request ? call.request.objectId : undefined;
  const headers = Object.fromEntries(
    Object.entries(call.metadata.getMap()).map(([name, value]) => [name, String(value)]),
  );
  const isJson = payload[0] === "{".charCodeAt(0);
  // Other payloads are not parsed. A test that receives one fails on its own expectations.
  const json = isJson
    ? (JSON.parse(Buffer.from(payload).toString()) as { readonly event_info?: EventInfoJson })
    : {};
  return { fn, object, options, payload, info: json.event_info, headers };
}
