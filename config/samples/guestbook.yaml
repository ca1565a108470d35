# The class in TypeScript that `npm start` runs. Its fields are its stored state.
#
#   kubectl apply --server-side -f config/samples/guestbook.yaml
#   curl -d '{"name":"Anna"}' http://GATEWAY/api/class/guestbook.Book/objects/home/invokes/sign
apiVersion: oaas.io/v1alpha1
kind: OPackage
metadata:
  name: guestbook
spec:
  edition: 2
  durableCalls: Hold
  classes:
    - name: Book
      storage:
        size: 128Mi
      code:
        resources:
          requests: { memory: 96Mi }
          limits: { memory: 512Mi }
        source: |
          import { method, OaaSObject } from "oaas";

          export default class Book extends OaaSObject {
            guests: string[] = [];

            @method()
            sign({ name }: { name: string }) {
              this.guests = [name, ...this.guests].slice(0, 10);
              return this.guests;
            }
          }
  deployments:
    - name: book
      class: Book
      # One copy of the data. With three nodes, write replicas: 3 and shardType: Raft.
      replicas: 1
      deletionPolicy: Delete
