# Generated from the types in api/ by `npm run gen`. Do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: odgmgroups.oaas.io
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
  labels:
    app.kubernetes.io/part-of: oaas-operator
spec:
  group: oaas.io
  scope: Namespaced
  names:
    kind: OdgmGroup
    listKind: OdgmGroupList
    plural: odgmgroups
    singular: odgmgroup
    shortNames:
      - ogrp
    categories:
      - oaas
  versions:
    - name: v1alpha1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          description: Joins the OdgmCollections of one class in several environments, called sites, and
            decides which of them hold each partition.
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
              description: The sites, and the layout of the data across them.
              type: object
              properties:
                assignments:
                  description: "Sites of each partition by id: one entry per partition, in their order. A site that is
                    named twice holds two replicas. Default: the operator decides."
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
                collection:
                  description: Wire name of the collection. Immutable.
                  type: string
                  pattern: ^[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                  maxLength: 192
                partitions:
                  description: Partitions. Default 1.
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 4096
                replicas:
                  description: "Replicas of each partition, over all sites. Default: 1 for Basic, otherwise one per
                    site, and at most 9 for Raft."
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 32
                revision:
                  description: "The class is taken from a site whose OdgmCollection has this `group.revision`, so that
                    a site that has missed an edit cannot undo it. Default: from a site that has
                    none."
                  type: string
                  maxLength: 64
                shardType:
                  description: Replication protocol. Can only change from Basic to Raft. Default Basic.
                  type: string
                  enum:
                    - Basic
                    - Mst
                    - Raft
                sites:
                  description: The sites. New Basic data lives in the first. A site that has joined must be drained or
                    given up before it is left out.
                  type: array
                  items:
                    description: One site of a group.
                    type: object
                    properties:
                      allPartitions:
                        description: It holds a replica of every partition. Default false.
                        type: boolean
                      cluster:
                        description: "UID of its cluster. Default: this cluster."
                        type: string
                        minLength: 1
                        maxLength: 64
                      collection:
                        description: Name of its OdgmCollection, in the namespace that has the name of this one.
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
                        description: "The number by which `assignments` name it. Default: they cannot name it."
                        type: integer
                        format: int32
                        minimum: 1
                        maximum: 2147483647
                      maxShards:
                        description: "Most replicas that it holds, over all partitions. Default: no limit."
                        type: integer
                        format: int32
                        minimum: 0
                        maximum: 65535
                      preferred:
                        description: "Raft partitions without a `primary` are led from preferred sites. Default: if no site
                          is preferred, the first is."
                        type: boolean
                      state:
                        description: "Draining: its replicas move to the other sites. Lost: its data is given up, and it
                          returns only with empty stores. Default Active."
                        type: string
                        enum:
                          - Active
                          - Draining
                          - Lost
                    required:
                      - collection
                      - environment
                  minItems: 1
                  maxItems: 32
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - environment
              required:
                - collection
                - sites
              x-kubernetes-validations:
                - rule: self.collection == oldSelf.collection
                  message: "collection is immutable: delete this OdgmGroup and make one of the other name"
                  fieldPath: .collection
            status:
              description: "Observed state. Conditions: Ready, DataReady, FullyReplicated, SurvivesSiteLoss."
              type: object
              properties:
                acceptedGeneration:
                  description: The last generation that was valid and served; children follow this one.
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                assignmentGeneration:
                  description: Generation of the assignment that the meta group has committed.
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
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
                  description: Copies of the data, as "available/desired", of the partition that has the fewest.
                  type: string
                  maxLength: 16
                founder:
                  description: Identity of the stores that served the first generation. Stores of another history
                    never join.
                  type: string
                  maxLength: 64
                nextSite:
                  description: The lowest site number that no generation has had.
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 2147483647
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
                readySites:
                  description: Sites that are ready, as "ready/active".
                  type: string
                  maxLength: 16
                shardType:
                  description: Replication protocol that the data has. During a conversion to Raft, it is still Basic.
                  type: string
                  enum:
                    - Basic
                    - Mst
                    - Raft
                sites:
                  description: One row per site of the spec.
                  type: array
                  items:
                    description: State of one site.
                    type: object
                    properties:
                      cluster:
                        description: UID of its cluster.
                        type: string
                        minLength: 1
                        maxLength: 64
                      confirmed:
                        description: Whether the other sites had confirmed its stores when it was last read. Unset until it
                          is read, which does not count as a confirmation.
                        type: boolean
                      environment:
                        description: Its environment.
                        type: string
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                        minLength: 1
                        maxLength: 63
                      ifLost:
                        description: The cost of losing this site for good, as the data is placed now.
                        type: string
                        enum:
                          - Nothing
                          - RecentWrites
                          - Data
                      knownSites:
                        description: Numbers of the sites that its OdgmCollection listed when it was last read. Its gateways
                          route only to these.
                        type: array
                        items:
                          type: integer
                          format: int32
                          minimum: 0
                          maximum: 2147483647
                        maxItems: 256
                        x-kubernetes-list-type: set
                      lagEntries:
                        description: "Raft: committed entries that its slowest replica lacks, rounded down to a power of
                          ten. Unset while all have caught up."
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                      leaders:
                        description: Raft partitions that it leads.
                        type: integer
                        format: int32
                        minimum: 0
                        maximum: 2147483647
                      members:
                        description: Ordinals of its members in the generation.
                        type: array
                        items:
                          type: integer
                          format: int32
                          minimum: 0
                          maximum: 2147483647
                        maxItems: 256
                        x-kubernetes-list-type: set
                      message:
                        description: Cause of the state.
                        type: string
                        maxLength: 512
                      nodes:
                        description: Planned data pods.
                        type: integer
                        format: int32
                        minimum: 0
                        maximum: 2147483647
                      number:
                        description: Its number. Unset until the group knows which numbers are taken, and once it has left.
                        type: integer
                        format: int32
                        minimum: 0
                        maximum: 3000
                      replicas:
                        description: Replicas that are assigned to it, over all partitions, also while they do not serve.
                        type: integer
                        format: int32
                        minimum: 0
                        maximum: 2147483647
                      state:
                        description: "Joining: it serves no generation yet, or the other sites have not confirmed its
                          stores. Behind: a replica lacks writes, a pod serves an older class with
                          older rules, or its gateways lack a route to a new site. Unreachable: none
                          of its data pods answers. Refused: its stores cannot join. Removed: the
                          generation names nothing there, so its ClassRuntime may be deleted."
                        type: string
                        enum:
                          - Joining
                          - Ready
                          - Behind
                          - Unreachable
                          - Refused
                          - Draining
                          - Removed
                      voters:
                        description: Voters of the meta group that it holds.
                        type: integer
                        format: int32
                        minimum: 0
                        maximum: 2147483647
                    required:
                      - environment
                      - state
                  maxItems: 32
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - environment
              default:
                observedGeneration: -1
      subresources:
        status: {}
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
        - name: Sites
          type: string
          jsonPath: .status.readySites
        - name: Type
          type: string
          jsonPath: .status.shardType
        - name: Copies
          type: string
          jsonPath: .status.copies
        - name: Survives
          type: string
          jsonPath: .status.conditions[?(@.type=="SurvivesSiteLoss")].status
        - name: Message
          type: string
          priority: 1
          jsonPath: .status.conditions[?(@.type=="Ready")].message
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
