// The function SDK for the other units of this repository. Authors import functions.ts.
export { FunctionError, ObjectError } from "./errors.ts";
export type { ErrorAnswer, FunctionErrorCode, ObjectErrorCode } from "./errors.ts";
export type { Admit, ClassTrust } from "./admission.ts";
export { currentCaller, handedOn } from "./call-context.ts";
export type { Caller } from "./caller.ts";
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
export type { ProgramContext } from "./run.ts";
export { jsonAnswer, jsonPayload, serveFunctions } from "./serve.ts";
export type {
  Answer,
  FunctionHandler,
  FunctionHandlers,
  FunctionServer,
  Invocation,
  ServeOptions,
} from "./serve.ts";
