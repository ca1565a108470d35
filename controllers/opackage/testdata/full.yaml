# Every served field, each set to something that shows.
apiVersion: oaas.io/v1alpha1
kind: OPackage
metadata:
  name: shop
  namespace: team-a
  uid: 7f0c2f7e-0000-4000-8000-000000000010
  generation: 5
  annotations:
    oaas.io/correlation-id: order-17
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
  version: "2.1"
  description: A shop.
  author: Team A
  edition: 1
  tags: [retail]
  dependencies:
    - name: base
  state: Enabled
  suspend: false
  classes:
    - name: Priced
      description: What has a price.
      functions:
        - name: price
          stateless: true
        - name: describe
          function: describe-any
    - name: Cart
      description: A cart.
      stateType: Normal
      parents: [Priced, base.Owned]
      consistency: BoundedStaleness
      stalenessBoundSeconds: 30
      keys:
        - name: state
          type: String
          required: true
          default: '"new"'
        - name: total
          type: Counter
          access: Internal
          ttlSeconds: 60
      persistent: true
      ttlSeconds: 86400
      storage:
        provider: Volume
        size: 5Gi
        class: fast
      partitioning: Explicit
      objectIds: Exact
      functions:
        - name: add
          function: cart.add
          access: Internal
          stateless: false
          immutable: false
          concurrency: Shared
          defaultArgs:
            - name: unit
              value: piece
          defaultRoute: true
          condition: object.id != ''
        - name: describe
          function: describe-cart
        - name: order-all
      triggers:
        - name: changed
          source:
            key: total
            events: [Created, Updated]
          target:
            class: base.Owned
            partition: 3
            object: $source
            function: owner
            options:
              - name: mode
                value: all
        - name: ended
          source:
            function: add
            events: [Failed]
          target:
            function: add
      timers:
        - name: nightly
          schedule: 0 3 * * *
          suspend: true
          target:
            class: base.Owned
            partition: 2
            object: last
            function: owner
            options:
              - name: mode
                value: some
        - name: often
          intervalSeconds: 300
          target:
            function: add
      events:
        enabled: true
        maxDepth: 4
        timeoutMs: 2000
        maxConcurrent: 7
        logging: false
        payloadFormat: Protobuf
      state: Enabled
    - name: Wishlist
      parents: [Cart]
      state: Disabled
      stateType: Normal
    - name: Basket
      code:
        source: |
          import { method, OaaSObject } from "oaas";
          export default class Basket extends OaaSObject {
            items = 0;
            @method() put() { return (this.items += 1); }
          }
        env:
          - name: MODE
            value: strict
          - name: TOKEN
            valueFrom:
              secretKeyRef: { name: cart, key: token, optional: true }
          - name: PROFILE
            valueFrom:
              configMapKeyRef: { name: cart, key: profile, optional: true }
          - name: POD_NAME
            valueFrom:
              fieldRef: { fieldPath: metadata.name }
        envFrom:
          - prefix: P_
            configMapRef: { name: all, optional: true }
          - secretRef: { name: keys, optional: true }
        resources:
          requests: { cpu: "0.25", memory: 0.5Gi }
          limits: { memory: 1Gi }
        volumes:
          - name: scratch
            mountPath: /scratch
            emptyDir: { medium: Memory, sizeLimit: 64Mi }
          - name: presets
            mountPath: /presets
            readOnly: true
            configMap: { name: presets, optional: true }
          - name: licences
            mountPath: /licences
            secret: { name: licences, optional: true }
          - name: models
            mountPath: /models
            persistentVolumeClaim: { name: models }
  functions:
    - name: price
      type: Task
      provision:
        staticUrl: http://prices.example.com:8080/v1
        staticProtocol: Http
        staticCredential: false
    - name: describe-any
      type: Logical
      description: A contract.
    - name: describe-cart
      immutable: true
      provision:
        deployment:
          image: registry.example.com/describe:1
    - name: cart.add
      type: Task
      description: Adds an item.
      asyncResultTtlSeconds: 600
      variables:
        - name: item
          description: What.
          required: true
      provision:
        deployment:
          image: registry.example.com/cart:1.4
      scale: { min: 3, max: 7, targetCpuUtilization: "0.7" }
      timeoutMs: 60000
      requirements: { throughputRps: 10, latencyMs: 900, availability: "0.9", backgroundDelayMs: 5000 }
      constraints: { hardLatencyMs: 45000, maxConcurrency: 20 }
      state: Enabled
    - name: order-all
      type: Macro
      macro:
        steps:
          - name: count
            function: add
            target: $.self
            args:
              - name: item
                value: "{$.input.item}"
            retry: { maxAttempts: 3, backoffMs: 50 }
            timeoutMs: 900
          - name: last
            function: add
            dependsOn: [count]
        output: "{$.steps.count.result}"
  deployments:
    - name: cart
      class: Cart
      members:
        - id: 1
          environment: edge-1
          maxShards: 64
          allPartitions: true
          disabledFunctions: [describe-cart]
          standbyFunctions: [cart.add]
          template: Edge
      partitions: 8
      replicas: 2
      shardType: Mst
      spreadBy: topology.kubernetes.io/zone
      dataResources:
        requests: { cpu: 100m }
        limits: { cpu: 1 }
      options:
        - name: log
          value: debug
      requirements:
        throughputRps: 2000
        latencyMs: 40
        backgroundDelayMs: 5000
        availability: "0.9"
      constraints:
        hardLatencyMs: 50000
        maxConcurrency: 50
        maxReplicas: 6
        budget: { cpu: 500, memory: 500Gi, storage: 500Gi }
        jurisdiction: [eu]
      enforcement:
        mode: Enforce
        dimensions: [FunctionReplicas]
        reserve: true
        stabilitySeconds: 60
        cooldownSeconds: 30
        maxDeltaPercent: 50
      deletionPolicy: Delete
    - name: wishes
      class: Wishlist
      environments: [edge-1]
    - name: owned
      class: base.Owned
      availableEnvironments: [edge-1]
      requirements:
        locality:
          regions: [eu]
          zones: [eu-1]
