// A gauge of the expiry times of the certificates that an operator keeps. Each program reports its
// own certificate in the same metric.
import { Gauge, type Registry } from "prom-client";

import type { CertificateKeeper } from "./keeper.ts";

/** Registers the gauge of certificate expiry times. */
export function exposeExpiry(registry: Registry, keeper: Pick<CertificateKeeper, "expiry">): void {
  new Gauge({
    name: "oaas_certificate_expiry_timestamp_seconds",
    help: "Expiry time of the certificate in this Secret",
    labelNames: ["secret"],
    registers: [registry],
    collect() {
      this.reset();
      for (const [secret, endsAtMs] of keeper.expiry) this.set({ secret }, endsAtMs / 1000);
    },
  });
}
