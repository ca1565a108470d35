// The client of the payment provider.
import { OaaSError } from "oaas";
import { z } from "zod";

const Charge = z.object({ receipt: z.string() });
const DECLINED = 402;
const TIMEOUT_MS = 10_000;

/**
 * Charges an amount and returns the receipt. The provider charges once for each key. A declined
 * card throws OaaSError, which ends a durable call; after any other error the call is retried.
 */
export async function charge(cents: number, key: string): Promise<string> {
  const { PAYMENTS_URL, PAYMENTS_KEY } = process.env;
  if (!PAYMENTS_URL || !PAYMENTS_KEY) throw new Error("set PAYMENTS_URL and PAYMENTS_KEY");
  const response = await fetch(`${PAYMENTS_URL}/charges`, {
    method: "POST",
    headers: {
      authorization: `Bearer ${PAYMENTS_KEY}`,
      "content-type": "application/json",
      "idempotency-key": key,
    },
    body: JSON.stringify({ cents }),
    signal: AbortSignal.timeout(TIMEOUT_MS),
  });
  const body = await response.text();
  if (response.status === DECLINED) throw new OaaSError("the card was declined");
  if (!response.ok) throw new Error(`the payment provider answered ${response.status}: ${body}`);
  return Charge.parse(JSON.parse(body)).receipt;
}
