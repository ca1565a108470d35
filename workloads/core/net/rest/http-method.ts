// The headers that pass between the outside and an `http` method. All packages share the gateway's
// origin, so no method may see another's credentials or set anything that applies to the origin.
import type { HeaderSource } from "./headers.ts";

/** One header. Its name is in lower case. */
export interface NamedHeader {
  readonly name: string;
  readonly value: string;
}

const NAME = /^[!#$%&'*+\-.^_`|~0-9a-z]+$/;
/** A field value of RFC 9110, 5.5, which may have any byte above ASCII. */
const VALUE = /^[\t\x20-\x7e\x80-\xff]*$/;
const BEARER = /^\s*bearer(\s|$)/i;
/** Headers of one connection (RFC 9110, 7.6.1), and those of the platform. */
const NEVER_PASSED =
  /^(connection|keep-alive|te|trailer|transfer-encoding|upgrade|proxy-.*|x-oprc-.*)$/;
/** Headers that a browser applies to the whole origin, or that the gateway sets itself. */
const NOT_ANSWERED = [
  /^(set-cookie2?|clear-site-data|strict-transport-security|alt-svc|service-worker-allowed)$/,
  /^(nel|report-to|reporting-endpoints|accept-ch|access-control-.*|content-length|x-accel-.*)$/,
];
/** A page of a method can show a form and post it, but can run no script and cannot be framed. */
const SANDBOX = "sandbox allow-forms; frame-ancestors 'none'";

/** Whether an Authorization header is meant for the gateway. */
export function isBearer(authorization: string): boolean {
  return BEARER.test(authorization);
}

/** The headers of a request that its method may see. */
export function methodRequestHeaders(headers: HeaderSource): NamedHeader[] {
  const isPassed = passedWith(String(headers["connection"] ?? ""));
  return Object.entries(headers).flatMap(([name, given]) => {
    const value = typeof given === "string" ? given : given?.join(", ");
    const isCredential = name === "cookie" || (name === "authorization" && isBearer(value ?? ""));
    return value === undefined || isCredential || !isPassed(name) ? [] : [{ name, value }];
  });
}

/** The headers with which the gateway sends the Response of a method. */
export function methodResponseHeaders(headers: readonly NamedHeader[]): Record<string, string> {
  const isPassed = passedWith(headers.find(({ name }) => name === "connection")?.value ?? "");
  const kept = headers.filter(
    ({ name, value }) =>
      isPassed(name) && !NOT_ANSWERED.some((one) => one.test(name)) && VALUE.test(value),
  );
  const answered = Object.fromEntries(kept.map(({ name, value }) => [name, value]));
  const own = answered["content-security-policy"];
  return {
    ...answered,
    // A browser enforces each policy of a list, so the method's own can only add limits.
    "content-security-policy": own === undefined ? SANDBOX : `${SANDBOX}, ${own}`,
    "x-content-type-options": "nosniff",
  };
}

/** Returns the test for end-to-end headers, given the value of the Connection header. */
function passedWith(connection: string): (name: string) => boolean {
  const named = new Set(connection.split(",").map((one) => one.trim().toLowerCase()));
  return (name) => NAME.test(name) && !NEVER_PASSED.test(name) && !named.has(name);
}
