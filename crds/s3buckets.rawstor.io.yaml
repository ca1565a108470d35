# Generated from the types in api/ by `npm run gen`. Do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: s3buckets.rawstor.io
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
  labels:
    app.kubernetes.io/part-of: oaas-operator
spec:
  group: rawstor.io
  scope: Namespaced
  names:
    kind: S3Bucket
    listKind: S3BucketList
    plural: s3buckets
    singular: s3bucket
    categories:
      - rawstor
  versions:
    - name: v1alpha1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          description: A bucket with the name of this object. Within a store, the first namespace that asks
            for a name owns it until the bucket's data is deleted.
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
              description: Store and settings of a bucket.
              type: object
              properties:
                cors:
                  description: "Which web pages may call the bucket. The first matching rule applies. Default: none
                    may."
                  type: array
                  items:
                    description: A rule of CORS, as in S3.
                    type: object
                    properties:
                      allowedHeaders:
                        description: Request headers that they may send, each with at most one wildcard *.
                        type: array
                        items:
                          description: An origin or the name of a header, with at most one wildcard.
                          type: string
                          pattern: ^[-A-Za-z0-9_.:/\[\]]*\*?[-A-Za-z0-9_.:/\[\]]*$
                          minLength: 1
                          maxLength: 256
                        maxItems: 16
                        x-kubernetes-list-type: set
                      allowedMethods:
                        description: Methods that they may use.
                        type: array
                        items:
                          description: A method of HTTP.
                          type: string
                          enum:
                            - GET
                            - HEAD
                            - PUT
                            - POST
                            - DELETE
                        minItems: 1
                        maxItems: 5
                        x-kubernetes-list-type: set
                      allowedOrigins:
                        description: Origins such as https://shop.example.com, each with at most one wildcard *.
                        type: array
                        items:
                          description: An origin or the name of a header, with at most one wildcard.
                          type: string
                          pattern: ^[-A-Za-z0-9_.:/\[\]]*\*?[-A-Za-z0-9_.:/\[\]]*$
                          minLength: 1
                          maxLength: 256
                        minItems: 1
                        maxItems: 16
                        x-kubernetes-list-type: set
                      exposeHeaders:
                        description: Response headers that they may read, such as ETag.
                        type: array
                        items:
                          description: An origin or the name of a header, with at most one wildcard.
                          type: string
                          pattern: ^[-A-Za-z0-9_.:/\[\]]*\*?[-A-Za-z0-9_.:/\[\]]*$
                          minLength: 1
                          maxLength: 256
                        maxItems: 16
                        x-kubernetes-list-type: set
                      maxAgeSeconds:
                        description: How long a browser may cache the answer to a preflight request.
                        type: integer
                        format: int32
                        minimum: 0
                        maximum: 86400
                    required:
                      - allowedMethods
                      - allowedOrigins
                  maxItems: 16
                  x-kubernetes-list-type: atomic
                damagePage:
                  description: The page of damaged objects that `status.damage` shows; beyond the end, the last.
                    Default 1.
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 2147483647
                deletionPolicy:
                  description: "Retain: when this object is deleted, the bucket stays with its objects and settings,
                    for a later S3Bucket of this name and namespace. Delete: all objects are
                    deleted; if the store is down or gone, once it is back. Default Retain."
                  type: string
                  enum:
                    - Retain
                    - Delete
                expiryDays:
                  description: "Objects are deleted this many days after they were written; with versioning, they get
                    a delete marker. Default: never."
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 36500
                noncurrentExpiryDays:
                  description: "A version is deleted for good this many days after it was replaced or deleted, and a
                    delete marker of that age once it hides no version. Needs versioning. Default:
                    never."
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 36500
                publicPrefixes:
                  description: "Objects whose keys begin with one of these can be read without a signature, if the
                    S3Store has allowPublicReads. Nothing can be listed or written that way.
                    Default: none."
                  type: array
                  items:
                    description: The beginning of object keys, such as images/. The empty string matches every key.
                    type: string
                    maxLength: 1024
                  maxItems: 16
                  x-kubernetes-list-type: set
                quota:
                  description: "Uploads are refused once the objects, with all their versions, are this large. Usage
                    comes from the store's hourly scan, so the bucket can grow beyond it in between.
                    Default: no limit."
                  anyOf:
                    - type: integer
                    - type: string
                  x-kubernetes-int-or-string: true
                  pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                  maxLength: 32
                store:
                  description: Name of the S3Store. Immutable once status.id is set.
                  type: string
                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                  minLength: 1
                  maxLength: 63
                versioning:
                  description: "Enabled: a write or delete keeps the previous object as a version. Suspended: it
                    replaces the version null and keeps the others. Without the field, the bucket
                    keeps the state that it has. Once a bucket has had versioning, its store cannot
                    return to a release without it. Default: off."
                  type: string
                  enum:
                    - Enabled
                    - Suspended
              required:
                - store
            status:
              description: "Observed state. Conditions: Ready, Redundant."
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
                damage:
                  description: Its objects that cannot be read; absent if none is known.
                  type: object
                  properties:
                    checkedAt:
                      description: When the search for them began. An object that was replaced since may be sound.
                      type: string
                      format: date-time
                      maxLength: 64
                    items:
                      description: The objects of that page.
                      type: array
                      items:
                        description: An object that cannot be read as a whole.
                        type: object
                        properties:
                          cause:
                            description: "Corrupt: some bytes are damaged in every current copy. Missing: a segment does not
                              exist. Unavailable: targets are down, and the object returns with
                              them."
                            type: string
                            enum:
                              - Corrupt
                              - Missing
                              - Unavailable
                          key:
                            description: Its key.
                            type: string
                            maxLength: 1024
                          versionId:
                            description: Its version; absent for an object from before versioning. Versions are listed after
                              those.
                            type: string
                            maxLength: 64
                        required:
                          - cause
                          - key
                      maxItems: 500
                      x-kubernetes-list-type: atomic
                    objects:
                      description: Their number.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    page:
                      description: The page in `items`, which `spec.damagePage` chooses.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                    pages:
                      description: Number of pages.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                  required:
                    - items
                    - objects
                    - page
                    - pages
                endpoint:
                  description: Address of the store inside the cluster.
                  type: string
                  maxLength: 256
                id:
                  description: Tells this bucket from earlier ones of the same name.
                  type: string
                  maxLength: 64
                lastScanAt:
                  description: When that scan began. `usage` may lack all later changes.
                  type: string
                  format: date-time
                  maxLength: 64
                noncurrent:
                  description: Its old versions and delete markers at that scan; absent if there were none.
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
                observedGeneration:
                  description: The generation of spec that this status is about; -1 until a controller has seen the
                    object.
                  type: integer
                  format: int64
                  minimum: -1
                  maximum: 9007199254740991
                usage:
                  description: Its current objects at the store's last scan. The bytes include old versions.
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
                versioning:
                  description: The versioning that the store applies; absent if the bucket has never had any.
                  type: string
                  enum:
                    - Enabled
                    - Suspended
              default:
                observedGeneration: -1
          x-kubernetes-validations:
            - rule: self.metadata.name.size() >= 3 && self.metadata.name.size() <= 63
              message: "metadata.name: the name of a bucket has 3 to 63 characters"
            - rule: "!self.metadata.name.matches('^[0-9]+([.][0-9]+){3}$')"
              message: "metadata.name: the name of a bucket must not look like an IP address"
            - rule: "!(has(oldSelf.status) && has(oldSelf.status.id)) || self.spec.store == oldSelf.spec.store"
              message: "spec.store is immutable: copy the objects into a bucket of the other store"
              fieldPath: .spec.store
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Store
          type: string
          jsonPath: .spec.store
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Reason
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
        - name: Objects
          type: integer
          jsonPath: .status.usage.objects
        - name: Size
          type: string
          jsonPath: .status.usage.size
        - name: Scanned
          type: date
          jsonPath: .status.lastScanAt
        - name: Endpoint
          type: string
          priority: 1
          jsonPath: .status.endpoint
        - name: Message
          type: string
          priority: 1
          jsonPath: .status.conditions[?(@.type=="Ready")].message
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
