// The wildcard listen address, which covers all IPv4 and IPv6 addresses of a machine.

/** The host that means "all addresses". `:PORT` and every default listen address use it. */
export const ANY_HOST = "::";

/**
 * The `host` to pass to Node's listen. For `ANY_HOST` it is undefined, so that Node binds both
 * families, or only IPv4 where IPv6 is off. Any other address is returned unchanged.
 */
export function hostToBind(host: string): string | undefined {
  return host === ANY_HOST ? undefined : host;
}
