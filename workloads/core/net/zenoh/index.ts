// The client side of the Zenoh 1.x protocol, without I/O.
export { startSession, stepSession } from "./session.ts";
export type {
  ClientEvent,
  ClientMessage,
  SessionEffect,
  SessionInput,
  SessionSettings,
  SessionState,
} from "./session.ts";
