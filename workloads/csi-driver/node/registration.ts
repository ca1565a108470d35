// Registers the driver with the kubelet, as the sidecar node-driver-registrar does. It serves two
// calls on a socket in the folder that the kubelet watches.
import { rm } from "node:fs/promises";

import { create } from "@bufbuild/protobuf";

import type { Logger } from "#api/base/index.ts";
import {
  PluginInfoSchema,
  Registration,
  RegistrationStatusResponseSchema,
} from "#api/gen/kubelet-registration_pb.ts";
import { CSI_DRIVER_NAME } from "#api/workload/rawstor/csi.ts";
import { addService, startGrpcServer, type GrpcServer } from "#workloads/platform/grpc/index.ts";

/** The location that the kubelet watches, and the driver's socket as the kubelet sees it. */
export interface RegistrationOptions {
  readonly folder: string;
  readonly endpoint: string;
  readonly log: Logger;
}

/**
 * Starts the registration server, which the kubelet calls soon after. Closing the server
 * unregisters the driver from the node.
 */
export async function startRegistration(options: RegistrationOptions): Promise<GrpcServer> {
  const { folder, endpoint, log } = options;
  const path = `${folder}/${CSI_DRIVER_NAME}-reg.sock`;
  await rm(path, { force: true });
  return await startGrpcServer({ listen: { path } }, (services) => {
    addService(services, Registration, {
      getInfo: () =>
        Promise.resolve(
          create(PluginInfoSchema, {
            type: "CSIPlugin",
            name: CSI_DRIVER_NAME,
            endpoint,
            supportedVersions: ["1.0.0"],
          }),
        ),
      notifyRegistrationStatus: ({ pluginRegistered, error }) => {
        if (pluginRegistered) log.info("registered with the kubelet");
        else log.error("the kubelet refuses the driver", { error });
        return Promise.resolve(create(RegistrationStatusResponseSchema));
      },
    });
  });
}
