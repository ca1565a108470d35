# The fields that a ClassRuntime does not share with a package; usually the OPackage
# controller writes it.
apiVersion: oaas.io/v1alpha1
kind: ClassRuntime
metadata:
  name: sample-full
spec:
  pods:
    serviceAccountName: shop
    labels:
      example.com/team: shop
    annotations:
      example.com/cost-center: "42"
    tolerations:
      - key: pool
        operator: Equal
        value: shop
        effect: NoExecute
        tolerationSeconds: 60
    nodeSelector:
      pool: shop
    priorityClassName: high
  durableCalls: Hold
  class: sample.Account
  environment: default
  templateHint: Edge
  addons: [Odgm]
  state: Enabled
  suspend: true
  resolvedClass:
    allow:
      call: caller.id == object.id
      read: caller.namespace == object.namespace
      write: caller.id == "key:billing"
    callers:
      origins: ["https://shop.example.com"]
      apiKeys:
        - name: billing
          sha256: 9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08
      rateLimit:
        perSecond: 50
        burst: 100
      audit: All
    description: An account with a balance.
    stateType: Normal
    ancestors: [sample-base.Owned, sample-base.Entity]
    consistency: Strong
    persistent: true
    partitioning: Hashed
    objectIds: Exact
    keys:
      - name: balance
        type: Integer
        required: true
    functions:
      - name: deposit
        function: deposit
        concurrency: Exclusive
        allow: caller.id == "key:billing"
      - name: rate
        function: rate
        stateless: true
  functions:
    - name: deposit
      provision:
        deployment:
          image: registry.example.com/bank/deposit:1.0
    - name: rate
      provision:
        deployment:
          image: registry.example.com/bank/rate:1.0
  disabledFunctions: [audit]
  standbyFunctions: [rate]
  collection:
    partitions: 8
    replicas: 3
    nodes: 3
    shardType: Raft
    partitioning: Hashed
    options:
      - name: offload_max_pool_size
        value: "64"
    resources:
      requests: { cpu: 100m, memory: 256Mi }
      limits: { cpu: 1, memory: 1Gi }
    storage:
      provider: Volume
      size: 2Gi
      class: local-disks
    placement:
      nodeSelector:
        kubernetes.io/os: linux
      tolerations:
        - key: dedicated
          operator: Equal
          value: data
          effect: NoExecute
          tolerationSeconds: 300
      spreadBy: kubernetes.io/hostname
      spread: Hard
  requirements:
    throughputRps: 500
    latencyMs: 50
    backgroundDelayMs: 5000
    availability: "0.999"
    locality:
      regions: [eu-north]
  constraints:
    maxReplicas: 10
    jurisdiction: [eu-north]
  enforcement:
    mode: Enforce
    reserve: true
    dimensions: [FunctionReplicas, DataReplicas]
  telemetry:
    enabled: false
  deletionPolicy: Delete
