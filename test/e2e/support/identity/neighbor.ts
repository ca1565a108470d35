// Another team in its own namespace. Its package and one class have the same names as the
// protected ones. Its class Probe sends any HTTP/2 request from its pod, and its function `show`
// is served by the test, which so learns the credentials that the team holds.
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";

import { GatewayClient } from "../gateway.ts";
import { eventually, waitCondition } from "../kube.ts";
import { hostAddress, type World } from "../world.ts";

/** A request that the neighbor's pod sends. */
export interface ProbeRequest {
  /** Scheme, host and port. */
  readonly origin: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: Uint8Array | undefined;
  /** A client certificate, in PEM. */
  readonly tls?: { readonly cert: string; readonly key: string };
}

/** Headers and trailers of the response, or the error that ended the connection. */
export interface ProbeResult {
  readonly headers: Readonly<Record<string, string | number>>;
  readonly body: Buffer;
  readonly error: string | undefined;
}

/** The deployed package of the other team. */
export interface Neighbor {
  readonly gateway: GatewayClient;
  /** Two credentials: one signed by a gateway and one signed by the team's own data pod. */
  readonly credentials: readonly string[];
  request(request: ProbeRequest): Promise<ProbeResult>;
}

const PROBE = `
import { connect } from "node:http2";
import { method, OaaSObject } from "oaas";

export default class Probe extends OaaSObject {
  @method({ stateless: true })
  request({ origin, headers, body, tls }: any) {
    return new Promise((resolve) => {
      const session = connect(origin, { ...tls, rejectUnauthorized: false });
      const seen = {};
      const chunks: Buffer[] = [];
      const end = (error?: Error) => {
        resolve({ headers: seen, body: Buffer.concat(chunks).toString("base64"), error: error?.message });
        session.destroy();
      };
      const keep = (fields: object) => Object.assign(seen, Object.fromEntries(Object.entries(fields)));
      session.on("error", end);
      const stream = session.request(headers, { endStream: body === undefined });
      stream.on("response", keep).on("trailers", keep).on("error", end).on("close", () => end());
      stream.on("data", (chunk) => chunks.push(chunk));
      if (body !== undefined) stream.end(Buffer.from(body, "base64"));
    });
  }
}
`;

function packageOf(url: string): string {
  const functions = [
    { name: "show" },
    { name: "showStateless", function: "show", stateless: true },
  ];
  return JSON.stringify({
    apiVersion: "oaas.io/v1alpha1",
    kind: "OPackage",
    metadata: { name: "bank" },
    spec: {
      classes: [
        { name: "Wallet", functions },
        { name: "Probe", code: { source: PROBE } },
      ],
      functions: [{ name: "show", provision: { staticUrl: url, staticProtocol: "Http" } }],
      deployments: ["Wallet", "Probe"].map((name) => ({
        name: name.toLowerCase(),
        class: name,
        deletionPolicy: "Delete",
        members: [{ id: 1, environment: "default", template: "Dev" }],
      })),
    },
  });
}

/** Deploys the package in the namespace of `world`, and collects its credentials. */
export async function startNeighbor(world: World): Promise<Neighbor> {
  const gateway = new GatewayClient(world.gateway.url, world.kube.namespace);
  const server = createServer((request, response) =>
    response.end(request.headers["x-oprc-caller"]),
  );
  const host = hostAddress(world);
  await once(server.listen(0, host), "listening");
  try {
    await world.kube.apply(packageOf(`http://${host}:${(server.address() as AddressInfo).port}`));
    const ready = { type: "Ready", status: "True" };
    await waitCondition(world.kube, { kind: "opackage", name: "bank" }, ready, 300_000);
    const credentials = await eventually("the neighbor's credentials", 60_000, async () => {
      const answers = [
        await gateway.invoke("bank.Wallet", "showStateless", "{}"),
        await gateway.invokeOn("bank.Wallet", "a", "show", "{}"),
      ];
      const failed = answers.find(({ status, text }) => status !== 200 || text === "");
      if (failed !== undefined) throw new Error(`${failed.status} ${failed.text}`);
      return answers.map(({ text }) => text);
    });
    return { gateway, credentials, request: (request) => probe(gateway, request) };
  } finally {
    server.closeAllConnections();
    server.close();
  }
}

async function probe(gateway: GatewayClient, request: ProbeRequest): Promise<ProbeResult> {
  const body = request.body && Buffer.from(request.body).toString("base64");
  const answer = await gateway.invoke(
    "bank.Probe",
    "request",
    JSON.stringify({ ...request, body }),
  );
  if (answer.status !== 200) throw new Error(`the probe failed: ${answer.status} ${answer.text}`);
  const result = JSON.parse(answer.text) as Omit<ProbeResult, "body"> & { readonly body: string };
  return { ...result, body: Buffer.from(result.body, "base64") };
}
