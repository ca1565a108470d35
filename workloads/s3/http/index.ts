// The public exports of the S3 front end, which serves HTTP on top of an ObjectStore.
export { attachS3Handler, createS3Handler } from "./handler.ts";
export type { S3HandlerOptions, S3RequestReport } from "./handler.ts";
