// Public exports of rawstor.io/v1alpha1: the types, identities and defaults of its kinds.
export type * from "./map-access.ts";
export type * from "./map-revert.ts";
export type * from "./map-source.ts";
export type * from "./map-stripe.ts";
export type * from "./ost-target.ts";
export type * from "./policy.ts";
export type * from "./rawstor-map.ts";
export type * from "./rawstor-volume.ts";
export type * from "./s3-bucket.ts";
export type * from "./s3-key.ts";
export type * from "./s3-store.ts";
export * from "./ost-target.funcs.ts";
export * from "./rawstor-map.funcs.ts";
export * from "./rawstor-volume.funcs.ts";
export * from "./s3.funcs.ts";
