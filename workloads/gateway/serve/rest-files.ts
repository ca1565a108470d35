// The files of objects over REST. The data pods sign the URLs, because only they have the keys of
// the bucket; the bytes never pass the gateway.
import type { SignedRequest } from "#api/gen/oaas-files_pb.ts";
import {
  SignDownloadRequestSchema,
  SignedRequestSchema,
  SignUploadRequestSchema,
} from "#api/gen/oaas-files_pb.ts";
import { Method } from "#api/gen/oaas-stream_pb.ts";
import { encoded } from "#workloads/core/net/protobuf/index.ts";
import { parseRedirect, parseUploadWish } from "#workloads/core/net/rest/index.ts";

import { reader, type ApiRoute, type RestCall } from "./rest.ts";

type FileRoute = Extract<ApiRoute, { readonly kind: "file" }>;

/** A signed URL is a credential and expires, so it must not be cached. */
const UNCACHED = { "cache-control": "no-store" };
const read = reader(SignedRequestSchema);

/** Serves both routes of a file. */
export function serveFile(call: RestCall, route: FileRoute): void {
  if (route.verb === "post") signUpload(call, route);
  else signDownload(call, route);
}

function entryOf({ scope, object, key }: FileRoute) {
  return { clsId: scope.cls, partitionId: scope.partition ?? 0, objectId: object, key };
}

function signUpload(call: RestCall, route: FileRoute): void {
  call.withBody((body) => {
    const wish = parseUploadWish(body.toString("utf8"));
    if (wish.kind === "fault") {
      call.fault(wish.fault);
      return;
    }
    const request = encoded(SignUploadRequestSchema, { ...entryOf(route), ...wish.value });
    call.call({ method: Method.SIGN_UPLOAD, route, request, read }, ([signed]) => {
      call.json(JSON.stringify({ ...jsonOf(signed), headers: signed?.headers }), UNCACHED);
    });
  });
}

function signDownload(call: RestCall, route: FileRoute): void {
  const redirect = parseRedirect(call.exchange.query);
  if (redirect.kind === "fault") {
    call.fault(redirect.fault);
    return;
  }
  const request = encoded(SignDownloadRequestSchema, entryOf(route));
  call.call({ method: Method.SIGN_DOWNLOAD, route, request, read }, ([signed]) => {
    if (redirect.value) call.respond(303, { ...UNCACHED, location: signed?.url ?? "" });
    else call.json(JSON.stringify(jsonOf(signed)), UNCACHED);
  });
}

function jsonOf(signed: SignedRequest | undefined) {
  const { name, url, expiresAtMs = 0n } = signed ?? {};
  return { name, url, expires_at: new Date(Number(expiresAtMs)).toISOString() };
}
