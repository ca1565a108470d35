apiVersion: oaas.io/v1alpha1
kind: ClassRuntime
metadata:
  name: quickstart-counter-default-5524205e
  namespace: default
  labels:
    app.kubernetes.io/instance: counter
    app.kubernetes.io/managed-by: oaas-operator
    app.kubernetes.io/part-of: quickstart
    oaas.io/class: quickstart.Counter
    oaas.io/environment: default
    oaas.io/package: quickstart
  annotations:
    oaas.io/planned-partitions: "false"
spec:
  class: quickstart.Counter
  collection:
    partitions: 4
    replicas: 1
    shardType: Basic
  deletionPolicy: Retain
  environment: default
  functions:
    - name: echo
      provision:
        deployment:
          image: oaas-operator.local/fn-echo:dev
    - name: random
      provision:
        deployment:
          image: oaas-operator.local/fn-random:dev
    - name: counter
      provision:
        deployment:
          image: oaas-operator.local/fn-counter:dev
  resolvedClass:
    functions:
      - name: echo
        stateless: true
        function: echo
      - name: random
        function: random
      - name: counter
        function: counter
  templateHint: Edge
