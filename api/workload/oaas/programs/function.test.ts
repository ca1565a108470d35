import { describe, expect, it } from "@jest/globals";

import { functionGraceSeconds, parseFunctionEnv, renderFunctionEnv } from "./function.ts";

describe("the environment of a function", () => {
  it.each([
    { port: 8080 },
    { port: 0, odgmService: "grid.ns.svc:8080", class: "quickstart.Counter" },
    { port: 8080, callTimeoutMs: 3_600_000 },
  ])("is read back as written: %j", (config) => {
    expect(parseFunctionEnv(renderFunctionEnv(config))).toEqual({ kind: "ok", config });
  });

  it("sorts its names, so that a rendered container never differs by order", () => {
    const config = { port: 1, odgmService: "a:1", class: "p.C", callTimeoutMs: 5 };
    const names = Object.keys(renderFunctionEnv(config));
    expect(names).toEqual([...names].sort());
    expect(names).toHaveLength(5);
  });

  it("names every wrong value", () => {
    const wrong = { HTTP_PORT: "x", ODGM_SERVICE: "http://a", OAAS_CALL_TIMEOUT_MS: "0" };
    const result = parseFunctionEnv(wrong);
    expect(result).toEqual({
      kind: "invalid",
      problems: [
        'HTTP_PORT: "x" is not a port',
        'ODGM_SERVICE: "http://a" is not HOST:PORT',
        'OAAS_CALL_TIMEOUT_MS: "0" is not 1 to 9999999 milliseconds',
      ],
    });
  });

  it("gives a pod more time to end than its longest call has", () => {
    expect(functionGraceSeconds(14_000)).toBe(24);
    expect(functionGraceSeconds(3_599_500)).toBe(3_610);
  });
});
