# A class whose code and whose image function have no pods while they are idle. The next call waits
# for a pod and is answered.
#
#   kubectl apply --server-side -f config/samples/scale-to-zero.yaml
#   kubectl get classruntimes --watch
#   curl -X POST http://GATEWAY/api/class/rare.Visits/objects/home/invokes/add
apiVersion: oaas.io/v1alpha1
kind: OPackage
metadata:
  name: rare
spec:
  edition: 2
  durableCalls: Hold
  classes:
    - name: Visits
      functions:
        - name: echo
          stateless: true
      code:
        resources:
          requests: { memory: 96Mi }
          limits: { memory: 512Mi }
        scale:
          min: 0
          idleSeconds: 60
        source: |
          import { method, OaaSObject } from "oaas";

          export default class Visits extends OaaSObject {
            count = 0;

            @method()
            add() {
              return (this.count += 1);
            }
          }
  functions:
    - name: echo
      provision:
        deployment:
          image: oaas-operator.local/fn-echo:dev
          resources:
            requests: { cpu: 25m, memory: 64Mi }
            limits: { memory: 256Mi }
      scale:
        min: 0
        max: 3
        idleSeconds: 60
  deployments:
    - name: visits
      class: Visits
      # One copy of the data. With three nodes, write replicas: 3 and shardType: Raft.
      replicas: 1
      deletionPolicy: Delete
