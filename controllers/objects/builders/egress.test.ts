import { expect, it } from "@jest/globals";

import { LABELS } from "#api/meta/index.ts";

import { classEgress } from "./egress.ts";

it("lets classes reach every port on which the gateway admits them", () => {
  const ports = classEgress("oaas-system")
    .filter(({ to }) => to?.[0]?.podSelector?.matchLabels?.[LABELS.name] === "gateway")
    .flatMap((rule) => rule.ports ?? []);
  expect(ports.map(({ port }) => port)).toEqual([8080, 8081, 8443]);
});
