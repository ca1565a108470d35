// The body of a request for presence, which has the member beside the method's argument.
import { isRecord, parseJson } from "#api/base/index.ts";
import { restFault, typedRequest } from "#workloads/core/net/rest/index.ts";

import type { Joining } from "../watch/parts.ts";
import { encodeMessage } from "../watch/presence-member.ts";
import type { RestCall, TypedBody } from "./rest.ts";

const SESSION = /^[\w-]{16,64}$/;
const FORM =
  'the body must be a JSON object with "session" (16 to 64 letters, digits, "-" or "_"), and ' +
  'optionally "connection" (a whole number), "state" and "argument"';

/** Reads the body; answers an invalid one itself. */
export function withJoining(call: RestCall, use: (given: TypedBody, who: Joining) => void): void {
  call.withBody((body) => {
    const json = parseJson(body.toString());
    const { session, connection = 0, state = null, argument } = isRecord(json) ? json : {};
    const isCount = typeof connection === "number" && connection >>> 0 === connection;
    if (typeof session !== "string" || !SESSION.test(session) || !isCount) {
      return call.fault(restFault(400, "INVALID_REQUEST", FORM));
    }
    const first = encodeMessage("the state", state);
    if (typeof first !== "string") return call.fault(first);
    const payload = argument === undefined ? "" : encodeMessage("the argument", argument, Infinity);
    if (typeof payload !== "string") return call.fault(payload);
    const given = typedRequest(call.exchange.headers, Buffer.from(payload));
    if (given.kind === "invalid") return call.fault(given.fault);
    const onMessage: Joining["onMessage"] = (listener) => call.exchange.onMessage?.(listener);
    use(given, { kind: "presence", session, connection, state: first, onMessage });
  });
}
