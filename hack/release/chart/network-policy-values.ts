// The values under `networkPolicy`.
import { closed, group, listOf, SWITCH, value, type Group, type Value } from "./schema.ts";

/** The schema of a selector. The API server validates its fields. */
const SELECTOR = { type: "object" };
const PEER = closed({ podSelector: SELECTOR, namespaceSelector: SELECTOR, ipBlock: SELECTOR });
const PEERS = { type: ["array", "null"], items: { ...PEER, minProperties: 1 } };
const CLASSES = "function and data pods";
const RAWSTOR = "Rawstor's own pods";

function peers(ports: string, own: string, otherwise = "everyone"): Value {
  return value(`Peers that may reach ${ports}, besides ${own}; ${otherwise} if null.`, PEERS, null);
}

/** The switch for egress rules, and one list of peers per port. */
export function networkPolicyValues(): Group {
  return group("Egress rules, and lists of peers as in the field from of a NetworkPolicy.", {
    egress: value(
      "True adds the egress rules of the platform's own traffic, also to the pods of classes.\n" +
        "Any other connection of those pods then needs a policy of yours.",
      SWITCH,
      false,
    ),
    apiServerPorts: value(
      "With egress: ports of the API server's endpoints besides 443 and 6443.",
      listOf({ type: "integer", minimum: 1, maximum: 65535 }),
      [],
    ),
    gateway: peers("the gateway's port 8080", CLASSES),
    gatewayPublic: peers("the gateway's port 8081", CLASSES, "those of gateway"),
    gatewayTls: peers("the gateway's port 8443", CLASSES),
    zenoh: peers("the Zenoh router", CLASSES),
    ost: peers("storage targets", RAWSTOR),
    mds: peers("mds", RAWSTOR),
    metrics: peers("the metrics of the chart's pods and of targets", "the operators"),
  });
}
