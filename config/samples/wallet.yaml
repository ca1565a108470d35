# One object per signed-in user; docs/guides/identity.md explains it and has the Issuer "login".
#
#   kubectl apply --server-side -f config/samples/wallet.yaml
#   curl -H "Authorization: Bearer $TOKEN" -d 5 \
#     http://GATEWAY/api/class/bank.Wallet/objects/login:alice/invokes/spend
apiVersion: oaas.io/v1alpha1
kind: OPackage
metadata:
  name: bank
spec:
  edition: 2
  durableCalls: Hold
  origins: ["https://bank.example.com"]
  rateLimit: { perSecond: 50, burst: 100 }
  classes:
    - name: Wallet
      allow:
        call: caller.id == object.id
        read: caller.namespace == object.namespace
      functions:
        - name: credit
          allow: caller.id == "key:billing"
      code:
        source: |
          import { method, OaaSError, OaaSObject } from "oaas";

          export default class Wallet extends OaaSObject {
            balance = 0;

            @method()
            async spend(amount: number) {
              if (!Number.isInteger(amount) || amount < 1 || amount > this.balance) {
                throw new OaaSError(`the amount must be a whole number from 1 to ${this.balance}`);
              }
              await this.object("bank.Ledger/0/all").send("record", -amount);
              return (this.balance -= amount);
            }

            @method()
            async credit(amount: number) {
              await this.object("bank.Ledger/0/all").invoke("record", amount);
              return (this.balance += amount);
            }

            @method({ readonly: true })
            show() {
              return { owner: this.caller?.subject, balance: this.balance };
            }
          }
    - name: Ledger
      # Without a rule for calls, only the classes of this package can call it.
      allow:
        read: caller.namespace == object.namespace
      code:
        source: |
          import { method, OaaSObject } from "oaas";

          export default class Ledger extends OaaSObject {
            totals: Record<string, number> = {};

            @method()
            record(amount: number) {
              const id = this.caller?.id ?? "anonymous";
              this.totals[id] = (this.totals[id] ?? 0) + amount;
            }
          }
  # One copy of the data. With three nodes, write replicas: 3 and shardType: Raft.
  deployments:
    - { name: wallet, class: Wallet, replicas: 1 }
    - { name: ledger, class: Ledger, replicas: 1 }
