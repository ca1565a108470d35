// Whether the copies of a volume's stripes fit on the targets. A target may hold several stripes,
// but no failure domain holds two copies of the same stripe.
import {
  AUTOMATIC_STRIPES_MAX,
  STRIPE_BYTES_MAX,
  stripeBytesOf,
  stripeCountsOf,
} from "./volume-stripes.ts";

/** The free bytes of each usable target, grouped by failure domain. */
export type FreeByDomain = readonly (readonly number[])[];

/** Stripes of one size. */
export interface StripeDemand {
  readonly count: number;
  readonly copies: number;
  readonly stripeBytes: number;
}

/** How many copies the targets of one failure domain can take: at most one of each stripe. */
export function slotsOf(free: readonly number[], { count, stripeBytes }: StripeDemand): number {
  const slots = free.reduce((sum, bytes) => sum + Math.floor(bytes / stripeBytes), 0);
  return Math.min(count, slots);
}

/** How many copies all domains can take. The stripes fit if that is `count` times `copies`. */
export function totalSlotsOf(domains: FreeByDomain, demand: StripeDemand): number {
  if (demand.stripeBytes > STRIPE_BYTES_MAX) return 0;
  return domains.reduce((sum, free) => sum + slotsOf(free, demand), 0);
}

/** The largest size, in whole chunks, of `count` equal stripes that fit. */
export function largestStripeBytes(
  domains: FreeByDomain,
  {
    count,
    copies,
    chunkBytes,
  }: Omit<StripeDemand, "stripeBytes"> & { readonly chunkBytes: number },
): number {
  let [fitting, tooMany] = [0, Math.floor(STRIPE_BYTES_MAX / chunkBytes) + 1];
  while (tooMany - fitting > 1) {
    const chunks = Math.floor((fitting + tooMany) / 2);
    const slots = totalSlotsOf(domains, { count, copies, stripeBytes: chunks * chunkBytes });
    if (slots >= count * copies) fitting = chunks;
    else tooMany = chunks;
  }
  return fitting * chunkBytes;
}

/** Explains that stripes do not fit. `sizeText` formats a number of bytes. */
export function stripeShortageOf(
  domains: FreeByDomain,
  demand: StripeDemand & { readonly failureDomain: string; readonly isAutomatic: boolean },
  sizeText: (bytes: number) => string,
): string {
  const { count, copies, stripeBytes, failureDomain, isAutomatic } = demand;
  const stripes = `${String(count)} stripe${count === 1 ? "" : "s"} of ${sizeText(stripeBytes)}`;
  const isLimited = !isAutomatic || count === AUTOMATIC_STRIPES_MAX;
  const advice = isLimited ? "; a higher number of targets makes smaller stripes" : "";
  if (stripeBytes > STRIPE_BYTES_MAX) {
    return `${stripes} wanted, but a stripe holds at most ${sizeText(STRIPE_BYTES_MAX)}${advice}`;
  }
  const apart = copies === 1 ? "" : `, each on ${String(copies)} ${failureDomain.toLowerCase()}s`;
  const room = `${String(totalSlotsOf(domains, demand))} of these ${String(count * copies)} copies`;
  return `${stripes} wanted${apart}, but the targets have room for ${room}${advice}`;
}

/** How the volumes of a class are spread. `targets` is the number of stripes; 0 is automatic. */
export interface StripePolicy {
  readonly chunkBytes: number;
  readonly targets: number;
  readonly copies: number;
  readonly failureDomain: string;
}

/** The size of the largest volume whose stripes are equal and fit. */
export function largestVolumeBytes(domains: FreeByDomain, policy: StripePolicy): number {
  const targetCount = domains.flat().length;
  const counts = stripeCountsOf({ ...policy, sizeBytes: Infinity, targetCount });
  const sizes = counts.map((count) => count * largestStripeBytes(domains, { ...policy, count }));
  // A volume with fewer chunks than the wanted number of stripes has one stripe per chunk.
  const demand = { ...policy, stripeBytes: policy.chunkBytes };
  for (let count = 1; count < (counts[0] ?? 1); count++) {
    const fits = totalSlotsOf(domains, { ...demand, count }) >= count * policy.copies;
    if (fits) sizes.push(count * policy.chunkBytes);
  }
  // A volume smaller than one chunk is not striped.
  const roomiest = domains.map((free) => Math.max(...free)).sort((a, b) => b - a);
  return Math.max(...sizes, Math.min(policy.chunkBytes, roomiest[policy.copies - 1] ?? 0));
}

/** The stripes of a volume of this size at the highest number that the policy allows. */
export function finestStripesOf(
  domains: FreeByDomain,
  policy: StripePolicy,
  sizeBytes: number,
): StripeDemand {
  const targetCount = domains.flat().length;
  const count = stripeCountsOf({ ...policy, sizeBytes, targetCount }).at(-1) ?? 1;
  const stripeBytes = stripeBytesOf({ count, chunkBytes: policy.chunkBytes }, sizeBytes, 0);
  return { count, copies: policy.copies, stripeBytes };
}
