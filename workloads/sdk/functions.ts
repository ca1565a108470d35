// The module "oaas/functions", for authors of functions that have their own image. index.ts also
// exports the parts that only the runner and `oaas dev` need.
export type { FunctionConfig } from "#api/workload/oaas/programs/function.ts";

export { currentCaller, handedOn } from "./call-context.ts";
export type { Caller } from "./caller.ts";
export { FunctionError, ObjectError } from "./errors.ts";
export type { ErrorAnswer, FunctionErrorCode, ObjectErrorCode } from "./errors.ts";
export { ObjectClient } from "./object-client.ts";
export type {
  Batch,
  CallOptions,
  EntryPage,
  EntryRange,
  EntryState,
  LaterCall,
  ObjectClientOptions,
  ObjectListing,
  ObjectRef,
  ObjectState,
  TargetCall,
} from "./object-client.ts";
export { runFunctions } from "./run.ts";
export type { ProgramContext, ProgramOptions } from "./run.ts";
export { jsonAnswer, jsonPayload } from "./serve.ts";
export type { Answer, FunctionHandler, FunctionHandlers, Invocation } from "./serve.ts";
