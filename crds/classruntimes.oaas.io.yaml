# Generated from the types in api/ by `npm run gen`. Do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: classruntimes.oaas.io
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
  labels:
    app.kubernetes.io/part-of: oaas-operator
spec:
  group: oaas.io
  scope: Namespaced
  names:
    kind: ClassRuntime
    listKind: ClassRuntimeList
    plural: classruntimes
    singular: classruntime
    shortNames:
      - crt
    categories:
      - oaas
  versions:
    - name: v1alpha1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          description: "One class in one environment: its functions and its data."
          required:
            - spec
          properties:
            apiVersion:
              type: string
            kind:
              type: string
            metadata:
              type: object
            spec:
              description: The class, its functions, the layout of its data, and its goals.
              type: object
              properties:
                addons:
                  description: "Addons of the class. Default: Odgm, a data grid; an empty list means functions without
                    data."
                  type: array
                  items:
                    description: Addons of a class.
                    type: string
                    enum:
                      - Odgm
                  maxItems: 8
                  x-kubernetes-list-type: set
                class:
                  description: Wire id, "<package>.<Class>". Immutable; the first ClassRuntime of an environment that
                    names it owns it.
                  type: string
                  pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?\.[A-Za-z_][A-Za-z0-9_-]*$
                  maxLength: 192
                collection:
                  description: Partitions, replicas and storage of the data.
                  type: object
                  properties:
                    assignments:
                      description: "Members of each partition: one entry per partition, in their order. Default: the
                        operator decides. Not supported yet: it chooses among the members of a group
                        in several environments; within one, the operator places replicas and moves
                        them when pods come and go."
                      type: array
                      items:
                        description: Members of one partition.
                        type: object
                        properties:
                          owners:
                            description: Members that hold a replica.
                            type: array
                            items:
                              description: An integer that JavaScript holds exactly.
                              type: integer
                              format: int64
                              minimum: 0
                              maximum: 9007199254740991
                            minItems: 1
                            maxItems: 9
                            x-kubernetes-list-type: atomic
                          primary:
                            description: Member that leads; one of owners.
                            type: integer
                            format: int64
                            minimum: 0
                            maximum: 9007199254740991
                          shardIds:
                            description: "Shard ids of the replicas, in the order of owners. Not supported yet: the operator
                              numbers the shards of all sites itself."
                            type: array
                            items:
                              description: An integer that JavaScript holds exactly.
                              type: integer
                              format: int64
                              minimum: 0
                              maximum: 9007199254740991
                            maxItems: 9
                            x-kubernetes-list-type: atomic
                        required:
                          - owners
                      maxItems: 4096
                      x-kubernetes-list-type: atomic
                    grid:
                      description: "Name of an OdgmCollection with `gridOf` whose data pods hold this collection. That
                        object decides storage, placement, resources and the number of pods; `nodes:
                        0` here stops serving this collection only. Cannot be changed. Default: data
                        pods of its own."
                      type: string
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                      minLength: 1
                      maxLength: 63
                    group:
                      description: "Makes this collection one site of an OdgmGroup, which then places its replicas. The
                        OPackage sets it. Default: this environment alone."
                      type: object
                      properties:
                        members:
                          description: The members.
                          type: array
                          items:
                            description: One environment of a group.
                            type: object
                            properties:
                              address:
                                description: "How the others reach it. Not supported yet: other clusters use the peerAddress of its
                                  Environment."
                                type: string
                                pattern: ^[^\s/]+:[0-9]{1,5}$
                                maxLength: 260
                              cluster:
                                description: "UID of its cluster. Default: this cluster."
                                type: string
                                minLength: 1
                                maxLength: 64
                              collection:
                                description: "Name of its OdgmCollection. Default: the name of this one."
                                type: string
                                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                                minLength: 1
                                maxLength: 63
                              environment:
                                description: Its environment.
                                type: string
                                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                                minLength: 1
                                maxLength: 63
                              id:
                                description: Its site number plus 1, never reused.
                                type: integer
                                format: int32
                                minimum: 1
                                maximum: 2147483647
                            required:
                              - environment
                              - id
                          minItems: 1
                          maxItems: 32
                          x-kubernetes-list-type: map
                          x-kubernetes-list-map-keys:
                            - id
                        revision:
                          description: The `revision` of the OdgmGroup that this spec was written for.
                          type: string
                          maxLength: 64
                        site:
                          description: Number of this site. Its data pods have the ordinals from 256 times this number.
                            Default 0.
                          type: integer
                          format: int32
                          minimum: 0
                          maximum: 3000
                      required:
                        - members
                    nodes:
                      description: "Data pods. Default: as many as replicas."
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 256
                    options:
                      description: Further options of the data pods, such as those of upstream's collections. The
                        condition SpecWarning lists those that are unknown or have no effect.
                      type: array
                      items:
                        description: A named value. Stands where upstream documents have a map of strings.
                        type: object
                        properties:
                          name:
                            description: Name, unique in the list.
                            type: string
                            minLength: 1
                            maxLength: 253
                          value:
                            description: Value, uninterpreted.
                            type: string
                            maxLength: 4096
                        required:
                          - name
                          - value
                      maxItems: 64
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - name
                    partitioning:
                      description: How objects are assigned to partitions. Cannot be changed. Default Hashed.
                      type: string
                      enum:
                        - Hashed
                        - Explicit
                    partitions:
                      description: Partitions. Default 1.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 4096
                    placement:
                      description: Nodes on which the data pods may run.
                      type: object
                      properties:
                        nodeSelector:
                          description: Labels that a node must have.
                          type: object
                          additionalProperties:
                            description: The value of a label.
                            type: string
                            pattern: ^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$
                            maxLength: 63
                          maxProperties: 16
                        spread:
                          description: "Hard: a data pod waits for room in a usable domain with the fewest of them, unless its
                            volume is elsewhere. Soft: it only prefers such a domain. With too few
                            domains, pods share one in both cases. Default by the template, and Soft
                            without one."
                          type: string
                          enum:
                            - Hard
                            - Soft
                        spreadBy:
                          description: Node label of the failure domains over which data pods and replicas are spread, such as
                            topology.kubernetes.io/zone. They also spread over nodes. Default
                            kubernetes.io/hostname.
                          type: string
                          minLength: 1
                          maxLength: 317
                        tolerations:
                          description: Taints of nodes on which they may run.
                          type: array
                          items:
                            description: A taint that is tolerated.
                            type: object
                            properties:
                              effect:
                                description: "Default: every effect."
                                type: string
                                enum:
                                  - NoSchedule
                                  - PreferNoSchedule
                                  - NoExecute
                              key:
                                description: Taint key; empty with Exists matches all.
                                type: string
                                maxLength: 317
                              operator:
                                description: How key and value relate. Default Equal.
                                type: string
                                enum:
                                  - Exists
                                  - Equal
                              tolerationSeconds:
                                description: "How long a NoExecute taint is tolerated. Default: for ever."
                                type: integer
                                format: int32
                                minimum: 0
                                maximum: 2147483647
                              value:
                                description: Taint value.
                                type: string
                                maxLength: 63
                          maxItems: 16
                          x-kubernetes-list-type: atomic
                    replicas:
                      description: Replicas of each partition. Default 1.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 9
                    resources:
                      description: "CPU and memory of each data pod, in place of the whole default: requests of 50m and
                        128Mi, and a memory limit of 512Mi. With storage.provider Memory,
                        storage.size is added to the memory."
                      type: object
                      properties:
                        limits:
                          description: Maximum amounts, by resource name.
                          type: object
                          additionalProperties:
                            description: A Kubernetes quantity, such as 500m or 1Gi.
                            anyOf:
                              - type: integer
                              - type: string
                            x-kubernetes-int-or-string: true
                            pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                            maxLength: 32
                          maxProperties: 8
                        requests:
                          description: Amounts that the scheduler reserves, by resource name.
                          type: object
                          additionalProperties:
                            description: A Kubernetes quantity, such as 500m or 1Gi.
                            anyOf:
                              - type: integer
                              - type: string
                            x-kubernetes-int-or-string: true
                            pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                            maxLength: 32
                          maxProperties: 8
                    shardType:
                      description: "Replication protocol. Basic: one replica. Mst: merging replicas. Raft: a replicated
                        log. Can only change from Basic to Raft, which converts the data. Default
                        Basic."
                      type: string
                      enum:
                        - Basic
                        - Mst
                        - Raft
                    storage:
                      description: Where the data is kept.
                      type: object
                      properties:
                        class:
                          description: "StorageClass of the claims. It can change until a claim is bound. Default: the
                            cluster's."
                          type: string
                          pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                          maxLength: 253
                        provider:
                          description: "Volume: one claim per data pod. Memory: a recreated data pod starts empty; needs
                            persistent false. Default Volume."
                          type: string
                          enum:
                            - Volume
                            - Memory
                        size:
                          description: "Volume: minimum size of each data pod's claim; smaller claims grow, larger ones are
                            kept. Memory: limit per data pod; a change recreates the pods. Default
                            1Gi."
                          anyOf:
                            - type: integer
                            - type: string
                          x-kubernetes-int-or-string: true
                          pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                          maxLength: 32
                constraints:
                  description: Limits.
                  type: object
                  properties:
                    budget:
                      description: Maximum total requests of the class's function pods and data pods. Goals and the
                        operator's autoscalers stay within it, and a class whose fewest pods exceed
                        it is refused. The shared pods of a grid are not counted.
                      type: object
                      properties:
                        cpu:
                          description: CPU.
                          anyOf:
                            - type: integer
                            - type: string
                          x-kubernetes-int-or-string: true
                          pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                          maxLength: 32
                        memory:
                          description: Memory.
                          anyOf:
                            - type: integer
                            - type: string
                          x-kubernetes-int-or-string: true
                          pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                          maxLength: 32
                        storage:
                          description: Volume claims.
                          anyOf:
                            - type: integer
                            - type: string
                          x-kubernetes-int-or-string: true
                          pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                          maxLength: 32
                    hardLatencyMs:
                      description: Calls that take longer are aborted.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                    jurisdiction:
                      description: "Regions in which data and functions may be; empty: everywhere."
                      type: array
                      items:
                        description: Name of a region, zone or jurisdiction.
                        type: string
                        pattern: ^[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$
                        maxLength: 63
                      maxItems: 32
                      x-kubernetes-list-type: set
                    maxConcurrency:
                      description: "Calls of one function at the same time from one data pod, or one gateway if it is
                        stateless; more wait, then are refused. 0: no limit. Default 0."
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                    maxReplicas:
                      description: Maximum pods of one function in one environment, and maximum replicas of data. Goals
                        add no data pods beyond it, or beyond 10 if it is unset.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 1000
                deletionPolicy:
                  description: Whether the data is kept when this object is deleted. Default Retain. The ClassRuntime
                    of a package says Retain, because only the package decides.
                  type: string
                  enum:
                    - Retain
                    - Delete
                disabledFunctions:
                  description: Functions that are not served here.
                  type: array
                  items:
                    description: Name of a function in its package; may contain dots ("Record.echo").
                    type: string
                    pattern: ^[A-Za-z_]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                    maxLength: 128
                  maxItems: 64
                  x-kubernetes-list-type: set
                durableCalls:
                  description: "Hold: from its first step or nested call, a durable call keeps its object until it
                    ends. Interleave: other calls can change the object between its attempts. A
                    method overrides this with `durable: { hold }`. Default Interleave, with a
                    SpecWarning if there are durable methods."
                  type: string
                  enum:
                    - Hold
                    - Interleave
                enforcement:
                  description: Whether the operator acts on missed goals.
                  type: object
                  properties:
                    cooldownSeconds:
                      description: How long after a change nothing changes. Default 0 to add function pods, else 120. A
                        step also waits until the effect of the last one can be measured.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 86400
                    dimensions:
                      description: Settings that Enforce may change. Default FunctionReplicas. FunctionCpu and
                        FunctionMemory move requests between the spec's value and the limit.
                        DataReplicas and Partitions only rise. Values raised in these four stay in
                        every mode, until the spec asks for as much.
                      type: array
                      items:
                        description: Settings that enforcement may change.
                        type: string
                        enum:
                          - FunctionReplicas
                          - FunctionCpu
                          - FunctionMemory
                          - DataReplicas
                          - Partitions
                      maxItems: 5
                      x-kubernetes-list-type: set
                    maxDeltaPercent:
                      description: Most that one step changes, in percent of the present value, but at least one pod.
                        Default 30 to scale down, 100 to scale up.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 1000
                    mode:
                      description: Disabled, Observe (recommend in status), Enforce (act). Default Observe.
                      type: string
                      enum:
                        - Disabled
                        - Observe
                        - Enforce
                    reserve:
                      description: "With Enforce: the pods for throughputRps run even without load. scale.max,
                        maxReplicas, the budget and scale.min 0 win over it. Default false."
                      type: boolean
                    stabilitySeconds:
                      description: How long a recommendation must stand before it is applied. Default 30 to add function
                        pods, else 180.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 86400
                environment:
                  description: "The environment it runs in. Immutable. Default: default."
                  type: string
                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                  minLength: 1
                  maxLength: 63
                functions:
                  description: The functions.
                  type: array
                  items:
                    description: A function.
                    type: object
                    properties:
                      asyncResultTtlSeconds:
                        description: How long the result of an asynchronous call is kept. Default 3600.
                        type: integer
                        format: int32
                        minimum: 0
                        maximum: 2592000
                      constraints:
                        description: Limits; narrow those of the deployment.
                        type: object
                        properties:
                          hardLatencyMs:
                            description: Calls that take longer are aborted.
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 2147483647
                          maxConcurrency:
                            description: "Calls of one function at the same time from one data pod, or one gateway if it is
                              stateless; more wait, then are refused. 0: no limit. Default 0."
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 2147483647
                      description:
                        description: Free text; not interpreted.
                        type: string
                        maxLength: 1024
                      immutable:
                        description: The function does not change the object that it is called on.
                        type: boolean
                      macro:
                        description: The flow of a Macro.
                        type: object
                        properties:
                          output:
                            description: "The result: a JSONPath template over input, self, object and steps. Default: the last
                              step's result."
                            type: string
                            maxLength: 4096
                          steps:
                            description: The steps.
                            type: array
                            items:
                              description: One step of a flow.
                              type: object
                              properties:
                                args:
                                  description: Arguments by name.
                                  type: array
                                  items:
                                    description: An argument of a step.
                                    type: object
                                    properties:
                                      name:
                                        description: Name, unique in the list.
                                        type: string
                                        minLength: 1
                                        maxLength: 128
                                      value:
                                        description: 'A JSONPath template: "$.input.name", "Hello {$.input.name}", or a value in JSON.'
                                        type: string
                                        maxLength: 4096
                                    required:
                                      - name
                                      - value
                                  maxItems: 64
                                  x-kubernetes-list-type: map
                                  x-kubernetes-list-map-keys:
                                    - name
                                dependsOn:
                                  description: Steps that must finish first.
                                  type: array
                                  items:
                                    description: A DNS label (RFC 1123).
                                    type: string
                                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                                    minLength: 1
                                    maxLength: 63
                                  maxItems: 64
                                  x-kubernetes-list-type: set
                                function:
                                  description: Binding of the target's class.
                                  type: string
                                  pattern: ^[A-Za-z_]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                                  maxLength: 128
                                name:
                                  description: Name, unique in the macro.
                                  type: string
                                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                                  minLength: 1
                                  maxLength: 63
                                retry:
                                  description: "Retries after a failure. Default: the macro fails."
                                  type: object
                                  properties:
                                    backoffMs:
                                      description: Delay before the first retry; doubles each time, with jitter. Default 100.
                                      type: integer
                                      format: int32
                                      minimum: 0
                                      maximum: 600000
                                    maxAttempts:
                                      description: Total number of attempts. Default 1.
                                      type: integer
                                      format: int32
                                      minimum: 1
                                      maximum: 100
                                target:
                                  description: "The object to call, as a JSONPath template that yields an id, \"Class/partition/id\"
                                    for another class, or \"$.self\" for the macro's own object.
                                    \"Class/partition\" calls another class without an object.
                                    Default: the macro's class without an object."
                                  type: string
                                  maxLength: 1024
                                timeoutMs:
                                  description: "Timeout of the step. Default: that of the called function."
                                  type: integer
                                  format: int32
                                  minimum: 1
                                  maximum: 3600000
                              required:
                                - function
                                - name
                            minItems: 1
                            maxItems: 64
                            x-kubernetes-list-type: map
                            x-kubernetes-list-map-keys:
                              - name
                        required:
                          - steps
                      name:
                        description: Name, unique in the package.
                        type: string
                        pattern: ^[A-Za-z_]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                        maxLength: 128
                      outputClass:
                        description: Class in which its answer, a JSON object, becomes a new object. The caller gets the
                          name of that object. The function must be bound to a class with data pods.
                        type: string
                        pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?\.)?[A-Za-z_][A-Za-z0-9_-]*$
                        maxLength: 192
                      provision:
                        description: Where it runs.
                        type: object
                        properties:
                          code:
                            description: "A class from its source: a Deployment that serves all its methods. Not supported in
                              OPackage: code belongs to a class, so write `classes[].code`, from
                              which the operator fills in this field of the ClassRuntime."
                            type: object
                            properties:
                              bundle:
                                description: Alternative to `source` for a class that imports files or npm packages. `oaas deploy`
                                  writes it, together with its ConfigMaps.
                                type: object
                                properties:
                                  methodTimeoutMs:
                                    description: "Longest timeout that a method of the class sets. A terminating pod gets this much time
                                      to finish its calls. Default: the timeout of the function."
                                    type: integer
                                    format: int32
                                    minimum: 1
                                    maximum: 900000
                                  parts:
                                    description: Names of the ConfigMaps in the same namespace that hold the parts, in order.
                                    type: array
                                    items:
                                      description: A DNS subdomain (RFC 1123), as most object names are.
                                      type: string
                                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                      minLength: 1
                                      maxLength: 253
                                    minItems: 1
                                    maxItems: 18
                                    x-kubernetes-list-type: atomic
                                  sha256:
                                    description: SHA-256 of the uncompressed module. The previous version serves until the parts match
                                      it.
                                    type: string
                                    pattern: ^[0-9a-f]{64}$
                                    maxLength: 64
                                required:
                                  - parts
                                  - sha256
                              configMapKeyRef:
                                description: "Alternative to `source`: a ConfigMap in the same namespace, with the label
                                  oaas.io/class-source. A change of the ConfigMap is rolled out like
                                  a change of `source`."
                                type: object
                                properties:
                                  key:
                                    description: Key in it.
                                    type: string
                                    pattern: ^[-._a-zA-Z0-9]+$
                                    maxLength: 253
                                  name:
                                    description: Name of the ConfigMap.
                                    type: string
                                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                    minLength: 1
                                    maxLength: 253
                                required:
                                  - key
                                  - name
                              env:
                                description: Environment variables.
                                type: array
                                items:
                                  description: An environment variable.
                                  type: object
                                  properties:
                                    name:
                                      description: Name of the variable.
                                      type: string
                                      pattern: ^[-._a-zA-Z][-._a-zA-Z0-9]*$
                                      maxLength: 253
                                    value:
                                      description: Its value, with $(OTHER) expanded.
                                      type: string
                                      maxLength: 8192
                                    valueFrom:
                                      description: Where the value comes from.
                                      type: object
                                      properties:
                                        configMapKeyRef:
                                          description: A key of a ConfigMap in the same namespace.
                                          type: object
                                          properties:
                                            key:
                                              description: Key in it.
                                              type: string
                                              pattern: ^[-._a-zA-Z0-9]+$
                                              maxLength: 253
                                            name:
                                              description: Name of the ConfigMap or Secret.
                                              type: string
                                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                              minLength: 1
                                              maxLength: 253
                                            optional:
                                              description: Start the pod although object or key is missing.
                                              type: boolean
                                          required:
                                            - key
                                            - name
                                        fieldRef:
                                          description: A field of the pod.
                                          type: object
                                          properties:
                                            fieldPath:
                                              description: Path, such as metadata.name.
                                              type: string
                                              minLength: 1
                                              maxLength: 253
                                          required:
                                            - fieldPath
                                        secretKeyRef:
                                          description: A key of a Secret in the same namespace.
                                          type: object
                                          properties:
                                            key:
                                              description: Key in it.
                                              type: string
                                              pattern: ^[-._a-zA-Z0-9]+$
                                              maxLength: 253
                                            name:
                                              description: Name of the ConfigMap or Secret.
                                              type: string
                                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                              minLength: 1
                                              maxLength: 253
                                            optional:
                                              description: Start the pod although object or key is missing.
                                              type: boolean
                                          required:
                                            - key
                                            - name
                                      x-kubernetes-validations:
                                        - rule: "[has(self.configMapKeyRef), has(self.secretKeyRef), has(self.fieldRef)].exists_one(x, x)"
                                          message: set exactly one of configMapKeyRef, secretKeyRef, fieldRef
                                  required:
                                    - name
                                  x-kubernetes-validations:
                                    - rule: "!(has(self.value) && has(self.valueFrom))"
                                      message: set value or valueFrom, not both
                                      fieldPath: .valueFrom
                                maxItems: 128
                                x-kubernetes-list-type: map
                                x-kubernetes-list-map-keys:
                                  - name
                              envFrom:
                                description: Whole ConfigMaps and Secrets as environment variables; `env` wins over them.
                                type: array
                                items:
                                  description: All keys of a ConfigMap or Secret.
                                  type: object
                                  properties:
                                    configMapRef:
                                      description: A ConfigMap in the same namespace.
                                      type: object
                                      properties:
                                        name:
                                          description: Name of the object.
                                          type: string
                                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                          minLength: 1
                                          maxLength: 253
                                        optional:
                                          description: Start the pod although it is missing.
                                          type: boolean
                                      required:
                                        - name
                                    prefix:
                                      description: Prefix for each variable name.
                                      type: string
                                      pattern: ^[-._a-zA-Z][-._a-zA-Z0-9]*$
                                      maxLength: 128
                                    secretRef:
                                      description: A Secret in the same namespace.
                                      type: object
                                      properties:
                                        name:
                                          description: Name of the object.
                                          type: string
                                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                          minLength: 1
                                          maxLength: 253
                                        optional:
                                          description: Start the pod although it is missing.
                                          type: boolean
                                      required:
                                        - name
                                  x-kubernetes-validations:
                                    - rule: has(self.configMapRef) != has(self.secretRef)
                                      message: set exactly one of configMapRef, secretRef
                                maxItems: 16
                                x-kubernetes-list-type: atomic
                              image:
                                description: Alternative to `source` for a class with native packages or a large bundle. `oaas
                                  deploy --image` writes it.
                                type: object
                                properties:
                                  methodTimeoutMs:
                                    description: "Longest timeout that a method of the class sets. A terminating pod gets this much time
                                      to finish its calls. Default: the timeout of the function."
                                    type: integer
                                    format: int32
                                    minimum: 1
                                    maximum: 900000
                                  reference:
                                    description: Image reference; a digest is best.
                                    type: string
                                    pattern: ^\S+$
                                    maxLength: 512
                                  sha256:
                                    description: SHA-256 of the class's bundle. The previous version serves if the image does not hold
                                      it.
                                    type: string
                                    pattern: ^[0-9a-f]{64}$
                                    maxLength: 64
                                required:
                                  - reference
                                  - sha256
                              imagePullSecrets:
                                description: Secrets with registry credentials for `image`.
                                type: array
                                items:
                                  description: Reference to an object by name; the field determines its kind.
                                  type: object
                                  properties:
                                    name:
                                      description: Name of the object.
                                      type: string
                                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                      minLength: 1
                                      maxLength: 253
                                  required:
                                    - name
                                maxItems: 8
                                x-kubernetes-list-type: map
                                x-kubernetes-list-map-keys:
                                  - name
                              resources:
                                description: CPU, memory and other resources of the container.
                                type: object
                                properties:
                                  limits:
                                    description: Maximum amounts, by resource name.
                                    type: object
                                    additionalProperties:
                                      description: A Kubernetes quantity, such as 500m or 1Gi.
                                      anyOf:
                                        - type: integer
                                        - type: string
                                      x-kubernetes-int-or-string: true
                                      pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                                      maxLength: 32
                                    maxProperties: 8
                                  requests:
                                    description: Amounts that the scheduler reserves, by resource name.
                                    type: object
                                    additionalProperties:
                                      description: A Kubernetes quantity, such as 500m or 1Gi.
                                      anyOf:
                                        - type: integer
                                        - type: string
                                      x-kubernetes-int-or-string: true
                                      pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                                      maxLength: 32
                                    maxProperties: 8
                              scale:
                                description: Number of pods that run the code.
                                type: object
                                properties:
                                  concurrency:
                                    description: Calls in flight per pod at which pods are added, up to max (default 10). Excludes
                                      targetCpuUtilization.
                                    type: integer
                                    format: int32
                                    minimum: 1
                                    maximum: 2147483647
                                  idleSeconds:
                                    description: Time without calls after which a function with min 0 loses its pods. Default 300.
                                    type: integer
                                    format: int32
                                    minimum: 10
                                    maximum: 86400
                                  max:
                                    description: Most pods; above min, the template may add an autoscaler.
                                    type: integer
                                    format: int32
                                    minimum: 1
                                    maximum: 1000
                                  min:
                                    description: Fewest pods. With 0, an idle function has no pods and the next call starts one. Default
                                      by the template.
                                    type: integer
                                    format: int32
                                    minimum: 0
                                    maximum: 1000
                                  targetCpuUtilization:
                                    description: Share of requested CPU at which pods are added, such as "0.8".
                                    type: string
                                    pattern: ^(0(\.[0-9]{1,9})?|1(\.0{1,9})?)$
                                    minLength: 1
                                    maxLength: 11
                                x-kubernetes-validations:
                                  - rule: "!has(self.max) || (has(self.min) ? self.min : 1) <= self.max"
                                    message: min (default 1) must not be above max
                                    fieldPath: .min
                                  - rule: "!has(self.idleSeconds) || (has(self.min) && self.min == 0)"
                                    message: "idleSeconds applies to scaling to zero: set min to 0, or remove idleSeconds"
                                    fieldPath: .idleSeconds
                              source:
                                description: One module whose default export is the class. It imports "oaas" and Node's own modules.
                                type: string
                                minLength: 1
                                maxLength: 131072
                              volumes:
                                description: Volumes and where they are mounted.
                                type: array
                                items:
                                  description: A volume and where it is mounted.
                                  type: object
                                  properties:
                                    configMap:
                                      description: Files from a ConfigMap.
                                      type: object
                                      properties:
                                        name:
                                          description: Name of the object.
                                          type: string
                                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                          minLength: 1
                                          maxLength: 253
                                        optional:
                                          description: Start the pod although it is missing.
                                          type: boolean
                                      required:
                                        - name
                                    emptyDir:
                                      description: Empty at start, gone with the pod.
                                      type: object
                                      properties:
                                        medium:
                                          description: "Memory: on tmpfs, counted as the container's memory. Default: the node's disk."
                                          type: string
                                          enum:
                                            - Memory
                                        sizeLimit:
                                          description: Maximum size of the contents.
                                          anyOf:
                                            - type: integer
                                            - type: string
                                          x-kubernetes-int-or-string: true
                                          pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                                          maxLength: 32
                                    mountPath:
                                      description: Where it appears in the container.
                                      type: string
                                      pattern: ^/[^:]*$
                                      maxLength: 512
                                    name:
                                      description: Name, unique in the list.
                                      type: string
                                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                                      minLength: 1
                                      maxLength: 63
                                    persistentVolumeClaim:
                                      description: An existing claim.
                                      type: object
                                      properties:
                                        name:
                                          description: Name of the object.
                                          type: string
                                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                          minLength: 1
                                          maxLength: 253
                                      required:
                                        - name
                                    readOnly:
                                      description: Whether the container may not write to it.
                                      type: boolean
                                    secret:
                                      description: Files from a Secret.
                                      type: object
                                      properties:
                                        name:
                                          description: Name of the object.
                                          type: string
                                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                          minLength: 1
                                          maxLength: 253
                                        optional:
                                          description: Start the pod although it is missing.
                                          type: boolean
                                      required:
                                        - name
                                  required:
                                    - mountPath
                                    - name
                                  x-kubernetes-validations:
                                    - rule: "[has(self.emptyDir), has(self.configMap), has(self.secret),
                                        has(self.persistentVolumeClaim)].exists_one(x, x)"
                                      message: set exactly one of emptyDir, configMap, secret, persistentVolumeClaim
                                maxItems: 14
                                x-kubernetes-list-type: map
                                x-kubernetes-list-map-keys:
                                  - name
                            x-kubernetes-validations:
                              - rule: "[has(self.source), has(self.configMapKeyRef), has(self.bundle),
                                  has(self.image)].exists_one(x, x)"
                                message: set exactly one of source, configMapKeyRef, bundle, image
                          deployment:
                            description: A Deployment of its own.
                            type: object
                            properties:
                              args:
                                description: Replaces the image's arguments.
                                type: array
                                items:
                                  description: One argument.
                                  type: string
                                  maxLength: 4096
                                maxItems: 128
                                x-kubernetes-list-type: atomic
                              command:
                                description: Replaces the image's entry point.
                                type: array
                                items:
                                  description: One argument.
                                  type: string
                                  maxLength: 4096
                                maxItems: 64
                                x-kubernetes-list-type: atomic
                              env:
                                description: Environment variables.
                                type: array
                                items:
                                  description: An environment variable.
                                  type: object
                                  properties:
                                    name:
                                      description: Name of the variable.
                                      type: string
                                      pattern: ^[-._a-zA-Z][-._a-zA-Z0-9]*$
                                      maxLength: 253
                                    value:
                                      description: Its value, with $(OTHER) expanded.
                                      type: string
                                      maxLength: 8192
                                    valueFrom:
                                      description: Where the value comes from.
                                      type: object
                                      properties:
                                        configMapKeyRef:
                                          description: A key of a ConfigMap in the same namespace.
                                          type: object
                                          properties:
                                            key:
                                              description: Key in it.
                                              type: string
                                              pattern: ^[-._a-zA-Z0-9]+$
                                              maxLength: 253
                                            name:
                                              description: Name of the ConfigMap or Secret.
                                              type: string
                                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                              minLength: 1
                                              maxLength: 253
                                            optional:
                                              description: Start the pod although object or key is missing.
                                              type: boolean
                                          required:
                                            - key
                                            - name
                                        fieldRef:
                                          description: A field of the pod.
                                          type: object
                                          properties:
                                            fieldPath:
                                              description: Path, such as metadata.name.
                                              type: string
                                              minLength: 1
                                              maxLength: 253
                                          required:
                                            - fieldPath
                                        secretKeyRef:
                                          description: A key of a Secret in the same namespace.
                                          type: object
                                          properties:
                                            key:
                                              description: Key in it.
                                              type: string
                                              pattern: ^[-._a-zA-Z0-9]+$
                                              maxLength: 253
                                            name:
                                              description: Name of the ConfigMap or Secret.
                                              type: string
                                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                              minLength: 1
                                              maxLength: 253
                                            optional:
                                              description: Start the pod although object or key is missing.
                                              type: boolean
                                          required:
                                            - key
                                            - name
                                      x-kubernetes-validations:
                                        - rule: "[has(self.configMapKeyRef), has(self.secretKeyRef), has(self.fieldRef)].exists_one(x, x)"
                                          message: set exactly one of configMapKeyRef, secretKeyRef, fieldRef
                                  required:
                                    - name
                                  x-kubernetes-validations:
                                    - rule: "!(has(self.value) && has(self.valueFrom))"
                                      message: set value or valueFrom, not both
                                      fieldPath: .valueFrom
                                maxItems: 128
                                x-kubernetes-list-type: map
                                x-kubernetes-list-map-keys:
                                  - name
                              envFrom:
                                description: Whole ConfigMaps and Secrets as environment variables; `env` wins over them.
                                type: array
                                items:
                                  description: All keys of a ConfigMap or Secret.
                                  type: object
                                  properties:
                                    configMapRef:
                                      description: A ConfigMap in the same namespace.
                                      type: object
                                      properties:
                                        name:
                                          description: Name of the object.
                                          type: string
                                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                          minLength: 1
                                          maxLength: 253
                                        optional:
                                          description: Start the pod although it is missing.
                                          type: boolean
                                      required:
                                        - name
                                    prefix:
                                      description: Prefix for each variable name.
                                      type: string
                                      pattern: ^[-._a-zA-Z][-._a-zA-Z0-9]*$
                                      maxLength: 128
                                    secretRef:
                                      description: A Secret in the same namespace.
                                      type: object
                                      properties:
                                        name:
                                          description: Name of the object.
                                          type: string
                                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                          minLength: 1
                                          maxLength: 253
                                        optional:
                                          description: Start the pod although it is missing.
                                          type: boolean
                                      required:
                                        - name
                                  x-kubernetes-validations:
                                    - rule: has(self.configMapRef) != has(self.secretRef)
                                      message: set exactly one of configMapRef, secretRef
                                maxItems: 16
                                x-kubernetes-list-type: atomic
                              image:
                                description: Image reference; a digest is best.
                                type: string
                                minLength: 1
                                maxLength: 512
                              imagePullPolicy:
                                description: "When to pull the image. Default as Kubernetes: Always for :latest, else IfNotPresent."
                                type: string
                                enum:
                                  - Always
                                  - IfNotPresent
                                  - Never
                              imagePullSecrets:
                                description: Secrets with registry credentials.
                                type: array
                                items:
                                  description: Reference to an object by name; the field determines its kind.
                                  type: object
                                  properties:
                                    name:
                                      description: Name of the object.
                                      type: string
                                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                      minLength: 1
                                      maxLength: 253
                                  required:
                                    - name
                                maxItems: 8
                                x-kubernetes-list-type: map
                                x-kubernetes-list-map-keys:
                                  - name
                              port:
                                description: The port on which the function listens. Default 8080.
                                type: integer
                                format: int32
                                minimum: 1
                                maximum: 65535
                              probes:
                                description: "Health checks of the container. Default: gRPC health or a TCP connect on `port`."
                                type: object
                                properties:
                                  liveness:
                                    description: Whether the container must be restarted.
                                    type: object
                                    properties:
                                      exec:
                                        description: A command that must exit with 0.
                                        type: object
                                        properties:
                                          command:
                                            description: The command, without a shell.
                                            type: array
                                            items:
                                              description: One argument.
                                              type: string
                                              maxLength: 4096
                                            minItems: 1
                                            maxItems: 32
                                            x-kubernetes-list-type: atomic
                                        required:
                                          - command
                                      failureThreshold:
                                        description: Consecutive failures after which the probe fails. Default 3.
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                      grpc:
                                        description: grpc.health.v1.
                                        type: object
                                        properties:
                                          port:
                                            description: "Default: the function's port."
                                            type: integer
                                            format: int32
                                            minimum: 1
                                            maximum: 65535
                                          service:
                                            description: Service name in the request.
                                            type: string
                                            maxLength: 253
                                      httpGet:
                                        description: An HTTP GET that answers 200 to 399.
                                        type: object
                                        properties:
                                          path:
                                            description: Default /.
                                            type: string
                                            maxLength: 1024
                                          port:
                                            description: "Default: the function's port."
                                            type: integer
                                            format: int32
                                            minimum: 1
                                            maximum: 65535
                                      initialDelaySeconds:
                                        description: Wait before the first probe.
                                        type: integer
                                        format: int32
                                        minimum: 0
                                        maximum: 2147483647
                                      periodSeconds:
                                        description: Time between probes. Default 10.
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                      successThreshold:
                                        description: Consecutive successes after which the probe passes again. Default 1.
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                      tcpSocket:
                                        description: A TCP connect.
                                        type: object
                                        properties:
                                          port:
                                            description: "Default: the function's port."
                                            type: integer
                                            format: int32
                                            minimum: 1
                                            maximum: 65535
                                      timeoutSeconds:
                                        description: Timeout of one probe. Default 1.
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                    x-kubernetes-validations:
                                      - rule: "[has(self.grpc), has(self.httpGet), has(self.tcpSocket), has(self.exec)].exists_one(x, x)"
                                        message: set exactly one of grpc, httpGet, tcpSocket, exec
                                  readiness:
                                    description: Whether the container can receive calls.
                                    type: object
                                    properties:
                                      exec:
                                        description: A command that must exit with 0.
                                        type: object
                                        properties:
                                          command:
                                            description: The command, without a shell.
                                            type: array
                                            items:
                                              description: One argument.
                                              type: string
                                              maxLength: 4096
                                            minItems: 1
                                            maxItems: 32
                                            x-kubernetes-list-type: atomic
                                        required:
                                          - command
                                      failureThreshold:
                                        description: Consecutive failures after which the probe fails. Default 3.
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                      grpc:
                                        description: grpc.health.v1.
                                        type: object
                                        properties:
                                          port:
                                            description: "Default: the function's port."
                                            type: integer
                                            format: int32
                                            minimum: 1
                                            maximum: 65535
                                          service:
                                            description: Service name in the request.
                                            type: string
                                            maxLength: 253
                                      httpGet:
                                        description: An HTTP GET that answers 200 to 399.
                                        type: object
                                        properties:
                                          path:
                                            description: Default /.
                                            type: string
                                            maxLength: 1024
                                          port:
                                            description: "Default: the function's port."
                                            type: integer
                                            format: int32
                                            minimum: 1
                                            maximum: 65535
                                      initialDelaySeconds:
                                        description: Wait before the first probe.
                                        type: integer
                                        format: int32
                                        minimum: 0
                                        maximum: 2147483647
                                      periodSeconds:
                                        description: Time between probes. Default 10.
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                      successThreshold:
                                        description: Consecutive successes after which the probe passes again. Default 1.
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                      tcpSocket:
                                        description: A TCP connect.
                                        type: object
                                        properties:
                                          port:
                                            description: "Default: the function's port."
                                            type: integer
                                            format: int32
                                            minimum: 1
                                            maximum: 65535
                                      timeoutSeconds:
                                        description: Timeout of one probe. Default 1.
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                    x-kubernetes-validations:
                                      - rule: "[has(self.grpc), has(self.httpGet), has(self.tcpSocket), has(self.exec)].exists_one(x, x)"
                                        message: set exactly one of grpc, httpGet, tcpSocket, exec
                                  startup:
                                    description: Whether it has started; the others wait for it.
                                    type: object
                                    properties:
                                      exec:
                                        description: A command that must exit with 0.
                                        type: object
                                        properties:
                                          command:
                                            description: The command, without a shell.
                                            type: array
                                            items:
                                              description: One argument.
                                              type: string
                                              maxLength: 4096
                                            minItems: 1
                                            maxItems: 32
                                            x-kubernetes-list-type: atomic
                                        required:
                                          - command
                                      failureThreshold:
                                        description: Consecutive failures after which the probe fails. Default 3.
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                      grpc:
                                        description: grpc.health.v1.
                                        type: object
                                        properties:
                                          port:
                                            description: "Default: the function's port."
                                            type: integer
                                            format: int32
                                            minimum: 1
                                            maximum: 65535
                                          service:
                                            description: Service name in the request.
                                            type: string
                                            maxLength: 253
                                      httpGet:
                                        description: An HTTP GET that answers 200 to 399.
                                        type: object
                                        properties:
                                          path:
                                            description: Default /.
                                            type: string
                                            maxLength: 1024
                                          port:
                                            description: "Default: the function's port."
                                            type: integer
                                            format: int32
                                            minimum: 1
                                            maximum: 65535
                                      initialDelaySeconds:
                                        description: Wait before the first probe.
                                        type: integer
                                        format: int32
                                        minimum: 0
                                        maximum: 2147483647
                                      periodSeconds:
                                        description: Time between probes. Default 10.
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                      successThreshold:
                                        description: Consecutive successes after which the probe passes again. Default 1.
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                      tcpSocket:
                                        description: A TCP connect.
                                        type: object
                                        properties:
                                          port:
                                            description: "Default: the function's port."
                                            type: integer
                                            format: int32
                                            minimum: 1
                                            maximum: 65535
                                      timeoutSeconds:
                                        description: Timeout of one probe. Default 1.
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                    x-kubernetes-validations:
                                      - rule: "[has(self.grpc), has(self.httpGet), has(self.tcpSocket), has(self.exec)].exists_one(x, x)"
                                        message: set exactly one of grpc, httpGet, tcpSocket, exec
                              protocol:
                                description: "Protocol at that port: Grpc is oprc.OprcFunction over h2c, Http a POST per call.
                                  Default Grpc."
                                type: string
                                enum:
                                  - Grpc
                                  - Http
                              resources:
                                description: CPU, memory and other resources of the container.
                                type: object
                                properties:
                                  limits:
                                    description: Maximum amounts, by resource name.
                                    type: object
                                    additionalProperties:
                                      description: A Kubernetes quantity, such as 500m or 1Gi.
                                      anyOf:
                                        - type: integer
                                        - type: string
                                      x-kubernetes-int-or-string: true
                                      pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                                      maxLength: 32
                                    maxProperties: 8
                                  requests:
                                    description: Amounts that the scheduler reserves, by resource name.
                                    type: object
                                    additionalProperties:
                                      description: A Kubernetes quantity, such as 500m or 1Gi.
                                      anyOf:
                                        - type: integer
                                        - type: string
                                      x-kubernetes-int-or-string: true
                                      pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                                      maxLength: 32
                                    maxProperties: 8
                              serviceAccountName:
                                description: "An existing ServiceAccount. Default: one of the runtime's own, without a token."
                                type: string
                                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                minLength: 1
                                maxLength: 253
                              tolerations:
                                description: Taints of nodes on which the pods may run.
                                type: array
                                items:
                                  description: A taint that is tolerated.
                                  type: object
                                  properties:
                                    effect:
                                      description: "Default: every effect."
                                      type: string
                                      enum:
                                        - NoSchedule
                                        - PreferNoSchedule
                                        - NoExecute
                                    key:
                                      description: Taint key; empty with Exists matches all.
                                      type: string
                                      maxLength: 317
                                    operator:
                                      description: How key and value relate. Default Equal.
                                      type: string
                                      enum:
                                        - Exists
                                        - Equal
                                    tolerationSeconds:
                                      description: "How long a NoExecute taint is tolerated. Default: for ever."
                                      type: integer
                                      format: int32
                                      minimum: 0
                                      maximum: 2147483647
                                    value:
                                      description: Taint value.
                                      type: string
                                      maxLength: 63
                                maxItems: 16
                                x-kubernetes-list-type: atomic
                              volumes:
                                description: Volumes and where they are mounted.
                                type: array
                                items:
                                  description: A volume and where it is mounted.
                                  type: object
                                  properties:
                                    configMap:
                                      description: Files from a ConfigMap.
                                      type: object
                                      properties:
                                        name:
                                          description: Name of the object.
                                          type: string
                                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                          minLength: 1
                                          maxLength: 253
                                        optional:
                                          description: Start the pod although it is missing.
                                          type: boolean
                                      required:
                                        - name
                                    emptyDir:
                                      description: Empty at start, gone with the pod.
                                      type: object
                                      properties:
                                        medium:
                                          description: "Memory: on tmpfs, counted as the container's memory. Default: the node's disk."
                                          type: string
                                          enum:
                                            - Memory
                                        sizeLimit:
                                          description: Maximum size of the contents.
                                          anyOf:
                                            - type: integer
                                            - type: string
                                          x-kubernetes-int-or-string: true
                                          pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                                          maxLength: 32
                                    mountPath:
                                      description: Where it appears in the container.
                                      type: string
                                      pattern: ^/[^:]*$
                                      maxLength: 512
                                    name:
                                      description: Name, unique in the list.
                                      type: string
                                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                                      minLength: 1
                                      maxLength: 63
                                    persistentVolumeClaim:
                                      description: An existing claim.
                                      type: object
                                      properties:
                                        name:
                                          description: Name of the object.
                                          type: string
                                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                          minLength: 1
                                          maxLength: 253
                                      required:
                                        - name
                                    readOnly:
                                      description: Whether the container may not write to it.
                                      type: boolean
                                    secret:
                                      description: Files from a Secret.
                                      type: object
                                      properties:
                                        name:
                                          description: Name of the object.
                                          type: string
                                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                          minLength: 1
                                          maxLength: 253
                                        optional:
                                          description: Start the pod although it is missing.
                                          type: boolean
                                      required:
                                        - name
                                  required:
                                    - mountPath
                                    - name
                                  x-kubernetes-validations:
                                    - rule: "[has(self.emptyDir), has(self.configMap), has(self.secret),
                                        has(self.persistentVolumeClaim)].exists_one(x, x)"
                                      message: set exactly one of emptyDir, configMap, secret, persistentVolumeClaim
                                maxItems: 16
                                x-kubernetes-list-type: map
                                x-kubernetes-list-map-keys:
                                  - name
                            required:
                              - image
                          knative:
                            description: A container that scales with its calls, down to zero. It runs as a Knative Service if
                              the template is Knative and the cluster has Knative Serving, and
                              otherwise as a Deployment.
                            type: object
                            properties:
                              args:
                                description: Replaces the image's arguments.
                                type: array
                                items:
                                  description: One argument.
                                  type: string
                                  maxLength: 4096
                                maxItems: 128
                                x-kubernetes-list-type: atomic
                              command:
                                description: Replaces the image's entry point.
                                type: array
                                items:
                                  description: One argument.
                                  type: string
                                  maxLength: 4096
                                maxItems: 64
                                x-kubernetes-list-type: atomic
                              concurrency:
                                description: "Concurrent calls per pod, beyond which pods are added. Knative also queues further
                                  calls; a Deployment does not. Default 0: pods are added at 100
                                  calls, and none are queued."
                                type: integer
                                format: int32
                                minimum: 0
                                maximum: 2147483647
                              env:
                                description: Environment variables.
                                type: array
                                items:
                                  description: An environment variable.
                                  type: object
                                  properties:
                                    name:
                                      description: Name of the variable.
                                      type: string
                                      pattern: ^[-._a-zA-Z][-._a-zA-Z0-9]*$
                                      maxLength: 253
                                    value:
                                      description: Its value, with $(OTHER) expanded.
                                      type: string
                                      maxLength: 8192
                                    valueFrom:
                                      description: Where the value comes from.
                                      type: object
                                      properties:
                                        configMapKeyRef:
                                          description: A key of a ConfigMap in the same namespace.
                                          type: object
                                          properties:
                                            key:
                                              description: Key in it.
                                              type: string
                                              pattern: ^[-._a-zA-Z0-9]+$
                                              maxLength: 253
                                            name:
                                              description: Name of the ConfigMap or Secret.
                                              type: string
                                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                              minLength: 1
                                              maxLength: 253
                                            optional:
                                              description: Start the pod although object or key is missing.
                                              type: boolean
                                          required:
                                            - key
                                            - name
                                        fieldRef:
                                          description: A field of the pod.
                                          type: object
                                          properties:
                                            fieldPath:
                                              description: Path, such as metadata.name.
                                              type: string
                                              minLength: 1
                                              maxLength: 253
                                          required:
                                            - fieldPath
                                        secretKeyRef:
                                          description: A key of a Secret in the same namespace.
                                          type: object
                                          properties:
                                            key:
                                              description: Key in it.
                                              type: string
                                              pattern: ^[-._a-zA-Z0-9]+$
                                              maxLength: 253
                                            name:
                                              description: Name of the ConfigMap or Secret.
                                              type: string
                                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                              minLength: 1
                                              maxLength: 253
                                            optional:
                                              description: Start the pod although object or key is missing.
                                              type: boolean
                                          required:
                                            - key
                                            - name
                                      x-kubernetes-validations:
                                        - rule: "[has(self.configMapKeyRef), has(self.secretKeyRef), has(self.fieldRef)].exists_one(x, x)"
                                          message: set exactly one of configMapKeyRef, secretKeyRef, fieldRef
                                  required:
                                    - name
                                  x-kubernetes-validations:
                                    - rule: "!(has(self.value) && has(self.valueFrom))"
                                      message: set value or valueFrom, not both
                                      fieldPath: .valueFrom
                                maxItems: 128
                                x-kubernetes-list-type: map
                                x-kubernetes-list-map-keys:
                                  - name
                              envFrom:
                                description: Whole ConfigMaps and Secrets as environment variables; `env` wins over them.
                                type: array
                                items:
                                  description: All keys of a ConfigMap or Secret.
                                  type: object
                                  properties:
                                    configMapRef:
                                      description: A ConfigMap in the same namespace.
                                      type: object
                                      properties:
                                        name:
                                          description: Name of the object.
                                          type: string
                                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                          minLength: 1
                                          maxLength: 253
                                        optional:
                                          description: Start the pod although it is missing.
                                          type: boolean
                                      required:
                                        - name
                                    prefix:
                                      description: Prefix for each variable name.
                                      type: string
                                      pattern: ^[-._a-zA-Z][-._a-zA-Z0-9]*$
                                      maxLength: 128
                                    secretRef:
                                      description: A Secret in the same namespace.
                                      type: object
                                      properties:
                                        name:
                                          description: Name of the object.
                                          type: string
                                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                          minLength: 1
                                          maxLength: 253
                                        optional:
                                          description: Start the pod although it is missing.
                                          type: boolean
                                      required:
                                        - name
                                  x-kubernetes-validations:
                                    - rule: has(self.configMapRef) != has(self.secretRef)
                                      message: set exactly one of configMapRef, secretRef
                                maxItems: 16
                                x-kubernetes-list-type: atomic
                              image:
                                description: Image reference; a digest is best.
                                type: string
                                minLength: 1
                                maxLength: 512
                              imagePullPolicy:
                                description: "When to pull the image. Default as Kubernetes: Always for :latest, else IfNotPresent."
                                type: string
                                enum:
                                  - Always
                                  - IfNotPresent
                                  - Never
                              imagePullSecrets:
                                description: Secrets with registry credentials.
                                type: array
                                items:
                                  description: Reference to an object by name; the field determines its kind.
                                  type: object
                                  properties:
                                    name:
                                      description: Name of the object.
                                      type: string
                                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                      minLength: 1
                                      maxLength: 253
                                  required:
                                    - name
                                maxItems: 8
                                x-kubernetes-list-type: map
                                x-kubernetes-list-map-keys:
                                  - name
                              maxScale:
                                description: "Most pods; 0: no limit on Knative, and 10 as a Deployment. Default 0."
                                type: integer
                                format: int32
                                minimum: 0
                                maximum: 1000
                              minScale:
                                description: Fewest pods; 0 lets it sleep. Default 0.
                                type: integer
                                format: int32
                                minimum: 0
                                maximum: 1000
                              port:
                                description: The port on which the function listens. Default 8080.
                                type: integer
                                format: int32
                                minimum: 1
                                maximum: 65535
                              probes:
                                description: "Health checks of the container. Default: gRPC health or a TCP connect on `port`."
                                type: object
                                properties:
                                  liveness:
                                    description: Whether the container must be restarted.
                                    type: object
                                    properties:
                                      exec:
                                        description: A command that must exit with 0.
                                        type: object
                                        properties:
                                          command:
                                            description: The command, without a shell.
                                            type: array
                                            items:
                                              description: One argument.
                                              type: string
                                              maxLength: 4096
                                            minItems: 1
                                            maxItems: 32
                                            x-kubernetes-list-type: atomic
                                        required:
                                          - command
                                      failureThreshold:
                                        description: Consecutive failures after which the probe fails. Default 3.
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                      grpc:
                                        description: grpc.health.v1.
                                        type: object
                                        properties:
                                          port:
                                            description: "Default: the function's port."
                                            type: integer
                                            format: int32
                                            minimum: 1
                                            maximum: 65535
                                          service:
                                            description: Service name in the request.
                                            type: string
                                            maxLength: 253
                                      httpGet:
                                        description: An HTTP GET that answers 200 to 399.
                                        type: object
                                        properties:
                                          path:
                                            description: Default /.
                                            type: string
                                            maxLength: 1024
                                          port:
                                            description: "Default: the function's port."
                                            type: integer
                                            format: int32
                                            minimum: 1
                                            maximum: 65535
                                      initialDelaySeconds:
                                        description: Wait before the first probe.
                                        type: integer
                                        format: int32
                                        minimum: 0
                                        maximum: 2147483647
                                      periodSeconds:
                                        description: Time between probes. Default 10.
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                      successThreshold:
                                        description: Consecutive successes after which the probe passes again. Default 1.
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                      tcpSocket:
                                        description: A TCP connect.
                                        type: object
                                        properties:
                                          port:
                                            description: "Default: the function's port."
                                            type: integer
                                            format: int32
                                            minimum: 1
                                            maximum: 65535
                                      timeoutSeconds:
                                        description: Timeout of one probe. Default 1.
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                    x-kubernetes-validations:
                                      - rule: "[has(self.grpc), has(self.httpGet), has(self.tcpSocket), has(self.exec)].exists_one(x, x)"
                                        message: set exactly one of grpc, httpGet, tcpSocket, exec
                                  readiness:
                                    description: Whether the container can receive calls.
                                    type: object
                                    properties:
                                      exec:
                                        description: A command that must exit with 0.
                                        type: object
                                        properties:
                                          command:
                                            description: The command, without a shell.
                                            type: array
                                            items:
                                              description: One argument.
                                              type: string
                                              maxLength: 4096
                                            minItems: 1
                                            maxItems: 32
                                            x-kubernetes-list-type: atomic
                                        required:
                                          - command
                                      failureThreshold:
                                        description: Consecutive failures after which the probe fails. Default 3.
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                      grpc:
                                        description: grpc.health.v1.
                                        type: object
                                        properties:
                                          port:
                                            description: "Default: the function's port."
                                            type: integer
                                            format: int32
                                            minimum: 1
                                            maximum: 65535
                                          service:
                                            description: Service name in the request.
                                            type: string
                                            maxLength: 253
                                      httpGet:
                                        description: An HTTP GET that answers 200 to 399.
                                        type: object
                                        properties:
                                          path:
                                            description: Default /.
                                            type: string
                                            maxLength: 1024
                                          port:
                                            description: "Default: the function's port."
                                            type: integer
                                            format: int32
                                            minimum: 1
                                            maximum: 65535
                                      initialDelaySeconds:
                                        description: Wait before the first probe.
                                        type: integer
                                        format: int32
                                        minimum: 0
                                        maximum: 2147483647
                                      periodSeconds:
                                        description: Time between probes. Default 10.
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                      successThreshold:
                                        description: Consecutive successes after which the probe passes again. Default 1.
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                      tcpSocket:
                                        description: A TCP connect.
                                        type: object
                                        properties:
                                          port:
                                            description: "Default: the function's port."
                                            type: integer
                                            format: int32
                                            minimum: 1
                                            maximum: 65535
                                      timeoutSeconds:
                                        description: Timeout of one probe. Default 1.
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                    x-kubernetes-validations:
                                      - rule: "[has(self.grpc), has(self.httpGet), has(self.tcpSocket), has(self.exec)].exists_one(x, x)"
                                        message: set exactly one of grpc, httpGet, tcpSocket, exec
                                  startup:
                                    description: Whether it has started; the others wait for it.
                                    type: object
                                    properties:
                                      exec:
                                        description: A command that must exit with 0.
                                        type: object
                                        properties:
                                          command:
                                            description: The command, without a shell.
                                            type: array
                                            items:
                                              description: One argument.
                                              type: string
                                              maxLength: 4096
                                            minItems: 1
                                            maxItems: 32
                                            x-kubernetes-list-type: atomic
                                        required:
                                          - command
                                      failureThreshold:
                                        description: Consecutive failures after which the probe fails. Default 3.
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                      grpc:
                                        description: grpc.health.v1.
                                        type: object
                                        properties:
                                          port:
                                            description: "Default: the function's port."
                                            type: integer
                                            format: int32
                                            minimum: 1
                                            maximum: 65535
                                          service:
                                            description: Service name in the request.
                                            type: string
                                            maxLength: 253
                                      httpGet:
                                        description: An HTTP GET that answers 200 to 399.
                                        type: object
                                        properties:
                                          path:
                                            description: Default /.
                                            type: string
                                            maxLength: 1024
                                          port:
                                            description: "Default: the function's port."
                                            type: integer
                                            format: int32
                                            minimum: 1
                                            maximum: 65535
                                      initialDelaySeconds:
                                        description: Wait before the first probe.
                                        type: integer
                                        format: int32
                                        minimum: 0
                                        maximum: 2147483647
                                      periodSeconds:
                                        description: Time between probes. Default 10.
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                      successThreshold:
                                        description: Consecutive successes after which the probe passes again. Default 1.
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                      tcpSocket:
                                        description: A TCP connect.
                                        type: object
                                        properties:
                                          port:
                                            description: "Default: the function's port."
                                            type: integer
                                            format: int32
                                            minimum: 1
                                            maximum: 65535
                                      timeoutSeconds:
                                        description: Timeout of one probe. Default 1.
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                    x-kubernetes-validations:
                                      - rule: "[has(self.grpc), has(self.httpGet), has(self.tcpSocket), has(self.exec)].exists_one(x, x)"
                                        message: set exactly one of grpc, httpGet, tcpSocket, exec
                              protocol:
                                description: "Protocol at that port: Grpc is oprc.OprcFunction over h2c, Http a POST per call.
                                  Default Grpc."
                                type: string
                                enum:
                                  - Grpc
                                  - Http
                              resources:
                                description: CPU, memory and other resources of the container.
                                type: object
                                properties:
                                  limits:
                                    description: Maximum amounts, by resource name.
                                    type: object
                                    additionalProperties:
                                      description: A Kubernetes quantity, such as 500m or 1Gi.
                                      anyOf:
                                        - type: integer
                                        - type: string
                                      x-kubernetes-int-or-string: true
                                      pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                                      maxLength: 32
                                    maxProperties: 8
                                  requests:
                                    description: Amounts that the scheduler reserves, by resource name.
                                    type: object
                                    additionalProperties:
                                      description: A Kubernetes quantity, such as 500m or 1Gi.
                                      anyOf:
                                        - type: integer
                                        - type: string
                                      x-kubernetes-int-or-string: true
                                      pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                                      maxLength: 32
                                    maxProperties: 8
                              serviceAccountName:
                                description: "An existing ServiceAccount. Default: one of the runtime's own, without a token."
                                type: string
                                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                minLength: 1
                                maxLength: 253
                              tolerations:
                                description: Taints of nodes on which the pods may run.
                                type: array
                                items:
                                  description: A taint that is tolerated.
                                  type: object
                                  properties:
                                    effect:
                                      description: "Default: every effect."
                                      type: string
                                      enum:
                                        - NoSchedule
                                        - PreferNoSchedule
                                        - NoExecute
                                    key:
                                      description: Taint key; empty with Exists matches all.
                                      type: string
                                      maxLength: 317
                                    operator:
                                      description: How key and value relate. Default Equal.
                                      type: string
                                      enum:
                                        - Exists
                                        - Equal
                                    tolerationSeconds:
                                      description: "How long a NoExecute taint is tolerated. Default: for ever."
                                      type: integer
                                      format: int32
                                      minimum: 0
                                      maximum: 2147483647
                                    value:
                                      description: Taint value.
                                      type: string
                                      maxLength: 63
                                maxItems: 16
                                x-kubernetes-list-type: atomic
                              volumes:
                                description: Volumes and where they are mounted.
                                type: array
                                items:
                                  description: A volume and where it is mounted.
                                  type: object
                                  properties:
                                    configMap:
                                      description: Files from a ConfigMap.
                                      type: object
                                      properties:
                                        name:
                                          description: Name of the object.
                                          type: string
                                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                          minLength: 1
                                          maxLength: 253
                                        optional:
                                          description: Start the pod although it is missing.
                                          type: boolean
                                      required:
                                        - name
                                    emptyDir:
                                      description: Empty at start, gone with the pod.
                                      type: object
                                      properties:
                                        medium:
                                          description: "Memory: on tmpfs, counted as the container's memory. Default: the node's disk."
                                          type: string
                                          enum:
                                            - Memory
                                        sizeLimit:
                                          description: Maximum size of the contents.
                                          anyOf:
                                            - type: integer
                                            - type: string
                                          x-kubernetes-int-or-string: true
                                          pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                                          maxLength: 32
                                    mountPath:
                                      description: Where it appears in the container.
                                      type: string
                                      pattern: ^/[^:]*$
                                      maxLength: 512
                                    name:
                                      description: Name, unique in the list.
                                      type: string
                                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                                      minLength: 1
                                      maxLength: 63
                                    persistentVolumeClaim:
                                      description: An existing claim.
                                      type: object
                                      properties:
                                        name:
                                          description: Name of the object.
                                          type: string
                                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                          minLength: 1
                                          maxLength: 253
                                      required:
                                        - name
                                    readOnly:
                                      description: Whether the container may not write to it.
                                      type: boolean
                                    secret:
                                      description: Files from a Secret.
                                      type: object
                                      properties:
                                        name:
                                          description: Name of the object.
                                          type: string
                                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                          minLength: 1
                                          maxLength: 253
                                        optional:
                                          description: Start the pod although it is missing.
                                          type: boolean
                                      required:
                                        - name
                                  required:
                                    - mountPath
                                    - name
                                  x-kubernetes-validations:
                                    - rule: "[has(self.emptyDir), has(self.configMap), has(self.secret),
                                        has(self.persistentVolumeClaim)].exists_one(x, x)"
                                      message: set exactly one of emptyDir, configMap, secret, persistentVolumeClaim
                                maxItems: 16
                                x-kubernetes-list-type: map
                                x-kubernetes-list-map-keys:
                                  - name
                            required:
                              - image
                            x-kubernetes-validations:
                              - rule: "!has(self.minScale) || !has(self.maxScale) || self.maxScale == 0 || self.minScale <=
                                  self.maxScale"
                                message: minScale must not be above maxScale
                                fieldPath: .minScale
                          staticCredential:
                            description: "Whether `staticUrl` gets the credential with which it can call back as the class.
                              Default: only in a package without rules, and only if the operator
                              runs without --restrict-function-urls."
                            type: boolean
                          staticProtocol:
                            description: Protocol of `staticUrl`, whatever its scheme. Default Grpc.
                            type: string
                            enum:
                              - Grpc
                              - Http
                          staticUrl:
                            description: "An address outside: http://host[:port]/ or grpc://host:port. A path or TLS needs
                              staticProtocol Http."
                            type: string
                            pattern: ^(https?|grpcs?)://[^\s/?#@]+(/[^\s]*)?$
                            maxLength: 1024
                        x-kubernetes-validations:
                          - rule: "[has(self.deployment), has(self.knative), has(self.staticUrl), has(self.code)].exists_one(x,
                              x)"
                            message: set exactly one of deployment, knative, staticUrl, code
                          - rule: "!has(self.staticProtocol) || has(self.staticUrl)"
                            message: staticProtocol is for staticUrl; a deployment has a protocol of its own
                            fieldPath: .staticProtocol
                          - rule: "!has(self.staticCredential) || has(self.staticUrl)"
                            message: staticCredential is for staticUrl; other functions always get a credential
                            fieldPath: .staticCredential
                      requirements:
                        description: Targets; narrow those of the deployment.
                        type: object
                        properties:
                          availability:
                            description: Share of time in which calls are answered, such as "0.999".
                            type: string
                            pattern: ^(0(\.[0-9]{1,9})?|1(\.0{1,9})?)$
                            minLength: 1
                            maxLength: 11
                          backgroundDelayMs:
                            description: Longest time that a due send, alarm, trigger, durable call or workflow waits for its
                              start.
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 2147483647
                          latencyMs:
                            description: 95th percentile of the time of a call.
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 2147483647
                          throughputRps:
                            description: Calls per second. In a deployment it also plans the partitions.
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 2147483647
                      scale:
                        description: Number of pods and how it changes.
                        type: object
                        properties:
                          concurrency:
                            description: Calls in flight per pod at which pods are added, up to max (default 10). Excludes
                              targetCpuUtilization.
                            type: integer
                            format: int32
                            minimum: 1
                            maximum: 2147483647
                          idleSeconds:
                            description: Time without calls after which a function with min 0 loses its pods. Default 300.
                            type: integer
                            format: int32
                            minimum: 10
                            maximum: 86400
                          max:
                            description: Most pods; above min, the template may add an autoscaler.
                            type: integer
                            format: int32
                            minimum: 1
                            maximum: 1000
                          min:
                            description: Fewest pods. With 0, an idle function has no pods and the next call starts one. Default
                              by the template.
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 1000
                          targetCpuUtilization:
                            description: Share of requested CPU at which pods are added, such as "0.8".
                            type: string
                            pattern: ^(0(\.[0-9]{1,9})?|1(\.0{1,9})?)$
                            minLength: 1
                            maxLength: 11
                        x-kubernetes-validations:
                          - rule: "!has(self.max) || (has(self.min) ? self.min : 1) <= self.max"
                            message: min (default 1) must not be above max
                            fieldPath: .min
                          - rule: "!has(self.idleSeconds) || (has(self.min) && self.min == 0)"
                            message: "idleSeconds applies to scaling to zero: set min to 0, or remove idleSeconds"
                            fieldPath: .idleSeconds
                      state:
                        description: "Disabled: the function cannot be called. Frozen: it can be called, and keeps the
                          version and the number of its pods, at least one; edits of its container
                          and scale wait until it is Enabled again. Default Enabled."
                        type: string
                        enum:
                          - Enabled
                          - Disabled
                          - Frozen
                      timeoutMs:
                        description: Timeout of one call. Default 30000.
                        type: integer
                        format: int32
                        minimum: 1
                        maximum: 3600000
                      type:
                        description: "Type of the function. Task: a workload of the user. Builtin: part of the data grid;
                          its name, after the last dot if any, is new, get, update or delete, or in
                          a Collection add, remove or list. Macro: a flow of other functions.
                          Logical: a contract that a subclass must bind. Default Task. Builtin and
                          Macro need a class with data pods."
                        type: string
                        enum:
                          - Task
                          - Builtin
                          - Macro
                          - Logical
                      variables:
                        description: "Arguments of a call: fields of its JSON payload, or options of the request."
                        type: array
                        items:
                          description: An argument of a call.
                          type: object
                          properties:
                            description:
                              description: Free text; not interpreted.
                              type: string
                              maxLength: 1024
                            name:
                              description: Name, unique in the list.
                              type: string
                              minLength: 1
                              maxLength: 128
                            required:
                              description: Whether a call is refused that has it neither in its payload nor among its options; the
                                binding's defaultArgs count as options. Default false.
                              type: boolean
                          required:
                            - name
                        maxItems: 64
                        x-kubernetes-list-type: map
                        x-kubernetes-list-map-keys:
                          - name
                    required:
                      - name
                    x-kubernetes-validations:
                      - rule: "(has(self.type) ? self.type : 'Task') != 'Task' || has(self.provision)"
                        message: "a Task needs provision: one of deployment, knative, staticUrl"
                        fieldPath: .provision
                      - rule: "(has(self.type) ? self.type : 'Task') == 'Task' || !has(self.provision)"
                        message: only a Task has provision
                        fieldPath: .provision
                      - rule: "((has(self.type) ? self.type : 'Task') == 'Macro') == has(self.macro)"
                        message: macro belongs to type Macro and is needed there
                        fieldPath: .macro
                      - rule: "!has(self.scale) || (has(self.provision) && has(self.provision.deployment))"
                        message: scale belongs to provision.deployment; a knative function has its own
                        fieldPath: .scale
                  maxItems: 64
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                pods:
                  description: Settings of its runners, functions and data pods.
                  type: object
                  properties:
                    annotations:
                      description: Further annotations. The administrator must allow them.
                      type: object
                      additionalProperties:
                        description: Value of an annotation.
                        type: string
                        maxLength: 4096
                      maxProperties: 32
                    labels:
                      description: Further labels. The administrator must allow them.
                      type: object
                      additionalProperties:
                        description: The value of a label.
                        type: string
                        pattern: ^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$
                        maxLength: 63
                      maxProperties: 32
                    nodeSelector:
                      description: Labels that a node must have, besides those of the environment.
                      type: object
                      additionalProperties:
                        description: The value of a label.
                        type: string
                        pattern: ^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$
                        maxLength: 63
                      maxProperties: 16
                    priorityClassName:
                      description: An existing PriorityClass. The administrator must allow it.
                      type: string
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      minLength: 1
                      maxLength: 253
                    serviceAccountName:
                      description: "An existing ServiceAccount. A function's own wins. Default: one without a token."
                      type: string
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      minLength: 1
                      maxLength: 253
                    tolerations:
                      description: Taints of nodes on which the pods may run.
                      type: array
                      items:
                        description: A taint that is tolerated.
                        type: object
                        properties:
                          effect:
                            description: "Default: every effect."
                            type: string
                            enum:
                              - NoSchedule
                              - PreferNoSchedule
                              - NoExecute
                          key:
                            description: Taint key; empty with Exists matches all.
                            type: string
                            maxLength: 317
                          operator:
                            description: How key and value relate. Default Equal.
                            type: string
                            enum:
                              - Exists
                              - Equal
                          tolerationSeconds:
                            description: "How long a NoExecute taint is tolerated. Default: for ever."
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 2147483647
                          value:
                            description: Taint value.
                            type: string
                            maxLength: 63
                      maxItems: 16
                      x-kubernetes-list-type: atomic
                requirements:
                  description: Goals for throughput, latency and availability.
                  type: object
                  properties:
                    availability:
                      description: Share of time in which calls are answered, such as "0.999".
                      type: string
                      pattern: ^(0(\.[0-9]{1,9})?|1(\.0{1,9})?)$
                      minLength: 1
                      maxLength: 11
                    backgroundDelayMs:
                      description: Longest time that a due send, alarm, trigger, durable call or workflow waits for its
                        start.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                    latencyMs:
                      description: 95th percentile of the time of a call.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                    locality:
                      description: "Where it is best placed; a preference, not a limit. Not supported in ClassRuntime: it
                        chooses an environment, and a ClassRuntime already names its own."
                      type: object
                      properties:
                        regions:
                          description: Preferred regions.
                          type: array
                          items:
                            description: Name of a region, zone or jurisdiction.
                            type: string
                            pattern: ^[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$
                            maxLength: 63
                          maxItems: 16
                          x-kubernetes-list-type: atomic
                        zones:
                          description: Preferred zones.
                          type: array
                          items:
                            description: Name of a region, zone or jurisdiction.
                            type: string
                            pattern: ^[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$
                            maxLength: 63
                          maxItems: 16
                          x-kubernetes-list-type: atomic
                    throughputRps:
                      description: Calls per second. In a deployment it also plans the partitions.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                resolvedClass:
                  description: The class, including everything that it inherits.
                  type: object
                  properties:
                    allow:
                      description: "Rules for callers from outside the package. If one class of a package has rules, all
                        need them. Default: the class is open to everyone who reaches the gateway."
                      type: object
                      properties:
                        call:
                          description: Rule for calls of functions and for their results. A binding's `allow` replaces it.
                          type: string
                          minLength: 1
                          maxLength: 1024
                        read:
                          description: Rule for reads without a function, and for listings (`object.id` is then empty).
                          type: string
                          minLength: 1
                          maxLength: 1024
                        write:
                          description: Rule for writes and deletions without a function.
                          type: string
                          minLength: 1
                          maxLength: 1024
                    ancestors:
                      description: Wire ids of the classes that it inherits from, in the order of resolution, nearest
                        first.
                      type: array
                      items:
                        description: '"Class", or "package.Class" for one of another package.'
                        type: string
                        pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?\.)?[A-Za-z_][A-Za-z0-9_-]*$
                        maxLength: 192
                      maxItems: 64
                      x-kubernetes-list-type: atomic
                    callers:
                      description: Origins, API keys, rate limit and audit level of its package.
                      type: object
                      properties:
                        apiKeys:
                          description: API keys that identify callers as "key:NAME". `oaas key create` makes one. Needs rules.
                          type: array
                          items:
                            description: An API key. The package holds only its hash.
                            type: object
                            properties:
                              name:
                                description: Name, unique in the package.
                                type: string
                                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                                minLength: 1
                                maxLength: 63
                              sha256:
                                description: SHA-256 of the key's text, in lower-case hexadecimal.
                                type: string
                                pattern: ^[0-9a-f]{64}$
                                maxLength: 64
                            required:
                              - name
                              - sha256
                          maxItems: 64
                          x-kubernetes-list-type: map
                          x-kubernetes-list-map-keys:
                            - name
                        audit:
                          description: "Level of the gateways' audit log. Default: refusals and writes of raw state. All adds
                            every other call. Needs rules."
                          type: string
                          enum:
                            - Default
                            - All
                        origins:
                          description: Origins of web pages that may call from a browser, in addition to those of the gateway.
                          type: array
                          items:
                            description: "An origin as browsers send it, such as https://shop.example: lower case and without a
                              path."
                            type: string
                            pattern: ^https?://([a-z0-9._-]+|\[[0-9a-f:.]+\])(:[0-9]{1,5})?$
                            maxLength: 270
                          maxItems: 32
                          x-kubernetes-list-type: set
                        rateLimit:
                          description: "Limit for each caller of the package, counted by each gateway pod. Callers without a
                            credential are counted per client address. Default: no limit."
                          type: object
                          properties:
                            burst:
                              description: "Calls that may arrive at once. Default: perSecond."
                              type: integer
                              format: int32
                              minimum: 1
                              maximum: 1000000
                            perSecond:
                              description: Sustained calls per second.
                              type: integer
                              format: int32
                              minimum: 1
                              maximum: 1000000
                          required:
                            - perSecond
                    consistency:
                      description: Guarantee for readers. Default None.
                      type: string
                      enum:
                        - None
                        - ReadYourWrites
                        - BoundedStaleness
                        - Strong
                    description:
                      description: Free text; not interpreted.
                      type: string
                      maxLength: 1024
                    events:
                      description: Limits of triggers.
                      type: object
                      properties:
                        enabled:
                          description: Whether triggers work at all. Default true.
                          type: boolean
                        logging:
                          description: Log every event. Default true.
                          type: boolean
                        maxConcurrent:
                          description: Dispatches at the same time, per partition. Default 100.
                          type: integer
                          format: int32
                          minimum: 1
                          maximum: 10000
                        maxDepth:
                          description: Longest chain of triggers that start each other. Default 10.
                          type: integer
                          format: int32
                          minimum: 1
                          maximum: 100
                        payloadFormat:
                          description: Encoding of the payload of a triggered call. Default Json.
                          type: string
                          enum:
                            - Json
                            - Protobuf
                        timeoutMs:
                          description: Timeout of one dispatch. Default 30000.
                          type: integer
                          format: int32
                          minimum: 1
                          maximum: 3600000
                    files:
                      description: The bucket for the contents of File keys, which need it. Changing it moves no files.
                      type: object
                      properties:
                        addressing:
                          description: Whether the bucket is part of the path or of the host name. Default Path.
                          type: string
                          enum:
                            - Path
                            - VirtualHosted
                        bucket:
                          description: Name of the bucket; it must exist.
                          type: string
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                          minLength: 1
                          maxLength: 253
                        deleteUnusedAfterDays:
                          description: "A blob is deleted when no entry has named it for so many days. Choose more days than
                            backups of the class are kept. Default: blobs are never deleted."
                          type: integer
                          format: int32
                          minimum: 1
                          maximum: 3650
                        endpoint:
                          description: "Address of the server, as clients reach it. Default: that of AWS for the region."
                          type: string
                          pattern: ^https?://([a-z0-9._-]+|\[[0-9a-f:.]+\])(:[0-9]{1,5})?$
                          maxLength: 253
                        folder:
                          description: "Prefix of all keys, before the name of the class. Default: none."
                          type: string
                          pattern: ^[A-Za-z0-9_][-A-Za-z0-9_.=]*(/[A-Za-z0-9_][-A-Za-z0-9_.=]*)*$
                          maxLength: 253
                        maxSize:
                          description: Size of the largest file, at most 5Gi. Default 100Mi.
                          anyOf:
                            - type: integer
                            - type: string
                          x-kubernetes-int-or-string: true
                          pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                          maxLength: 32
                        region:
                          description: Region of the bucket. Default us-east-1.
                          type: string
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                          minLength: 1
                          maxLength: 63
                        secretRef:
                          description: Access keys. The data pods mount the Secret, so naming a new one restarts them.
                          type: object
                          properties:
                            name:
                              description: Name of the Secret.
                              type: string
                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                              minLength: 1
                              maxLength: 253
                          required:
                            - name
                      required:
                        - bucket
                        - secretRef
                    functions:
                      description: Functions that can be called on the class and its objects.
                      type: array
                      items:
                        description: A function that can be called on a class and its objects.
                        type: object
                        properties:
                          access:
                            description: "Callers that are allowed. Default Public: all."
                            type: string
                            enum:
                              - Public
                              - Internal
                              - Private
                          allow:
                            description: Rule for this function; replaces the class's `allow.call`. Needs `allow` on the class.
                            type: string
                            minLength: 1
                            maxLength: 1024
                          concurrency:
                            description: "How calls on one object run. Shared: concurrently. Exclusive: one at a time.
                              Reentrant: like Exclusive, but a call may call its own object again.
                              Default Shared. Exclusive and Reentrant are not supported on Mst
                              shards: each replica there accepts writes, so none can lock an
                              object."
                            type: string
                            enum:
                              - Exclusive
                              - Shared
                              - Reentrant
                          condition:
                            description: CEL over `request.function`, `request.options` and `object.id` (empty for calls of the
                              class); a call is refused unless it evaluates to true.
                            type: string
                            minLength: 1
                            maxLength: 1024
                          defaultArgs:
                            description: Arguments that a call may leave out, as options of the request.
                            type: array
                            items:
                              description: A named value. Stands where upstream documents have a map of strings.
                              type: object
                              properties:
                                name:
                                  description: Name, unique in the list.
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                                value:
                                  description: Value, uninterpreted.
                                  type: string
                                  maxLength: 4096
                              required:
                                - name
                                - value
                            maxItems: 32
                            x-kubernetes-list-type: map
                            x-kubernetes-list-map-keys:
                              - name
                          defaultRoute:
                            description: It answers calls that name no function. At most one per class. Default false.
                            type: boolean
                          function:
                            description: "Name of the function in this package, or \"package/function\". Default: the binding's
                              name."
                            type: string
                            pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z_]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                            maxLength: 192
                          immutable:
                            description: "It does not change the object that it is called on. Default: the function's."
                            type: boolean
                          name:
                            description: Name under which it is called, unique in the class.
                            type: string
                            pattern: ^[A-Za-z_]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                            maxLength: 128
                          outputClass:
                            description: "Class in which its answer, a JSON object, becomes a new object. The caller gets the
                              name of that object. Default: the function's."
                            type: string
                            pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?\.)?[A-Za-z_][A-Za-z0-9_-]*$
                            maxLength: 192
                          stateless:
                            description: "It needs no object: the gateway calls it directly. Default false."
                            type: boolean
                        required:
                          - name
                      maxItems: 64
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - name
                    hasTables:
                      description: "Its code can have tables, so the `access` of a key also covers the rows with that
                        name. The operator sets it in the OdgmCollection. Not supported in
                        ClassRuntime: the operator derives it from the class's code. Default false."
                      type: boolean
                    indexes:
                      description: "The indexes that its code declares, the oldest first. The operator sets them in the
                        OdgmCollection. Not supported in ClassRuntime: the operator derives them
                        from the class's code."
                      type: array
                      items:
                        description: An index on fields of a class's objects.
                        type: object
                        properties:
                          fields:
                            description: The fields, in the order by which they sort.
                            type: array
                            items:
                              description: The name or the initial value of an indexed field.
                              type: string
                              maxLength: 1024
                            minItems: 1
                            maxItems: 4
                            x-kubernetes-list-type: atomic
                          initial:
                            description: For each field, the JSON of the value that counts while an object has not stored it.
                            type: array
                            items:
                              description: The name or the initial value of an indexed field.
                              type: string
                              maxLength: 1024
                            maxItems: 4
                            x-kubernetes-list-type: atomic
                          migrations:
                            description: How many migrations of the class an object must have been through. The data pods
                              migrate older objects before the index answers.
                            type: integer
                            format: int32
                            minimum: 1
                            maximum: 2147483647
                          name:
                            description: The name by which queries choose it. Two versions of the code may give it different
                              fields.
                            type: string
                            maxLength: 63
                        required:
                          - fields
                          - initial
                          - name
                      maxItems: 32
                      x-kubernetes-list-type: atomic
                    keys:
                      description: Declared entries of the state; undeclared ones are allowed.
                      type: array
                      items:
                        description: A declared entry.
                        type: object
                        properties:
                          access:
                            description: "Functions that may read and write it. Default Public: all callers."
                            type: string
                            enum:
                              - Public
                              - Internal
                              - Private
                          default:
                            description: "Value that reads return while an object lacks the entry, as JSON: a String in quotes,
                              Bytes as base64 in quotes. It is not stored, so a change applies
                              immediately."
                            type: string
                            maxLength: 4096
                          name:
                            description: Name, unique in the class.
                            type: string
                            pattern: ^[A-Za-z0-9._:-]+$
                            maxLength: 160
                          required:
                            description: Whether the entry must be set at creation and cannot be deleted alone. Default false.
                            type: boolean
                          ttlSeconds:
                            description: "How long the entry lives after its own last write. Default: as long as the object."
                            type: integer
                            format: int32
                            minimum: 1
                            maximum: 2147483647
                          type:
                            description: "Type of the value; writes of another type are refused. A String is stored as plain
                              text; Integer, Double, Boolean and Json as JSON. Counter, Map and
                              CrdtMap merge and need Mst shards. A File holds the name of a blob in
                              the bucket of `files`, as a JSON string, or null. File needs that
                              bucket, and Basic or Raft shards. Default Bytes: any value."
                            type: string
                            enum:
                              - String
                              - Integer
                              - Double
                              - Boolean
                              - Bytes
                              - Json
                              - Counter
                              - Map
                              - CrdtMap
                              - File
                        required:
                          - name
                      maxItems: 128
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - name
                    objectIds:
                      description: "Exact: an object id is any text of 1 to 160 bytes, and case matters. Folded: ids are
                        converted to lower case and may contain only a-z 0-9 . _ : -. Can be changed
                        only while the class has no objects. Default: what the data was created
                        with; for new data Exact if the class has code, otherwise Folded."
                      type: string
                      enum:
                        - Exact
                        - Folded
                    partitioning:
                      description: How objects are assigned to partitions; cannot be changed while data exists. Default
                        Hashed.
                      type: string
                      enum:
                        - Hashed
                        - Explicit
                    persistent:
                      description: Whether a write is synced to disk before it is acknowledged. If false, a power failure
                        can lose the latest writes, but a process crash cannot. Must be true on Raft
                        shards, whose votes and log must survive a power failure. Default true.
                      type: boolean
                    references:
                      description: Entries that name another object, as the JSON string "package.Class/partition/id", or
                        hold null. Writes of another class are refused; the object need not exist.
                        In a Collection, the reference "members" gives the class and access of the
                        members.
                      type: array
                      items:
                        description: A reference to an object of another class.
                        type: object
                        properties:
                          access:
                            description: "Functions that may read and write it. Default Public: all callers."
                            type: string
                            enum:
                              - Public
                              - Internal
                              - Private
                          class:
                            description: Class of the referenced object. Its subclasses are allowed, too.
                            type: string
                            pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?\.)?[A-Za-z_][A-Za-z0-9_-]*$
                            maxLength: 192
                          name:
                            description: Name of the entry, unique among the references and keys of the class.
                            type: string
                            pattern: ^[A-Za-z0-9._:-]+$
                            maxLength: 160
                        required:
                          - class
                          - name
                      maxItems: 64
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - name
                    relatedClasses:
                      description: The classes of its references and outputs, and their subclasses. An outputClass other
                        than the class itself must be listed. The operator fills this list for the
                        classes of a package.
                      type: array
                      items:
                        description: Another class, as the data pods of this one know it.
                        type: object
                        properties:
                          ancestors:
                            description: Classes that it inherits from. References to them may name its objects.
                            type: array
                            items:
                              description: '"Class", or "package.Class" for one of another package.'
                              type: string
                              pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?\.)?[A-Za-z_][A-Za-z0-9_-]*$
                              maxLength: 192
                            maxItems: 64
                            x-kubernetes-list-type: atomic
                          name:
                            description: The other class.
                            type: string
                            pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?\.)?[A-Za-z_][A-Za-z0-9_-]*$
                            maxLength: 192
                          partitioning:
                            description: Its partitioning. References to a Hashed class are stored with partition 0. Default
                              Hashed.
                            type: string
                            enum:
                              - Hashed
                              - Explicit
                          textKeys:
                            description: Its keys of type String, which an answer fills with plain text instead of JSON.
                            type: array
                            items:
                              description: Name of an entry of an object; case-sensitive.
                              type: string
                              pattern: ^[A-Za-z0-9._:-]+$
                              maxLength: 160
                            maxItems: 128
                            x-kubernetes-list-type: atomic
                        required:
                          - name
                      maxItems: 256
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - name
                    sdk:
                      description: "Python: the gRPC functions of the class use upstream's oaas-sdk2-py 0.3. Their pods
                        get the `zenohRouters` of the Environment, and they can be called only on
                        objects whose id is a number. The class needs data pods, and cannot have
                        rules. Default: none."
                      type: string
                      enum:
                        - Python
                    stalenessBoundSeconds:
                      description: Maximum staleness of a read; with BoundedStaleness only.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 86400
                    stateType:
                      description: 'Normal: objects with state. Collection: each object is also a set of other objects,
                        which are its entries "members/package.Class/partition/id". Singleton: one
                        object, with id "singleton". Default Normal. Collection needs a class with
                        data pods.'
                      type: string
                      enum:
                        - Normal
                        - Collection
                        - Singleton
                    storage:
                      description: Where the data is kept.
                      type: object
                      properties:
                        class:
                          description: "StorageClass of the claims. It can change until a claim is bound. Default: the
                            cluster's."
                          type: string
                          pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                          maxLength: 253
                        provider:
                          description: "Volume: one claim per data pod. Memory: a recreated data pod starts empty; needs
                            persistent false. Default Volume."
                          type: string
                          enum:
                            - Volume
                            - Memory
                        size:
                          description: "Volume: minimum size of each data pod's claim; smaller claims grow, larger ones are
                            kept. Memory: limit per data pod; a change recreates the pods. Default
                            1Gi."
                          anyOf:
                            - type: integer
                            - type: string
                          x-kubernetes-int-or-string: true
                          pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                          maxLength: 32
                    timers:
                      description: Functions that are called at certain times. Not available for a class without data
                        pods, which keep the schedule.
                      type: array
                      items:
                        description: A call at scheduled times or at an interval.
                        type: object
                        properties:
                          intervalSeconds:
                            description: Time between two calls.
                            type: integer
                            format: int32
                            minimum: 1
                            maximum: 2147483647
                          name:
                            description: Name, unique in the class.
                            type: string
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                            minLength: 1
                            maxLength: 63
                          schedule:
                            description: Cron expression with five fields, in UTC.
                            type: string
                            pattern: ^(\S+ ){4}\S+$
                            maxLength: 128
                          suspend:
                            description: Whether it is paused. Default false.
                            type: boolean
                          target:
                            description: Function that it calls.
                            type: object
                            properties:
                              class:
                                description: "Class that is called. Default: the trigger's own."
                                type: string
                                pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?\.)?[A-Za-z_][A-Za-z0-9_-]*$
                                maxLength: 192
                              function:
                                description: Binding that is called. In another class of the package it must be Public or Internal,
                                  in another package Public.
                                type: string
                                pattern: ^[A-Za-z_]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                                maxLength: 128
                              object:
                                description: 'Object that is called; "$source" for the one where the event happened. Default: none,
                                  a stateless call.'
                                type: string
                                pattern: ^(\$source|[A-Za-z0-9._:-]+)$
                                maxLength: 160
                              options:
                                description: Options of the request.
                                type: array
                                items:
                                  description: A named value. Stands where upstream documents have a map of strings.
                                  type: object
                                  properties:
                                    name:
                                      description: Name, unique in the list.
                                      type: string
                                      minLength: 1
                                      maxLength: 253
                                    value:
                                      description: Value, uninterpreted.
                                      type: string
                                      maxLength: 4096
                                  required:
                                    - name
                                    - value
                                maxItems: 32
                                x-kubernetes-list-type: map
                                x-kubernetes-list-map-keys:
                                  - name
                              partition:
                                description: Partition, with Explicit partitioning only.
                                type: integer
                                format: int32
                                minimum: 0
                                maximum: 65535
                            required:
                              - function
                        required:
                          - name
                          - target
                        x-kubernetes-validations:
                          - rule: has(self.schedule) != has(self.intervalSeconds)
                            message: set exactly one of schedule, intervalSeconds
                      maxItems: 32
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - name
                    triggers:
                      description: Functions that are called when an object changes or a function ends. Not available for
                        a class without data pods, which store the events.
                      type: array
                      items:
                        description: A function call that is started by a changed entry or a completed function.
                        type: object
                        properties:
                          name:
                            description: Name, unique in the class.
                            type: string
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                            minLength: 1
                            maxLength: 63
                          source:
                            description: Events that start it.
                            type: object
                            properties:
                              events:
                                description: Event types that fire the trigger.
                                type: array
                                items:
                                  description: Events of an entry or a function.
                                  type: string
                                  enum:
                                    - Created
                                    - Updated
                                    - Deleted
                                    - Completed
                                    - Failed
                                minItems: 1
                                maxItems: 5
                                x-kubernetes-list-type: set
                              function:
                                description: Binding to watch for completed calls.
                                type: string
                                pattern: ^[A-Za-z_]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                                maxLength: 128
                              key:
                                description: Entry to watch for changes; a trailing `*` matches any suffix.
                                type: string
                                pattern: ^[A-Za-z0-9._:-]*\*?$
                                minLength: 1
                                maxLength: 160
                            required:
                              - events
                            x-kubernetes-validations:
                              - rule: has(self.key) != has(self.__function__)
                                message: set exactly one of key, function
                              - rule: "!has(self.key) || !(self.events.exists(e, e == 'Completed' || e == 'Failed'))"
                                message: a key has the events Created, Updated, Deleted
                                fieldPath: .events
                              - rule: "!has(self.__function__) || !(self.events.exists(e, e != 'Completed' && e != 'Failed'))"
                                message: a function has the events Completed, Failed
                                fieldPath: .events
                          target:
                            description: Function that it calls.
                            type: object
                            properties:
                              class:
                                description: "Class that is called. Default: the trigger's own."
                                type: string
                                pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?\.)?[A-Za-z_][A-Za-z0-9_-]*$
                                maxLength: 192
                              function:
                                description: Binding that is called. In another class of the package it must be Public or Internal,
                                  in another package Public.
                                type: string
                                pattern: ^[A-Za-z_]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                                maxLength: 128
                              object:
                                description: 'Object that is called; "$source" for the one where the event happened. Default: none,
                                  a stateless call.'
                                type: string
                                pattern: ^(\$source|[A-Za-z0-9._:-]+)$
                                maxLength: 160
                              options:
                                description: Options of the request.
                                type: array
                                items:
                                  description: A named value. Stands where upstream documents have a map of strings.
                                  type: object
                                  properties:
                                    name:
                                      description: Name, unique in the list.
                                      type: string
                                      minLength: 1
                                      maxLength: 253
                                    value:
                                      description: Value, uninterpreted.
                                      type: string
                                      maxLength: 4096
                                  required:
                                    - name
                                    - value
                                maxItems: 32
                                x-kubernetes-list-type: map
                                x-kubernetes-list-map-keys:
                                  - name
                              partition:
                                description: Partition, with Explicit partitioning only.
                                type: integer
                                format: int32
                                minimum: 0
                                maximum: 65535
                            required:
                              - function
                        required:
                          - name
                          - source
                          - target
                      maxItems: 64
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - name
                    ttlSeconds:
                      description: "Time after its last write at which an object expires. A new value applies from each
                        object's next write. Default: no expiry."
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 2147483647
                  x-kubernetes-validations:
                    - rule: "!has(self.stalenessBoundSeconds) || (has(self.consistency) && self.consistency ==
                        'BoundedStaleness')"
                      message: stalenessBoundSeconds belongs to consistency BoundedStaleness
                      fieldPath: .stalenessBoundSeconds
                    - rule: "!has(self.consistency) || self.consistency != 'BoundedStaleness' ||
                        has(self.stalenessBoundSeconds)"
                      message: consistency BoundedStaleness needs stalenessBoundSeconds
                      fieldPath: .stalenessBoundSeconds
                    - rule: "!has(self.consistency) || self.consistency != 'Strong' || !has(self.persistent) ||
                        self.persistent"
                      message: "consistency Strong needs persistent true: term, vote and log are always durable"
                      fieldPath: .persistent
                    - rule: "!has(self.storage) || !has(self.storage.provider) || self.storage.provider != 'Memory' ||
                        (has(self.persistent) && !self.persistent)"
                      message: storage.provider Memory needs persistent false
                      fieldPath: .storage.provider
                standbyFunctions:
                  description: "Standby functions: only the first available replica of a partition calls them. Not
                    available for a class without data pods."
                  type: array
                  items:
                    description: Name of a function in its package; may contain dots ("Record.echo").
                    type: string
                    pattern: ^[A-Za-z_]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                    maxLength: 128
                  maxItems: 64
                  x-kubernetes-list-type: set
                state:
                  description: "Disabled: not served, data stays. Default Enabled."
                  type: string
                  enum:
                    - Enabled
                    - Disabled
                suspend:
                  description: Pauses reconciliation; pods keep running.
                  type: boolean
                telemetry:
                  description: OpenTelemetry of the functions and data pods.
                  type: object
                  properties:
                    enabled:
                      description: "Whether the pods export to the operator's collector. Default: its
                        --trace-all-classes."
                      type: boolean
                    logLevel:
                      description: Lowest log level of the data pods. Default Info.
                      type: string
                      enum:
                        - Debug
                        - Info
                        - Warn
                        - Error
                    logs:
                      description: Whether a function's own SDK exports logs (OTEL_LOGS_EXPORTER). Default false.
                      type: boolean
                    metrics:
                      description: Whether a function's own SDK exports metrics (OTEL_METRICS_EXPORTER). Default true.
                      type: boolean
                    resourceAttributes:
                      description: Further resource attributes.
                      type: array
                      items:
                        description: A named value. Stands where upstream documents have a map of strings.
                        type: object
                        properties:
                          name:
                            description: Name, unique in the list.
                            type: string
                            minLength: 1
                            maxLength: 253
                          value:
                            description: Value, uninterpreted.
                            type: string
                            maxLength: 4096
                        required:
                          - name
                          - value
                      maxItems: 32
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - name
                    samplingRatio:
                      description: "Share of traces that are kept, decided at the root. Default: the gateway's, else
                        \"0.1\"."
                      type: string
                      pattern: ^(0(\.[0-9]{1,9})?|1(\.0{1,9})?)$
                      minLength: 1
                      maxLength: 11
                    serviceName:
                      description: "service.name. Default: class and function."
                      type: string
                      minLength: 1
                      maxLength: 128
                    traces:
                      description: Export traces. Default true.
                      type: boolean
                templateHint:
                  description: "Template to use. Default: chosen from the requirements, then from the environment."
                  type: string
                  enum:
                    - Dev
                    - Edge
                    - Cloud
                    - Knative
              required:
                - class
              x-kubernetes-validations:
                - rule: "!has(self.collection) || !has(self.collection.replicas) || self.collection.replicas == 1 ||
                    (has(self.collection.shardType) && self.collection.shardType != 'Basic')"
                  message: collection.shardType Basic (the default) has one replica; set shardType Raft, which also
                    converts existing data
                  fieldPath: .collection.replicas
                - rule: "!has(self.collection) || !has(self.collection.shardType) || self.collection.shardType !=
                    'Raft' || !has(self.resolvedClass) || !has(self.resolvedClass.persistent) ||
                    self.resolvedClass.persistent"
                  message: "collection.shardType Raft needs resolvedClass.persistent true: term, vote and log are
                    always durable"
                  fieldPath: .collection.shardType
                - rule: "!has(self.collection) || !has(self.collection.storage) ||
                    !has(self.collection.storage.provider) || self.collection.storage.provider !=
                    'Memory' || (has(self.resolvedClass) && has(self.resolvedClass.persistent) &&
                    !self.resolvedClass.persistent)"
                  message: collection.storage.provider Memory needs resolvedClass.persistent false
                  fieldPath: .collection.storage.provider
                - rule: "!has(self.collection) || !has(self.addons) || 'Odgm' in self.addons"
                  message: "collection needs the addon Odgm; addons: [] means a class without data"
                  fieldPath: .addons
                - rule: self.class == oldSelf.class
                  message: "class is immutable: create another ClassRuntime for the other class, which starts empty"
                  fieldPath: .class
                - rule: "(has(self.environment) ? self.environment : 'default') == (has(oldSelf.environment) ?
                    oldSelf.environment : 'default')"
                  message: "environment is immutable: make another ClassRuntime there"
                  fieldPath: .environment
                - rule: "(has(self.collection) && has(self.collection.grid) ? self.collection.grid : '') ==
                    (has(oldSelf.collection) && has(oldSelf.collection.grid) ?
                    oldSelf.collection.grid : '')"
                  message: "collection.grid is immutable: move the objects by backup and restore"
                  fieldPath: .collection.grid
                - rule: "(has(self.collection) && has(self.collection.partitioning) ? self.collection.partitioning :
                    (has(self.resolvedClass) && has(self.resolvedClass.partitioning) ?
                    self.resolvedClass.partitioning : 'Hashed')) == (has(oldSelf.collection) &&
                    has(oldSelf.collection.partitioning) ? oldSelf.collection.partitioning :
                    (has(oldSelf.resolvedClass) && has(oldSelf.resolvedClass.partitioning) ?
                    oldSelf.resolvedClass.partitioning : 'Hashed'))"
                  message: "collection.partitioning is immutable: ids would be looked for in other partitions; copy
                    the objects into a new class"
                  fieldPath: .collection.partitioning
                - rule: "(has(self.collection) && has(self.collection.shardType) ? self.collection.shardType :
                    'Basic') == (has(oldSelf.collection) && has(oldSelf.collection.shardType) ?
                    oldSelf.collection.shardType : 'Basic') || ((has(oldSelf.collection) &&
                    has(oldSelf.collection.shardType) ? oldSelf.collection.shardType : 'Basic') ==
                    'Basic' && (has(self.collection) && has(self.collection.shardType) ?
                    self.collection.shardType : 'Basic') == 'Raft')"
                  message: "collection.shardType can only change from Basic to Raft: keep it (Raft also runs with one
                    replica), or copy the objects into a new class"
                  fieldPath: .collection.shardType
                - rule: (has(self.suspend) && self.suspend) || !has(self.resolvedClass) ||
                    !has(self.resolvedClass.consistency) || (self.resolvedClass.consistency !=
                    'Strong' || !has(self.collection) || !has(self.collection.shardType) ||
                    self.collection.shardType != 'Mst' || !has(self.collection.replicas) ||
                    self.collection.replicas == 1) || (oldSelf.hasValue() &&
                    !(!has(oldSelf.value().resolvedClass) ||
                    !has(oldSelf.value().resolvedClass.consistency) ||
                    (oldSelf.value().resolvedClass.consistency != 'Strong' ||
                    !has(oldSelf.value().collection) || !has(oldSelf.value().collection.shardType)
                    || oldSelf.value().collection.shardType != 'Mst' ||
                    !has(oldSelf.value().collection.replicas) || oldSelf.value().collection.replicas
                    == 1)))
                  message: "resolvedClass.consistency: several Mst replicas cannot answer Strong reads; set
                    consistency None, or collection.shardType Raft for new data"
                  fieldPath: .resolvedClass.consistency
                  optionalOldSelf: true
                - rule: (has(self.suspend) && self.suspend) || !has(self.collection) ||
                    !has(self.collection.assignments) || (size(self.collection.assignments) == 0) ||
                    (oldSelf.hasValue() && !(!has(oldSelf.value().collection) ||
                    !has(oldSelf.value().collection.assignments) ||
                    (size(oldSelf.value().collection.assignments) == 0)))
                  message: "collection.assignments: remove this field. Not supported yet: it chooses among the members
                    of a group in several environments; within one, the operator places replicas and
                    moves them when pods come and go"
                  fieldPath: .collection.assignments
                  optionalOldSelf: true
                - rule: (has(self.suspend) && self.suspend) || !has(self.collection) || !has(self.collection.group) ||
                    !has(self.collection.group.members) || (self.collection.group.members.all(item0,
                    !has(item0.address) || (false))) || (oldSelf.hasValue() &&
                    !(!has(oldSelf.value().collection) || !has(oldSelf.value().collection.group) ||
                    !has(oldSelf.value().collection.group.members) ||
                    (dyn(oldSelf.value().collection.group).members.all(item0, !has(item0.address) ||
                    (false)))))
                  message: "collection.group.members[].address: remove this field. Not supported yet: other clusters
                    use the peerAddress of its Environment"
                  fieldPath: .collection.group.members
                  optionalOldSelf: true
                - rule: (has(self.suspend) && self.suspend) || !has(self.requirements) ||
                    !has(self.requirements.locality) || (!has(self.requirements.locality.regions) &&
                    !has(self.requirements.locality.zones)) || (oldSelf.hasValue() &&
                    !(!has(oldSelf.value().requirements) ||
                    !has(oldSelf.value().requirements.locality) ||
                    (!has(oldSelf.value().requirements.locality.regions) &&
                    !has(oldSelf.value().requirements.locality.zones))))
                  message: "requirements.locality: remove this field. Not supported in ClassRuntime: it chooses an
                    environment, and a ClassRuntime already names its own"
                  fieldPath: .requirements.locality
                  optionalOldSelf: true
                - rule: (has(self.suspend) && self.suspend) || !has(self.resolvedClass) ||
                    !has(self.resolvedClass.hasTables) || (false) || (oldSelf.hasValue() &&
                    !(!has(oldSelf.value().resolvedClass) ||
                    !has(oldSelf.value().resolvedClass.hasTables) || (false)))
                  message: "resolvedClass.hasTables: remove this field. Not supported in ClassRuntime: the operator
                    derives it from the class's code"
                  fieldPath: .resolvedClass.hasTables
                  optionalOldSelf: true
                - rule: (has(self.suspend) && self.suspend) || !has(self.resolvedClass) ||
                    !has(self.resolvedClass.indexes) || (size(self.resolvedClass.indexes) == 0) ||
                    (oldSelf.hasValue() && !(!has(oldSelf.value().resolvedClass) ||
                    !has(oldSelf.value().resolvedClass.indexes) ||
                    (size(oldSelf.value().resolvedClass.indexes) == 0)))
                  message: "resolvedClass.indexes: remove this field. Not supported in ClassRuntime: the operator
                    derives them from the class's code"
                  fieldPath: .resolvedClass.indexes
                  optionalOldSelf: true
            status:
              description: "Observed state. Conditions: Ready, FunctionsReady, DataReady, FullyReplicated,
                NfrObserved and NfrMet; with rules also Protected and RulesWarning; ReplicasApart
                with several replicas; Converting and RetainedData while true."
              type: object
              properties:
                acceptedGeneration:
                  description: The last generation that was valid and served; children follow this one.
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                address:
                  description: Path at the gateway, with the namespace unless it owns the short address.
                  type: string
                  maxLength: 512
                codeRevision:
                  description: Identifies the versions of the class's code that serve. Watches are evaluated again
                    when it changes.
                  type: string
                  maxLength: 128
                collection:
                  description: Summary of the OdgmCollection.
                  type: object
                  properties:
                    copies:
                      description: Copies of the data, as "available/desired".
                      type: string
                      maxLength: 16
                    name:
                      description: Name of the OdgmCollection.
                      type: string
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                      minLength: 1
                      maxLength: 63
                    nodes:
                      description: Planned data pods.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                    objectIds:
                      description: The rule for object ids that the data has, or that is planned for new data.
                      type: string
                      enum:
                        - Exact
                        - Folded
                    partitions:
                      description: Desired number of partitions.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                    readyPartitions:
                      description: Partitions that serve.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                    replicas:
                      description: Planned replicas of each partition. `copies` says how many exist.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                    shardType:
                      description: Planned replication protocol. While the condition Converting is true, the data is
                        Basic.
                      type: string
                      enum:
                        - Basic
                        - Mst
                        - Raft
                  required:
                    - name
                conditions:
                  description: Ready is always present; Reconciling and Stalled only while they are true.
                  type: array
                  items:
                    description: One observation about an object.
                    type: object
                    properties:
                      lastTransitionTime:
                        description: When the status of the condition last changed.
                        type: string
                        format: date-time
                        maxLength: 64
                      message:
                        description: Human-readable details, with the path of the field at fault, if any.
                        type: string
                        maxLength: 4096
                      observedGeneration:
                        description: The generation of spec that this observation is about.
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                      reason:
                        description: Cause of the status, as one CamelCase word.
                        type: string
                        pattern: ^[A-Za-z]([A-Za-z0-9_]*[A-Za-z0-9_])?$
                        minLength: 1
                        maxLength: 128
                      status:
                        description: Whether the condition holds.
                        type: string
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                      type:
                        description: Type of the condition, such as Ready.
                        type: string
                        pattern: ^[A-Za-z]([A-Za-z0-9]*[A-Za-z0-9])?$
                        maxLength: 63
                    required:
                      - lastTransitionTime
                      - message
                      - reason
                      - status
                      - type
                  maxItems: 16
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
                confirmedRules:
                  description: Digest of the rules that every gateway has confirmed. Unset until then.
                  type: string
                  maxLength: 64
                functions:
                  description: The functions.
                  type: array
                  items:
                    description: Observed state of a function.
                    type: object
                    properties:
                      canary:
                        description: Its calls are being compared with those before the last edit.
                        type: object
                        properties:
                          baseline:
                            description: Calls of the version before.
                            type: object
                            properties:
                              failedShare:
                                description: Share of calls that ended in a system error.
                                type: string
                                pattern: ^[0-9]{1,15}(\.[0-9]{1,9})?$
                                minLength: 1
                                maxLength: 25
                              failingMethods:
                                description: Methods of which over 1 % of the calls failed in the five minutes before the edit.
                                type: array
                                items:
                                  description: Name under which a function is called.
                                  type: string
                                  pattern: ^[A-Za-z_]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                                  maxLength: 128
                                maxItems: 256
                                x-kubernetes-list-type: atomic
                              lateShare:
                                description: Share of calls over the latency goal; absent without one.
                                type: string
                                pattern: ^[0-9]{1,15}(\.[0-9]{1,9})?$
                                minLength: 1
                                maxLength: 25
                              throughputRps:
                                description: Calls per second.
                                type: string
                                pattern: ^[0-9]{1,15}(\.[0-9]{1,9})?$
                                minLength: 1
                                maxLength: 25
                            required:
                              - failedShare
                              - throughputRps
                          excusedMethods:
                            description: Methods that failed or were slow in the old pods too. They are not compared with the
                              baseline.
                            type: array
                            items:
                              description: Name under which a function is called.
                              type: string
                              pattern: ^[A-Za-z_]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                              maxLength: 128
                            maxItems: 256
                            x-kubernetes-list-type: atomic
                          migrations:
                            description: Number of migrations of the version before. Default 0.
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 2147483647
                          regression:
                            description: How calls got worse with a version that has more migrations and is therefore not rolled
                              back. Kept until the next edit.
                            type: string
                            maxLength: 512
                          replicaSet:
                            description: ReplicaSet of the version before.
                            type: string
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                            minLength: 1
                            maxLength: 253
                          rolledOutTime:
                            description: When the last old pod was replaced.
                            type: string
                            format: date-time
                            maxLength: 64
                          startTime:
                            description: Measurements count from this time on.
                            type: string
                            format: date-time
                            maxLength: 64
                          suspectedTime:
                            description: Since when the calls look worse. A rollback waits to see whether the old pods suffer
                              too.
                            type: string
                            format: date-time
                            maxLength: 64
                          version:
                            description: Digest of the new version.
                            type: string
                            maxLength: 64
                        required:
                          - baseline
                          - replicaSet
                          - startTime
                          - version
                      condition:
                        description: Current state.
                        type: string
                        enum:
                          - Pending
                          - Deploying
                          - Running
                          - Down
                          - Deleted
                      drainStartTime:
                        description: "After a switch of workload: since when the former one gets no calls. It is deleted
                          soon."
                        type: string
                        format: date-time
                        maxLength: 64
                      frozenProtocol:
                        description: "Set while it is Frozen: the protocol of the pods that it keeps."
                        type: string
                        enum:
                          - Grpc
                          - Http
                      message:
                        description: Human-readable details.
                        type: string
                        maxLength: 1024
                      name:
                        description: Its name.
                        type: string
                        pattern: ^[A-Za-z_]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                        maxLength: 128
                      ready:
                        description: Whether all desired pods are ready.
                        type: boolean
                      readyReplicas:
                        description: Number of ready pods.
                        type: integer
                        format: int32
                        minimum: 0
                        maximum: 2147483647
                      reason:
                        description: Why it is not ready.
                        type: string
                        maxLength: 128
                      replicas:
                        description: Desired number of pods.
                        type: integer
                        format: int32
                        minimum: 0
                        maximum: 2147483647
                      rollback:
                        description: It went back to its last good version; gone with the next edit.
                        type: object
                        properties:
                          exceptions:
                            description: The exceptions in the logs of its pods, with method and source line.
                            type: string
                            maxLength: 1024
                          message:
                            description: How it failed.
                            type: string
                            maxLength: 512
                          protocol:
                            description: Protocol of the version that runs.
                            type: string
                            enum:
                              - Grpc
                              - Http
                          refused:
                            description: Digest of the version that failed.
                            type: string
                            maxLength: 64
                          replicaSet:
                            description: ReplicaSet of the version that runs.
                            type: string
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                            minLength: 1
                            maxLength: 253
                          time:
                            description: When.
                            type: string
                            format: date-time
                            maxLength: 64
                          timeoutMs:
                            description: Timeout of the version that runs.
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 2147483647
                        required:
                          - message
                          - refused
                          - replicaSet
                          - time
                      sleep:
                        description: Set if it scales to zero.
                        type: string
                        enum:
                          - Awake
                          - Asleep
                          - Waking
                      url:
                        description: URL at which the function is called.
                        type: string
                        maxLength: 1024
                      workload:
                        description: "Set for provision.knative: the workload that gets the calls."
                        type: string
                        enum:
                          - Knative
                          - Deployment
                      workloadReason:
                        description: Why that workload gets them.
                        type: string
                        maxLength: 512
                    required:
                      - name
                  maxItems: 64
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                indexes:
                  description: The indexes that the pods of its code declare, the oldest first.
                  type: array
                  items:
                    description: An index on fields of a class's objects.
                    type: object
                    properties:
                      fields:
                        description: The fields, in the order by which they sort.
                        type: array
                        items:
                          description: The name or the initial value of an indexed field.
                          type: string
                          maxLength: 1024
                        minItems: 1
                        maxItems: 4
                        x-kubernetes-list-type: atomic
                      initial:
                        description: For each field, the JSON of the value that counts while an object has not stored it.
                        type: array
                        items:
                          description: The name or the initial value of an indexed field.
                          type: string
                          maxLength: 1024
                        maxItems: 4
                        x-kubernetes-list-type: atomic
                      migrations:
                        description: How many migrations of the class an object must have been through. The data pods
                          migrate older objects before the index answers.
                        type: integer
                        format: int32
                        minimum: 1
                        maximum: 2147483647
                      name:
                        description: The name by which queries choose it. Two versions of the code may give it different
                          fields.
                        type: string
                        maxLength: 63
                    required:
                      - fields
                      - initial
                      - name
                  maxItems: 32
                  x-kubernetes-list-type: atomic
                methods:
                  description: Methods of the class's code that every pod offers.
                  type: array
                  items:
                    description: A method of the class's code.
                    type: object
                    properties:
                      access:
                        description: "The method's access, unless a binding of the package sets one. Absent: Public."
                        type: string
                        enum:
                          - Public
                          - Internal
                          - Private
                      attempts:
                        description: Most attempts of a durable call, if the method sets a limit.
                        type: integer
                        format: int32
                        minimum: 0
                        maximum: 2147483647
                      durable:
                        description: Its calls are stored before they start, and retried until they end.
                        type: boolean
                      hold:
                        description: "Overrides spec.durableCalls: true is Hold, false is Interleave."
                        type: boolean
                      http:
                        description: The HTTP methods with which it is called at its `http` route. Other routes refuse it.
                        type: array
                        items:
                          description: An HTTP method.
                          type: string
                          enum:
                            - GET
                            - HEAD
                            - POST
                            - PUT
                            - PATCH
                            - DELETE
                        maxItems: 6
                        x-kubernetes-list-type: set
                      interruptible:
                        description: The caller that started a workflow may interrupt it. Needs call format 3. Default
                          false.
                        type: boolean
                      name:
                        description: Its name.
                        type: string
                        pattern: ^[A-Za-z_]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                        maxLength: 128
                      readonly:
                        description: It changes nothing.
                        type: boolean
                      stateless:
                        description: It needs no object.
                        type: boolean
                      timeoutMs:
                        description: Timeout that the method sets for itself.
                        type: integer
                        format: int32
                        minimum: 0
                        maximum: 2147483647
                      workflow:
                        description: It is durable, takes no turn, and can sleep or wait for a condition.
                        type: boolean
                    required:
                      - name
                  maxItems: 64
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                migrations:
                  description: Set once code with migrations has served.
                  type: object
                  properties:
                    current:
                      description: In the code that serves.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                    highest:
                      description: In any version that has served. The class is not ready while `current` is lower.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                  required:
                    - current
                    - highest
                nfr:
                  description: Measurements and what follows from them.
                  type: object
                  properties:
                    applied:
                      description: Planned values that goals have set. Pods and copies follow them later.
                      type: array
                      items:
                        description: One number that follows from measurements.
                        type: object
                        properties:
                          basis:
                            description: From which measurements.
                            type: string
                            maxLength: 512
                          dimension:
                            description: Subject of the value.
                            type: string
                            enum:
                              - FunctionReplicas
                              - FunctionCpu
                              - FunctionMemory
                              - DataReplicas
                              - Partitions
                          name:
                            description: Function, or "collection" for the data.
                            type: string
                            pattern: ^[A-Za-z_]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                            maxLength: 128
                          nodes:
                            description: "Partitions: the data pods that hold them."
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 2147483647
                          previous:
                            description: The value before this step.
                            type: integer
                            format: int64
                            minimum: 0
                            maximum: 9007199254740991
                          reverted:
                            description: This step took back a request with which pods did not start.
                            type: boolean
                          target:
                            description: Pods, partitions or replicas; millicores; bytes.
                            type: integer
                            format: int64
                            minimum: 0
                            maximum: 9007199254740991
                          throughputRps:
                            description: "Partitions: calls per second that the class answered before this step."
                            type: string
                            pattern: ^[0-9]{1,15}(\.[0-9]{1,9})?$
                            minLength: 1
                            maxLength: 25
                          time:
                            description: Since when.
                            type: string
                            format: date-time
                            maxLength: 64
                        required:
                          - dimension
                          - name
                          - target
                      maxItems: 256
                      x-kubernetes-list-type: atomic
                    availability:
                      description: Share of all calls of the last five minutes that were answered. Absent below 20 calls.
                      type: string
                      pattern: ^[0-9]{1,15}(\.[0-9]{1,9})?$
                      minLength: 1
                      maxLength: 25
                    budget:
                      description: Requests of all pods beside constraints.budget.
                      type: string
                      maxLength: 512
                    capacity:
                      description: The capacity of each stage. Set for a class with a throughput goal.
                      type: object
                      properties:
                        bottleneck:
                          description: The stage that is lowest beside its part of the goal.
                          type: object
                          properties:
                            basis:
                              description: Source of that figure.
                              type: string
                              enum:
                                - Measured
                                - Estimated
                                - Assumed
                            message:
                              description: How it was computed.
                              type: string
                              maxLength: 256
                            name:
                              description: Function, or "collection" for the data.
                              type: string
                              pattern: ^[A-Za-z_]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                              maxLength: 128
                            stage:
                              description: The kind of limit.
                              type: string
                              enum:
                                - Concurrency
                                - Cpu
                                - MaxConcurrency
                                - Object
                                - Data
                            throughputRps:
                              description: Calls per second.
                              type: string
                              pattern: ^[0-9]{1,15}(\.[0-9]{1,9})?$
                              minLength: 1
                              maxLength: 25
                          required:
                            - basis
                            - message
                            - name
                            - stage
                            - throughputRps
                        stages:
                          description: All stages that are known.
                          type: array
                          items:
                            description: One limit on the calls of a function or of the data.
                            type: object
                            properties:
                              basis:
                                description: Source of that figure.
                                type: string
                                enum:
                                  - Measured
                                  - Estimated
                                  - Assumed
                              message:
                                description: How it was computed.
                                type: string
                                maxLength: 256
                              name:
                                description: Function, or "collection" for the data.
                                type: string
                                pattern: ^[A-Za-z_]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                                maxLength: 128
                              stage:
                                description: The kind of limit.
                                type: string
                                enum:
                                  - Concurrency
                                  - Cpu
                                  - MaxConcurrency
                                  - Object
                                  - Data
                              throughputRps:
                                description: Calls per second.
                                type: string
                                pattern: ^[0-9]{1,15}(\.[0-9]{1,9})?$
                                minLength: 1
                                maxLength: 25
                            required:
                              - basis
                              - message
                              - name
                              - stage
                              - throughputRps
                          maxItems: 320
                          x-kubernetes-list-type: atomic
                      required:
                        - bottleneck
                        - stages
                    estimates:
                      description: The figures from which the capacity is computed.
                      type: array
                      items:
                        description: The cost of the calls of a function. It outlasts times without calls or metrics.
                        type: object
                        properties:
                          cpuMs:
                            description: CPU time of a call.
                            type: string
                            pattern: ^[0-9]{1,15}(\.[0-9]{1,9})?$
                            minLength: 1
                            maxLength: 25
                          cpuSamples:
                            description: Samples of the CPU time, counted up to four.
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 2147483647
                          name:
                            description: The function, or `collection` for the data.
                            type: string
                            pattern: ^[A-Za-z_]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                            maxLength: 128
                          pods:
                            description: The pods that its goal needs, before any bound.
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 2147483647
                          podsTime:
                            description: When their number last changed. A proof needs a minute after it.
                            type: string
                            format: date-time
                            maxLength: 64
                          presentPods:
                            description: The ready pods, or the minimum if fewer are ready.
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 2147483647
                          runMs:
                            description: Mean time of a call in a pod.
                            type: string
                            pattern: ^[0-9]{1,15}(\.[0-9]{1,9})?$
                            minLength: 1
                            maxLength: 25
                          runSamples:
                            description: Samples of the run time, counted up to four.
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 2147483647
                          served:
                            description: Set once it has served its own throughputRps.
                            type: object
                            properties:
                              pods:
                                description: The pods that served it.
                                type: integer
                                format: int32
                                minimum: 0
                                maximum: 2147483647
                              throughputRps:
                                description: Calls per second.
                                type: string
                                pattern: ^[0-9]{1,15}(\.[0-9]{1,9})?$
                                minLength: 1
                                maxLength: 25
                              version:
                                description: Identifies the version and the settings that served.
                                type: string
                                maxLength: 64
                            required:
                              - pods
                              - throughputRps
                              - version
                          setup:
                            description: Identifies the present version, settings and minimum of pods.
                            type: string
                            maxLength: 64
                          setupTime:
                            description: When the setup last changed. A goal counts as served a minute after it at the earliest.
                            type: string
                            format: date-time
                            maxLength: 64
                          share:
                            description: Its share of the calls of the class, reads and writes included.
                            type: string
                            pattern: ^[0-9]{1,15}(\.[0-9]{1,9})?$
                            minLength: 1
                            maxLength: 25
                          time:
                            description: The round of queries that last changed a cost or the share.
                            type: string
                            format: date-time
                            maxLength: 64
                          version:
                            description: The version whose samples are counted.
                            type: string
                            maxLength: 64
                        required:
                          - name
                      maxItems: 128
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - name
                    memory:
                      description: Records that enforcement keeps for each function.
                      type: array
                      items:
                        description: Records that enforcement keeps for the pods of one function.
                        type: object
                        properties:
                          futile:
                            description: More pods than these did not help at this load.
                            type: object
                            properties:
                              backgroundRps:
                                description: Stored calls per second, if the delay of background work caused the step.
                                type: string
                                pattern: ^[0-9]{1,15}(\.[0-9]{1,9})?$
                                minLength: 1
                                maxLength: 25
                              latencyMs:
                                description: 95th percentile.
                                type: string
                                pattern: ^[0-9]{1,15}(\.[0-9]{1,9})?$
                                minLength: 1
                                maxLength: 25
                              pods:
                                description: Number of pods.
                                type: integer
                                format: int32
                                minimum: 0
                                maximum: 2147483647
                              throughputRps:
                                description: Calls per second.
                                type: string
                                pattern: ^[0-9]{1,15}(\.[0-9]{1,9})?$
                                minLength: 1
                                maxLength: 25
                              time:
                                description: Since when.
                                type: string
                                format: date-time
                                maxLength: 64
                            required:
                              - pods
                              - time
                          limit:
                            description: Calls per second of all pods when they last missed a goal, and how many pods there
                              were.
                            type: object
                            properties:
                              backgroundRps:
                                description: Stored calls per second, if the delay of background work caused the step.
                                type: string
                                pattern: ^[0-9]{1,15}(\.[0-9]{1,9})?$
                                minLength: 1
                                maxLength: 25
                              latencyMs:
                                description: 95th percentile.
                                type: string
                                pattern: ^[0-9]{1,15}(\.[0-9]{1,9})?$
                                minLength: 1
                                maxLength: 25
                              pods:
                                description: Number of pods.
                                type: integer
                                format: int32
                                minimum: 0
                                maximum: 2147483647
                              throughputRps:
                                description: Calls per second.
                                type: string
                                pattern: ^[0-9]{1,15}(\.[0-9]{1,9})?$
                                minLength: 1
                                maxLength: 25
                              time:
                                description: Since when.
                                type: string
                                format: date-time
                                maxLength: 64
                            required:
                              - pods
                              - time
                          name:
                            description: Its name.
                            type: string
                            pattern: ^[A-Za-z_]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                            maxLength: 128
                          trial:
                            description: Pods and figures before the last step up, until it has proven useful.
                            type: object
                            properties:
                              backgroundRps:
                                description: Stored calls per second, if the delay of background work caused the step.
                                type: string
                                pattern: ^[0-9]{1,15}(\.[0-9]{1,9})?$
                                minLength: 1
                                maxLength: 25
                              latencyMs:
                                description: 95th percentile.
                                type: string
                                pattern: ^[0-9]{1,15}(\.[0-9]{1,9})?$
                                minLength: 1
                                maxLength: 25
                              pods:
                                description: Number of pods.
                                type: integer
                                format: int32
                                minimum: 0
                                maximum: 2147483647
                              throughputRps:
                                description: Calls per second.
                                type: string
                                pattern: ^[0-9]{1,15}(\.[0-9]{1,9})?$
                                minLength: 1
                                maxLength: 25
                              time:
                                description: Since when.
                                type: string
                                format: date-time
                                maxLength: 64
                            required:
                              - pods
                              - time
                          wish:
                            description: The change that is wanted, and since when.
                            type: object
                            properties:
                              backgroundRps:
                                description: Stored calls per second, if the delay of background work caused the step.
                                type: string
                                pattern: ^[0-9]{1,15}(\.[0-9]{1,9})?$
                                minLength: 1
                                maxLength: 25
                              latencyMs:
                                description: 95th percentile.
                                type: string
                                pattern: ^[0-9]{1,15}(\.[0-9]{1,9})?$
                                minLength: 1
                                maxLength: 25
                              pods:
                                description: Number of pods.
                                type: integer
                                format: int32
                                minimum: 0
                                maximum: 2147483647
                              throughputRps:
                                description: Calls per second.
                                type: string
                                pattern: ^[0-9]{1,15}(\.[0-9]{1,9})?$
                                minLength: 1
                                maxLength: 25
                              time:
                                description: Since when.
                                type: string
                                format: date-time
                                maxLength: 64
                            required:
                              - pods
                              - time
                        required:
                          - name
                      maxItems: 64
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - name
                    observed:
                      description: Measured values.
                      type: array
                      items:
                        description: Measurements of one function or of the data; unknown ones are absent, never zero.
                        type: object
                        properties:
                          availability:
                            description: Share of calls that were answered without a system error.
                            type: string
                            pattern: ^[0-9]{1,15}(\.[0-9]{1,9})?$
                            minLength: 1
                            maxLength: 25
                          backgroundDelayMs:
                            description: Longest time that due background work waited for its start.
                            type: string
                            pattern: ^[0-9]{1,15}(\.[0-9]{1,9})?$
                            minLength: 1
                            maxLength: 25
                          cpuMillicores:
                            description: CPU of all pods.
                            type: integer
                            format: int64
                            minimum: 0
                            maximum: 9007199254740991
                          latencyMs:
                            description: 95th percentile.
                            type: string
                            pattern: ^[0-9]{1,15}(\.[0-9]{1,9})?$
                            minLength: 1
                            maxLength: 25
                          memoryBytes:
                            description: Working set of all pods.
                            type: integer
                            format: int64
                            minimum: 0
                            maximum: 9007199254740991
                          name:
                            description: Function, or "collection" for the data.
                            type: string
                            pattern: ^[A-Za-z_]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                            maxLength: 128
                          throughputRps:
                            description: Calls per second.
                            type: string
                            pattern: ^[0-9]{1,15}(\.[0-9]{1,9})?$
                            minLength: 1
                            maxLength: 25
                          time:
                            description: When it was measured.
                            type: string
                            format: date-time
                            maxLength: 64
                        required:
                          - name
                      maxItems: 128
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - name
                    pending:
                      description: Steps of requests, data replicas and partitions that wait for their turn.
                      type: array
                      items:
                        description: One number that follows from measurements.
                        type: object
                        properties:
                          basis:
                            description: From which measurements.
                            type: string
                            maxLength: 512
                          dimension:
                            description: Subject of the value.
                            type: string
                            enum:
                              - FunctionReplicas
                              - FunctionCpu
                              - FunctionMemory
                              - DataReplicas
                              - Partitions
                          name:
                            description: Function, or "collection" for the data.
                            type: string
                            pattern: ^[A-Za-z_]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                            maxLength: 128
                          nodes:
                            description: "Partitions: the data pods that hold them."
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 2147483647
                          previous:
                            description: The value before this step.
                            type: integer
                            format: int64
                            minimum: 0
                            maximum: 9007199254740991
                          reverted:
                            description: This step took back a request with which pods did not start.
                            type: boolean
                          target:
                            description: Pods, partitions or replicas; millicores; bytes.
                            type: integer
                            format: int64
                            minimum: 0
                            maximum: 9007199254740991
                          throughputRps:
                            description: "Partitions: calls per second that the class answered before this step."
                            type: string
                            pattern: ^[0-9]{1,15}(\.[0-9]{1,9})?$
                            minLength: 1
                            maxLength: 25
                          time:
                            description: Since when.
                            type: string
                            format: date-time
                            maxLength: 64
                        required:
                          - dimension
                          - name
                          - target
                      maxItems: 256
                      x-kubernetes-list-type: atomic
                    recommended:
                      description: Values that would meet the requirements.
                      type: array
                      items:
                        description: One number that follows from measurements.
                        type: object
                        properties:
                          basis:
                            description: From which measurements.
                            type: string
                            maxLength: 512
                          dimension:
                            description: Subject of the value.
                            type: string
                            enum:
                              - FunctionReplicas
                              - FunctionCpu
                              - FunctionMemory
                              - DataReplicas
                              - Partitions
                          name:
                            description: Function, or "collection" for the data.
                            type: string
                            pattern: ^[A-Za-z_]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                            maxLength: 128
                          nodes:
                            description: "Partitions: the data pods that hold them."
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 2147483647
                          previous:
                            description: The value before this step.
                            type: integer
                            format: int64
                            minimum: 0
                            maximum: 9007199254740991
                          reverted:
                            description: This step took back a request with which pods did not start.
                            type: boolean
                          target:
                            description: Pods, partitions or replicas; millicores; bytes.
                            type: integer
                            format: int64
                            minimum: 0
                            maximum: 9007199254740991
                          throughputRps:
                            description: "Partitions: calls per second that the class answered before this step."
                            type: string
                            pattern: ^[0-9]{1,15}(\.[0-9]{1,9})?$
                            minLength: 1
                            maxLength: 25
                          time:
                            description: Since when.
                            type: string
                            format: date-time
                            maxLength: 64
                        required:
                          - dimension
                          - name
                          - target
                      maxItems: 256
                      x-kubernetes-list-type: atomic
                    served:
                      description: Set once the class has served spec.requirements.throughputRps.
                      type: object
                      properties:
                        pods:
                          description: The pods that served it.
                          type: integer
                          format: int32
                          minimum: 0
                          maximum: 2147483647
                        throughputRps:
                          description: Calls per second.
                          type: string
                          pattern: ^[0-9]{1,15}(\.[0-9]{1,9})?$
                          minLength: 1
                          maxLength: 25
                        version:
                          description: Identifies the version and the settings that served.
                          type: string
                          maxLength: 64
                      required:
                        - pods
                        - throughputRps
                        - version
                    summary:
                      description: Measured value beside its goal, for the function that is furthest from its goals.
                      type: string
                      maxLength: 256
                observedGeneration:
                  description: The generation of spec that this status is about; -1 until a controller has seen the
                    object.
                  type: integer
                  format: int64
                  minimum: -1
                  maximum: 9007199254740991
                problems:
                  description: Fields of the spec that block reconciliation. The owner reports them under its own
                    paths.
                  type: array
                  items:
                    description: A field of the spec that keeps the object from being reconciled.
                    type: object
                    properties:
                      message:
                        description: Description of the problem, without the path.
                        type: string
                        maxLength: 2048
                      path:
                        description: Path of the field, such as spec.functions[0].scale.
                        type: string
                        maxLength: 512
                      reason:
                        description: Kind of problem, such as Invalid, Unsupported or NotFound.
                        type: string
                        maxLength: 128
                    required:
                      - message
                      - path
                      - reason
                  maxItems: 64
                  x-kubernetes-list-type: atomic
                survives:
                  description: The largest failure that the data would survive now, by the replicas that are up.
                    Absent if that is not known, as for data in several sites.
                  type: string
                  enum:
                    - None
                    - Pod
                    - Node
                    - Zone
                template:
                  description: The template that is planned for its pods.
                  type: string
                  enum:
                    - Dev
                    - Edge
                    - Cloud
                    - Knative
                templateReason:
                  description: Why this template was chosen.
                  type: string
                  maxLength: 512
              default:
                observedGeneration: -1
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Class
          type: string
          jsonPath: .spec.class
        - name: Environment
          type: string
          jsonPath: .spec.environment
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Reason
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
        - name: Functions
          type: string
          jsonPath: .status.conditions[?(@.type=="FunctionsReady")].status
        - name: Data
          type: string
          jsonPath: .status.conditions[?(@.type=="DataReady")].status
        - name: Calls
          type: string
          jsonPath: .status.conditions[?(@.type=="CallsFailing")].reason
        - name: Goals
          type: string
          jsonPath: .status.nfr.summary
        - name: NFR
          type: string
          priority: 1
          jsonPath: .status.conditions[?(@.type=="NfrMet")].status
        - name: Copies
          type: string
          priority: 1
          jsonPath: .status.collection.copies
        - name: Template
          type: string
          priority: 1
          jsonPath: .status.template
        - name: Address
          type: string
          priority: 1
          jsonPath: .status.address
        - name: Survives
          type: string
          jsonPath: .status.survives
        - name: Message
          type: string
          priority: 1
          jsonPath: .status.conditions[?(@.type=="Ready")].message
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      selectableFields:
        - jsonPath: .spec.class
        - jsonPath: .spec.environment
