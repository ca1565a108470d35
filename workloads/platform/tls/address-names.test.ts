import { once } from "node:events";
import { connect, type AddressInfo } from "node:net";
import tls from "node:tls";

import { expect, it } from "@jest/globals";

import { loopbackCertificate } from "#test/support/loopback-certificate.ts";

import { allowAddressesAsServerNames } from "./address-names.ts";

it.each([
  ["127.0.0.1", /^trusted$/],
  ["127.0.0.2", /altnames/],
])("checks the certificate of 127.0.0.1 against the server name %s", async (host, outcome) => {
  const { cert, key } = await loopbackCertificate();
  const server = tls.createServer({ cert, key });
  await once(server.listen(0, "127.0.0.1"), "listening");
  allowAddressesAsServerNames();
  const socket = connect((server.address() as AddressInfo).port, "127.0.0.1");
  // grpc-js passes these options.
  const client = tls.connect({ socket, host, servername: host, ca: cert });
  const seen = await once(client, "secureConnect").then(() => "trusted", String);
  client.destroy();
  server.close();
  expect(seen).toMatch(outcome);
});
