// The module "oaas/client", for programs and web pages. It needs only `fetch`.
// docs/reference/client.md is generated from it.
export { connect, files, start, stream, watch } from "./connect.ts";
export type { Client, GatewayClient, ObjectOptions } from "./connect.ts";
export { CallError } from "./errors.ts";
export type { Issue, Thrown } from "./errors.ts";
export { feed } from "./feed.ts";
export { upload } from "./files.ts";
export type { FileOptions, RemoteFiles, UploadOptions } from "./files.ts";
export type { Upload } from "../classes/api/upload.ts";
export type { ConnectOptions } from "./gateway.ts";
export type {
  Feed,
  FeedPage,
  Feeds,
  Member,
  Membership,
  Memberships,
  Presence,
  PresenceOptions,
} from "./live-types.ts";
export { presence } from "./presence.ts";
export type {
  CallHandle,
  CallOptions,
  CallStream,
  Connection,
  Remote,
  Started,
  Streamed,
  StreamOptions,
  Token,
  Watched,
  WatchOptions,
} from "./remote.ts";
