// Starts the delivery that a client has asked for, once a method has granted it.
import { missingGrantOf, type Grant } from "#api/workload/oaas/calls/grants.ts";
import { restFault, type RestFault } from "#workloads/core/net/rest/index.ts";

import type { GatewayCall } from "../calls/call.ts";
import type { Delivery, GrantLease } from "./grant-lease.ts";
import type { WatchHost, Wish } from "./parts.ts";
import { PresenceLink } from "./presence-link.ts";
import { PresenceMember } from "./presence-member.ts";
import { RowFeeds } from "./row-feeds.ts";
import type { RunPlaces } from "./run-places.ts";
import type { ObjectAddress } from "./watched-object.ts";

/** The feeds and the presence of one gateway. */
export class Deliveries {
  readonly #host: WatchHost;
  readonly #feeds: RowFeeds;
  readonly #links = new Map<string, PresenceLink>();

  constructor(host: WatchHost) {
    this.#host = host;
    this.#feeds = new RowFeeds(host);
  }

  /** See `StartDelivery`. The reads of feeds share `places` with the runs of the class. */
  start(
    {
      wish,
      call,
      places,
    }: { readonly wish: Wish; readonly call: GatewayCall; readonly places: RunPlaces },
    grant: Grant | undefined,
    lease: GrantLease,
  ): Delivery | RestFault {
    const { cls, namespace, partition, object } = call;
    const address = { cls, namespace, partition, object };
    if (wish.kind === "feed" && grant?.kind === "feed") {
      return this.#feeds.follow({ address, grant, places }, wish.cursor, lease);
    }
    if (wish.kind !== "presence" || grant?.kind !== "presence") {
      return restFault(400, "INVALID_REQUEST", missingGrantOf(call.fn, wish.kind));
    }
    const linkOf = (): PresenceLink => this.#linkOf(address);
    return new PresenceMember({ lease, clock: this.#host.clock, linkOf }, grant.user, wish);
  }

  /** Stops the presence. The members stay at their leaders, until they reconnect elsewhere. */
  close(): void {
    for (const link of this.#links.values()) link.close();
  }

  #linkOf(address: ObjectAddress): PresenceLink {
    const key = JSON.stringify(address);
    const link =
      this.#links.get(key) ?? new PresenceLink(this.#host, address, () => this.#links.delete(key));
    this.#links.set(key, link);
    return link;
  }
}
