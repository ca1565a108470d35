// The public exports of gRPC for workloads.
export { createGrpcClient } from "./client.ts";
export type { ClientCallOptions, GrpcClient } from "./client.ts";
export { UnaryAnswer } from "./client-answers.ts";
export { ClientCall } from "./client-call.ts";
export type { AnswerListener } from "./client-call.ts";
export type { CallEnd } from "./call-end.ts";
export { ClientConnection } from "./client-connection.ts";
export { encodeMessage, methodPath, same } from "./definition.ts";
export {
  GENERATION_TRAILER,
  GrpcFailure,
  REASON_TRAILER,
  receivedDetails,
  RIGHT_PARTITION_TRAILER,
} from "./failure.ts";
export type { FailureFields } from "./failure.ts";
export { addHealthService } from "./health-service.ts";
export type { HealthServiceOptions } from "./health-service.ts";
export { inflateInTurn } from "./inflate.ts";
export type { CompressedMessage } from "./inflate.ts";
export { frameMessage } from "./message-reader.ts";
export { addReflection } from "./reflection.ts";
export { GRPC_MESSAGE_BYTES_MAX, startGrpcServer } from "./server.ts";
export type { GrpcServer, GrpcServerOptions } from "./server.ts";
export { GrpcServices, isGrpc, ServerCall } from "./call.ts";
export type { CallOptions, OnCallEnd } from "./call.ts";
export type { CallListener, GrpcMethod } from "./call.ts";
export { status, statusName } from "./status.ts";
export { unaryMethod } from "./unary.ts";
export { addService, bytesMethod, shuttingDown } from "./typed.ts";
export type { ServerContext, ServiceHandlers } from "./typed.ts";
export { lockConflict } from "./lock-conflict.ts";
export type { ChannelTarget } from "./client-channel.ts";
