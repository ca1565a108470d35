// Public face of presence.
export { LEASE_MS, leftChangeOf, PresenceRoom } from "./room.ts";
export type { PresenceChange, PresenceNews, PresenceRequest } from "./room.ts";
