// Reads the OpenAPI document of a package. A read may wake all its classes, so constant polling
// would keep them from scaling to zero for as long as a tab is open.
import type { UseQueryResult } from "@tanstack/react-query";
import { useEffect, useState } from "react";

import { parseClassRef } from "#api/oaas/v1alpha1/function-spec.funcs.ts";

import { classesOf, classKeyOf, selectClass, type ClassRef } from "../model/classes.ts";
import type { ApiDocument } from "../model/methods.ts";
import { namespaceUrl, useInfo, useJson } from "./gateway.ts";
import { useCluster } from "./use-cluster.ts";

const DOCUMENT_POLL_MS = 10_000;
/** Time for a pod to start, and for a change to reach the gateway. */
const SETTLE_MS = 60_000;

/** Polls for a while at first and after each change of the class, and always in `oaas dev`. */
export function useDocument(cls: ClassRef): UseQueryResult<ApiDocument> {
  const { pkg, runtimes } = selectClass(classesOf(useCluster()), classKeyOf(cls));
  const version = JSON.stringify([
    pkg?.metadata.generation,
    runtimes.map(({ status }) => status?.codeRevision),
  ]);
  const [settled, setSettled] = useState<string>();
  useEffect(() => {
    const timer = setTimeout(() => setSettled(version), SETTLE_MS);
    return () => clearTimeout(timer);
  }, [version]);
  const mayChange = useInfo()?.mode === "dev" || settled !== version;
  return useJson<ApiDocument>(
    namespaceUrl(cls.namespace, ["packages", parseClassRef(cls.id, "").package, "openapi.json"]),
    mayChange ? { pollMs: DOCUMENT_POLL_MS } : {},
  );
}
