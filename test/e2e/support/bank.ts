// A bank for suites on a cluster: a package of accounts with durable transfers. Its source uses
// only what every release with durable methods has.

/** One transfer. The provider is charged `id` cents, so its log identifies the transfer. */
export interface Transfer {
  readonly id: number;
  /** The reference of an account, such as "south.Account/0/a3". */
  readonly to: string;
  readonly cents: number;
  /** How the money moves: by a nested call, by one whose failure is refunded, or by a send. */
  readonly by: "invoke" | "refund" | "send";
  /** A last step charges `-id` cents. */
  readonly confirms?: boolean;
}

/** The methods of an account. */
export interface BankAccount {
  /** `isMade` is false after a refund. */
  transfer(transfer: Transfer): { readonly receipt: string; readonly isMade: boolean };
  show(): number;
}

/** The balance of a new account. */
export const OPENING_CENTS = 1_000_000;

/** The source of the class Account. */
export const ACCOUNT_SOURCE = `import { method, OaaSObject } from "oaas";

async function charge(cents: number, key: string) {
  const response = await fetch(process.env.PAYMENTS_URL + "/charges", {
    method: "POST",
    headers: { authorization: "Bearer " + process.env.PAYMENTS_KEY, "idempotency-key": key },
    body: JSON.stringify({ cents }),
  });
  const { receipt } = await response.json();
  if (!response.ok) throw new Error("the provider answered " + response.status);
  return receipt;
}

export default class Account extends OaaSObject {
  balance = ${OPENING_CENTS};

  @method({ durable: true })
  async transfer({ id, to, cents, by, confirms }) {
    const receipt = await this.step("charge", (key) => charge(id, key));
    this.balance -= cents;
    try {
      await this.object(to)[by === "send" ? "send" : "invoke"]("credit", cents);
    } catch (error) {
      if (by !== "refund") throw error;
      this.balance += cents;
      return { receipt, isMade: false };
    }
    if (confirms) await this.step("confirm", (key) => charge(-id, key));
    return { receipt, isMade: true };
  }

  @method()
  credit(cents: number) {
    this.balance += cents;
  }

  @method({ readonly: true })
  show() {
    return this.balance;
  }
}
`;

/** The settings that differ between the packages of a bank. */
export interface BankPackage {
  readonly name: string;
  /** The variables of the mock provider. */
  readonly provider: Readonly<Record<string, string>>;
  readonly shardType: "Basic" | "Raft";
  readonly partitions: number;
  /** Default: 3 for Raft, and 1 for Basic. */
  readonly replicas?: number;
  readonly durableCalls?: "Hold";
  /** Default: {@link ACCOUNT_SOURCE}. */
  readonly source?: string | undefined;
}

/** The manifest of a package with the class Account. */
export function bankPackage(bank: BankPackage): string {
  const { name, provider, shardType, partitions, durableCalls, source = ACCOUNT_SOURCE } = bank;
  const env = Object.entries(provider).map(([name, value]) => ({ name, value }));
  const replicas = bank.replicas ?? (shardType === "Raft" ? 3 : 1);
  const data = { shardType, partitions, replicas, deletionPolicy: "Delete" };
  const spec = {
    durableCalls,
    classes: [{ name: "Account", storage: { size: "128Mi" }, code: { source, env } }],
    deployments: [{ name: "account", class: "Account", ...data }],
  };
  const metadata = { name };
  return JSON.stringify({ apiVersion: "oaas.io/v1alpha1", kind: "OPackage", metadata, spec });
}
