// Reads the state that one reconcile pass of an Issuer needs: the object, its discovery document
// and its keys.

import { ISSUER, type Issuer } from "#api/oaas/v1alpha1/index.ts";
import { discoveryUrlOf } from "#api/workload/oaas/access/issuer-provider.ts";
import { defineKind, type ObjectKey, type Reader } from "#controllers/runtime/index.ts";

import { conflictOf, keysUrlOf, type Fetched, type ObservedIssuer } from "./plan.ts";
import type { IssuerPort } from "./port.ts";

/** The kind Issuer. */
export const ISSUERS = defineKind<Issuer>(ISSUER);

/** Reads an Issuer and asks its provider; undefined if the object is gone. */
export async function observe(
  key: ObjectKey,
  reader: Reader,
  port: IssuerPort,
): Promise<ObservedIssuer | undefined> {
  const issuer = reader.get(ISSUERS, key);
  if (issuer === undefined) return undefined;
  const { spec } = issuer;
  const read = (url: string): Promise<Fetched> => port.fetch(url, spec, reader.signal);
  const clusterIssuerUrl = await port.clusterIssuerUrl();
  const isRefused = conflictOf(issuer, clusterIssuerUrl) !== undefined;
  const discovery = isRefused ? undefined : await read(discoveryUrlOf(spec));
  const keys = keysUrlOf(spec, discovery);
  const keySet = keys.kind === "found" ? await read(keys.url) : undefined;
  return { issuer, clusterIssuerUrl, discovery, keySet };
}
