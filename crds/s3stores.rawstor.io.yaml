# Generated from the types in api/ by `npm run gen`. Do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: s3stores.rawstor.io
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
  labels:
    app.kubernetes.io/part-of: oaas-operator
spec:
  group: rawstor.io
  scope: Cluster
  names:
    kind: S3Store
    listKind: S3StoreList
    plural: s3stores
    singular: s3store
    categories:
      - rawstor
  versions:
    - name: v1alpha1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          description: An S3 service on the cluster's targets. It runs in the namespace rawstor-s3, which also
            holds the Secrets and claims that it names. Deleting it keeps all data for a later store
            of the same name.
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
              description: Gateways, storage policy and index of a store.
              type: object
              properties:
                allowPublicReads:
                  description: Lets S3Buckets serve their publicPrefixes without a signature. A change restarts the
                    gateways one by one. Default false.
                  type: boolean
                allowedNamespaces:
                  description: "Namespaces whose S3Buckets and S3Keys are served. Taking one out revokes its keys and
                    keeps its buckets. Default: all namespaces."
                  type: array
                  items:
                    description: A DNS label (RFC 1123).
                    type: string
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                    minLength: 1
                    maxLength: 63
                  maxItems: 1024
                  x-kubernetes-list-type: set
                domains:
                  description: "A request to BUCKET.DOMAIN is virtual-hosted. Default: only path-style requests."
                  type: array
                  items:
                    description: A DNS subdomain (RFC 1123), as most object names are.
                    type: string
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    minLength: 1
                    maxLength: 253
                  maxItems: 8
                  x-kubernetes-list-type: set
                index:
                  description: The index, which holds the names and places of all objects.
                  type: object
                  properties:
                    backup:
                      description: "Backups of the index, in addition to its journal on the targets. Default: none."
                      type: object
                      properties:
                        keep:
                          description: Good backups that are kept. Default 7.
                          type: integer
                          format: int32
                          minimum: 1
                          maximum: 1000
                        schedule:
                          description: "Five fields of cron in UTC, or a macro as in OdgmBackup. Default: hourly."
                          type: string
                          pattern: ^((\S+ ){4}\S+|@(yearly|annually|monthly|weekly|daily|midnight|hourly))$
                          maxLength: 128
                        target:
                          description: "Where they are written. It must not be in this store. Default folder: STORE-index."
                          type: object
                          properties:
                            claim:
                              description: A PersistentVolumeClaim of this namespace.
                              type: object
                              properties:
                                folder:
                                  description: "Folder in it. Default: the name of the OdgmBackup."
                                  type: string
                                  pattern: ^[A-Za-z0-9_][-A-Za-z0-9_.=]*(/[A-Za-z0-9_][-A-Za-z0-9_.=]*)*$
                                  maxLength: 253
                                name:
                                  description: Name of the PersistentVolumeClaim.
                                  type: string
                                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                  minLength: 1
                                  maxLength: 253
                              required:
                                - name
                            s3:
                              description: A bucket of S3 or of a server that speaks its protocol.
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
                                caRef:
                                  description: Authorities to trust beside the public ones.
                                  type: object
                                  properties:
                                    key:
                                      description: Key of the certificates. Default ca.crt.
                                      type: string
                                      pattern: ^[-._a-zA-Z0-9]+$
                                      maxLength: 253
                                    kind:
                                      description: Default ConfigMap.
                                      type: string
                                      enum:
                                        - ConfigMap
                                        - Secret
                                    name:
                                      description: Name of the ConfigMap or Secret.
                                      type: string
                                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                      minLength: 1
                                      maxLength: 253
                                  required:
                                    - name
                                endpoint:
                                  description: "Address of the server. Default: that of AWS for the region."
                                  type: string
                                  pattern: ^https?://[^\s?#@]+$
                                  maxLength: 1024
                                folder:
                                  description: "Prefix of all keys. Default: the name of the OdgmBackup."
                                  type: string
                                  pattern: ^[A-Za-z0-9_][-A-Za-z0-9_.=]*(/[A-Za-z0-9_][-A-Za-z0-9_.=]*)*$
                                  maxLength: 253
                                region:
                                  description: Region of the bucket. Default us-east-1.
                                  type: string
                                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                                  minLength: 1
                                  maxLength: 63
                                secretRef:
                                  description: Access keys.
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
                                serviceAccountName:
                                  description: A ServiceAccount of this namespace that has a role (IRSA, EKS Pod Identity).
                                  type: string
                                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                  minLength: 1
                                  maxLength: 253
                              required:
                                - bucket
                              x-kubernetes-validations:
                                - rule: has(self.secretRef) != has(self.serviceAccountName)
                                  message: set exactly one of secretRef, serviceAccountName
                                  fieldPath: .secretRef
                          x-kubernetes-validations:
                            - rule: has(self.claim) != has(self.s3)
                              message: set exactly one of claim, s3
                      required:
                        - target
                    resources:
                      description: "CPU and memory of each replica. Default: requests of 100m and 512Mi, and a limit of
                        2Gi."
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
                    restore:
                      description: Fills an empty index from its journal or a backup. It leaves any other index as it is,
                        and the condition Restored says so. Remove it when the store is Ready.
                      type: object
                      properties:
                        at:
                          description: "The newest backup that was begun by then. An older backup than the newest can name
                            segments that no longer exist. Default: the newest."
                          type: string
                          format: date-time
                          maxLength: 64
                        from:
                          description: "Journal loses the last seconds. Backup loses all changes since the backup, and stops
                            the gateways meanwhile. Default: Journal, but Backup if `source`, `at`
                            or `history` is set, or if the store has `index.backup` and no journal."
                          type: string
                          enum:
                            - Journal
                            - Backup
                        history:
                          description: Needed if the folder has several histories; the condition Stalled lists them.
                          type: string
                          pattern: ^([0-9a-f]{12}|unrecorded)$
                          maxLength: 12
                        journal:
                          description: Id of the journal. Needed if the disks hold several; the condition Stalled lists them.
                          type: string
                          pattern: ^[0-9a-f]{8}$
                          maxLength: 8
                        source:
                          description: "Where the backups are. Default: `backup.target`."
                          type: object
                          properties:
                            claim:
                              description: A PersistentVolumeClaim of this namespace.
                              type: object
                              properties:
                                folder:
                                  description: "Folder in it. Default: the name of the OdgmBackup."
                                  type: string
                                  pattern: ^[A-Za-z0-9_][-A-Za-z0-9_.=]*(/[A-Za-z0-9_][-A-Za-z0-9_.=]*)*$
                                  maxLength: 253
                                name:
                                  description: Name of the PersistentVolumeClaim.
                                  type: string
                                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                  minLength: 1
                                  maxLength: 253
                              required:
                                - name
                            s3:
                              description: A bucket of S3 or of a server that speaks its protocol.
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
                                caRef:
                                  description: Authorities to trust beside the public ones.
                                  type: object
                                  properties:
                                    key:
                                      description: Key of the certificates. Default ca.crt.
                                      type: string
                                      pattern: ^[-._a-zA-Z0-9]+$
                                      maxLength: 253
                                    kind:
                                      description: Default ConfigMap.
                                      type: string
                                      enum:
                                        - ConfigMap
                                        - Secret
                                    name:
                                      description: Name of the ConfigMap or Secret.
                                      type: string
                                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                      minLength: 1
                                      maxLength: 253
                                  required:
                                    - name
                                endpoint:
                                  description: "Address of the server. Default: that of AWS for the region."
                                  type: string
                                  pattern: ^https?://[^\s?#@]+$
                                  maxLength: 1024
                                folder:
                                  description: "Prefix of all keys. Default: the name of the OdgmBackup."
                                  type: string
                                  pattern: ^[A-Za-z0-9_][-A-Za-z0-9_.=]*(/[A-Za-z0-9_][-A-Za-z0-9_.=]*)*$
                                  maxLength: 253
                                region:
                                  description: Region of the bucket. Default us-east-1.
                                  type: string
                                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                                  minLength: 1
                                  maxLength: 63
                                secretRef:
                                  description: Access keys.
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
                                serviceAccountName:
                                  description: A ServiceAccount of this namespace that has a role (IRSA, EKS Pod Identity).
                                  type: string
                                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                  minLength: 1
                                  maxLength: 253
                              required:
                                - bucket
                              x-kubernetes-validations:
                                - rule: has(self.secretRef) != has(self.serviceAccountName)
                                  message: set exactly one of secretRef, serviceAccountName
                                  fieldPath: .secretRef
                          x-kubernetes-validations:
                            - rule: has(self.claim) != has(self.s3)
                              message: set exactly one of claim, s3
                    size:
                      description: "Minimum size of each claim: three times the index, at least 16Mi. Larger claims are
                        kept. Default 10Gi."
                      anyOf:
                        - type: integer
                        - type: string
                      x-kubernetes-int-or-string: true
                      pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                      maxLength: 32
                    spread:
                      description: "Hard: a replica waits rather than share a domain while another has none. Soft:
                        replicas may share a domain, and Redundant accepts that. Default: Hard,
                        unless the cluster has fewer than three nodes or replicas already share
                        one."
                      type: string
                      enum:
                        - Hard
                        - Soft
                    spreadBy:
                      description: Node label of the failure domains over which the replicas are spread, such as
                        topology.kubernetes.io/zone. They also spread over nodes. Default
                        kubernetes.io/hostname.
                      type: string
                      pattern: ^([a-z0-9][-a-z0-9.]{0,252}/)?[A-Za-z0-9][-A-Za-z0-9_.]{0,62}$
                      maxLength: 317
                    storageClassName:
                      description: "StorageClass of its claims. It can change until a claim is bound. Default: that of
                        other OdgmCollections."
                      type: string
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      minLength: 1
                      maxLength: 253
                  x-kubernetes-validations:
                    - rule: "!has(self.restore) || has(self.restore.source) || has(self.backup) || (has(self.restore.from)
                        ? self.restore.from == 'Journal' : !has(self.restore.at) &&
                        !has(self.restore.history))"
                      message: a restore from a backup needs restore.source, or backup
                      fieldPath: .restore
                    - rule: "!has(self.restore) || !has(self.restore.from) || self.restore.from == 'Backup' ||
                        !(has(self.restore.source) || has(self.restore.at) ||
                        has(self.restore.history))"
                      message: "source, at and history select a backup: remove them, or set from: Backup"
                      fieldPath: .restore.from
                    - rule: "!has(self.restore) || !has(self.restore.journal) || (has(self.restore.from) ?
                        self.restore.from == 'Journal' : !has(self.restore.source) &&
                        !has(self.backup))"
                      message: "journal needs from: Journal"
                      fieldPath: .restore.journal
                passphraseChange:
                  description: "Any label, such as a date. Each new value restarts the gateways one by one, and
                    changes the passphrase of policy.encryption: from the entry key.previous to the
                    entry key, or likewise for the entry that secretRef names. The condition
                    PassphraseChanged reports it. Default: no change."
                  type: string
                  minLength: 1
                  maxLength: 63
                policy:
                  description: How new segments are stored. A change leaves existing segments as they are.
                  type: object
                  properties:
                    compression:
                      description: Compression of each chunk. Default None.
                      type: string
                      enum:
                        - None
                        - Zstd
                    encryption:
                      description: "Encryption of each chunk with AES-256-GCM. Immutable once status.endpoint is set.
                        Default: none."
                      type: object
                      properties:
                        secretRef:
                          description: Secret with the passphrase. Objects are unreadable without it; see passphraseChange.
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
                      description: Domain that no two copies share. Default Host.
                      type: string
                      enum:
                        - Target
                        - Host
                        - Rack
                        - Zone
                    redundancy:
                      description: Copies of each segment.
                      type: object
                      properties:
                        copies:
                          description: Copies; 1 means no redundancy. Default 3.
                          type: integer
                          format: int32
                          minimum: 1
                          maximum: 8
                        minCopies:
                          description: "Fewest current copies with which a segment takes writes. Default: 1 of at most 2, else
                            2."
                          type: integer
                          format: int32
                          minimum: 1
                          maximum: 8
                      x-kubernetes-validations:
                        - rule: "!has(self.minCopies) || self.minCopies <= (has(self.copies) ? self.copies : 3)"
                          message: minCopies must not be above copies (default 3)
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
                reclaimDelaySeconds:
                  description: Least time for which an unused segment is kept. A download that takes longer can fail
                    if its object is deleted or moved. Default 3600.
                  type: integer
                  format: int32
                  minimum: 60
                  maximum: 2592000
                replicas:
                  description: Gateway pods. Default 2.
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 32
                resources:
                  description: "CPU and memory of each gateway. Default: requests of 100m and 256Mi, and a limit of
                    1Gi."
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
                tls:
                  description: "Serves HTTPS, on port 8443. Default: only HTTP, on port 8080."
                  type: object
                  properties:
                    only:
                      description: Closes the plain port, and makes AWS_ENDPOINT_URL in the Secrets of keys the HTTPS
                        endpoint. The certificate must then cover STORE.rawstor-s3.svc. Default
                        false.
                      type: boolean
                    secretRef:
                      description: Secret with tls.crt and tls.key.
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
                  required:
                    - secretRef
            status:
              description: "Observed state. Conditions: Ready, DataReady, Redundant, Recoverable, BackedUp,
                Restored, PassphraseChanged."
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
                damagedObjects:
                  description: Objects that cannot be read; absent if none is known. Their S3Buckets name them.
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                endpoint:
                  description: Address of the gateways inside the cluster. It is set once they have served the index.
                  type: string
                  maxLength: 256
                indexSurvives:
                  description: The largest failure that the index would survive now; absent if that is not known.
                  type: string
                  enum:
                    - None
                    - Pod
                    - Node
                    - Zone
                lastBackupAt:
                  description: When the last good backup of the index began.
                  type: string
                  format: date-time
                  maxLength: 64
                lastScanAt:
                  description: When the last complete scan of the index ended.
                  type: string
                  format: date-time
                  maxLength: 64
                observedGeneration:
                  description: The generation of spec that this status is about; -1 until a controller has seen the
                    object.
                  type: integer
                  format: int64
                  minimum: -1
                  maximum: 9007199254740991
                readyReplicas:
                  description: Gateways that are ready.
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 2147483647
                recovered:
                  description: The recovery from the journal that has filled the index, if one has.
                  type: object
                  properties:
                    finishedAt:
                      description: When the recovery ended.
                      type: string
                      format: date-time
                      maxLength: 64
                    reachedAt:
                      description: The index has every change that was acknowledged before this time.
                      type: string
                      format: date-time
                      maxLength: 64
                    warning:
                      description: Why later changes that the disks may hold were left out.
                      type: string
                      maxLength: 1024
                  required:
                    - finishedAt
                    - reachedAt
                segments:
                  description: The store's volumes.
                  type: object
                  properties:
                    bytes:
                      description: Sum of their sizes, one copy each.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    degraded:
                      description: Segments that lack a copy.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                    lost:
                      description: Segments whose RawstorVolume is Lost.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                    missing:
                      description: Segments that objects referred to at the last scan, and that do not exist.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                    openBytes:
                      description: "The part of `bytes` that is not sealed: being filled, spare, or reserved for
                        compaction."
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    total:
                      description: All segments, including the gateways' spares.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                    unknown:
                      description: Segments that the index did not record at the last scan. They are never deleted.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                    unreachable:
                      description: Segments of which no current copy answers, although one may return.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                  required:
                    - bytes
                    - total
                usage:
                  description: Objects of all buckets at the last scan.
                  type: object
                  properties:
                    bytes:
                      description: Sum of their sizes.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    objects:
                      description: Their number.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    size:
                      description: That sum, rounded down, such as 1.5Gi.
                      type: string
                      maxLength: 16
                  required:
                    - bytes
                    - objects
              default:
                observedGeneration: -1
          x-kubernetes-validations:
            - rule: self.metadata.name.matches('^[a-z]([-a-z0-9]{0,30}[a-z0-9])?$')
              message: "metadata.name: use at most 32 lower-case letters, digits and hyphens, starting with a
                letter; it names a Service"
            - rule: "!(has(oldSelf.status) && has(oldSelf.status.endpoint)) || (has(self.spec) &&
                has(self.spec.policy) && has(self.spec.policy.encryption) &&
                has(self.spec.policy.encryption.secretRef) &&
                has(self.spec.policy.encryption.secretRef.name) ?
                self.spec.policy.encryption.secretRef.name : '') == (has(oldSelf.spec) &&
                has(oldSelf.spec.policy) && has(oldSelf.spec.policy.encryption) &&
                has(oldSelf.spec.policy.encryption.secretRef) &&
                has(oldSelf.spec.policy.encryption.secretRef.name) ?
                oldSelf.spec.policy.encryption.secretRef.name : '')"
              message: "spec.policy.encryption.secretRef.name is immutable: copy the objects into a new store"
              fieldPath: .spec.policy.encryption.secretRef.name
            - rule: "!(has(oldSelf.status) && has(oldSelf.status.endpoint)) || (has(self.spec) &&
                has(self.spec.policy) && has(self.spec.policy.encryption) &&
                has(self.spec.policy.encryption.secretRef) &&
                has(self.spec.policy.encryption.secretRef.key) ?
                self.spec.policy.encryption.secretRef.key : 'key') == (has(oldSelf.spec) &&
                has(oldSelf.spec.policy) && has(oldSelf.spec.policy.encryption) &&
                has(oldSelf.spec.policy.encryption.secretRef) &&
                has(oldSelf.spec.policy.encryption.secretRef.key) ?
                oldSelf.spec.policy.encryption.secretRef.key : 'key')"
              message: "spec.policy.encryption.secretRef.key is immutable: copy the objects into a new store"
              fieldPath: .spec.policy.encryption.secretRef.key
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Reason
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
        - name: Gateways
          type: integer
          jsonPath: .status.readyReplicas
        - name: Segments
          type: integer
          jsonPath: .status.segments.total
        - name: Redundant
          type: string
          jsonPath: .status.conditions[?(@.type=="Redundant")].status
        - name: Recoverable
          type: string
          jsonPath: .status.conditions[?(@.type=="Recoverable")].status
        - name: Backup
          type: string
          priority: 1
          jsonPath: .status.conditions[?(@.type=="BackedUp")].reason
        - name: Objects
          type: integer
          priority: 1
          jsonPath: .status.usage.objects
        - name: Size
          type: string
          priority: 1
          jsonPath: .status.usage.size
        - name: Endpoint
          type: string
          priority: 1
          jsonPath: .status.endpoint
        - name: Index-Survives
          type: string
          jsonPath: .status.indexSurvives
        - name: Message
          type: string
          priority: 1
          jsonPath: .status.conditions[?(@.type=="Ready")].message
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
