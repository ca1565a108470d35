// The messages of api/proto/oaas-runner.proto. Their parts are sliced and copied, not decoded.
import { WireReader, WireWriter } from "#workloads/core/net/protobuf/index.ts";

/** The trailer by which a function says that it serves oaas.Runner. */
export const RUNNER_TRAILER = "oaas-runner";
/**
 * The largest state or write that is sent inline with a call. The runner reads or writes a larger
 * one with separate requests.
 */
export const CARRIED_BYTES_MAX = 256 * 1024;

const NOTHING: Uint8Array = new Uint8Array(0);
const FRAMING_BYTES = 24;

/** The fields of an oaas.RunnerCall message. */
export interface RunnerCall {
  readonly request: Uint8Array;
  readonly state: Uint8Array;
  readonly isUnsynced: boolean;
  readonly refusal: string;
}

/** The fields of an oaas.RunnerAnswer message. */
export interface RunnerAnswer {
  readonly response: Uint8Array;
  readonly write: Uint8Array;
  readonly isRepeatable: boolean;
  readonly isIsolated: boolean;
}

/** Encodes an oaas.RunnerCall. */
export function encodeRunnerCall({ request, state, isUnsynced, refusal }: RunnerCall): Uint8Array {
  const writer = new WireWriter(request.byteLength + state.byteLength + FRAMING_BYTES);
  writer.bytes(1, request).bytes(2, state).varint(3, Number(isUnsynced));
  return writer.text(4, refusal).finish();
}

/** Decodes an oaas.RunnerCall. Returns undefined if the message is malformed. */
export function decodeRunnerCall(bytes: Uint8Array): RunnerCall | undefined {
  const call = { request: NOTHING, state: NOTHING, isUnsynced: false, refusal: "" };
  const fields = new WireReader(bytes);
  while (fields.next()) {
    if (fields.number === 1) call.request = fields.bytes();
    else if (fields.number === 2) call.state = fields.bytes();
    else if (fields.number === 3) call.isUnsynced = fields.varint !== 0;
    else if (fields.number === 4) call.refusal = fields.text();
  }
  return fields.isWhole ? call : undefined;
}

/** Encodes an oaas.RunnerAnswer. */
export function encodeRunnerAnswer(answer: RunnerAnswer): Uint8Array {
  const { response, write, isRepeatable, isIsolated } = answer;
  const writer = new WireWriter(response.byteLength + write.byteLength + FRAMING_BYTES);
  writer.bytes(1, response).bytes(2, write);
  return writer.varint(3, Number(isRepeatable)).varint(4, Number(isIsolated)).finish();
}

/** Decodes an oaas.RunnerAnswer. Returns undefined if the message is malformed. */
export function decodeRunnerAnswer(bytes: Uint8Array): RunnerAnswer | undefined {
  const answer = { response: NOTHING, write: NOTHING, isRepeatable: false, isIsolated: false };
  const fields = new WireReader(bytes);
  while (fields.next()) {
    if (fields.number === 1) answer.response = fields.bytes();
    else if (fields.number === 2) answer.write = fields.bytes();
    else if (fields.number === 3) answer.isRepeatable = fields.varint !== 0;
    else if (fields.number === 4) answer.isIsolated = fields.varint !== 0;
  }
  return fields.isWhole ? answer : undefined;
}
