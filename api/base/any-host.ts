// All addresses of a machine, IPv4 and IPv6.

/** Stands for them where an address to listen on is told: `:PORT` and every default. */
export const ANY_HOST = "::";

/**
 * What Node is given as `host` to listen there: without one it takes both families, and IPv4 alone
 * where IPv6 is off. Any other address is taken as it is.
 */
export function hostToBind(host: string): string | undefined {
  return host === ANY_HOST ? undefined : host;
}
