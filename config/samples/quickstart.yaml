# A class whose objects count, and three functions: `echo` needs no object, `random` writes entries
# of the object that it is called on, `counter` reads, adds and writes with compare-and-swap.
#
#   kubectl apply --server-side -f config/samples/quickstart.yaml
#   curl -d hello http://GATEWAY/api/class/quickstart.Counter/0/invokes/echo
#   curl -d '{"amount":1}' http://GATEWAY/api/class/quickstart.Counter/objects/visits/invokes/counter
apiVersion: oaas.io/v1alpha1
kind: OPackage
metadata:
  name: quickstart
spec:
  edition: 2
  durableCalls: Hold
  version: "1.0"
  description: Echo, random and a counter that loses nothing.
  classes:
    - name: Counter
      description: An object with entries, one of which counts.
      # Ids ignore case. This is final once the class has objects; most new classes want Exact.
      objectIds: Folded
      storage:
        size: 128Mi
      functions:
        - name: echo
          stateless: true
        # Calls on one object may overlap. A function without compare-and-swap needs Exclusive.
        - name: random
          concurrency: Shared
        - name: counter
          concurrency: Shared
  functions:
    - name: echo
      description: Answers with its payload.
      provision:
        deployment:
          image: oaas-operator.local/fn-echo:dev
          resources:
            requests: { cpu: 25m, memory: 64Mi }
            limits: { memory: 256Mi }
    - name: random
      description: Writes random entries into the object and answers with them.
      provision:
        deployment:
          image: oaas-operator.local/fn-random:dev
          resources:
            requests: { cpu: 25m, memory: 64Mi }
            limits: { memory: 256Mi }
    - name: counter
      description: Adds to the entry `count` and answers with the new value.
      provision:
        deployment:
          image: oaas-operator.local/fn-counter:dev
          resources:
            requests: { cpu: 25m, memory: 64Mi }
            limits: { memory: 256Mi }
  deployments:
    - name: counter
      class: Counter
      members:
        - id: 1
          environment: default
          template: Edge
      partitions: 4
      # One copy of the data. With three nodes, write replicas: 3 and shardType: Raft.
      replicas: 1
      deletionPolicy: Delete
