// The public exports of a Zenoh client that serves keys.
export { ZenohClient } from "./client.ts";
export type { ZenohClientOptions } from "./client.ts";
export type { ZenohDeclaration, ZenohHandler, ZenohPublication, ZenohQuery } from "./connection.ts";
