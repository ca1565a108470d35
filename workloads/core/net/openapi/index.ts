// OpenAPI 3.1 documents of the gateway and of packages.
export { renderGatewayDocument } from "./gateway-document.ts";
export type { ApiDocument } from "./model.ts";
export type { DescribedFunction, InputSchema } from "./package-document.ts";
export { renderPackageDocument } from "./package-document.ts";
