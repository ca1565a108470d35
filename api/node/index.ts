// The public exports of the I/O that both planes share.
export { HandshakeTimeout, readText, requestText, sendRequest } from "./http-client.ts";
export type { HttpOptions, TextResponse } from "./http-client.ts";
