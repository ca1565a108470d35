import { describe, expect, it } from "@jest/globals";

import { corsHeaders, isPreflight, preflightHeaders } from "./cors.ts";

const PAGE = "https://shop.example";
const listed = { origins: [PAGE, "http://localhost:5173"], credentials: false };
const any = { origins: ["*"], credentials: false };

describe("an answer", () => {
  it("is for pages that are listed, with all of its headers", () => {
    const answer = { etag: '"1"', vary: "accept" };
    expect(corsHeaders(listed, { origin: PAGE }, answer)).toEqual({
      "access-control-allow-origin": PAGE,
      "access-control-expose-headers": "etag, vary",
      vary: "accept, origin",
    });
    expect(corsHeaders(listed, { origin: "https://shop.example.evil" }, answer)).toEqual({});
    expect(corsHeaders(listed, {}, answer)).toEqual({});
  });

  it("is for every page if the list says so", () => {
    const want = { "access-control-allow-origin": "*" };
    expect(corsHeaders(any, { origin: "null" }, {})).toEqual(want);
  });

  it("says that cookies count only where that was asked for", () => {
    const headers = corsHeaders({ ...listed, credentials: true }, { origin: PAGE }, {});
    expect(headers).toMatchObject({ "access-control-allow-credentials": "true" });
  });
});

describe("a question before a request", () => {
  const asked = { origin: PAGE, "access-control-request-method": "PUT" };

  it("is told apart from other OPTIONS", () => {
    expect(isPreflight("OPTIONS", asked)).toBe(true);
    expect(isPreflight("OPTIONS", { origin: PAGE })).toBe(false);
    expect(isPreflight("PUT", asked)).toBe(false);
  });

  it("is answered with the headers that it names, as long as they are names", () => {
    const names = (text: string) => ({ ...asked, "access-control-request-headers": text });
    expect(preflightHeaders(listed, names("content-type,x-oprc-opt-unit"))).toMatchObject({
      "access-control-allow-origin": PAGE,
      "access-control-allow-headers": "content-type,x-oprc-opt-unit",
    });
    expect(preflightHeaders(listed, names("a\tb"))).not.toHaveProperty(
      "access-control-allow-headers",
    );
    expect(preflightHeaders(listed, { ...asked, origin: "https://other" })).toBeUndefined();
  });
});
