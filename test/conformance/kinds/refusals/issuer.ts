// Invalid issuers, which the API server must refuse.
import type { Refusal } from "./row.ts";

const valid = { url: "https://id.example.com", audiences: ["shop"], namespaces: ["prod"] };

function row(name: string, change: object, field: string, says = ""): Refusal {
  return { name, spec: { ...valid, ...change }, field: `spec.${field}`, says };
}

/** Invalid Issuer documents. */
export const issuerRefusals: readonly Refusal[] = [
  row("an unknown field", { audience: "shop" }, "audience"),
  row("no URL", { url: undefined }, "url"),
  row("a URL without a scheme", { url: "id.example.com" }, "url"),
  row("a URL with a password", { url: "https://a:b@id.example.com" }, "url"),
  row("plain http", { url: "http://id.example.com" }, "url", "allowHttp"),
  row("plain http, forbidden", { url: "http://id.example.com", allowHttp: false }, "url"),
  row("discovery over plain http", { discoveryUrl: "http://id/a" }, "discoveryUrl", "allowHttp"),
  row("discovery with a password", { discoveryUrl: "https://a:b@id/a" }, "discoveryUrl"),
  row("a proxy without a scheme", { proxyUrl: "proxy:3128" }, "proxyUrl"),
  row("a proxy with a password", { proxyUrl: "http://a:b@proxy" }, "proxyUrl", "HTTPS_PROXY"),
  row(
    "two proxies",
    { proxyUrl: "http://proxy", proxyFromEnvironment: true },
    "proxyFromEnvironment",
    "either",
  ),
  row("an empty audience claim", { audienceClaim: "" }, "audienceClaim"),
  row("an empty forwarded claim", { forwardClaims: [""] }, "forwardClaims[0]"),
  row("no audience", { audiences: [] }, "audiences"),
  row("an empty audience", { audiences: [""] }, "audiences[0]"),
  row("no namespace", { namespaces: [] }, "namespaces"),
  row("a pattern of namespaces", { namespaces: ["team-*"] }, "namespaces[0]"),
  row("a CA in base64", { caBundle: "LS0tLS1CRUdJTg==" }, "caBundle", "PEM"),
];
