# Generated from the types in api/ by `npm run gen`. Do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: odgmcollections.oaas.io
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
  labels:
    app.kubernetes.io/part-of: oaas-operator
spec:
  group: oaas.io
  scope: Namespaced
  names:
    kind: OdgmCollection
    listKind: OdgmCollectionList
    plural: odgmcollections
    singular: odgmcollection
    shortNames:
      - odgm
    categories:
      - oaas
  versions:
    - name: v1alpha1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          description: "A collection of objects: partitions, their replicas, and the pods that hold them."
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
              description: Name and shape of the collection, and the functions that its objects have.
              type: object
              properties:
                assignments:
                  description: "Members of each partition: one entry per partition, in their order. Default: the
                    operator decides. Not supported yet: it chooses among the members of a group in
                    several environments; within one, the operator places replicas and moves them
                    when pods come and go."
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
                callFormat:
                  description: "The format of stored calls that the data takes once all data pods support it. Format 2
                    adds holds and ordered sends, and format 3 concurrent waits and keys that
                    survive a restore. Release 0.2.0 reads up to format 2. Data never returns to a
                    lower format. Default: new data takes the newest format that its pods support,
                    and existing data keeps its format."
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 3
                collection:
                  description: Wire name of the collection. Immutable.
                  type: string
                  pattern: ^[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                  maxLength: 192
                defaultObjectIds:
                  description: Object ids of new data if resolvedClass.objectIds is unset. It has no effect on
                    existing data. Default Folded.
                  type: string
                  enum:
                    - Exact
                    - Folded
                deletionPolicy:
                  description: Whether the data is kept when this object is deleted. Default Retain. The
                    OdgmCollection of a package or ClassRuntime says Retain, because only the object
                    that you wrote decides.
                  type: string
                  enum:
                    - Retain
                    - Delete
                grid:
                  description: "Name of an OdgmCollection with `gridOf` whose data pods hold this collection. That
                    object decides storage, placement, resources and the number of pods; `nodes: 0`
                    here stops serving this collection only. Cannot be changed. Default: data pods
                    of its own."
                  type: string
                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                  minLength: 1
                  maxLength: 63
                gridOf:
                  description: "Makes this object a grid of the named package: it has data pods but no objects of its
                    own, and holds the collections of that package that name it in `grid`. Cannot be
                    changed."
                  type: string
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
                image:
                  description: "Image of the data pods. Default: the operator's."
                  type: string
                  minLength: 1
                  maxLength: 512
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
                pods:
                  description: Settings of the data pods and of backups. With `grid`, the data pods have the grid's.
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
                private:
                  description: The collection gets no route in the gateway and serves nothing without TLS. Its clients
                    need the certificate in the Secret NAME-client-cert, and their pods the label
                    oaas.io/client-of with its name. An S3Store keeps its index in such a
                    collection. Cannot be changed. Default false.
                  type: boolean
                replicas:
                  description: Replicas of each partition. Default 1.
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 9
                resolvedClass:
                  description: "The class of its objects: keys, triggers, timers, bindings, consistency."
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
                resources:
                  description: "CPU and memory of each data pod, in place of the whole default: requests of 50m and
                    128Mi, and a memory limit of 512Mi. With storage.provider Memory, storage.size
                    is added to the memory."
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
                routes:
                  description: Where the functions of its objects are called.
                  type: array
                  items:
                    description: Where one function is called.
                    type: object
                    properties:
                      activeGroup:
                        description: "Members that are preferred as callers of a `standby` function, by number: 1 is the pod
                          whose name ends in `-0`. Default: no preference."
                        type: array
                        items:
                          description: An integer that JavaScript holds exactly.
                          type: integer
                          format: int64
                          minimum: 0
                          maximum: 9007199254740991
                        maxItems: 256
                        x-kubernetes-list-type: set
                      asyncResultTtlSeconds:
                        description: How long the result of an asynchronous call is kept. Default 3600.
                        type: integer
                        format: int32
                        minimum: 0
                        maximum: 2592000
                      attempts:
                        description: "Most attempts of a durable call. Needs call format 2. Default: as many as fit into a
                          day."
                        type: integer
                        format: int32
                        minimum: 1
                        maximum: 1000000
                      builtin:
                        description: Operation that the data pods carry out; replaces an address.
                        type: string
                        enum:
                          - New
                          - Get
                          - Update
                          - Delete
                          - Add
                          - Remove
                          - List
                      codeRevision:
                        description: The revisions of the code that serve a workflow or durable method, separated by commas.
                          A call stays on the one that has begun it. After a change, waiting
                          workflows check their conditions.
                        type: string
                        maxLength: 128
                      disabled:
                        description: It is not served. Default false.
                        type: boolean
                      durable:
                        description: Every call is stored before it starts, and retried until the function succeeds or
                          reports an application error. Not available on Mst shards, which record no
                          calls, or for a stateless or immutable function. Default false.
                        type: boolean
                      external:
                        description: The address is not a workload of the class, so it gets no credential with which it
                          could call as the class. Default false; if the operator runs with
                          --restrict-function-urls, true unless the host is NAME.NAMESPACE.svc in
                          the namespace of the collection.
                        type: boolean
                      hold:
                        description: A durable call keeps its object between attempts. Needs call format 2. Default false.
                        type: boolean
                      http:
                        description: "The HTTP methods with which a method of a class is called at its `http` route. Other
                          routes refuse it. Default: an ordinary function."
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
                      latencyGoalMs:
                        description: "Time within which 95 of 100 calls shall end. Gateways count the calls that take
                          longer; none is ended for it. Default: no goal."
                        type: integer
                        format: int32
                        minimum: 1
                        maximum: 2147483647
                      macro:
                        description: A flow that the data pods carry out, in place of an address.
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
                      maxConcurrency:
                        description: "Calls at the same time from one data pod, or one gateway if stateless; more wait, then
                          are refused. 0: no limit. Default 0."
                        type: integer
                        format: int32
                        minimum: 0
                        maximum: 2147483647
                      method:
                        description: The function is a method of a class, and the address is that of its runner. Default
                          false.
                        type: boolean
                      name:
                        description: Binding name.
                        type: string
                        pattern: ^[A-Za-z_]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                        maxLength: 128
                      protocol:
                        description: Protocol at that address. Default Grpc.
                        type: string
                        enum:
                          - Grpc
                          - Http
                      requiredVariables:
                        description: A call is refused unless it has each of these as a field of its JSON payload or as an
                          option.
                        type: array
                        items:
                          description: Name of an argument of a call.
                          type: string
                          minLength: 1
                          maxLength: 128
                        maxItems: 64
                        x-kubernetes-list-type: set
                      standby:
                        description: Only the first available replica of a partition calls the function. Exclusive and
                          durable calls are still made by the leader. Default false.
                        type: boolean
                      stateless:
                        description: It needs no object. Default false.
                        type: boolean
                      timeoutMs:
                        description: Timeout of one call. Default 30000.
                        type: integer
                        format: int32
                        minimum: 1
                        maximum: 3600000
                      url:
                        description: Address of the function.
                        type: string
                        pattern: ^(https?|grpcs?)://[^\s/?#@]+(/[^\s]*)?$
                        maxLength: 1024
                      wakeTimeoutMs:
                        description: "For a function that scales to zero: time that a call gets beyond timeoutMs to wait
                          until the address accepts connections. Default: calls do not wait."
                        type: integer
                        format: int32
                        minimum: 1
                        maximum: 3600000
                      workflow:
                        description: A durable method of a class that takes no turn, and can sleep or wait for a condition.
                          Needs call format 2. Default false.
                        type: boolean
                    required:
                      - name
                    x-kubernetes-validations:
                      - rule: has(self.url) || has(self.macro) || has(self.builtin) || (has(self.disabled) && self.disabled)
                        message: url is needed unless disabled, or a macro or builtin
                        fieldPath: .url
                  maxItems: 64
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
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
                        kept. Memory: limit per data pod; a change recreates the pods. Default 1Gi."
                      anyOf:
                        - type: integer
                        - type: string
                      x-kubernetes-int-or-string: true
                      pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                      maxLength: 32
                suspend:
                  description: Pauses reconciliation; pods keep running.
                  type: boolean
                telemetry:
                  description: OpenTelemetry of the data pods; in a grid, only samplingRatio applies.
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
                zenohRouters:
                  description: host:port of Zenoh routers (TCP), in order of preference. The objects are also served
                    over Zenoh.
                  type: array
                  items:
                    description: A host name or address with a port.
                    type: string
                    pattern: ^(\[[0-9A-Fa-f:.]+\]|[A-Za-z0-9]([-A-Za-z0-9.]*[A-Za-z0-9])?):[0-9]{1,5}$
                    maxLength: 260
                  maxItems: 8
                  x-kubernetes-list-type: atomic
              required:
                - collection
              x-kubernetes-validations:
                - rule: "!has(self.replicas) || self.replicas == 1 || (has(self.shardType) && self.shardType !=
                    'Basic')"
                  message: shardType Basic (the default) has one replica; set shardType Raft, which also converts
                    existing data
                  fieldPath: .replicas
                - rule: "!has(self.nodes) || self.nodes == 0 || has(self.group) || self.nodes >= (has(self.replicas) ?
                    self.replicas : 1)"
                  message: nodes must be at least replicas, or 0 to rest
                  fieldPath: .nodes
                - rule: "!has(self.assignments) || self.assignments.size() == (has(self.partitions) ? self.partitions
                    : 1)"
                  message: assignments needs one entry per partition (partitions defaults to 1)
                  fieldPath: .assignments
                - rule: "!has(self.shardType) || self.shardType != 'Raft' || !has(self.resolvedClass) ||
                    !has(self.resolvedClass.persistent) || self.resolvedClass.persistent"
                  message: "shardType Raft needs resolvedClass.persistent true: term, vote and log are always durable"
                  fieldPath: .shardType
                - rule: "!has(self.storage) || !has(self.storage.provider) || self.storage.provider != 'Memory' ||
                    (has(self.resolvedClass) && has(self.resolvedClass.persistent) &&
                    !self.resolvedClass.persistent)"
                  message: storage.provider Memory needs resolvedClass.persistent false
                  fieldPath: .storage.provider
                - rule: "!has(self.private) || !self.private || (has(self.shardType) && self.shardType == 'Raft' &&
                    !has(self.grid) && !has(self.gridOf) && !has(self.group) && !has(self.routes) &&
                    !has(self.resolvedClass) && !has(self.zenohRouters))"
                  message: private needs shardType Raft, and excludes grid, gridOf, group, routes, resolvedClass and
                    zenohRouters
                  fieldPath: .private
                - rule: self.collection == oldSelf.collection
                  message: "collection is immutable: create another OdgmCollection for that name, which starts empty"
                  fieldPath: .collection
                - rule: "(has(self.partitioning) ? self.partitioning : 'Hashed') == (has(oldSelf.partitioning) ?
                    oldSelf.partitioning : 'Hashed')"
                  message: "partitioning is immutable: ids would be looked for in other partitions; copy the objects
                    into a new collection"
                  fieldPath: .partitioning
                - rule: "(has(self.shardType) ? self.shardType : 'Basic') == (has(oldSelf.shardType) ?
                    oldSelf.shardType : 'Basic') || ((has(oldSelf.shardType) ? oldSelf.shardType :
                    'Basic') == 'Basic' && (has(self.shardType) ? self.shardType : 'Basic') ==
                    'Raft')"
                  message: "shardType can only change from Basic to Raft: keep it (Raft also runs with one replica),
                    or copy the objects into a new collection"
                  fieldPath: .shardType
                - rule: "(has(self.grid) ? self.grid : '') == (has(oldSelf.grid) ? oldSelf.grid : '')"
                  message: "grid is immutable: move the objects by backup and restore"
                  fieldPath: .grid
                - rule: "(has(self.gridOf) ? self.gridOf : '') == (has(oldSelf.gridOf) ? oldSelf.gridOf : '')"
                  message: "gridOf is immutable: create another OdgmCollection"
                  fieldPath: .gridOf
                - rule: "(has(self.private) ? self.private : false) == (has(oldSelf.private) ? oldSelf.private :
                    false)"
                  message: "private is immutable: create another OdgmCollection"
                  fieldPath: .private
                - rule: "(has(self.storage) && has(self.storage.provider) ? self.storage.provider : 'Volume') ==
                    (has(oldSelf.storage) && has(oldSelf.storage.provider) ?
                    oldSelf.storage.provider : 'Volume')"
                  message: "storage.provider is immutable: copy the objects into a new class"
                  fieldPath: .storage.provider
                - rule: (has(self.suspend) && self.suspend) || !has(self.resolvedClass) ||
                    !has(self.resolvedClass.consistency) || (self.resolvedClass.consistency !=
                    'Strong' || !has(self.shardType) || self.shardType != 'Mst' ||
                    !has(self.replicas) || self.replicas == 1) || (oldSelf.hasValue() &&
                    !(!has(oldSelf.value().resolvedClass) ||
                    !has(oldSelf.value().resolvedClass.consistency) ||
                    (oldSelf.value().resolvedClass.consistency != 'Strong' ||
                    !has(oldSelf.value().shardType) || oldSelf.value().shardType != 'Mst' ||
                    !has(oldSelf.value().replicas) || oldSelf.value().replicas == 1)))
                  message: "resolvedClass.consistency: several Mst replicas cannot answer Strong reads; set
                    consistency None, or shardType Raft for new data"
                  fieldPath: .resolvedClass.consistency
                  optionalOldSelf: true
                - rule: (has(self.suspend) && self.suspend) || !has(self.assignments) || (size(self.assignments) == 0)
                    || (oldSelf.hasValue() && !(!has(oldSelf.value().assignments) ||
                    (size(oldSelf.value().assignments) == 0)))
                  message: "assignments: remove this field. Not supported yet: it chooses among the members of a group
                    in several environments; within one, the operator places replicas and moves them
                    when pods come and go"
                  fieldPath: .assignments
                  optionalOldSelf: true
            status:
              description: "Observed state. Conditions: Ready, DataReady, FullyReplicated, Rebalancing and
                Protected; ReplicasApart with several replicas; Converting and RetainedData while
                they are true."
              type: object
              properties:
                acceptedGeneration:
                  description: The last generation that was valid and served; children follow this one.
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                adoptedAsBasic:
                  description: True if this object has taken over retained volumes as shardType Basic, so that a
                    change to Raft converts them. An object that is created as Raft does not convert
                    retained Basic data.
                  type: boolean
                assignmentGeneration:
                  description: Generation of the assignment that the pods serve by.
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                bytes:
                  description: Bytes of live data, one replica each. Unset with `objects`, or if they are not counted.
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                callFormat:
                  description: The format in which the data pods store calls.
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 2147483647
                classes:
                  description: "For a grid: the classes whose data it holds, including removed ones."
                  type: array
                  items:
                    description: A class whose data a grid holds.
                    type: object
                    properties:
                      collection:
                        description: Its wire name.
                        type: string
                        maxLength: 192
                      deletionPolicy:
                        description: "Always Retain: only the object that you wrote for the class can erase its data."
                        type: string
                        enum:
                          - Retain
                          - Delete
                      position:
                        description: Its permanent place in the stores.
                        type: integer
                        format: int32
                        minimum: 0
                        maximum: 2147483647
                      state:
                        description: "Resting: the class is disabled or was removed, and its data is kept."
                        type: string
                        enum:
                          - Serving
                          - Resting
                    required:
                      - collection
                      - deletionPolicy
                      - position
                      - state
                  maxItems: 2047
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - collection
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
                copies:
                  description: 'Copies of the data, as "available/desired": the serving replicas of the partition that
                    has the fewest, without Raft replicas that lag. With 1/1, losing one volume
                    loses data.'
                  type: string
                  maxLength: 16
                failingConnections:
                  description: Addresses that data pods cannot connect to. A function without ready pods is among
                    them.
                  type: array
                  items:
                    description: An address that a data pod has tried in vain, or has yet to try.
                    type: object
                    properties:
                      address:
                        description: Host and port.
                        type: string
                        maxLength: 320
                      lasting:
                        description: Whether every attempt has failed for 15 seconds.
                        type: boolean
                      message:
                        description: The data pod and its last error.
                        type: string
                        maxLength: 1024
                      target:
                        description: The kind of program at that address.
                        type: string
                        enum:
                          - DataPod
                          - Function
                          - Gateway
                    required:
                      - address
                      - lasting
                      - message
                      - target
                  maxItems: 32
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - address
                failingFunctions:
                  description: The functions whose calls have failed often, or have crashed, in the last five minutes.
                  type: array
                  items:
                    description: A fault of one version of a function.
                    type: object
                    properties:
                      message:
                        description: The error code, or the object, cause and line of a crash.
                        type: string
                        maxLength: 1024
                      name:
                        description: The method or binding.
                        type: string
                        maxLength: 253
                      reason:
                        description: Whether calls fail often, or a call has ended its process.
                        type: string
                        enum:
                          - FailureRate
                          - Crashing
                      revision:
                        description: The `pod-template-hash` of the pods that ran the calls, if it is known.
                        type: string
                        maxLength: 63
                    required:
                      - message
                      - name
                      - reason
                  maxItems: 32
                  x-kubernetes-list-type: atomic
                lagEntries:
                  description: "Raft: committed entries that the slowest replica lacks. Unset: none."
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                lagMs:
                  description: "Mst: longest time, in milliseconds, since a replica heard from another. Unset: none."
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                leadersBalanced:
                  description: Whether the numbers of partitions that the pods lead differ by at most one. Of Basic
                    and Mst partitions the primary counts, although every Mst replica takes writes.
                    Unset while a partition does not serve.
                  type: boolean
                nodeCount:
                  description: Data pods that exist.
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
                objects:
                  description: Objects, over all partitions. Unset while a partition does not serve.
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                observedGeneration:
                  description: The generation of spec that this status is about; -1 until a controller has seen the
                    object.
                  type: integer
                  format: int64
                  minimum: -1
                  maximum: 9007199254740991
                partitions:
                  description: Partitions by state.
                  type: object
                  properties:
                    degraded:
                      description: Partitions that serve with fewer replicas than desired.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                    moving:
                      description: Partitions that are being moved.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                    serving:
                      description: Partitions that serve requests.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                    total:
                      description: Planned number of partitions, or the number that exists if that is higher.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                    unavailable:
                      description: Partitions that do not serve requests.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                  required:
                    - serving
                    - total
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
                retainedGeneration:
                  description: "Set while the spec is not applied, if deleting the collection keeps its data
                    nevertheless: the `metadata.generation` for which that was checked."
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                selector:
                  description: Label selector of the data pods, as text.
                  type: string
                  maxLength: 1024
                service:
                  description: Service in front of the data pods.
                  type: string
                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                  minLength: 1
                  maxLength: 63
                shardType:
                  description: Replication protocol that the data has. During a conversion to Raft, it is still Basic.
                  type: string
                  enum:
                    - Basic
                    - Mst
                    - Raft
                site:
                  description: "With `group`: the stores that the OdgmGroup may admit."
                  type: object
                  properties:
                    identity:
                      description: Identity with which its stores are formatted.
                      type: string
                      maxLength: 64
                    number:
                      description: The site that the recorded stores belong to; `group.site` while there are none.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 3000
                    stores:
                      description: Its stores.
                      type: array
                      items:
                        description: One store of a site.
                        type: object
                        properties:
                          incarnation:
                            description: Drawn when it was formatted.
                            type: string
                            maxLength: 64
                          ordinal:
                            description: Ordinal of its pod.
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 2147483647
                          state:
                            description: "Intent: it is being formatted. Evacuated: it holds nothing, and its pod may go."
                            type: string
                            enum:
                              - Intent
                              - Formatted
                              - Evacuated
                        required:
                          - ordinal
                          - state
                      maxItems: 256
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - ordinal
                  required:
                    - identity
                    - number
                siteConfirmed:
                  description: "With `group`: its stores are new, or the other sites have confirmed that they still
                    belong to the group. Until then gateways get no route from this site."
                  type: boolean
                storeCount:
                  description: Data pods that the existing data is laid out for, also while none runs.
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 2147483647
                survives:
                  description: The largest failure that the data would survive now, by the replicas that are up.
                    Absent if that is not known, as for data in several sites.
                  type: string
                  enum:
                    - None
                    - Pod
                    - Node
                    - Zone
                troubledPartitions:
                  description: Unhealthy partitions, worst first.
                  type: array
                  items:
                    description: An unhealthy partition.
                    type: object
                    properties:
                      message:
                        description: Cause of the problem.
                        type: string
                        maxLength: 512
                      partition:
                        description: Its number.
                        type: integer
                        format: int32
                        minimum: 0
                        maximum: 65535
                      state:
                        description: Current state.
                        type: string
                        enum:
                          - Degraded
                          - Unavailable
                          - Moving
                    required:
                      - partition
                      - state
                  maxItems: 32
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - partition
              default:
                observedGeneration: -1
      subresources:
        status: {}
        scale:
          specReplicasPath: .spec.nodes
          statusReplicasPath: .status.nodeCount
          labelSelectorPath: .status.selector
      additionalPrinterColumns:
        - name: Collection
          type: string
          jsonPath: .spec.collection
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Reason
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
        - name: Nodes
          type: integer
          jsonPath: .status.nodeCount
        - name: Partitions
          type: integer
          jsonPath: .status.partitions.total
        - name: Serving
          type: integer
          jsonPath: .status.partitions.serving
        - name: Copies
          type: string
          jsonPath: .status.copies
        - name: Balanced
          type: boolean
          priority: 1
          jsonPath: .status.leadersBalanced
        - name: Moving
          type: string
          priority: 1
          jsonPath: .status.conditions[?(@.type=="Rebalancing")].status
        - name: Lag
          type: integer
          priority: 1
          jsonPath: .status.lagEntries
        - name: Grid
          type: string
          priority: 1
          jsonPath: .spec.grid
        - name: Type
          type: string
          priority: 1
          jsonPath: .status.shardType
        - name: Ids
          type: string
          priority: 1
          jsonPath: .status.objectIds
        - name: Objects
          type: integer
          priority: 1
          jsonPath: .status.objects
        - name: Bytes
          type: integer
          priority: 1
          jsonPath: .status.bytes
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
        - jsonPath: .spec.collection
