import { expect, it } from "@jest/globals";

import { parseInlineKubeconfig } from "./inline-kubeconfig.ts";

const SERVER = "https://edge.example:6443";
const TOKEN = "s3cret";

function kubeconfig(cluster: object, user: object): string {
  return JSON.stringify({
    "current-context": "edge",
    contexts: [{ name: "edge", context: { cluster: "c", user: "u" } }],
    clusters: [{ name: "c", cluster: { server: SERVER, ...cluster } }],
    users: [{ name: "u", user: { token: TOKEN, ...user } }],
  });
}

it("reads server, CA, server name and token", () => {
  const ca = "-----BEGIN CERTIFICATE-----\n";
  const cluster = {
    "certificate-authority-data": btoa(ca),
    "tls-server-name": "kubernetes",
    "insecure-skip-tls-verify": false,
    extensions: [],
  };
  expect(parseInlineKubeconfig(kubeconfig(cluster, { token: `${TOKEN}\n` }))).toEqual({
    kind: "inline",
    server: SERVER,
    ca,
    tlsServerName: "kubernetes",
    token: TOKEN,
  });
});

const PEM = btoa("-----BEGIN NOTHING-----");

it.each([
  ["user.exec is not accepted", kubeconfig({}, { exec: { command: "login" } })],
  ["user.auth-provider is not", kubeconfig({}, { "auth-provider": { name: "oidc" } })],
  ["user.tokenFile is not", kubeconfig({}, { tokenFile: "token" })],
  ["user.client-key is not", kubeconfig({}, { "client-key": "key.pem" })],
  ["user.as is not", kubeconfig({}, { as: "admin" })],
  ["cluster.certificate-authority is not", kubeconfig({ "certificate-authority": "ca.pem" }, {})],
  ["cluster.proxy-url is not", kubeconfig({ "proxy-url": "http://proxy.example" }, {})],
  ["cluster.insecure-skip-tls-verify is not", kubeconfig({ "insecure-skip-tls-verify": true }, {})],
  ["cluster.server must be", kubeconfig({ server: "http://edge.example" }, {})],
  ["cluster.server must be", kubeconfig({ server: `https://me:${TOKEN}@edge.example` }, {})],
  ["must be PEM in base64", kubeconfig({ "certificate-authority-data": btoa("text") }, {})],
  ["user needs token", kubeconfig({}, { token: "" })],
  ["user.token has spaces", kubeconfig({}, { token: `Bearer ${TOKEN}` })],
  ["a certificate and its key", kubeconfig({}, { "client-key-data": PEM })],
  [
    "a certificate and its key",
    kubeconfig({}, { "client-certificate-data": PEM, "client-key-data": PEM }),
  ],
  ["line 1 is not valid YAML", `token: ${TOKEN}: x`],
  ["the kubeconfig is no mapping", TOKEN],
  ['no context ""', "users: []"],
])("refuses with: %s, and quotes no credential", (message, text) => {
  expect(() => parseInlineKubeconfig(text)).toThrow(message);
  expect(() => parseInlineKubeconfig(text)).not.toThrow(TOKEN);
});
