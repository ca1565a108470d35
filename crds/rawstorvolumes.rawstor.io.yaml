# Generated from the types in api/ by `npm run gen`. Do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: rawstorvolumes.rawstor.io
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
  labels:
    app.kubernetes.io/part-of: oaas-operator
spec:
  group: rawstor.io
  scope: Namespaced
  names:
    kind: RawstorVolume
    listKind: RawstorVolumeList
    plural: rawstorvolumes
    singular: rawstorvolume
    shortNames:
      - rvol
    categories:
      - rawstor
  versions:
    - name: v1alpha1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          description: "A volume: chunks on targets, copied as its policy says."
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
              description: Size, mode and policy of a volume. An immutable field may change until status.volumeId
                is set.
              type: object
              properties:
                deletionPolicy:
                  description: Whether the data is kept when this object is deleted. For the volume of a claim, the
                    reclaim policy of the PersistentVolume decides instead. Default Retain.
                  type: string
                  enum:
                    - Retain
                    - Delete
                export:
                  description: "How it is offered to clients that do not speak Rawstor. Not with policy.encryption.
                    Default: not at all."
                  type: object
                  properties:
                    nbd:
                      description: As a network block device.
                      type: object
                      properties:
                        port:
                          description: Port of its Service. Default 10809.
                          type: integer
                          format: int32
                          minimum: 1
                          maximum: 65535
                        readOnly:
                          description: Whether writes are refused. Default false.
                          type: boolean
                        requireClientName:
                          description: Whether a writable export refuses clients that do not name themselves with the export
                            name VOLUME/CLIENT. Other clients are told apart only by their
                            addresses. Default false.
                          type: boolean
                healingBytesPerSecond:
                  description: "Bytes per second that a rebuild copies for each stripe, at least 1Mi; may change while
                    one runs. Default: 100M on the node that uses the volume, and 50M if mds
                    rebuilds it."
                  anyOf:
                    - type: integer
                    - type: string
                  x-kubernetes-int-or-string: true
                  pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                  maxLength: 32
                mode:
                  description: "Mutable: for block devices. Immutable: one client, such as an S3 gateway, appends to
                    it, and then it is only read; it has no mounts, stripes, snapshots, source, qos
                    or export. The mode cannot change. Default Mutable."
                  type: string
                  enum:
                    - Mutable
                    - Immutable
                passphraseChange:
                  description: "Any label, such as a date. Each new value changes the passphrase of all volumes that
                    use the Secret of policy.encryption: from the entry key.previous to the entry
                    key, or likewise for the entry that secretRef names. The condition
                    PassphraseChanged reports it. Default: no change."
                  type: string
                  minLength: 1
                  maxLength: 63
                policy:
                  description: How its data is cut up, copied and prepared.
                  type: object
                  properties:
                    checksum:
                      description: Checksum of each block of 4 KiB. Immutable. Default Xxh3. None is not supported yet.
                      type: string
                      enum:
                        - None
                        - Xxh3
                    chunkSize:
                      description: "Size of a chunk, a power of two from 1Mi to 1Ti. Chunks are spread over several
                        targets, so the volume may be larger than any disk. Whole: each copy is on
                        one target. Immutable. Default Whole."
                      type: string
                      enum:
                        - Whole
                        - 1Mi
                        - 2Mi
                        - 4Mi
                        - 8Mi
                        - 16Mi
                        - 32Mi
                        - 64Mi
                        - 128Mi
                        - 256Mi
                        - 512Mi
                        - 1Gi
                        - 2Gi
                        - 4Gi
                        - 8Gi
                        - 16Gi
                        - 32Gi
                        - 64Gi
                        - 128Gi
                        - 256Gi
                        - 512Gi
                        - 1Ti
                    compression:
                      description: Compression before encryption; with mode Immutable only. Immutable. Default None. Lz4
                        is not supported yet.
                      type: string
                      enum:
                        - None
                        - Lz4
                        - Zstd
                    distribution:
                      description: Over how many targets.
                      type: object
                      properties:
                        targets:
                          description: "Number of stripes, up to 32: each copy is spread over this many targets if there are
                            enough. Above 1 it needs a chunkSize, and with a chunkSize it is
                            immutable. 0: as many as there are targets at creation, up to 8. Default
                            0."
                          type: integer
                          format: int32
                          minimum: 0
                          maximum: 10000
                    encryption:
                      description: "Encryption by the client. Immutable. Default: none."
                      type: object
                      properties:
                        secretRef:
                          description: Secret with the passphrase. The PersistentVolume of this volume must name it, with its
                            namespace, as nodeStageSecretRef.
                          type: object
                          properties:
                            key:
                              description: Key in it. Default key.
                              type: string
                              pattern: ^[-._a-zA-Z0-9]+$
                              maxLength: 253
                            name:
                              description: Name of the Secret.
                              type: string
                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                              minLength: 1
                              maxLength: 253
                          required:
                            - name
                      required:
                        - secretRef
                    failureDomain:
                      description: Domain that no two copies of a chunk share. Default Host.
                      type: string
                      enum:
                        - Target
                        - Host
                        - Rack
                        - Zone
                    locality:
                      description: "Preferred: one copy moves to the node that has used the volume for five minutes. With
                        chunkSize Whole only. Default None."
                      type: string
                      enum:
                        - None
                        - Preferred
                    redundancy:
                      description: "Copies, or data and parity. Default: two copies, one of which suffices to read and
                        write."
                      type: object
                      properties:
                        copies:
                          description: Copies of each chunk; 1 means no redundancy.
                          type: integer
                          format: int32
                          minimum: 1
                          maximum: 8
                        dataShards:
                          description: "Data shards of erasure coding. Not supported yet: setting it stalls the object with
                            reason Unsupported."
                          type: integer
                          format: int32
                          minimum: 2
                          maximum: 32
                        minCopies:
                          description: "Fewest current copies with which it is still served. Default: 1 of at most 2, else 2."
                          type: integer
                          format: int32
                          minimum: 1
                          maximum: 8
                        parityShards:
                          description: "Parity shards of erasure coding. Not supported yet: setting it stalls the object with
                            reason Unsupported."
                          type: integer
                          format: int32
                          minimum: 1
                          maximum: 16
                      x-kubernetes-validations:
                        - rule: has(self.copies) != (has(self.dataShards) || has(self.parityShards))
                          message: set copies, or dataShards and parityShards
                        - rule: has(self.dataShards) == has(self.parityShards)
                          message: dataShards and parityShards belong together
                          fieldPath: .parityShards
                        - rule: "!has(self.minCopies) || (has(self.copies) && self.minCopies <= self.copies)"
                          message: minCopies must not be above copies
                          fieldPath: .minCopies
                    selector:
                      description: "Targets that may be used, by their labels. Default: all."
                      type: object
                      properties:
                        matchExpressions:
                          description: Further terms, all of which must hold.
                          type: array
                          items:
                            description: One term of a label selector.
                            type: object
                            properties:
                              key:
                                description: Label key.
                                type: string
                                minLength: 1
                                maxLength: 317
                              operator:
                                description: How key and values relate.
                                type: string
                                enum:
                                  - In
                                  - NotIn
                                  - Exists
                                  - DoesNotExist
                              values:
                                description: Values for In and NotIn.
                                type: array
                                items:
                                  description: The value of a label.
                                  type: string
                                  pattern: ^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$
                                  maxLength: 63
                                maxItems: 32
                                x-kubernetes-list-type: atomic
                            required:
                              - key
                              - operator
                          maxItems: 16
                          x-kubernetes-list-type: atomic
                        matchLabels:
                          description: Labels that must all be there with these values.
                          type: object
                          additionalProperties:
                            description: The value of a label.
                            type: string
                            pattern: ^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$
                            maxLength: 63
                          maxProperties: 16
                qos:
                  description: "Limits of its client; may change while it is in use. Default: none."
                  type: object
                  properties:
                    bytesPerSecond:
                      description: "Bytes read and written per second, at least 4Ki. Default: no limit."
                      anyOf:
                        - type: integer
                        - type: string
                      x-kubernetes-int-or-string: true
                      pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                      maxLength: 32
                    iops:
                      description: "Reads, writes and discards per second. Default: no limit."
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 2147483647
                size:
                  description: Size of the volume; may grow, and may be lowered as far as status.size.
                  anyOf:
                    - type: integer
                    - type: string
                  x-kubernetes-int-or-string: true
                  pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                  maxLength: 32
                source:
                  description: "Initial content, which is copied before the volume is Ready. Immutable. Default:
                    zeros."
                  type: object
                  properties:
                    snapshotId:
                      description: A snapshot, as status.snapshots of its volume lists it.
                      type: string
                      pattern: ^[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$
                      maxLength: 36
                    volume:
                      description: A RawstorVolume of the same namespace, as it is at that moment.
                      type: string
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      minLength: 1
                      maxLength: 253
                  x-kubernetes-validations:
                    - rule: has(self.volume) != has(self.snapshotId)
                      message: set exactly one of volume, snapshotId
                volumeId:
                  description: "An existing volume to adopt. Immutable. Default: a new one."
                  type: string
                  pattern: ^[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$
                  maxLength: 36
              required:
                - size
              x-kubernetes-validations:
                - rule: "!has(self.policy) || !has(self.policy.locality) || self.policy.locality == 'None' ||
                    !has(self.policy.chunkSize) || self.policy.chunkSize == 'Whole'"
                  message: policy.locality Preferred needs chunkSize Whole
                  fieldPath: .policy.locality
                - rule: "!has(self.policy) || !has(self.policy.compression) || self.policy.compression == 'None' ||
                    (has(self.mode) && self.mode == 'Immutable')"
                  message: policy.compression needs mode Immutable
                  fieldPath: .policy.compression
                - rule: "!has(self.policy) || !has(self.policy.redundancy) || !has(self.policy.redundancy.dataShards)
                    || (has(self.mode) && self.mode == 'Immutable')"
                  message: erasure coding needs mode Immutable; use copies
                  fieldPath: .policy.redundancy.dataShards
                - rule: "!(has(self.volumeId) && has(self.source))"
                  message: "volumeId adopts a volume, source makes one: set at most one"
                  fieldPath: .source
                - rule: "!has(self.size) || (!string({'q': self.size}.q).endsWith('m') || !quantity(string({'q':
                    self.size}.q)).isLessThan(quantity('1Mi'))) || (oldSelf.hasValue() &&
                    !(!has(oldSelf.value().size) || (!string({'q':
                    oldSelf.value().size}.q).endsWith('m') || !quantity(string({'q':
                    oldSelf.value().size}.q)).isLessThan(quantity('1Mi')))))"
                  message: "size: m means thousandths of a byte; use a unit such as Mi"
                  fieldPath: .size
                  optionalOldSelf: true
            status:
              description: "Observed state. Conditions: Ready, Allocated, Redundant, Exported, PassphraseChanged,
                DiskFull, MountFailed."
              type: object
              properties:
                acceptedGeneration:
                  description: The last generation that was valid and served; children follow this one.
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                chunks:
                  description: Chunks.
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
                  description: Its copies, if each is on one target as a whole.
                  type: array
                  items:
                    description: A copy of the volume.
                    type: object
                    properties:
                      state:
                        description: "Current: it has every write. Syncing: it is being filled. Out: it lacks writes."
                        type: string
                        enum:
                          - Current
                          - Syncing
                          - Out
                      target:
                        description: The OstTarget.
                        type: string
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                        minLength: 1
                        maxLength: 253
                    required:
                      - state
                      - target
                  maxItems: 16
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - target
                diskFree:
                  description: Least free space among the file systems that hold its copies, rounded down, such as
                    1.8Gi.
                  type: string
                  maxLength: 16
                endpoint:
                  description: Where the export answers, host:port.
                  type: string
                  maxLength: 260
                expiredPromotion:
                  description: The value of annotation rawstor.io/promote-copy, once its outage is over. It has no
                    effect.
                  type: string
                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                  minLength: 1
                  maxLength: 253
                exportSecret:
                  description: Secret in this namespace with the export's pre-shared key, as entry keys.psk.
                  type: string
                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                  minLength: 1
                  maxLength: 253
                fill:
                  description: Progress of copying spec.source, while that lasts.
                  type: object
                  properties:
                    doneBytes:
                      description: Bytes copied.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    ratio:
                      description: Fraction of the bytes that is copied.
                      type: string
                      pattern: ^(0(\.[0-9]{1,9})?|1(\.0{1,9})?)$
                      minLength: 1
                      maxLength: 11
                    totalBytes:
                      description: Total bytes to copy.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                  required:
                    - doneBytes
                    - totalBytes
                locality:
                  description: "With policy.locality Preferred: whether that node has a copy."
                  type: object
                  properties:
                    message:
                      description: Where the local copy is, or why there is none.
                      type: string
                      maxLength: 4096
                    node:
                      description: Node that uses the volume.
                      type: string
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      minLength: 1
                      maxLength: 253
                    since:
                      description: Since when the node has used it, at the latest.
                      type: string
                      format: date-time
                      maxLength: 64
                  required:
                    - message
                    - node
                    - since
                move:
                  description: The copy that moves to another target, or that should and cannot.
                  type: object
                  properties:
                    message:
                      description: The copy that moves and the reason, or the obstacle to its move.
                      type: string
                      maxLength: 4096
                    summary:
                      description: 'The reason and the targets, such as "Growth: a to b", "Growth: blocked" or "Request:
                        done".'
                      type: string
                      maxLength: 600
                  required:
                    - message
                    - summary
                node:
                  description: Node that it is attached to.
                  type: string
                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                  minLength: 1
                  maxLength: 253
                observedGeneration:
                  description: The generation of spec that this status is about; -1 until a controller has seen the
                    object.
                  type: integer
                  format: int64
                  minimum: -1
                  maximum: 9007199254740991
                rebuild:
                  description: Progress of making copies.
                  type: object
                  properties:
                    doneBytes:
                      description: Bytes copied.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    ratio:
                      description: Fraction of the bytes that is copied.
                      type: string
                      pattern: ^(0(\.[0-9]{1,9})?|1(\.0{1,9})?)$
                      minLength: 1
                      maxLength: 11
                    totalBytes:
                      description: Total bytes to copy.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                  required:
                    - doneBytes
                    - totalBytes
                redundancy:
                  description: Chunks by how many copies they have.
                  type: object
                  properties:
                    degraded:
                      description: Chunks that lack a copy.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    lost:
                      description: Chunks without a current copy.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    whole:
                      description: Chunks with all their copies.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                  required:
                    - degraded
                    - lost
                    - whole
                room:
                  description: Least room for growth and snapshots among the targets of its copies, such as 17Mi.
                  type: string
                  maxLength: 16
                sealed:
                  description: "With mode Immutable: whether it takes no more writes."
                  type: boolean
                size:
                  description: Size that clients see, such as 10Gi. Less than spec.size while the volume grows.
                  type: string
                  maxLength: 32
                sizeBytes:
                  description: Size that clients see, in bytes.
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                snapshotCount:
                  description: How many snapshots it has.
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 2147483647
                snapshotSpace:
                  description: Space that its snapshots take in each copy, such as 1.5Gi.
                  type: string
                  maxLength: 16
                snapshots:
                  description: Its snapshots; those that have been taken are listed oldest first.
                  type: array
                  items:
                    description: A snapshot of the volume.
                    type: object
                    properties:
                      clones:
                        description: How many clones are being filled from it.
                        type: integer
                        format: int32
                        minimum: 0
                        maximum: 2147483647
                      deleteWhenRead:
                        description: "True: it is deleted once those clones are complete."
                        type: boolean
                      failure:
                        description: Why it has not been taken yet, or why it is Lost.
                        type: string
                        maxLength: 1024
                      id:
                        description: Id to give as source.snapshotId of a clone.
                        type: string
                        maxLength: 63
                      name:
                        description: The name that its requester chose.
                        type: string
                        maxLength: 128
                      state:
                        description: Whether it can be read.
                        type: string
                        enum:
                          - Pending
                          - Ready
                          - Deleting
                          - Lost
                      time:
                        description: When it was taken.
                        type: string
                        format: date-time
                        maxLength: 64
                      usedBytes:
                        description: "Bytes that it takes in each copy: what was overwritten between it and the next
                          snapshot."
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                    required:
                      - id
                      - name
                      - state
                      - usedBytes
                  maxItems: 64
                  x-kubernetes-list-type: atomic
                stripes:
                  description: "Stripes that its chunks are spread over. Default: each copy is whole."
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 2147483647
                suspectRanges:
                  description: "With mode Immutable: the ranges that may be damaged in every available copy,
                    ascending. If there are too many to list, the last one covers the rest."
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
                targets:
                  description: Targets that hold some of them, or that are planned to while the volume is allocated.
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 2147483647
                volumeId:
                  description: Id of the volume in mds.
                  type: string
                  maxLength: 36
              default:
                observedGeneration: -1
          x-kubernetes-validations:
            - rule: "!has(oldSelf.status) || !has(oldSelf.status.volumeId) || !has(self.spec.policy) ||
                !has(self.spec.policy.chunkSize) || self.spec.policy.chunkSize == 'Whole' ||
                self.spec.?policy.?distribution.?targets.orValue(0) ==
                oldSelf.spec.?policy.?distribution.?targets.orValue(0)"
              message: "spec.policy.distribution.targets is immutable: copy the data into a new volume"
              fieldPath: .spec.policy.distribution.targets
            - rule: "!(has(oldSelf.status) && has(oldSelf.status.volumeId)) || (has(self.spec) &&
                has(self.spec.mode) ? self.spec.mode : 'Mutable') == (has(oldSelf.spec) &&
                has(oldSelf.spec.mode) ? oldSelf.spec.mode : 'Mutable')"
              message: "spec.mode is immutable: copy the data into a new volume"
              fieldPath: .spec.mode
            - rule: "!(has(oldSelf.status) && has(oldSelf.status.volumeId)) || (has(self.spec) &&
                has(self.spec.volumeId) ? self.spec.volumeId : '') == (has(oldSelf.spec) &&
                has(oldSelf.spec.volumeId) ? oldSelf.spec.volumeId : '')"
              message: "spec.volumeId is immutable: delete this RawstorVolume under Retain, and apply it again"
              fieldPath: .spec.volumeId
            - rule: "!(has(oldSelf.status) && has(oldSelf.status.volumeId)) || (has(self.spec) &&
                has(self.spec.policy) && has(self.spec.policy.chunkSize) ?
                self.spec.policy.chunkSize : 'Whole') == (has(oldSelf.spec) &&
                has(oldSelf.spec.policy) && has(oldSelf.spec.policy.chunkSize) ?
                oldSelf.spec.policy.chunkSize : 'Whole')"
              message: "spec.policy.chunkSize is immutable: copy the data into a new volume"
              fieldPath: .spec.policy.chunkSize
            - rule: "!(has(oldSelf.status) && has(oldSelf.status.volumeId)) || (has(self.spec) &&
                has(self.spec.policy) && has(self.spec.policy.checksum) ? self.spec.policy.checksum
                : 'Xxh3') == (has(oldSelf.spec) && has(oldSelf.spec.policy) &&
                has(oldSelf.spec.policy.checksum) ? oldSelf.spec.policy.checksum : 'Xxh3')"
              message: "spec.policy.checksum is immutable: copy the data into a new volume"
              fieldPath: .spec.policy.checksum
            - rule: "!(has(oldSelf.status) && has(oldSelf.status.volumeId)) || (has(self.spec) &&
                has(self.spec.policy) && has(self.spec.policy.compression) ?
                self.spec.policy.compression : 'None') == (has(oldSelf.spec) &&
                has(oldSelf.spec.policy) && has(oldSelf.spec.policy.compression) ?
                oldSelf.spec.policy.compression : 'None')"
              message: "spec.policy.compression is immutable: copy the data into a new volume"
              fieldPath: .spec.policy.compression
            - rule: "!(has(oldSelf.status) && has(oldSelf.status.volumeId)) || (has(self.spec) &&
                has(self.spec.policy) && has(self.spec.policy.encryption) &&
                has(self.spec.policy.encryption.secretRef) &&
                has(self.spec.policy.encryption.secretRef.name) ?
                self.spec.policy.encryption.secretRef.name : '') == (has(oldSelf.spec) &&
                has(oldSelf.spec.policy) && has(oldSelf.spec.policy.encryption) &&
                has(oldSelf.spec.policy.encryption.secretRef) &&
                has(oldSelf.spec.policy.encryption.secretRef.name) ?
                oldSelf.spec.policy.encryption.secretRef.name : '')"
              message: "spec.policy.encryption.secretRef.name is immutable: copy the data into a new volume"
              fieldPath: .spec.policy.encryption.secretRef.name
            - rule: "!(has(oldSelf.status) && has(oldSelf.status.volumeId)) || (has(self.spec) &&
                has(self.spec.policy) && has(self.spec.policy.encryption) &&
                has(self.spec.policy.encryption.secretRef) &&
                has(self.spec.policy.encryption.secretRef.key) ?
                self.spec.policy.encryption.secretRef.key : 'key') == (has(oldSelf.spec) &&
                has(oldSelf.spec.policy) && has(oldSelf.spec.policy.encryption) &&
                has(oldSelf.spec.policy.encryption.secretRef) &&
                has(oldSelf.spec.policy.encryption.secretRef.key) ?
                oldSelf.spec.policy.encryption.secretRef.key : 'key')"
              message: "spec.policy.encryption.secretRef.key is immutable: copy the data into a new volume"
              fieldPath: .spec.policy.encryption.secretRef.key
            - rule: "!(has(oldSelf.status) && has(oldSelf.status.volumeId)) || (has(self.spec) &&
                has(self.spec.source) && has(self.spec.source.volume) ? self.spec.source.volume :
                '') == (has(oldSelf.spec) && has(oldSelf.spec.source) &&
                has(oldSelf.spec.source.volume) ? oldSelf.spec.source.volume : '')"
              message: "spec.source.volume is immutable: it is read once, when the volume is made"
              fieldPath: .spec.source.volume
            - rule: "!(has(oldSelf.status) && has(oldSelf.status.volumeId)) || (has(self.spec) &&
                has(self.spec.source) && has(self.spec.source.snapshotId) ?
                self.spec.source.snapshotId : '') == (has(oldSelf.spec) && has(oldSelf.spec.source)
                && has(oldSelf.spec.source.snapshotId) ? oldSelf.spec.source.snapshotId : '')"
              message: "spec.source.snapshotId is immutable: it is read once, when the volume is made"
              fieldPath: .spec.source.snapshotId
            - rule: "!(has(oldSelf.status) && has(oldSelf.status.sizeBytes)) ||
                (quantity(string(self.spec.size)).add(4096).sub(oldSelf.status.sizeBytes)
                .isGreaterThan(quantity('0'))) ||
                quantity(string(self.spec.size)).compareTo(quantity(string(oldSelf.spec.size))) >=
                0"
              message: "spec.size cannot shrink: keep at least status.size, or copy the data into a smaller
                volume"
              fieldPath: .spec.size
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Size
          type: string
          jsonPath: .status.size
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Reason
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
        - name: Redundant
          type: string
          jsonPath: .status.conditions[?(@.type=="Redundant")].status
        - name: Node
          type: string
          jsonPath: .status.node
        - name: Room
          type: string
          jsonPath: .status.room
        - name: Move
          type: string
          jsonPath: .status.move.summary
        - name: Disk-Free
          type: string
          priority: 1
          jsonPath: .status.diskFree
        - name: Snapshots
          type: integer
          jsonPath: .status.snapshotCount
        - name: Snapshot-Space
          type: string
          jsonPath: .status.snapshotSpace
        - name: Endpoint
          type: string
          priority: 1
          jsonPath: .status.endpoint
        - name: Mode
          type: string
          priority: 1
          jsonPath: .spec.mode
        - name: Stripes
          type: integer
          priority: 1
          jsonPath: .status.stripes
        - name: Volume
          type: string
          priority: 1
          jsonPath: .status.volumeId
        - name: Degraded
          type: integer
          priority: 1
          jsonPath: .status.redundancy.degraded
        - name: Redundancy
          type: string
          priority: 1
          jsonPath: .status.conditions[?(@.type=="Redundant")].reason
        - name: Copies
          type: string
          priority: 1
          jsonPath: .status.conditions[?(@.type=="Redundant")].message
        - name: Message
          type: string
          priority: 1
          jsonPath: .status.conditions[?(@.type=="Ready")].message
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
