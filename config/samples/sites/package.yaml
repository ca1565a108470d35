# Two classes over three environments; docs/guides/sites.md explains it and joins the clusters.
#
#   kubectl apply --server-side -f config/samples/sites/package.yaml
#   curl -d '"hello"' http://GATEWAY/api/class/sites.Mailbox/objects/anna/invokes/post
apiVersion: oaas.io/v1alpha1
kind: OPackage
metadata:
  name: sites
spec:
  edition: 2
  durableCalls: Hold
  classes:
    - name: Mailbox
      consistency: Strong
      storage: { size: 128Mi }
      code:
        source: |
          import { method, OaaSObject } from "oaas";

          export default class Mailbox extends OaaSObject {
            letters: string[] = [];

            @method()
            async post(letter: string) {
              await this.object("sites.Mailbox/0/archive").send("receive", letter);
            }

            @method()
            receive(letter: string) {
              this.letters.push(letter);
            }

            @method({ readonly: true })
            list() {
              return this.letters;
            }
          }
    - name: Reading
      consistency: None
      objectIds: Exact
      storage: { size: 128Mi }
  deployments:
    # Survives the loss of any one site.
    - name: mailboxes
      class: Mailbox
      environments: [cloud, edge-a, edge-b]
      shardType: Raft
      replicas: 3
      partitions: 2
      deletionPolicy: Delete
    # Every site reads and writes its own replica, also while it is cut off.
    - name: readings
      class: Reading
      environments: [cloud, edge-a, edge-b]
      shardType: Mst
      deletionPolicy: Delete
