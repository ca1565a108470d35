// Public face: the side of a client in the protocol of Zenoh 1.x, without I/O.
export { startSession, stepSession } from "./session.ts";
export type {
  ClientEvent,
  ClientMessage,
  SessionEffect,
  SessionInput,
  SessionSettings,
  SessionState,
} from "./session.ts";
