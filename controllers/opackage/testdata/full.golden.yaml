apiVersion: oaas.io/v1alpha1
kind: ClassRuntime
metadata:
  name: shop-basket-default-dd060401
  namespace: team-a
  labels:
    app.kubernetes.io/instance: basket
    app.kubernetes.io/managed-by: oaas-operator
    app.kubernetes.io/part-of: shop
    oaas.io/class: shop.Basket
    oaas.io/environment: default
    oaas.io/package: shop
  annotations:
    oaas.io/correlation-id: order-17
spec:
  class: shop.Basket
  collection:
    partitions: 1
    replicas: 1
    shardType: Basic
  deletionPolicy: Retain
  durableCalls: Hold
  environment: default
  functions:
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
                secretKeyRef:
                  name: cart
                  key: token
                  optional: true
            - name: PROFILE
              valueFrom:
                configMapKeyRef:
                  name: cart
                  key: profile
                  optional: true
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
          envFrom:
            - prefix: P_
              configMapRef:
                name: all
                optional: true
            - secretRef:
                name: keys
                optional: true
          resources:
            requests:
              cpu: "0.25"
              memory: 0.5Gi
            limits:
              memory: 1Gi
          volumes:
            - name: scratch
              mountPath: /scratch
              emptyDir:
                medium: Memory
                sizeLimit: 64Mi
            - name: presets
              mountPath: /presets
              readOnly: true
              configMap:
                name: presets
                optional: true
            - name: licences
              mountPath: /licences
              secret:
                name: licences
                optional: true
            - name: models
              mountPath: /models
              persistentVolumeClaim:
                name: models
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
  resolvedClass:
    consistency: ReadYourWrites
---
apiVersion: oaas.io/v1alpha1
kind: ClassRuntime
metadata:
  name: shop-cart-edge-1-0eb3bb1d
  namespace: team-a
  labels:
    app.kubernetes.io/instance: cart
    app.kubernetes.io/managed-by: oaas-operator
    app.kubernetes.io/part-of: shop
    oaas.io/class: shop.Cart
    oaas.io/environment: edge-1
    oaas.io/package: shop
  annotations:
    oaas.io/correlation-id: order-17
    oaas.io/planned-partitions: "false"
spec:
  class: shop.Cart
  collection:
    options:
      - name: log
        value: debug
    partitions: 8
    placement:
      spreadBy: topology.kubernetes.io/zone
    replicas: 2
    resources:
      limits:
        cpu: "1"
        memory: 512Mi
      requests:
        cpu: 100m
        memory: 128Mi
    shardType: Mst
  constraints:
    hardLatencyMs: 50000
    maxConcurrency: 50
    maxReplicas: 6
    budget:
      cpu: 500
      memory: 500Gi
      storage: 500Gi
    jurisdiction:
      - eu
  deletionPolicy: Retain
  disabledFunctions:
    - describe-cart
  durableCalls: Hold
  enforcement:
    mode: Enforce
    dimensions:
      - FunctionReplicas
    reserve: true
    stabilitySeconds: 60
    cooldownSeconds: 30
    maxDeltaPercent: 50
  environment: edge-1
  functions:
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
      scale:
        min: 3
        max: 7
        targetCpuUtilization: "0.7"
      timeoutMs: 60000
      requirements:
        throughputRps: 10
        latencyMs: 900
        availability: "0.9"
        backgroundDelayMs: 5000
      constraints:
        hardLatencyMs: 45000
        maxConcurrency: 20
      state: Enabled
    - name: describe-cart
      immutable: true
      provision:
        deployment:
          image: registry.example.com/describe:1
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
            retry:
              maxAttempts: 3
              backoffMs: 50
            timeoutMs: 900
          - name: last
            function: add
            dependsOn:
              - count
        output: "{$.steps.count.result}"
    - name: price
      type: Task
      provision:
        staticUrl: http://prices.example.com:8080/v1
        staticProtocol: Http
        staticCredential: false
    - name: base.owner
      provision:
        deployment:
          image: registry.example.com/owner:3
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
  requirements:
    throughputRps: 2000
    latencyMs: 40
    backgroundDelayMs: 5000
    availability: "0.9"
  resolvedClass:
    ancestors:
      - shop.Priced
      - base.Owned
    description: A cart.
    stateType: Normal
    persistent: true
    ttlSeconds: 86400
    storage:
      provider: Volume
      size: 5Gi
      class: fast
    partitioning: Explicit
    objectIds: Exact
    events:
      enabled: true
      maxDepth: 4
      timeoutMs: 2000
      maxConcurrent: 7
      logging: false
      payloadFormat: Protobuf
    consistency: BoundedStaleness
    stalenessBoundSeconds: 30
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
        function: order-all
      - name: price
        stateless: true
        function: price
      - name: owner
        function: base.owner
    keys:
      - name: state
        type: String
        required: true
        default: '"new"'
      - name: total
        type: Counter
        access: Internal
        ttlSeconds: 60
    triggers:
      - name: changed
        source:
          key: total
          events:
            - Created
            - Updated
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
          events:
            - Failed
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
  standbyFunctions:
    - cart.add
  templateHint: Edge
---
apiVersion: oaas.io/v1alpha1
kind: ClassRuntime
metadata:
  name: shop-owned-edge-1-012aa683
  namespace: team-a
  labels:
    app.kubernetes.io/instance: owned
    app.kubernetes.io/managed-by: oaas-operator
    app.kubernetes.io/part-of: shop
    oaas.io/class: base.Owned
    oaas.io/environment: edge-1
    oaas.io/package: shop
  annotations:
    oaas.io/correlation-id: order-17
spec:
  class: base.Owned
  collection:
    partitions: 1
    replicas: 1
    shardType: Basic
  deletionPolicy: Retain
  durableCalls: Hold
  environment: edge-1
  functions:
    - name: base.owner
      provision:
        deployment:
          image: registry.example.com/owner:3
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
  resolvedClass:
    functions:
      - name: owner
        function: base.owner
---
apiVersion: oaas.io/v1alpha1
kind: ClassRuntime
metadata:
  name: shop-wishes-edge-1-efe2ce3e
  namespace: team-a
  labels:
    app.kubernetes.io/instance: wishes
    app.kubernetes.io/managed-by: oaas-operator
    app.kubernetes.io/part-of: shop
    oaas.io/class: shop.Wishlist
    oaas.io/environment: edge-1
    oaas.io/package: shop
  annotations:
    oaas.io/correlation-id: order-17
spec:
  class: shop.Wishlist
  collection:
    partitions: 1
    replicas: 1
    shardType: Basic
  deletionPolicy: Retain
  durableCalls: Hold
  environment: edge-1
  functions:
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
      scale:
        min: 3
        max: 7
        targetCpuUtilization: "0.7"
      timeoutMs: 60000
      requirements:
        throughputRps: 10
        latencyMs: 900
        availability: "0.9"
        backgroundDelayMs: 5000
      constraints:
        hardLatencyMs: 45000
        maxConcurrency: 20
      state: Enabled
    - name: describe-cart
      immutable: true
      provision:
        deployment:
          image: registry.example.com/describe:1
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
            retry:
              maxAttempts: 3
              backoffMs: 50
            timeoutMs: 900
          - name: last
            function: add
            dependsOn:
              - count
        output: "{$.steps.count.result}"
    - name: price
      type: Task
      provision:
        staticUrl: http://prices.example.com:8080/v1
        staticProtocol: Http
        staticCredential: false
    - name: base.owner
      provision:
        deployment:
          image: registry.example.com/owner:3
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
  resolvedClass:
    ancestors:
      - shop.Cart
      - shop.Priced
      - base.Owned
    stateType: Normal
    persistent: true
    ttlSeconds: 86400
    storage:
      provider: Volume
      size: 5Gi
      class: fast
    partitioning: Explicit
    objectIds: Exact
    events:
      enabled: true
      maxDepth: 4
      timeoutMs: 2000
      maxConcurrent: 7
      logging: false
      payloadFormat: Protobuf
    consistency: BoundedStaleness
    stalenessBoundSeconds: 30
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
        function: order-all
      - name: price
        stateless: true
        function: price
      - name: owner
        function: base.owner
    keys:
      - name: state
        type: String
        required: true
        default: '"new"'
      - name: total
        type: Counter
        access: Internal
        ttlSeconds: 60
    triggers:
      - name: changed
        source:
          key: total
          events:
            - Created
            - Updated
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
          events:
            - Failed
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
  state: Disabled
