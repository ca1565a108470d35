// The client of the payment provider, and the check of its webhook.
import { createHmac, timingSafeEqual } from "node:crypto";

import { OaaSError } from "oaas";
import { z } from "zod";

const Charge = z.object({ receipt: z.string() });
const Confirmation = z.object({ id: z.string(), order: z.uuid(), cents: z.int().positive() });
const DECLINED = 402;
const TIMEOUT_MS = 10_000;
/** A recorded delivery cannot be replayed after this time. */
const SIGNATURE_AGE_MAX_SECONDS = 300;

/**
 * Charges an amount and returns the receipt. The provider charges once for each key. A declined
 * card throws OaaSError, which ends a durable call; after any other error the call is retried.
 * A charge that names an order is also confirmed by the webhook.
 */
export async function charge(cents: number, key: string, order?: string): Promise<string> {
  const { PAYMENTS_URL, PAYMENTS_KEY } = process.env;
  if (!PAYMENTS_URL || !PAYMENTS_KEY) throw new Error("set PAYMENTS_URL and PAYMENTS_KEY");
  const response = await fetch(`${PAYMENTS_URL}/charges`, {
    method: "POST",
    headers: {
      authorization: `Bearer ${PAYMENTS_KEY}`,
      "content-type": "application/json",
      "idempotency-key": key,
    },
    body: JSON.stringify({ cents, order }),
    signal: AbortSignal.timeout(TIMEOUT_MS),
  });
  const body = await response.text();
  if (response.status === DECLINED) throw new OaaSError("the card was declined");
  if (!response.ok) throw new Error(`the payment provider answered ${response.status}: ${body}`);
  return Charge.parse(JSON.parse(body)).receipt;
}

/**
 * The confirmation in a request of the provider; undefined if its signature is wrong or too old.
 * The signature is the HMAC-SHA256 of the timestamp, a dot and the exact bytes of the body.
 */
export async function confirmationOf(
  request: Request,
): Promise<z.infer<typeof Confirmation> | undefined> {
  const { PAYMENTS_WEBHOOK_SECRET: secret } = process.env;
  if (!secret) throw new Error("set PAYMENTS_WEBHOOK_SECRET");
  const timestamp = request.headers.get("x-timestamp") ?? "";
  const body = Buffer.from(await request.arrayBuffer());
  const expected = createHmac("sha256", secret).update(`${timestamp}.`).update(body).digest();
  const given = Buffer.from(request.headers.get("x-signature") ?? "", "hex");
  const isSigned = given.length === expected.length && timingSafeEqual(given, expected);
  const isFresh = Math.abs(Date.now() / 1_000 - Number(timestamp)) <= SIGNATURE_AGE_MAX_SECONDS;
  return isSigned && isFresh ? Confirmation.parse(JSON.parse(body.toString())) : undefined;
}
