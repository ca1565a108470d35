// Registers the CSI services that this driver implements in part. The other methods answer
// UNIMPLEMENTED, as the specification requires, and the driver's capabilities list what it
// supports.
import type { DescService } from "@bufbuild/protobuf";

import { errorMessage } from "#api/base/index.ts";
import type { GrpcServices, ServiceHandlers } from "#workloads/platform/grpc/index.ts";
import { addService, GrpcFailure, status } from "#workloads/platform/grpc/index.ts";

type AnyHandler = (request: unknown, context: unknown) => Promise<unknown>;

/** Adds `service`, and calls `onFailure` for every call that fails. */
export function addPart<S extends DescService>(
  services: GrpcServices,
  service: S,
  handlers: Partial<ServiceHandlers<S>>,
  onFailure: (call: string, message: string) => void,
): void {
  const all = service.methods.map((method): readonly [string, AnyHandler] => {
    const { localName, name } = method;
    // The mapped type gives each handler's type, but a loop over descriptors loses it.
    const served = handlers[localName as keyof ServiceHandlers<S>] as AnyHandler | undefined;
    if (served === undefined) return [localName, () => Promise.reject(unimplemented(name))];
    const told: AnyHandler = async (request, context) => {
      try {
        return await served(request, context);
      } catch (cause: unknown) {
        onFailure(name, errorMessage(cause));
        throw cause;
      }
    };
    return [localName, told];
  });
  addService(services, service, Object.fromEntries(all) as ServiceHandlers<S>);
}

function unimplemented(name: string): GrpcFailure {
  return new GrpcFailure(status.UNIMPLEMENTED, "UNIMPLEMENTED", `${name} is not supported`);
}
