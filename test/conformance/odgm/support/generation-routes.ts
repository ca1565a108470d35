// The routing table that leads a gateway to the members of one generation.
import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { Partitioning } from "#api/gen/oprc-route_pb.ts";

import { explicitClass, writeRoutes } from "../../gateway/support/routes.ts";
import { COLLECTION, MEMBER } from "./members.ts";

/** Writes the table to the file that the gateway watches. */
export async function writeRoutesOf(path: string, spec: CollectionSpec): Promise<void> {
  const addresses = new Map(spec.members.map(({ id, linkAddress }) => [id, linkAddress]));
  const routing = spec.partitions.map(({ members }) => ({
    data: { linkAddress: addresses.get(members[0] ?? 0n) ?? "" },
    replicas: members.map((id) => ({ member: id, linkAddress: addresses.get(id) ?? "" })),
  }));
  // The gateway avoids the address of a class's Service, so that must differ from every replica's.
  const service = spec.members[0]?.linkAddress.replace("127.0.0.1", "localhost") ?? "";
  await writeRoutes(path, [
    explicitClass(COLLECTION, service, {
      partitions: spec.partitions.length,
      generation: spec.generation,
      partitioning: Partitioning.HASHED,
      slots: spec.slots.map(({ first, last, partition }) => ({ first, last, partition })),
      linkIdentity: MEMBER,
      shardType: spec.shardType,
      routing,
      functions: spec.functions.map(({ name, url, durable }) => ({ name, url, durable })),
      ...(spec.objectIds === "Exact" ? { disabled: true, exactIds: {} } : {}),
    }),
  ]);
}
