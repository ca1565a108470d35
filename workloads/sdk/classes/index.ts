// What authors of classes import as "oaas".
export { currentCaller } from "../call-context.ts";
export type { Caller } from "../caller.ts";
export { getter, method, service, setter } from "./decorators.ts";
export type { MethodOptions } from "./decorators.ts";
export { isOaaSError, OaaSError } from "./errors.ts";
export type { When } from "./later.ts";
export { TestWorld } from "./memory-world.ts";
export type { TestCaller, TestWorldOptions } from "./memory-world.ts";
export { extractPackageMetadata } from "./metadata.ts";
export type { PackageMetadata } from "./metadata.ts";
export type { Migration } from "./migrations.ts";
export { OaaSObject, ObjectProxy } from "./oaas-object.ts";
export { ObjectRef } from "./object-ref.ts";
export type { ListOptions, Row } from "./rows.ts";
export type { Step } from "./steps.ts";
export { Table } from "./table.ts";
export type { LogLevel } from "./world.ts";
