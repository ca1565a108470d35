// Reports a new CA that waits for peer clusters, in a metric and to the Environment controller.
import { Gauge, type Registry } from "prom-client";

import type { CertificateKeeper } from "#controllers/certificates/keeper.ts";
import { ENVIRONMENTS } from "#controllers/environment/observe.ts";
import type { RotationPort } from "#controllers/environment/port.ts";
import type { Manager } from "#controllers/runtime/index.ts";

/** Registers the gauge, which has one series for each awaited peer, on the leading replica. */
export function exposeRotation(registry: Registry, keeper: CertificateKeeper): void {
  new Gauge({
    name: "oaas_authority_acknowledgement_deadline_timestamp_seconds",
    help: "When the new CA signs although this peer cluster has not acknowledged it",
    labelNames: ["peer"],
    registers: [registry],
    collect() {
      this.reset();
      const { rotation } = keeper;
      if (rotation === undefined) return;
      for (const peer of rotation.awaited) this.set({ peer }, rotation.deadlineMs / 1000);
    },
  });
}

/** The port that wakes all Environments when the rotation changes. */
export function rotationPort(manager: Manager, keeper: CertificateKeeper): RotationPort {
  const { reader } = manager.view([{ kind: ENVIRONMENTS }]);
  return {
    observe: () => keeper.rotation,
    start: (wake) =>
      keeper.onRotation(() => {
        for (const { metadata } of reader.list(ENVIRONMENTS)) {
          wake({ namespace: "", name: metadata.name });
        }
      }),
  };
}
