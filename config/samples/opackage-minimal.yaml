# One class, one stateless function, placed by planning.
apiVersion: oaas.io/v1alpha1
kind: OPackage
metadata:
  name: sample-minimal
spec:
  edition: 2
  durableCalls: Hold
  classes:
    - name: Greeter
      objectIds: Exact
      functions:
        - name: greet
          stateless: true
  functions:
    - name: greet
      provision:
        deployment:
          image: oaas-operator.local/fn-echo:dev
  deployments:
    - name: greeter
      class: Greeter
      replicas: 1
      deletionPolicy: Delete
