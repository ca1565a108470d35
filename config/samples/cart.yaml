# A class in TypeScript: its fields are its durable state, and its decorated methods can be called.
#
#   kubectl apply --server-side -f config/samples/cart.yaml
#   curl -d '{"sku":"tea"}' http://GATEWAY/api/class/shop.Cart/objects/anna/invokes/add
#   curl -X POST http://GATEWAY/api/class/shop.Cart/objects/anna/invokes/list
apiVersion: oaas.io/v1alpha1
kind: OPackage
metadata:
  name: shop
spec:
  edition: 2
  durableCalls: Hold
  classes:
    - name: Cart
      code:
        resources:
          requests: { memory: 96Mi }
          limits: { memory: 512Mi }
        source: |
          import { method, OaaSObject } from "oaas";

          export default class Cart extends OaaSObject {
            items: Record<string, number> = {};

            @method()
            add({ sku, count = 1 }: { sku: string; count?: number }) {
              return (this.items[sku] = (this.items[sku] ?? 0) + count);
            }

            @method({ readonly: true })
            list() {
              return this.items;
            }
          }
  deployments:
    - name: cart
      class: Cart
      # One copy of the data. With three nodes, write replicas: 3 and shardType: Raft.
      replicas: 1
