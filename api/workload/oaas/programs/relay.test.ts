import { describe, expect, it } from "@jest/globals";

import { encodeRelayTargets, parseRelayEnv, parseRelayTargets } from "./relay.ts";

describe("the relay's list", () => {
  it("holds each address once, and gives it by its server name", () => {
    const text = encodeRelayTargets(["b.svc:8082", "a.svc:8081", "b.svc:8082"]);
    expect(text).toBe("a.svc:8081\nb.svc:8082\n");
    expect([...parseRelayTargets(text).addresses]).toEqual([
      ["p8081.a.svc", "a.svc:8081"],
      ["p8082.b.svc", "b.svc:8082"],
    ]);
  });

  it.each(["a.svc", ":8081", "A.svc:8081", "unix:8081", `${"a".repeat(250)}:8081`])(
    "leaves out %s and keeps the rest",
    (line) => {
      const { addresses, problems } = parseRelayTargets(`${line}\nb.svc:8081\n`);
      expect([...addresses.values()]).toEqual(["b.svc:8081"]);
      expect(problems).toEqual([expect.stringMatching(/^line 1: .* must be HOST:PORT/)]);
    },
  );
});

describe("the settings of a relay", () => {
  it("are not meant without a list", () => {
    expect(parseRelayEnv({ OPRC_GW_LISTEN: ":8080" })).toBeUndefined();
  });

  it("need only the list", () => {
    expect(parseRelayEnv({ OPRC_GW_RELAY_TARGETS: "/targets" })).toMatchObject({
      config: { targetsFile: "/targets", listen: { port: 8444 }, healthListen: { port: 9090 } },
    });
  });

  it("exclude those of a gateway", () => {
    const env = { OPRC_GW_RELAY_TARGETS: "/t", OPRC_GW_ROUTES: "/r", OPRC_GW_LISTEN: "8444" };
    expect(parseRelayEnv(env)).toEqual({
      kind: "invalid",
      problems: [
        "OPRC_GW_ROUTES: must not be given with relay-targets",
        'OPRC_GW_LISTEN: "8444" is not HOST:PORT',
      ],
    });
  });
});
