// The packages of the two teams: a bank that works, and packages that are broken in several ways.
import { createHash } from "node:crypto";

import { RESOURCES } from "./company.ts";

const WALLET = `import { method, OaaSObject } from "oaas";

export default class Wallet extends OaaSObject {
  balance = 0;

  @method()
  async credit(amount: number) {
    await this.object("bank.Ledger/0/all").invoke("record", amount);
    return (this.balance += amount);
  }

  @method({ readonly: true })
  show() {
    return this.balance;
  }
}
`;

const LEDGER = `import { method, OaaSObject } from "oaas";

export default class Ledger extends OaaSObject {
  total = 0;

  @method()
  record(amount: number) {
    return (this.total += amount);
  }
}
`;

const DEPLOYMENT = { deletionPolicy: "Delete", dataResources: { limits: { cpu: "2" } } };
const STORAGE = { size: "128Mi" };
const ANY_KEY = { call: 'caller.id.startsWith("key:")' };

function opackage(name: string, spec: object): string {
  return JSON.stringify({
    apiVersion: "oaas.io/v1alpha1",
    kind: "OPackage",
    metadata: { name },
    spec,
  });
}

function apiKeysOf(keys: Readonly<Record<string, string>>): readonly object[] {
  return Object.entries(keys).map(([name, key]) => {
    return { name, sha256: createHash("sha256").update(key).digest("hex") };
  });
}

/**
 * Wallets on three Raft replicas, which call a ledger that scales to zero. `keys` may call both.
 */
export function bank(keys: Readonly<Record<string, string>>): string {
  const common = { allow: ANY_KEY, storage: STORAGE };
  const scale = { min: 0, idleSeconds: 10 };
  return opackage("bank", {
    durableCalls: "Hold",
    apiKeys: apiKeysOf(keys),
    classes: [
      { name: "Wallet", ...common, code: { source: WALLET, resources: RESOURCES } },
      { name: "Ledger", ...common, code: { source: LEDGER, resources: RESOURCES, scale } },
    ],
    deployments: [
      {
        name: "wallet",
        class: "Wallet",
        shardType: "Raft",
        replicas: 3,
        partitions: 2,
        ...DEPLOYMENT,
      },
      { name: "ledger", class: "Ledger", ...DEPLOYMENT },
    ],
  });
}

/** A package whose class `Thing` has this rule, and which `key` can authenticate to. */
export function withRule(name: string, call: string, key: string): string {
  const code = { source: LEDGER.replace("class Ledger", "class Thing"), resources: RESOURCES };
  return opackage(name, {
    apiKeys: apiKeysOf({ red: key }),
    classes: [{ name: "Thing", allow: { call }, storage: STORAGE, code }],
    deployments: [{ name: "thing", class: "Thing", ...DEPLOYMENT }],
  });
}

/** A package without data, whose function the gateway would have to call at this URL. */
export function withUrl(name: string, staticUrl: string, key: string): string {
  return opackage(name, {
    apiKeys: apiKeysOf({ red: key }),
    classes: [
      {
        name: "Hook",
        allow: ANY_KEY,
        functions: [{ name: "post", function: "post", stateless: true }],
      },
    ],
    functions: [{ name: "post", provision: { staticUrl } }],
    deployments: [{ name: "hook", class: "Hook", ...DEPLOYMENT }],
  });
}
