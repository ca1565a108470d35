# Every served field, each set to something that shows.
apiVersion: oaas.io/v1alpha1
kind: ClassRuntime
metadata:
  name: shop-cart-default-0a1b2c3d
  namespace: team-a
  uid: 7f0c2f7e-0000-4000-8000-000000000001
  generation: 3
  creationTimestamp: "2026-01-01T00:00:00Z"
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
  class: shop.Cart
  environment: edge-1
  templateHint: Cloud
  addons: [Odgm]
  state: Enabled
  suspend: false
  resolvedClass:
    description: A cart.
    stateType: Normal
    ancestors: [shop.Base]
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
    partitioning: Hashed
    objectIds: Exact
    storage:
      provider: Volume
      size: 5Gi
      class: fast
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
      - name: price
        access: Public
        stateless: true
      - name: audit
      - name: order-all
    triggers:
      - name: changed
        source:
          key: total
          events: [Created, Updated]
        target:
          class: shop.Log
          partition: 3
          object: $source
          function: note
          options:
            - name: mode
              value: all
      - name: ended
        source:
          function: audit
          events: [Failed]
        target:
          function: audit
    timers:
      - name: nightly
        schedule: 0 3 * * *
        suspend: true
        target:
          class: shop.Log
          partition: 2
          object: last
          function: note
          options:
            - name: mode
              value: some
      - name: often
        intervalSeconds: 300
        target:
          function: audit
    events:
      enabled: true
      maxDepth: 4
      timeoutMs: 2000
      maxConcurrent: 7
      logging: false
      payloadFormat: Protobuf
  functions:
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
          command: [/cart]
          args: [--verbose]
          port: 9000
          protocol: Http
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
          probes:
            readiness:
              grpc: { port: 9001, service: cart }
              initialDelaySeconds: 1
              periodSeconds: 4
              timeoutSeconds: 2
              successThreshold: 2
              failureThreshold: 5
            liveness:
              httpGet: { path: /live, port: 9002 }
              initialDelaySeconds: 2
              periodSeconds: 6
              timeoutSeconds: 3
              failureThreshold: 4
            startup:
              exec: { command: [/cart, check] }
              initialDelaySeconds: 3
              periodSeconds: 2
              timeoutSeconds: 4
              failureThreshold: 30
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
              readOnly: true
              secret: { name: licences, optional: true }
            - name: models
              mountPath: /models
              persistentVolumeClaim: { name: models }
          tolerations:
            - key: dedicated
              operator: Equal
              value: cart
              effect: NoExecute
              tolerationSeconds: 60
          serviceAccountName: cart
          imagePullPolicy: Always
          imagePullSecrets:
            - name: registry
      scale: { min: 3, max: 7, targetCpuUtilization: "0.7" }
      timeoutMs: 60000
      requirements: { throughputRps: 10, latencyMs: 900, availability: "0.9", backgroundDelayMs: 5000 }
      constraints: { hardLatencyMs: 45000, maxConcurrency: 20 }
      state: Enabled
    - name: Basket.code
      provision:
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
    - name: Shelf.code
      provision:
        code:
          configMapKeyRef: { name: shelf, key: shelf.ts }
    - name: price
      provision:
        staticUrl: http://prices.example.com:8080/v1
        staticProtocol: Http
        staticCredential: true
      timeoutMs: 55000
    - name: audit
      immutable: true
      provision:
        deployment:
          image: registry.example.com/audit:2.0
    - name: plain
      provision:
        deployment:
          image: registry.example.com/plain
          probes:
            readiness:
              tcpSocket: { port: 8081 }
  disabledFunctions: [audit]
  standbyFunctions: [cart.add]
  collection:
    partitions: 8
    replicas: 2
    nodes: 4
    shardType: Mst
    partitioning: Explicit
    options:
      - name: log
        value: debug
    resources:
      requests: { cpu: 100m, memory: 256Mi }
      limits: { cpu: 1, memory: 1Gi }
    storage:
      provider: Volume
      size: 10Gi
      class: faster
    placement:
      nodeSelector: { disk: ssd }
      tolerations:
        - key: storage
          operator: Exists
          effect: NoSchedule
          value: ""
          tolerationSeconds: 30
      spreadBy: topology.kubernetes.io/zone
      spread: Soft
  requirements: { throughputRps: 2000, latencyMs: 40, availability: "0.9995", backgroundDelayMs: 5000 }
  constraints:
    hardLatencyMs: 50000
    maxConcurrency: 50
    maxReplicas: 8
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
