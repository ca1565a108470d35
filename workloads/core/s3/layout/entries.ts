// The keys and values of all entries of a store's index. See docs/design/s3.md.
export * from "./codec.ts";
export * from "./keys.ts";
export * from "./objects.ts";
export * from "./records.ts";
export * from "./segment-size.ts";
export * from "./versions.ts";
