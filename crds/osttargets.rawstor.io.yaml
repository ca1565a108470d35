# Generated from the types in api/ by `npm run gen`. Do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: osttargets.rawstor.io
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
  labels:
    app.kubernetes.io/part-of: oaas-operator
spec:
  group: rawstor.io
  scope: Cluster
  names:
    kind: OstTarget
    listKind: OstTargetList
    plural: osttargets
    singular: osttarget
    shortNames:
      - ost
    categories:
      - rawstor
  versions:
    - name: v1alpha1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          description: A disk, partition or folder of a node that stores parts of objects.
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
              description: Node, disk, usable capacity and maintenance state of a target. An immutable field may
                change until status.incarnation is set.
              type: object
              properties:
                capacity:
                  description: "How much of it may be used. Default: all that is there when it is formatted."
                  anyOf:
                    - type: integer
                    - type: string
                  x-kubernetes-int-or-string: true
                  pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                  maxLength: 32
                device:
                  description: A disk or partition by id. At its first use, the kubelet formats it with ext4 if blkid
                    finds no signature on it. A device with partitions, another file system or other
                    files is refused. Immutable.
                  type: string
                  pattern: ^/dev/disk/by-(id|path|partuuid|uuid|partlabel)/[-A-Za-z0-9_.:+]+$
                  maxLength: 512
                formatDevice:
                  description: "False: `device` must already have ext4, and is not formatted even by a new cluster
                    that has no record of it. Set it in Git once the target is Ready. Default true."
                  type: boolean
                image:
                  description: "Image of its pod. Default: the operator's."
                  type: string
                  minLength: 1
                  maxLength: 512
                maintenance:
                  description: "Cordon: nothing new is put here. Drain: everything is moved away. Default None."
                  type: string
                  enum:
                    - None
                    - Cordon
                    - Drain
                nodeName:
                  description: Node that has the disk. Immutable.
                  type: string
                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                  minLength: 1
                  maxLength: 253
                overcommitPercent:
                  description: "Limit on the sum of the volumes' sizes, in percent of the capacity. Above 100 the disk
                    can fill up: its copies are then replaced, and writes to a last copy find no
                    room. Default 100."
                  type: integer
                  format: int32
                  minimum: 100
                  maximum: 10000
                path:
                  description: A folder, under a prefix that the operator allows. Immutable.
                  type: string
                  pattern: ^(/[A-Za-z0-9_][-A-Za-z0-9_.]*)+$
                  maxLength: 512
                publishedProtocol:
                  description: "Whether it serves the published Rawstor protocol, in which any client may list, create
                    and delete objects. RawstorVolumes and S3 do not need it; a StorageClass with
                    `location` does. A change restarts the pod. Default: the operator's
                    --published-protocol, which defaults to true."
                  type: boolean
                resources:
                  description: "CPU and memory of its pod. Default: the operator's."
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
                scrub:
                  description: Periodic check of all blocks against their checksums.
                  type: object
                  properties:
                    intervalSeconds:
                      description: "Time from the end of one scrub to the start of the next; 0: never. Default 604800, a
                        week."
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 31536000
                    mebibytesPerSecond:
                      description: MiB per second that a scrub reads. Default 32.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 100000
                topology:
                  description: "Rack and zone. Default: from the node's labels."
                  type: object
                  properties:
                    rack:
                      description: "Rack. Default: label topology.rawstor.io/rack of the node."
                      type: string
                      pattern: ^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$
                      maxLength: 63
                    zone:
                      description: "Zone. Default: label topology.kubernetes.io/zone of the node."
                      type: string
                      pattern: ^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$
                      maxLength: 63
                volumeClaimTemplate:
                  description: A claim of a StorageClass that binds on the node. Immutable, but its size may grow.
                  type: object
                  properties:
                    size:
                      description: Size; may grow.
                      anyOf:
                        - type: integer
                        - type: string
                      x-kubernetes-int-or-string: true
                      pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                      maxLength: 32
                    storageClassName:
                      description: "StorageClass. Default: the cluster's default."
                      type: string
                      pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                      maxLength: 253
                  required:
                    - size
                weight:
                  description: "Share of new data relative to other targets of the same size, in percent; 0: none.
                    Default 100."
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 1000
              required:
                - nodeName
              x-kubernetes-validations:
                - rule: "[has(self.path), has(self.device), has(self.volumeClaimTemplate)].exists_one(x, x)"
                  message: set exactly one of path, device, volumeClaimTemplate
                - rule: "!has(self.capacity) || (!string({'q': self.capacity}.q).endsWith('m') ||
                    !quantity(string({'q': self.capacity}.q)).isLessThan(quantity('1Mi'))) ||
                    (oldSelf.hasValue() && !(!has(oldSelf.value().capacity) || (!string({'q':
                    oldSelf.value().capacity}.q).endsWith('m') || !quantity(string({'q':
                    oldSelf.value().capacity}.q)).isLessThan(quantity('1Mi')))))"
                  message: "capacity: m means thousandths of a byte; use a unit such as Mi"
                  fieldPath: .capacity
                  optionalOldSelf: true
                - rule: "!has(self.volumeClaimTemplate) || !has(self.volumeClaimTemplate.size) || (!string({'q':
                    self.volumeClaimTemplate.size}.q).endsWith('m') || !quantity(string({'q':
                    self.volumeClaimTemplate.size}.q)).isLessThan(quantity('1Mi'))) ||
                    (oldSelf.hasValue() && !(!has(oldSelf.value().volumeClaimTemplate) ||
                    !has(oldSelf.value().volumeClaimTemplate.size) || (!string({'q':
                    oldSelf.value().volumeClaimTemplate.size}.q).endsWith('m') ||
                    !quantity(string({'q':
                    oldSelf.value().volumeClaimTemplate.size}.q)).isLessThan(quantity('1Mi')))))"
                  message: "volumeClaimTemplate.size: m means thousandths of a byte; use a unit such as Mi"
                  fieldPath: .volumeClaimTemplate.size
                  optionalOldSelf: true
            status:
              description: "Observed state. Conditions: Ready, DiskHealthy, Registered, Drained, LastCopy,
                Vacated, DiskFull, NodeMayExpire."
              type: object
              properties:
                acceptedGeneration:
                  description: The last generation that was valid and served; children follow this one.
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                address:
                  description: Numeric IPv4 and port of its Service, the location that clients use.
                  type: string
                  maxLength: 64
                capacity:
                  description: Size and use of the disk.
                  type: object
                  properties:
                    available:
                      description: availableBytes, rounded down, such as 1.5Gi.
                      type: string
                      maxLength: 16
                    availableBytes:
                      description: Bytes left for new objects.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    diskFreeBytes:
                      description: Bytes that the file system has left, including those promised to objects.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    total:
                      description: totalBytes, rounded down, such as 1.5Gi.
                      type: string
                      maxLength: 16
                    totalBytes:
                      description: Bytes in total.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    used:
                      description: usedBytes, rounded down, such as 1.5Gi.
                      type: string
                      maxLength: 16
                    usedBytes:
                      description: Bytes in use.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                  required:
                    - availableBytes
                    - totalBytes
                    - usedBytes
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
                damage:
                  description: Objects with damaged blocks, oldest damage first.
                  type: array
                  items:
                    description: The damaged blocks of one object.
                    type: object
                    properties:
                      blocks:
                        description: Number of damaged blocks of 4 KiB.
                        type: integer
                        format: int32
                        minimum: 0
                        maximum: 2147483647
                      id:
                        description: Id of the object; for a copy of a volume, the id of the volume.
                        type: string
                        maxLength: 36
                      ranges:
                        description: The first damaged ranges of the object, in ascending order. Damage in snapshots is not
                          listed.
                        type: array
                        items:
                          description: Consecutive damaged blocks.
                          type: object
                          properties:
                            lengthBytes:
                              description: Length of the range.
                              type: integer
                              format: int64
                              minimum: 0
                              maximum: 9007199254740991
                            offset:
                              description: Bytes from the start of the object.
                              type: integer
                              format: int64
                              minimum: 0
                              maximum: 9007199254740991
                          required:
                            - lengthBytes
                            - offset
                        maxItems: 16
                        x-kubernetes-list-type: atomic
                      since:
                        description: Time at which the first of them was found.
                        type: string
                        format: date-time
                        maxLength: 64
                      snapshots:
                        description: Number of snapshots that it refuses, because their journal was damaged. Default 0.
                        type: integer
                        format: int32
                        minimum: 0
                        maximum: 2147483647
                    required:
                      - blocks
                      - id
                      - since
                  maxItems: 32
                  x-kubernetes-list-type: atomic
                incarnation:
                  description: Identity of the disk, drawn when it was formatted.
                  type: string
                  maxLength: 64
                lastErrors:
                  description: The latest errors of the disk, newest first.
                  type: array
                  items:
                    description: An error of a disk.
                    type: object
                    properties:
                      code:
                        description: errno or our own code, such as EIO.
                        type: string
                        maxLength: 63
                      count:
                        description: Number of consecutive occurrences.
                        type: integer
                        format: int32
                        minimum: 0
                        maximum: 2147483647
                      message:
                        description: Message of the error.
                        type: string
                        maxLength: 512
                      time:
                        description: When.
                        type: string
                        format: date-time
                        maxLength: 64
                    required:
                      - code
                      - time
                  maxItems: 32
                  x-kubernetes-list-type: atomic
                lastScrubTime:
                  description: End of the last scrub of the whole disk.
                  type: string
                  format: date-time
                  maxLength: 64
                objects:
                  description: Objects on it.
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
                snapshots:
                  description: The snapshots of its current copies, if there are any.
                  type: object
                  properties:
                    count:
                      description: How many there are.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    orphans:
                      description: How many of them belong to volumes that were deleted or are retained.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    used:
                      description: usedBytes, rounded down, such as 1.5Gi.
                      type: string
                      maxLength: 16
                    usedBytes:
                      description: Bytes that all of them take.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                  required:
                    - count
                    - orphans
                    - usedBytes
                topology:
                  description: Rack and zone in effect.
                  type: object
                  properties:
                    rack:
                      description: "Rack. Default: label topology.rawstor.io/rack of the node."
                      type: string
                      pattern: ^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$
                      maxLength: 63
                    zone:
                      description: "Zone. Default: label topology.kubernetes.io/zone of the node."
                      type: string
                      pattern: ^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$
                      maxLength: 63
                volumeCopies:
                  description: Those of its objects that are copies of volumes.
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
              default:
                observedGeneration: -1
          x-kubernetes-validations:
            - rule: "!(has(oldSelf.status) && has(oldSelf.status.incarnation)) || self.spec.nodeName ==
                oldSelf.spec.nodeName"
              message: "spec.nodeName is immutable: drain this target and make another on that node"
              fieldPath: .spec.nodeName
            - rule: "!(has(oldSelf.status) && has(oldSelf.status.incarnation)) || (has(self.spec) &&
                has(self.spec.path) ? self.spec.path : '') == (has(oldSelf.spec) &&
                has(oldSelf.spec.path) ? oldSelf.spec.path : '')"
              message: "spec.path is immutable: drain this target and make another"
              fieldPath: .spec.path
            - rule: "!(has(oldSelf.status) && has(oldSelf.status.incarnation)) || (has(self.spec) &&
                has(self.spec.device) ? self.spec.device : '') == (has(oldSelf.spec) &&
                has(oldSelf.spec.device) ? oldSelf.spec.device : '')"
              message: "spec.device is immutable: drain this target and make another"
              fieldPath: .spec.device
            - rule: "!(has(oldSelf.status) && has(oldSelf.status.incarnation)) || (has(self.spec) &&
                has(self.spec.volumeClaimTemplate) &&
                has(self.spec.volumeClaimTemplate.storageClassName) ?
                self.spec.volumeClaimTemplate.storageClassName : '') == (has(oldSelf.spec) &&
                has(oldSelf.spec.volumeClaimTemplate) &&
                has(oldSelf.spec.volumeClaimTemplate.storageClassName) ?
                oldSelf.spec.volumeClaimTemplate.storageClassName : '')"
              message: "spec.volumeClaimTemplate.storageClassName is immutable: drain this target and make
                another"
              fieldPath: .spec.volumeClaimTemplate.storageClassName
            - rule: "!(has(oldSelf.status) && has(oldSelf.status.incarnation)) || quantity(string((has(self.spec)
                && has(self.spec.volumeClaimTemplate) && has(self.spec.volumeClaimTemplate.size) ?
                self.spec.volumeClaimTemplate.size :
                '0'))).compareTo(quantity(string((has(oldSelf.spec) &&
                has(oldSelf.spec.volumeClaimTemplate) && has(oldSelf.spec.volumeClaimTemplate.size)
                ? oldSelf.spec.volumeClaimTemplate.size : '0')))) >= 0"
              message: "spec.volumeClaimTemplate.size cannot shrink: claims only grow"
              fieldPath: .spec.volumeClaimTemplate.size
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Node
          type: string
          jsonPath: .spec.nodeName
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Reason
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
        - name: Total
          type: string
          jsonPath: .status.capacity.total
        - name: Used
          type: string
          jsonPath: .status.capacity.used
        - name: Free
          type: string
          jsonPath: .status.capacity.available
        - name: Maintenance
          type: string
          jsonPath: .spec.maintenance
        - name: Snapshots
          type: integer
          jsonPath: .status.snapshots.count
        - name: Orphans
          type: integer
          jsonPath: .status.snapshots.orphans
        - name: Snapshot-Space
          type: string
          jsonPath: .status.snapshots.used
        - name: Address
          type: string
          priority: 1
          jsonPath: .status.address
        - name: Objects
          type: integer
          priority: 1
          jsonPath: .status.objects
        - name: Disk
          type: string
          priority: 1
          jsonPath: .status.conditions[?(@.type=="DiskHealthy")].status
        - name: Scrubbed
          type: date
          priority: 1
          jsonPath: .status.lastScrubTime
        - name: Message
          type: string
          priority: 1
          jsonPath: .status.conditions[?(@.type=="Ready")].message
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      selectableFields:
        - jsonPath: .spec.nodeName
