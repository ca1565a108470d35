// The issuers of the routing table with their keys, and the choice of the issuer for a token.
import type { IssuerRoute } from "#api/gen/oprc-route_pb.ts";
import { BUILT_IN_ISSUERS } from "#api/workload/oaas/access/principal.ts";

import { IssuerKeys, type IssuerKeysOptions } from "./issuer-keys.ts";
import { unauthenticated, type Jwt } from "./jwt.ts";
import type { RefusedToken } from "./tokens.ts";

/** An issuer as the routing table describes it. */
export type IssuerSpec = Omit<IssuerRoute, "$typeName" | "$unknown">;

/** An issuer with its keys. */
export interface Issuer {
  readonly kind: "issuer";
  readonly spec: IssuerSpec;
  readonly keys: IssuerKeys;
}

/** Also the answer if the issuer serves only other namespaces, which a caller must not learn. */
const UNKNOWN_ISSUER = unauthenticated(
  'the token has an unknown issuer: no Issuer for this namespace has its "iss" as url',
);

/** The issuers that a gateway accepts. */
export class Issuers {
  readonly #options: IssuerKeysOptions;
  #all: readonly Issuer[] = [];
  /** The specs of `#all` as text, to recognize a table without changes. */
  #text = "[]";
  #keysBySource = new Map<string, IssuerKeys>();

  constructor(options: IssuerKeysOptions) {
    this.#options = options;
  }

  /** All issuers, in order of precedence. The array is replaced only when an issuer changes. */
  get all(): readonly Issuer[] {
    return this.#all;
  }

  /** Replaces all issuers. Keys are kept as long as their source is the same. */
  set(specs: readonly IssuerSpec[]): void {
    const sorted = specs.toSorted(byPrecedence);
    const text = JSON.stringify(sorted);
    if (text === this.#text) return;
    this.#text = text;
    const previous = this.#keysBySource;
    const next = new Map<string, IssuerKeys>();
    this.#all = sorted
      .filter((spec) => this.#hasValidName(spec))
      .map((spec) => {
        const source = sourceOf(spec);
        const keys =
          next.get(source) ?? previous.get(source) ?? new IssuerKeys(spec, this.#options);
        next.set(source, keys);
        return { kind: "issuer", spec, keys };
      });
    this.#keysBySource = next;
    for (const [source, keys] of previous) if (!next.has(source)) keys.close();
  }

  /** The first issuer that has the token's URL and one of its audiences, and serves `namespace`. */
  find(jwt: Jwt, namespace: string): Issuer | RefusedToken {
    const expected = new Map<string, readonly string[]>();
    for (const issuer of this.#all) {
      const { url, namespaces, audienceClaim } = issuer.spec;
      if (url !== jwt.issuerUrl) continue;
      if (!namespaces.includes("*") && !namespaces.includes(namespace)) continue;
      const { name, audiences } = audienceClaim ?? {
        name: "aud",
        audiences: issuer.spec.audiences,
      };
      const named = [jwt.claims[name]].flat();
      if (audiences.some((audience) => named.includes(audience))) return issuer;
      expected.set(name, [...(expected.get(name) ?? []), ...audiences]);
    }
    return expected.size === 0 ? UNKNOWN_ISSUER : wrongAudience(jwt, expected);
  }

  /** If the name of an issuer were invalid, its callers could get the ids of other callers. */
  #hasValidName({ name }: IssuerSpec): boolean {
    const isReserved = name === BUILT_IN_ISSUERS.key || name === BUILT_IN_ISSUERS.class;
    if (name !== "" && !name.includes(":") && !isReserved) return true;
    this.#options.log.warn("an issuer with a reserved or invalid name is ignored", {
      issuer: name,
    });
    return false;
  }
}

/** A string of all settings that decide where the keys of an issuer come from. */
function sourceOf(spec: IssuerSpec): string {
  const { url, discoveryUrl, caBundle, proxyUrl, proxyFromEnvironment, jwksJson } = spec;
  return JSON.stringify([url, discoveryUrl, caBundle, proxyUrl, proxyFromEnvironment, jwksJson]);
}

/** `expected` has the accepted audiences by the name of their claim. */
function wrongAudience(jwt: Jwt, expected: ReadonlyMap<string, readonly string[]>): RefusedToken {
  const wanted = [...expected].map(([claim, audiences]) => {
    const names = [...new Set(audiences)].map((name) => JSON.stringify(name)).join(" or ");
    return `its ${JSON.stringify(claim)} must name ${names}`;
  });
  const hasClaim = [...expected.keys()].some((claim) => Object.hasOwn(jwt.claims, claim));
  const hint = hasClaim ? "" : "; it lacks that claim, so check spec.audienceClaim of the Issuer";
  return unauthenticated(`the token has the wrong audience: ${wanted.join(", or ")}${hint}`);
}

/** "kubernetes" first, then by name, so that all gateways give a token the same caller id. */
function byPrecedence(a: IssuerSpec, b: IssuerSpec): number {
  const rank = ({ name }: IssuerSpec): string => (name === BUILT_IN_ISSUERS.kubernetes ? "" : name);
  return Number(rank(a) > rank(b)) - Number(rank(a) < rank(b));
}
