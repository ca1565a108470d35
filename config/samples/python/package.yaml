# Two counters in Python: counter.py with upstream's SDK, and tally.py as a plain HTTP function.
# docs/guides/python.md has the image, and the Zenoh router that Counter needs.
apiVersion: oaas.io/v1alpha1
kind: OPackage
metadata:
  name: python
spec:
  edition: 2
  durableCalls: Hold
  classes:
    - name: Counter
      sdk: Python
      objectIds: Exact
      storage: { size: 128Mi }
      functions:
        - { name: add, function: counter, concurrency: Exclusive }
    - name: Tally
      objectIds: Exact
      storage: { size: 128Mi }
      functions:
        - { name: add, function: tally, concurrency: Exclusive }
  functions:
    - name: counter
      scale: { min: 2 }
      provision:
        deployment:
          image: registry.example.com/python-samples:1
          args: [counter.py]
    - name: tally
      scale: { min: 2 }
      provision:
        deployment:
          image: registry.example.com/python-samples:1
          args: [tally.py]
          protocol: Http
          env:
            - { name: GATEWAY, value: "http://gateway.oaas-system.svc:8080" }
  deployments:
    - name: counter
      class: Counter
      environments: [default]
      replicas: 1
      deletionPolicy: Delete
    - name: tally
      class: Tally
      environments: [default]
      replicas: 1
      deletionPolicy: Delete
