// Serves the OpenAPI documents of the gateway and of packages.
import { packageOf } from "#workloads/core/grid/call-metadata/index.ts";
import type { DescribedFunction } from "#workloads/core/net/openapi/index.ts";
import { renderGatewayDocument, renderPackageDocument } from "#workloads/core/net/openapi/index.ts";
import { restFault, restFromCall, type RestFault } from "#workloads/core/net/rest/index.ts";

import type { ClassView } from "../access/visibility.ts";
import type { Dispatcher } from "../calls/dispatcher.ts";
import type { Targets } from "../calls/options.ts";
import { headerOf, type DocumentRoute, type RestCall, type RestOptions } from "../serve/rest.ts";
import { InputSchemas } from "./input-schemas.ts";

type PackageRoute = Extract<DocumentRoute, { readonly kind: "package-openapi" }>;

/** The handler of both routes. */
export function documentServer(dispatcher: Dispatcher): RestOptions["serveDocument"] {
  const schemas = new InputSchemas(dispatcher.options);
  let gatewayText: string | undefined;
  return (call, route) => {
    if (route.kind === "openapi") {
      call.json((gatewayText ??= JSON.stringify(renderGatewayDocument())));
      return;
    }
    servePackage(call, route, dispatcher, schemas).catch((cause: unknown) => {
      call.options.onFault(cause);
      call.respond(500);
    });
  };
}

async function servePackage(
  call: RestCall,
  route: PackageRoute,
  { guard, options: { targets } }: Dispatcher,
  schemas: InputSchemas,
): Promise<void> {
  const [first, ...others] = [...(targets.kind === "routed" ? targets.routes.all() : [])].filter(
    ({ cls, namespace }) => namespace === route.namespace && packageOf(cls) === route.package,
  );
  if (first === undefined) {
    call.fault(noPackage(targets, route));
    return;
  }
  const seen = await guard.admitReader([first, ...others], {
    caller: undefined,
    header: (name) => headerOf(call.exchange, name),
    peerAddress: call.exchange.peerAddress,
  });
  if (seen.kind === "refused") {
    call.fault(restFromCall(seen.fault));
    return;
  }
  const functions = await Promise.all(seen.views.flatMap((view) => describe(view, schemas)));
  const document = renderPackageDocument(route.namespace, route.package, functions);
  call.json(JSON.stringify(document), { "cache-control": "no-store" });
}

function describe(
  { route, functions }: ClassView,
  schemas: InputSchemas,
): readonly Promise<DescribedFunction>[] {
  // An `http` method defines its own requests and responses, which its class does not describe.
  return functions
    .filter(({ http }) => http.length === 0)
    .map(async (fn) => ({
      cls: route.cls,
      name: fn.name,
      isProtected: route.rules !== undefined,
      needsObject: !fn.stateless,
      needsPartition: !fn.stateless && route.slots === undefined,
      isReadonly: fn.immutable,
      isDurable: fn.durable,
      input: await schemas.find(route, fn),
    }));
}

function noPackage(targets: Targets, { namespace, package: name }: PackageRoute): RestFault {
  if (targets.kind === "standalone") {
    return restFault(501, "UNSUPPORTED", "a gateway without a routing table knows no packages");
  }
  if (!targets.routes.loaded) {
    return restFault(503, "NO_ROUTES", "no routing table was loaded yet", { retryAfterSeconds: 1 });
  }
  const message = `no class of package "${name}" is served in namespace "${namespace}"`;
  return restFault(404, "NO_CLASS", message);
}
