// Cross-origin resource sharing by a bucket's rules. The first rule that fits decides.
import type { S3CorsSettings } from "#api/workload/s3/s3-admin.ts";

import type { HeaderMap } from "./target.ts";

/**
 * The response headers that admit the request's origin, or undefined if no rule does. For the
 * method OPTIONS, the request is a preflight and names the method and headers that will follow.
 */
export function corsHeadersOf(
  rules: readonly S3CorsSettings[],
  method: string,
  headers: HeaderMap,
): Readonly<Record<string, string>> | undefined {
  const origin = headers.get("origin");
  const isPreflight = method === "OPTIONS";
  const wanted = isPreflight ? headers.get("access-control-request-method") : method;
  if (origin === undefined || wanted === undefined) return undefined;
  const names = (isPreflight ? (headers.get("access-control-request-headers") ?? "") : "")
    .split(",")
    .map((name) => name.trim().toLowerCase())
    .filter((name) => name !== "");
  const rule = rules.find(
    ({ allowedOrigins, allowedMethods, allowedHeaders }) =>
      allowedMethods.includes(wanted) &&
      allowedOrigins.some((pattern) => fits(pattern, origin)) &&
      names.every((name) => allowedHeaders.some((pattern) => fits(pattern.toLowerCase(), name))),
  );
  if (rule === undefined) return undefined;
  const isOpen = rule.allowedOrigins.includes("*");
  const granted: Record<string, string> = {
    "access-control-allow-origin": isOpen ? "*" : origin,
    "access-control-allow-methods": rule.allowedMethods.join(", "),
  };
  if (!isOpen) granted["access-control-allow-credentials"] = "true";
  if (names.length > 0) granted["access-control-allow-headers"] = names.join(", ");
  if (rule.exposeHeaders.length > 0) {
    granted["access-control-expose-headers"] = rule.exposeHeaders.join(", ");
  }
  if (rule.maxAgeSeconds !== undefined) granted["access-control-max-age"] = `${rule.maxAgeSeconds}`;
  return granted;
}

/** The first asterisk of a pattern stands for any text. */
function fits(pattern: string, text: string): boolean {
  const star = pattern.indexOf("*");
  if (star < 0) return pattern === text;
  return (
    text.length >= pattern.length - 1 &&
    text.startsWith(pattern.slice(0, star)) &&
    text.endsWith(pattern.slice(star + 1))
  );
}
