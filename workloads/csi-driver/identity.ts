// The Identity service of CSI.
import { create } from "@bufbuild/protobuf";

import { VERSION } from "#api/base/index.ts";
import type { Identity } from "#api/gen/csi_pb.ts";
import {
  GetPluginCapabilitiesResponseSchema,
  GetPluginInfoResponseSchema,
  PluginCapability_Service_Type as Service,
  PluginCapability_VolumeExpansion_Type as Expansion,
  ProbeResponseSchema,
} from "#api/gen/csi_pb.ts";
import { CSI_DRIVER_NAME } from "#api/workload/rawstor/csi.ts";
import type { ServiceHandlers } from "#workloads/platform/grpc/index.ts";

/** The version that the driver reports. The image's tag identifies the build. */

/** The handlers of the Identity service. `isReady` returns whether calls can be served. */
export function identityService(isReady: () => boolean): ServiceHandlers<typeof Identity> {
  return {
    getPluginInfo: () =>
      Promise.resolve(
        create(GetPluginInfoResponseSchema, { name: CSI_DRIVER_NAME, vendorVersion: VERSION }),
      ),
    getPluginCapabilities: () =>
      Promise.resolve(
        create(GetPluginCapabilitiesResponseSchema, {
          capabilities: [
            { type: { case: "service", value: { type: Service.CONTROLLER_SERVICE } } },
            {
              type: { case: "service", value: { type: Service.VOLUME_ACCESSIBILITY_CONSTRAINTS } },
            },
            { type: { case: "volumeExpansion", value: { type: Expansion.ONLINE } } },
          ],
        }),
      ),
    probe: () => Promise.resolve(create(ProbeResponseSchema, { ready: isReady() })),
  };
}
