// Exports the expiry time of the certificate in use, for alerts. Its renewal may be broken for
// weeks without any other symptom.
import type { Registry } from "prom-client";

import { addMeasured } from "../metrics/index.ts";
import type { TlsFolder } from "./folder.ts";

/** Adds the gauge to a registry. */
export function exposeExpiry(registry: Registry, folder: Pick<TlsFolder, "current">): void {
  const name = "oaas_certificate_expiry_timestamp_seconds";
  const help = "Expiry time of the certificate in use";
  addMeasured(registry, { name, help, type: "gauge" }, () => [
    { labels: {}, value: folder.current().expiresAtMs / 1000 },
  ]);
}
