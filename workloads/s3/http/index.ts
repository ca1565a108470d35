// Public face of the S3 front: HTTP on top of an ObjectStore.
export { attachS3Handler, createS3Handler } from "./handler.ts";
export type { S3HandlerOptions, S3RequestReport } from "./handler.ts";
