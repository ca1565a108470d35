import { create } from "@bufbuild/protobuf";
import { expect, it } from "@jest/globals";

import { ConnectionTarget, MemberStatusSchema } from "#api/gen/oaas-admin_pb.ts";
import { memberAddresses } from "#api/workload/oaas/programs/odgm-names.ts";

import type { MemberSeen } from "../plan/observed.ts";
import { connectionConditions, failingConnections } from "./connections.ts";

const failure = (target: ConnectionTarget, address: string, lasting = true) => {
  return { target, address, lasting, error: "ETIMEDOUT" };
};
const peer = (ordinal: number) =>
  failure(ConnectionTarget.DATA_POD, memberAddresses("team", "orders", ordinal).link);

function seen(...reports: ReturnType<typeof failure>[][]) {
  const members = reports.map((failingConnections): MemberSeen => {
    return { kind: "known", status: create(MemberStatusSchema, { failingConnections }) };
  });
  const pod = (ordinal: number, ready: boolean) => {
    return { name: "", uid: "", revision: "", deleting: false, ordinal, ready };
  };
  return {
    collection: {
      apiVersion: "oaas.io/v1alpha1",
      kind: "OdgmCollection",
      metadata: { name: "orders", namespace: "team", uid: "u" },
      spec: { collection: "shop.Order", routes: [{ name: "pay", url: "http://pay.team.svc:80" }] },
    } as const,
    members: new Map(members.entries()),
    pods: [pod(0, true), pod(1, true), pod(2, false)],
  };
}

it("lists an address once, prefers a lasting failure, and omits the functions of other classes", () => {
  const pay = (lasting: boolean) => failure(ConnectionTarget.FUNCTION, "pay.team.svc:80", lasting);
  const observed = seen(
    [pay(false), failure(ConnectionTarget.FUNCTION, "x.team.svc:80")],
    [pay(true)],
  );
  expect(failingConnections(observed)).toEqual([
    {
      target: "Function",
      address: "pay.team.svc:80",
      lasting: true,
      message: "data pod 1 cannot connect to the function at pay.team.svc:80 (ETIMEDOUT)",
    },
  ]);
  expect(connectionConditions(observed)).toEqual([]);
});

it("has a condition for the gateway and for ready peers, but not for a pod that is down", () => {
  const gateway = failure(ConnectionTarget.GATEWAY, "gateway.oaas-system.svc:8080");
  expect(connectionConditions(seen([peer(2), { ...gateway, lasting: false }]))).toEqual([]);
  expect(connectionConditions(seen([gateway, peer(1), peer(2)]))).toEqual([
    {
      type: "ConnectionsFailing",
      status: "True",
      reason: "ConnectionFailed",
      message: expect.stringMatching(
        /^data pod 0 cannot connect to the gateway at .*, and 1 more: /,
      ),
    },
  ]);
});
