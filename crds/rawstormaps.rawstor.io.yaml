# Generated from the types in api/ by `npm run gen`. Do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: rawstormaps.rawstor.io
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
  labels:
    app.kubernetes.io/part-of: oaas-operator
spec:
  group: rawstor.io
  scope: Cluster
  names:
    kind: RawstorMap
    listKind: RawstorMapList
    plural: rawstormaps
    singular: rawstormap
    shortNames:
      - rmap
  versions:
    - name: v1alpha1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          description: The map of one volume, written by the operator and mds. Do not edit it.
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
              description: Size, copies and user of a volume.
              type: object
              properties:
                attachment:
                  description: "The node that uses the volume; no other node may open it. In a stripe other than
                    stripe 0, the last attachment that opened it. Default: none."
                  type: object
                  properties:
                    failure:
                      description: "Why the mount on the node has failed. Default: it works."
                      type: string
                      maxLength: 1024
                    node:
                      description: The node.
                      type: string
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      minLength: 1
                      maxLength: 253
                    number:
                      description: Epoch that began with this attachment.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    pod:
                      description: "NAMESPACE/NAME of the pod that has the volume to itself. Default: the node's driver
                        has it."
                      type: string
                      maxLength: 317
                  required:
                    - node
                    - number
                copies:
                  description: One per target.
                  type: array
                  items:
                    description: A copy on one target.
                    type: object
                    properties:
                      address:
                        description: Where the target listens, host:port.
                        type: string
                        minLength: 1
                        maxLength: 260
                      currentUntilEpoch:
                        description: "Last epoch in which it was current; it lacks later snapshots. Default: it has none."
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                      disk:
                        description: "The disk that holds it: status.incarnation of the OstTarget, recorded by the
                          operator."
                        type: string
                        maxLength: 64
                      move:
                        description: "Set while it takes the place of another copy. Default: it does not."
                        type: object
                        properties:
                          from:
                            description: The OstTarget whose copy is removed once the new one is current.
                            type: string
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                            minLength: 1
                            maxLength: 253
                          reason:
                            description: Why the copy moves.
                            type: string
                            enum:
                              - Growth
                              - Snapshot
                              - Request
                              - Locality
                              - Rebalancing
                        required:
                          - from
                          - reason
                      retiring:
                        description: "True: it is removed once there are enough others. Default false."
                        type: boolean
                      state:
                        description: Whether it has every write.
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
                      - address
                      - state
                      - target
                  minItems: 1
                  maxItems: 16
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - target
                encryption:
                  description: "Clients encrypt the data. Set when the map is created. Default: they do not."
                  type: object
                  properties:
                    cipher:
                      description: Cipher of the data.
                      type: string
                      enum:
                        - Aes256Xts
                    keyGeneration:
                      description: How often the data key was wrapped with a new passphrase. Default 0.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                    secretNamespace:
                      description: "Namespace of the Secret, as the PersistentVolume says. Default: that of the volume."
                      type: string
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      minLength: 1
                      maxLength: 253
                    secretRef:
                      description: "As in the RawstorVolume. Default: entry key of the Secret that the client is given."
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
                    wrappedKey:
                      description: "The data key, encrypted with the user's passphrase. Of a chunked volume, only the
                        first stripe has it. Default: no client has opened the volume yet."
                      type: string
                      minLength: 1
                      maxLength: 512
                  required:
                    - cipher
                epoch:
                  description: "Rises with every new lease and every change of a copy's state. 0: its objects are
                    being made."
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                export:
                  description: "The NBD export of the volume. Default: none."
                  type: object
                  properties:
                    account:
                      description: NAMESPACE/NAME of the ServiceAccount that mds admits to this volume only.
                      type: string
                      minLength: 3
                      maxLength: 317
                    acknowledgedLoss:
                      description: "The last loss that a user acknowledged; in the first stripe only. Default: none."
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    clients:
                      description: "Clients that did not disconnect in order, oldest first; in the first stripe only.
                        Default: none."
                      type: array
                      items:
                        description: A client of an export, which may connect again with cached data.
                        type: object
                        properties:
                          id:
                            description: The name that it gave itself, or @ and its address.
                            type: string
                            minLength: 1
                            maxLength: 128
                          superseded:
                            description: "True: its cached data is out of date, and it is refused. Default false."
                            type: boolean
                        required:
                          - id
                      maxItems: 256
                      x-kubernetes-list-type: atomic
                    clientsRevision:
                      description: Rises with every change of clients. Default 0.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    lostWritesEpoch:
                      description: "Epoch in which this map last lost writes that had been answered. Default: it lost
                        none."
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    secret:
                      description: "The Secret with the pre-shared key; in the first stripe only. Default: there is none
                        yet."
                      type: string
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      minLength: 1
                      maxLength: 253
                  required:
                    - account
                features:
                  description: "Features that a client must have to open the volume. Default: none."
                  type: array
                  items:
                    description: A feature of volumes that older releases lack, such as "snapshots".
                    type: string
                    maxLength: 63
                  maxItems: 16
                  x-kubernetes-list-type: set
                growToBytes:
                  description: "Desired size while the volume grows. Default: none."
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                healingBytesPerSecond:
                  description: "Bytes per second that a rebuild copies. Default: the client's own rate."
                  type: integer
                  format: int64
                  minimum: 1
                  maximum: 9007199254740991
                lease:
                  description: "The client that may write. Default: none."
                  type: object
                  properties:
                    background:
                      description: "True: it only repairs copies, and yields to a client that uses the volume. Default
                        false."
                      type: boolean
                    epoch:
                      description: Epoch that began with this lease.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    features:
                      description: "Features that the client has. Default: none."
                      type: array
                      items:
                        description: A feature of volumes that older releases lack, such as "snapshots".
                        type: string
                        maxLength: 63
                      maxItems: 16
                      x-kubernetes-list-type: atomic
                    holder:
                      description: Random id that the client chooses when it opens the volume.
                      type: string
                      minLength: 1
                      maxLength: 63
                    node:
                      description: Node that it runs on.
                      type: string
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      minLength: 1
                      maxLength: 253
                  required:
                    - epoch
                    - holder
                    - node
                passphraseChange:
                  description: "The last requested change of the passphrase; in the first stripe only. Default: none."
                  type: object
                  properties:
                    done:
                      description: "True: the previous passphrase is not needed any more. Default false."
                      type: boolean
                    id:
                      description: spec.passphraseChange of the RawstorVolume.
                      type: string
                      minLength: 1
                      maxLength: 63
                    message:
                      description: "The result, or what mds waits for. Default: mds has not begun."
                      type: string
                      maxLength: 1024
                  required:
                    - id
                policy:
                  description: Number of copies, and where they may be.
                  type: object
                  properties:
                    copies:
                      description: Copies.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 8
                    failureDomain:
                      description: Failure domain that no two copies share.
                      type: string
                      enum:
                        - Target
                        - Host
                        - Rack
                        - Zone
                    locality:
                      description: Whether a copy follows the attached node. Default None.
                      type: string
                      enum:
                        - None
                        - Preferred
                    minCopies:
                      description: Fewest current copies with which it is served.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 8
                  required:
                    - copies
                    - failureDomain
                    - minCopies
                qos:
                  description: "Limits of the client. Default: none."
                  type: object
                  properties:
                    bytesPerSecond:
                      description: "Bytes per second. Default: no limit."
                      type: integer
                      format: int64
                      minimum: 1
                      maximum: 9007199254740991
                    iops:
                      description: "Operations per second. Default: no limit."
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 2147483647
                reverts:
                  description: "Reverts to its own snapshots; in the first stripe only. Default: none was requested."
                  type: object
                  properties:
                    last:
                      description: "The last accepted request. Default: none."
                      type: object
                      properties:
                        beganEpoch:
                          description: "Epoch in which the copying began, for this revert or an earlier one. Default: never."
                          type: integer
                          format: int64
                          minimum: 0
                          maximum: 9007199254740991
                        doneBytes:
                          description: Bytes that the running attempt has compared. Default 0.
                          type: integer
                          format: int64
                          minimum: 0
                          maximum: 9007199254740991
                        endedEpoch:
                          description: "Epoch in which that copying ended. Default: it has not."
                          type: integer
                          format: int64
                          minimum: 0
                          maximum: 9007199254740991
                        failure:
                          description: "Why the volume keeps, or gets back, its content from before the revert. Default: no
                            failure."
                          type: string
                          maxLength: 1024
                        id:
                          description: Its request.
                          type: string
                          maxLength: 16
                        safetyId:
                          description: The snapshot that keeps the content from before the revert.
                          type: string
                          maxLength: 63
                        snapshotId:
                          description: The snapshot whose content the volume gets.
                          type: string
                          maxLength: 63
                        state:
                          description: How far it has come.
                          type: string
                          enum:
                            - Preparing
                            - Copying
                            - Ended
                        totalBytes:
                          description: "Bytes that it compares. Default: mds has not begun."
                          type: integer
                          format: int64
                          minimum: 0
                          maximum: 9007199254740991
                      required:
                        - id
                        - safetyId
                        - snapshotId
                        - state
                    refusal:
                      description: "Why the last of the requests was refused. Default: it was accepted."
                      type: string
                      maxLength: 1024
                    requests:
                      description: The requests that were accepted or refused, oldest first. None of them is run again.
                      type: array
                      items:
                        description: Identifies a request to revert.
                        type: string
                        maxLength: 16
                      maxItems: 256
                      x-kubernetes-list-type: atomic
                  required:
                    - requests
                revocation:
                  description: "The last attachment that the operator ended, until its node attaches again. Default:
                    none."
                  type: object
                  properties:
                    epoch:
                      description: Epoch that began with the revocation.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    fenced:
                      description: "True: every current copy refuses the node's reads and writes. Default false."
                      type: boolean
                    holder:
                      description: "The client whose lease ended with it. Default: there was no lease."
                      type: string
                      maxLength: 63
                    node:
                      description: The node that lost the volume.
                      type: string
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      minLength: 1
                      maxLength: 253
                    number:
                      description: Number of the attachment.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    pod:
                      description: "The pod of the attachment. Default: it had none."
                      type: string
                      maxLength: 317
                  required:
                    - epoch
                    - node
                    - number
                selector:
                  description: "Targets that it may use: the selector of its last RawstorVolume. Default: all."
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
                sizeBytes:
                  description: Size that clients see; of a stripe, its share of that.
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                snapshots:
                  description: "Snapshots; those that have been taken are listed oldest first. Default: none."
                  type: array
                  items:
                    description: The volume as it was at one moment.
                    type: object
                    properties:
                      deleteWhenRead:
                        description: "True: it is deleted once it has no readers. Default false."
                        type: boolean
                      epoch:
                        description: "Epoch that began when it became Ready. Default: it has not been taken."
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                      failure:
                        description: "Why the last attempt to take it failed, or why it is Lost. Default: no failure."
                        type: string
                        maxLength: 1024
                      id:
                        description: Id that the requester chose, unique in the volume.
                        type: string
                        minLength: 1
                        maxLength: 63
                      layer:
                        description: "Name of its layer on the targets. Default: it has not been taken."
                        type: string
                        maxLength: 63
                      name:
                        description: Name that the requester chose, unique in the volume.
                        type: string
                        minLength: 1
                        maxLength: 128
                      namespaces:
                        description: "Namespaces that may clone it, besides that of the volume. Default: none."
                        type: array
                        items:
                          description: A DNS subdomain (RFC 1123), as most object names are.
                          type: string
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                          minLength: 1
                          maxLength: 253
                        maxItems: 16
                        x-kubernetes-list-type: set
                      owner:
                        description: "The object that it was requested for, as KIND/NAMESPACE/NAME. Default: none."
                        type: string
                        maxLength: 400
                      readers:
                        description: "Ids of the clones that are reading it. Default: none."
                        type: array
                        items:
                          description: A DNS subdomain (RFC 1123), as most object names are.
                          type: string
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                          minLength: 1
                          maxLength: 253
                        maxItems: 64
                        x-kubernetes-list-type: atomic
                      sizeBytes:
                        description: "Size of the whole volume when it was taken. Default: it has not been taken."
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                      state:
                        description: Whether it can be read.
                        type: string
                        enum:
                          - Pending
                          - Ready
                          - Deleting
                          - Lost
                      time:
                        description: "When it was taken. Default: it has not been taken."
                        type: string
                        format: date-time
                        maxLength: 64
                    required:
                      - id
                      - name
                      - state
                  maxItems: 64
                  x-kubernetes-list-type: atomic
                source:
                  description: "Set while mds fills a clone; no client may open it until then. Default: it is
                    complete."
                  type: object
                  properties:
                    filledBytes:
                      description: Every current copy durably has the snapshot's content below this offset. Default 0.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    snapshotId:
                      description: The snapshot.
                      type: string
                      minLength: 1
                      maxLength: 63
                    totalBytes:
                      description: "Size of the snapshot. Default: mds has not begun to copy it."
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    volumeId:
                      description: The RawstorMap that lists the snapshot.
                      type: string
                      minLength: 1
                      maxLength: 63
                  required:
                    - snapshotId
                    - volumeId
                stripe:
                  description: "Its place in a striped volume. Default: it is a whole volume."
                  type: object
                  properties:
                    chunkBytes:
                      description: Size of a chunk.
                      type: integer
                      format: int64
                      minimum: 4096
                      maximum: 9007199254740991
                    count:
                      description: Number of stripes of the volume.
                      type: integer
                      format: int32
                      minimum: 2
                      maximum: 32
                    index:
                      description: Number of this stripe, from 0.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 31
                    volumeId:
                      description: Id of the volume, which is also the name of the map of stripe 0.
                      type: string
                      minLength: 1
                      maxLength: 36
                  required:
                    - chunkBytes
                    - count
                    - index
                    - volumeId
                volume:
                  description: "The RawstorVolume that it belongs to. Default: none, its data is retained."
                  type: object
                  properties:
                    name:
                      description: Its name.
                      type: string
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      minLength: 1
                      maxLength: 253
                    namespace:
                      description: Its namespace.
                      type: string
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      minLength: 1
                      maxLength: 253
                    uid:
                      description: Its uid.
                      type: string
                      minLength: 1
                      maxLength: 63
                  required:
                    - name
                    - namespace
                    - uid
              required:
                - copies
                - epoch
                - policy
                - sizeBytes
              x-kubernetes-validations:
                - rule: "!has(self.lease) || has(self.lease.features) || !(has(self.features) || has(self.source) ||
                    has(self.stripe) || has(self.encryption))"
                  message: "the volume uses features that the lease holder lacks: upgrade mds and the driver"
            status:
              description: Work on the copies, reported by its client.
              type: object
              properties:
                acceptedGeneration:
                  description: The last generation that was valid and served; children follow this one.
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
                observedGeneration:
                  description: The generation of spec that this status is about; -1 until a controller has seen the
                    object.
                  type: integer
                  format: int64
                  minimum: -1
                  maximum: 9007199254740991
                snapshots:
                  description: Space that the Ready snapshots take on one copy, as last reported.
                  type: array
                  items:
                    description: The space of one snapshot.
                    type: object
                    properties:
                      id:
                        description: Id of the snapshot.
                        type: string
                        maxLength: 63
                      usedBytes:
                        description: "Bytes that its layer holds: what was overwritten between it and the next snapshot."
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                    required:
                      - id
                      - usedBytes
                  maxItems: 64
                  x-kubernetes-list-type: atomic
                work:
                  description: Resynchronization of copies, and why it is blocked.
                  type: object
                  properties:
                    doneBytes:
                      description: Bytes copied.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    totalBytes:
                      description: Total bytes to copy.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    trouble:
                      description: Why the work is blocked.
                      type: string
                      maxLength: 1024
              default:
                observedGeneration: -1
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Namespace
          type: string
          jsonPath: .spec.volume.namespace
        - name: Volume
          type: string
          jsonPath: .spec.volume.name
        - name: Former
          type: string
          jsonPath: .metadata.annotations.rawstor\.io/former-name
        - name: Stripe
          type: integer
          priority: 1
          jsonPath: .spec.stripe.index
        - name: Bytes
          type: integer
          priority: 1
          jsonPath: .spec.sizeBytes
        - name: Epoch
          type: integer
          jsonPath: .spec.epoch
        - name: Target
          type: string
          jsonPath: .spec.copies[0].target
        - name: Stale
          type: string
          jsonPath: .spec.copies[?(@.state!='Current')].target
        - name: Node
          type: string
          jsonPath: .spec.lease.node
        - name: Paused
          type: string
          jsonPath: .metadata.annotations.rawstor\.io/paused
        - name: Deleted
          type: date
          jsonPath: .metadata.deletionTimestamp
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
