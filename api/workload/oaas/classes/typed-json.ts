// Shared by the gateway and `oaas/client`. This file imports nothing, because browsers load it.

/** Media type of `{"value": JSON, "types": NOTE}`: a payload together with its type note. */
export const TYPED_JSON = "application/vnd.oaas.typed+json";
