// Network addresses as the settings of all programs write them: `host:port`.
import { ANY_HOST } from "#api/base/index.ts";

/** A parsed `host:port`. An IPv6 host is stored without its brackets. */
export interface HostPort {
  readonly host: string;
  readonly port: number;
}

/** True for 127.0.0.0/8, ::1 and localhost. */
export function isLoopbackHost(host: string): boolean {
  return host === "localhost" || host === "::1" || /^127(\.\d{1,3}){3}$/.test(host);
}

/** Parses `host:port`, `:port` (all addresses) or `[v6]:port`; undefined for any other text. */
export function parseHostPort(text: string): HostPort | undefined {
  const match = /^(?:\[([0-9a-fA-F:.]+)\]|([^\s:/[\]]*)):(\d{1,5})$/.exec(text);
  if (match === null) return undefined;
  const port = Number(match[3]);
  if (port > 65535) return undefined;
  const host = match[1] ?? match[2] ?? "";
  return { host: host === "" ? ANY_HOST : host, port };
}

/** The inverse of {@link parseHostPort}. */
export function formatHostPort(at: HostPort): string {
  return at.host.includes(":") ? `[${at.host}]:${at.port}` : `${at.host}:${at.port}`;
}
