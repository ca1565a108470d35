import { describe, expect, it } from "@jest/globals";

import { parseLogLevel, parseOdgmEnv, renderOdgmEnv, type OdgmConfig } from "./odgm.ts";

const pod = {
  collection: "quickstart.Counter",
  adminIdentity: "spiffe://c/ns/oaas-system/operator",
  linkIdentities: ["spiffe://c/ns/q/odgm/counter", "spiffe://c/ns/oaas-system/gateway"],
  gateway: "gateway.oaas-system.svc:8080",
};

function asSeen(ordinal: string): Record<string, string> {
  return Object.fromEntries(renderOdgmEnv(pod).map((v) => [v.name, v.value ?? ordinal]));
}

function config(env: Record<string, string>): OdgmConfig {
  const result = parseOdgmEnv(env);
  if (result.kind !== "ok") throw new Error(result.problems.join("; "));
  return result.config;
}

describe("odgm environment", () => {
  it("is parsed as it was rendered", () => {
    const parsed = config(asSeen("1"));
    expect(parsed.role).toEqual({
      kind: "member",
      collection: pod.collection,
      ordinal: 1,
      linkListen: { host: "::", port: 8081 },
      adminListen: { host: "::", port: 8082 },
      tls: {
        folder: "/tls",
        adminIdentity: pod.adminIdentity,
        linkIdentities: pod.linkIdentities,
      },
    });
    expect(parsed.dataDir).toBe("/data");
    expect(parsed.healthListen).toEqual({ host: "::", port: 9090 });
    expect(parsed.logFormat).toBe("json");
  });

  it("takes the ordinal from the host name where the label is not offered", () => {
    const parsed = config({ ...asSeen(""), HOSTNAME: "counter-0a1b2c3d-2" });
    expect(parsed.role).toMatchObject({ ordinal: 2 });
  });

  it("is standalone without a collection name, and then serves no link and no admin port", () => {
    const parsed = config({ ODGM_DATA_DIR: "d", ODGM_COLLECTION: "[]", ODGM_HTTP_PORT: "9000" });
    expect(parsed.role).toEqual({ kind: "standalone", collections: "[]", format: false });
    expect(parsed.listen).toEqual({ host: "::", port: 9000 });
    expect(parsed.healthListen).toBeUndefined();
  });

  it("names what is set and has no effect", () => {
    const parsed = config({ ODGM_DATA_DIR: "d", ODGM_MAX_SESSIONS: "2", ODGM_MEMBERS: "" });
    expect(parsed.notServed).toEqual([expect.stringMatching(/^ODGM_MAX_SESSIONS: /)]);
  });

  it("takes Zenoh's locators of routers, and serves none without them", () => {
    const parsed = config({ ODGM_DATA_DIR: "d", OPRC_ZENOH_PEERS: "tcp/a:7447, tcp/[::1]:1" });
    expect(parsed.zenohRouters).toEqual([
      { host: "a", port: 7447 },
      { host: "::1", port: 1 },
    ]);
    expect(config({ ODGM_DATA_DIR: "d" }).zenohRouters).toEqual([]);
  });

  const refused: readonly { name: string; given: Record<string, string>; want: RegExp }[] = [
    { name: "no data folder", given: {}, want: /ODGM_DATA_DIR is required/ },
    {
      name: "no certificates for a member",
      given: { ...asSeen("0"), ODGM_TLS_DIR: "" },
      want: /ODGM_TLS_DIR is required/,
    },
    {
      name: "insecure beyond loopback",
      given: { ...asSeen("0"), ODGM_INSECURE: "true" },
      want: /ODGM_INSECURE: refused, ::/,
    },
    { name: "no ordinal", given: asSeen("x"), want: /ODGM_ORDINAL/ },
    {
      name: "ids longer than the key layout allows",
      given: { ODGM_DATA_DIR: "d", ODGM_MAX_STRING_ID_LEN: "161" },
      want: /ODGM_MAX_STRING_ID_LEN/,
    },
    {
      name: "a ratio of zero",
      given: { ODGM_DATA_DIR: "d", ODGM_STORAGE_LIMIT: "0" },
      want: /ODGM_STORAGE_LIMIT/,
    },
    {
      name: "an address without a port",
      given: { ODGM_DATA_DIR: "d", ODGM_LISTEN: "localhost" },
      want: /ODGM_LISTEN/,
    },
    {
      name: "a Zenoh router over another transport",
      given: { ODGM_DATA_DIR: "d", OPRC_ZENOH_PEERS: "udp/a:7447" },
      want: /OPRC_ZENOH_PEERS: "udp\/a:7447" is not tcp/,
    },
  ];
  it.each(refused)("is refused with $name", ({ given, want }) => {
    const result = parseOdgmEnv(given);
    expect(result.kind).toBe("invalid");
    expect(result.kind === "invalid" ? result.problems.join("\n") : "").toMatch(want);
  });

  it.each([
    { given: undefined, want: "info" },
    { given: "debug", want: "debug" },
    { given: "info,oprc_odgm=trace", want: "info" },
    { given: "hyper=trace,oprc_odgm=warn", want: "warn" },
    { given: "off", want: "error" },
  ])("log filter $given means $want", ({ given, want }) => {
    expect(parseLogLevel(given)).toBe(want);
  });
});
