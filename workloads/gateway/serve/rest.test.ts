import { describe, expect, it } from "@jest/globals";

import { Method } from "#api/gen/oaas-stream_pb.ts";

import type { CallSink } from "../calls/call.ts";
import type { Exchange } from "./exchange.ts";
import { serveRest, type ApiRoute, type RestCall } from "./rest.ts";

const BODY = Buffer.from("body");
const FAULT = new Error("a fault of ours");

/** Serves one request, whose calls `answer` answers, and returns the responses and faults. */
function serve(
  serveApi: (call: RestCall, route: ApiRoute) => void,
  answer: (sink: CallSink) => void,
): { readonly statuses: readonly number[]; readonly faults: readonly unknown[] } {
  const statuses: number[] = [];
  const faults: unknown[] = [];
  /** Callbacks that run after the handler has returned. */
  const later: (() => void)[] = [];
  const exchange: Exchange = {
    method: "PUT",
    path: "/api/class/c/objects/o",
    query: "",
    peerAddress: "",
    headers: {},
    readBody: (_bytesMax, done) => void later.push(() => done({ kind: "body", bytes: BODY })),
    respond: (status) => void statuses.push(status),
    openStream: () => undefined,
    onGone: () => undefined,
  };
  const options = {
    caller: {
      admit: () => ({ kind: "open" as const }),
      objectIdsOf: () => "Folded" as const,
      verbsOf: () => [],
      call: (_call: unknown, sink: CallSink) => {
        later.push(() => answer(sink));
        return () => undefined;
      },
    },
    watches: { open: () => () => undefined, openStream: () => () => undefined },
    maxPayloadBytes: 10,
    ready: () => undefined,
    serveDocument: () => undefined,
    cors: { origins: [], credentials: false },
    onFault: (cause: unknown) => void faults.push(cause),
  };
  serveRest(exchange, options, serveApi);
  for (const event of later) event();
  return { statuses, faults };
}

function fail(): never {
  throw FAULT;
}

const READ = { method: Method.GET, request: BODY, read: () => undefined };

describe("serveRest", () => {
  it.each<[string, (call: RestCall, route: ApiRoute) => void]>([
    ["at once", fail],
    ["with the body", (call) => call.withBody(fail)],
    ["with the answer of a call", (call, route) => call.call({ ...READ, route }, fail)],
  ])("answers 500 when the edge itself throws %s, and keeps serving", (_when, serveApi) => {
    const reply = (sink: CallSink): void => sink.reply(BODY, false);
    expect(serve(serveApi, reply)).toEqual({ statuses: [500], faults: [FAULT] });
  });

  it("also answers 500 when the handler of a failed call throws", () => {
    const serveApi = (call: RestCall, route: ApiRoute): void =>
      call.call({ ...READ, route, failed: fail }, () => undefined);
    const refuse = (sink: CallSink): void => sink.fail({ code: 14, reason: "", message: "" });
    expect(serve(serveApi, refuse)).toEqual({ statuses: [500], faults: [FAULT] });
  });

  it("does not answer again, or count another answer, for a fault after the first one", () => {
    const serveApi = (call: RestCall): void => {
      call.respond(200);
      fail();
    };
    expect(serve(serveApi, () => undefined)).toEqual({ statuses: [200], faults: [FAULT] });
  });
});
