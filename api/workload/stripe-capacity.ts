// Whether the copies of a volume's stripes fit on the targets. A target may hold several stripes,
// but no failure domain holds two copies of the same stripe.
import { AUTOMATIC_STRIPES_MAX, STRIPE_BYTES_MAX } from "./volume-stripes.ts";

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
