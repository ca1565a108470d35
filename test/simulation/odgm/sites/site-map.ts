// Which site each simulated machine and client is in, and the links between the sites.
import type { Rng } from "#api/base/index.ts";

import type { Geography, Way } from "../grid/network.ts";

/** Round trips between sites, up to the longest that is supported. */
const ROUND_TRIPS_MS = [20, 100, 200];
/** A message takes between this share of the longest way and all of it. */
const FASTEST_SHARE = 0.8;

/** Sites with one round trip between any two. A cut drops messages silently. */
export class SiteMap implements Geography {
  readonly count: number;
  readonly roundTripMs: number;
  /** The site that is cut off from all others; its own machines and clients reach each other. */
  cutOff: number | undefined;
  private readonly rng: Rng;
  private readonly sites = new Map<string, number>();

  constructor(count: number, rng: Rng) {
    this.count = count;
    this.rng = rng;
    this.roundTripMs = ROUND_TRIPS_MS[Math.floor(rng.next() * ROUND_TRIPS_MS.length)] ?? 0;
  }

  /** Assigns sites round-robin, by a name's final number (m0, m1, m2) or its letter (a, b, c). */
  siteOf(name: string): number {
    const known = this.sites.get(name);
    if (known !== undefined) return known;
    const number = /\d+$/.exec(name)?.[0] ?? name.charCodeAt(0) - "a".charCodeAt(0);
    const site = Number(number) % this.count;
    this.sites.set(name, site);
    return site;
  }

  /** Any one of the sites. */
  pick(): number {
    return Math.floor(this.rng.next() * this.count);
  }

  delayMs({ from, to }: Way): number {
    if (this.siteOf(from) === this.siteOf(to)) return 0;
    return (this.roundTripMs / 2) * (FASTEST_SHARE + (1 - FASTEST_SHARE) * this.rng.next());
  }

  isCut({ from, to }: Way): boolean {
    const { cutOff } = this;
    if (cutOff === undefined) return false;
    return (this.siteOf(from) === cutOff) !== (this.siteOf(to) === cutOff);
  }
}
