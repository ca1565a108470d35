// The environment of a function of a protected class: its authority, the signers of credentials,
// and a data service that records the headers of each call.
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { create } from "@bufbuild/protobuf";

import { DataService } from "#api/gen/oprc-data_pb.ts";
import { InvocationResponseSchema, OprcFunction } from "#api/gen/oprc-invoke_pb.ts";
import type { FunctionConfig } from "#api/workload/oaas/programs/function.ts";
import { encodePrincipal, principalOf } from "#api/workload/oaas/access/principal.ts";
import type { ServerContext } from "#workloads/platform/grpc/index.ts";
import {
  addService,
  GrpcFailure,
  startGrpcServer,
  status,
} from "#workloads/platform/grpc/index.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";
import { CallerCredentials, openTlsFolder } from "#workloads/platform/tls/index.ts";

import { makeAuthority, writeLeaf } from "../odgm/support/certificates.ts";

/** The protected class, in the namespace "prod". */
export const CLASS = "shop.Cart";
const GATEWAY = "spiffe://c/ns/oaas-system/gateway";
const MEMBER = "spiffe://c/ns/prod/odgm/cart";

/** `stranger` is a member of another namespace; `foreign` has a gateway's name from another CA. */
export type Signer = "gateway" | "member" | "stranger" | "foreign";

/** The certificates and services that the function under test needs. */
export interface ProtectedClass {
  readonly folder: string;
  readonly config: Required<Omit<FunctionConfig, "callTimeoutMs">>;
  /** Credential and principal of each call that the function has made. */
  readonly calls: { readonly credential: unknown; readonly principal: unknown }[];
  credential(signer: Signer, cls: string, ageMs?: number): string;
  close(): Promise<void>;
}

/** The principal header of a signed-in user. */
export function user(name: string): string {
  return encodePrincipal(principalOf("login", name, { claims: { name } }));
}

/** Makes the certificates and starts the data service, which also stands in for the gateway. */
export async function startProtectedClass(): Promise<ProtectedClass> {
  const folder = await mkdtemp(join(tmpdir(), "protected-"));
  const ours = await makeAuthority("ours");
  const open = async (name: Signer, uri: string, by = ours) => {
    await writeLeaf(join(folder, name), { uri, by });
    const tls = await openTlsFolder(join(folder, name), { log: silentLogger });
    tls.close();
    return tls;
  };
  const signers = {
    gateway: await open("gateway", GATEWAY),
    member: await open("member", MEMBER),
    stranger: await open("stranger", "spiffe://c/ns/other/odgm/cart"),
    foreign: await open("foreign", GATEWAY, await makeAuthority("theirs")),
  };
  const calls: ProtectedClass["calls"] = [];
  const recording = (answer: () => object) => (_request: unknown, call: ServerContext) => {
    const credential = call.header("x-oprc-caller");
    calls.push({ credential, principal: call.header("x-oprc-principal") });
    if (credential !== undefined) return Promise.resolve(answer());
    return Promise.reject(new GrpcFailure(status.UNAUTHENTICATED, "UNAUTHENTICATED", "refused"));
  };
  const { get, getValue, batchSetValues } = DataService.method;
  const host = "127.0.0.1";
  const server = await startGrpcServer({ listen: { host, port: 0 } }, (grpc) => {
    addService(grpc, DataService, {
      get: recording(() => create(get.output)),
      getValue: recording(() => create(getValue.output)),
      batchSetValues: recording(() => create(batchSetValues.output)),
    } as never);
    const answer = () => create(InvocationResponseSchema, { payload: Buffer.from("null") });
    addService(grpc, OprcFunction, { invokeObj: recording(answer) } as never);
  });
  const caFile = join(folder, "member", "ca.crt");
  const trust = { namespace: "prod", caFile, signers: [GATEWAY, MEMBER] };
  return {
    folder,
    config: { port: 0, host, class: CLASS, odgmService: `${host}:${server.port}`, trust },
    calls,
    credential: (signer, cls, ageMs = 0) =>
      new CallerCredentials(signers[signer], { nowMs: () => Date.now() - ageMs }).issue(cls),
    close: async () => {
      await server.close(0);
      await rm(folder, { recursive: true });
    },
  };
}
