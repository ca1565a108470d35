// The hook for the state of a client.
import { useSyncExternalStore } from "react";

import type { GatewayClient } from "../client/connect.ts";
import type { Connection } from "../client/remote.ts";

/** Renders `client.connection`, which is `retrying` while any call or subscription is. */
export function useConnection(client: GatewayClient): Connection {
  const read = (): Connection => client.connection;
  return useSyncExternalStore(client.onConnection, read, read);
}
