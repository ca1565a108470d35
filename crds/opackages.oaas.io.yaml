# Generated from the types in api/ by `npm run gen`. Do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: opackages.oaas.io
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
  labels:
    app.kubernetes.io/part-of: oaas-operator
spec:
  group: oaas.io
  scope: Namespaced
  names:
    kind: OPackage
    listKind: OPackageList
    plural: opackages
    singular: opackage
    shortNames:
      - opkg
    categories:
      - oaas
  versions:
    - name: v1alpha1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          description: "A package: classes of objects, functions bound to them, and where they are deployed."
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
              description: Classes, functions, deployments.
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
                author:
                  description: Free text; not interpreted.
                  type: string
                  maxLength: 256
                classes:
                  description: The classes.
                  type: array
                  items:
                    description: A class of objects.
                    type: object
                    properties:
                      allow:
                        description: "Rules for callers from outside the package. If one class of a package has rules, all
                          need them. Default: the class is open to everyone who reaches the
                          gateway."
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
                      code:
                        description: The class in TypeScript. Its decorated methods can be called without a binding; a
                          binding with a method's name sets access and other options. Consistency
                          defaults to ReadYourWrites, calls on one object run one at a time, and a
                          class that no deployment names is deployed under its name in lower case.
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
                              oaas.io/class-source. A change of the ConfigMap is rolled out like a
                              change of `source`."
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
                                CrdtMap merge and need Mst shards. A File holds the name of a blob
                                in the bucket of `files`, as a JSON string, or null. File needs that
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
                      name:
                        description: Name, unique in the package. The wire id of the class is "<package>.<name>".
                        type: string
                        pattern: ^[A-Za-z_][A-Za-z0-9_-]*$
                        maxLength: 63
                      objectIds:
                        description: "Exact: an object id is any text of 1 to 160 bytes, and case matters. Folded: ids are
                          converted to lower case and may contain only a-z 0-9 . _ : -. Can be
                          changed only while the class has no objects. Default: what the data was
                          created with; for new data Exact if the class has code, otherwise Folded."
                        type: string
                        enum:
                          - Exact
                          - Folded
                      parents:
                        description: Classes that it inherits from, the nearest first; its own settings win.
                        type: array
                        items:
                          description: '"Class", or "package.Class" for one of another package.'
                          type: string
                          pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?\.)?[A-Za-z_][A-Za-z0-9_-]*$
                          maxLength: 192
                        maxItems: 16
                        x-kubernetes-list-type: atomic
                      partitioning:
                        description: How objects are assigned to partitions; cannot be changed while data exists. Default
                          Hashed.
                        type: string
                        enum:
                          - Hashed
                          - Explicit
                      persistent:
                        description: Whether a write is synced to disk before it is acknowledged. If false, a power failure
                          can lose the latest writes, but a process crash cannot. Must be true on
                          Raft shards, whose votes and log must survive a power failure. Default
                          true.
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
                      state:
                        description: "Disabled: not served, data stays. Default Enabled."
                        type: string
                        enum:
                          - Enabled
                          - Disabled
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
                    required:
                      - name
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
                        message: storage.provider Memory needs persistent false, which is a field of the class, not of
                          storage
                        fieldPath: .storage.provider
                  maxItems: 64
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                dependencies:
                  description: Packages of the same namespace whose classes or functions are used here.
                  type: array
                  items:
                    description: A package that this one needs.
                    type: object
                    properties:
                      name:
                        description: Its name, in the same namespace.
                        type: string
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                        minLength: 1
                        maxLength: 63
                    required:
                      - name
                  maxItems: 32
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                deployments:
                  description: Which class runs where.
                  type: array
                  items:
                    description: Which class runs where.
                    type: object
                    properties:
                      assignments:
                        description: "Members of each partition by id: one entry per partition, in their order. It needs
                          several sites. The entries of `environments` have the ids 1, 2 and so on."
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
                      availableEnvironments:
                        description: "Environments that planning may choose from, once. It takes one, or with the operator's
                          flag --sites the fewest that reach requirements.availability. Default: one
                          of the environments of this cluster."
                        type: array
                        items:
                          description: A DNS label (RFC 1123).
                          type: string
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                          minLength: 1
                          maxLength: 63
                        minItems: 1
                        maxItems: 64
                        x-kubernetes-list-type: set
                      class:
                        description: 'The class that is deployed: of this package, or "package.Class".'
                        type: string
                        pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?\.)?[A-Za-z_][A-Za-z0-9_-]*$
                        maxLength: 192
                      constraints:
                        description: Limits.
                        type: object
                        properties:
                          budget:
                            description: Maximum total requests of the class's function pods and data pods. Goals and the
                              operator's autoscalers stay within it, and a class whose fewest pods
                              exceed it is refused. The shared pods of a grid are not counted.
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
                      dataResources:
                        description: "CPU and memory of each data pod. Values that are left out keep their defaults:
                          requests of 50m and 128Mi, a memory limit of 512Mi, and no CPU limit. The
                          pods of a grid get the largest values that its deployments set. With
                          storage.provider Memory, storage.size is added to the memory."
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
                      deletionPolicy:
                        description: Whether the data is kept when the package is deleted or the deployment is removed.
                          Default Retain. A removal erases only if the operator has seen Delete in
                          the spec just before it.
                        type: string
                        enum:
                          - Retain
                          - Delete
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
                              DataReplicas and Partitions only rise. Values raised in these four
                              stay in every mode, until the spec asks for as much.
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
                      environments:
                        description: "Environments in which it runs, called its sites. New Basic data lives in the first. A
                          site that is removed from the list is drained. One in another cluster
                          needs the operator's flag --sites. Default: chosen by the operator."
                        type: array
                        items:
                          description: A DNS label (RFC 1123).
                          type: string
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                          minLength: 1
                          maxLength: 63
                        minItems: 1
                        maxItems: 32
                        x-kubernetes-list-type: set
                      grid:
                        description: "Deployments of this package with the same grid share data pods and volumes. They must
                          agree in environment, shardType and storage.class. Cannot be changed.
                          Default: data pods of its own."
                        type: string
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                        minLength: 1
                        maxLength: 63
                      members:
                        description: Alternative to environments, with settings for each environment.
                        type: array
                        items:
                          description: One environment of a deployment.
                          type: object
                          properties:
                            allPartitions:
                              description: Whether it must hold a replica of every partition. Default false.
                              type: boolean
                            disabledFunctions:
                              description: Functions that are not served there. Among several sites, one that holds Raft replicas
                                cannot disable any, because it may lead.
                              type: array
                              items:
                                description: Name of a function in its package; may contain dots ("Record.echo").
                                type: string
                                pattern: ^[A-Za-z_]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                                maxLength: 128
                              maxItems: 64
                              x-kubernetes-list-type: set
                            environment:
                              description: Its environment.
                              type: string
                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                              minLength: 1
                              maxLength: 63
                            id:
                              description: The number by which `assignments` name it, unique in the deployment.
                              type: integer
                              format: int32
                              minimum: 1
                              maximum: 2147483647
                            maxShards:
                              description: "Maximum number of partition replicas that it holds; -1: no limit. A deployment is
                                refused if its members cannot hold partitions times replicas.
                                Default -1."
                              type: integer
                              format: int32
                              minimum: -1
                              maximum: 65535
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
                            template:
                              description: "Template in this environment. Default: chosen from the requirements, then by
                                environment."
                              type: string
                              enum:
                                - Dev
                                - Edge
                                - Cloud
                                - Knative
                          required:
                            - environment
                            - id
                        minItems: 1
                        maxItems: 32
                        x-kubernetes-list-type: map
                        x-kubernetes-list-map-keys:
                          - id
                      name:
                        description: Name, unique in the package.
                        type: string
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                        minLength: 1
                        maxLength: 63
                      options:
                        description: Further options of the data pods. The condition SpecWarning lists those that are
                          unknown or have no effect.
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
                      partitions:
                        description: "Partitions of the data. Default: planned from requirements.throughputRps, else 1."
                        type: integer
                        format: int32
                        minimum: 1
                        maximum: 4096
                      replicas:
                        description: Replicas of each partition, over all sites. Default 1, unless requirements or
                          consistency need more. With several sites, Mst has one per site and Raft
                          has 3 or 5.
                        type: integer
                        format: int32
                        minimum: 1
                        maximum: 9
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
                      shardType:
                        description: "Replication protocol. Default: by the class's consistency. Setting Raft converts
                          existing Basic data; no other change is possible."
                        type: string
                        enum:
                          - Basic
                          - Mst
                          - Raft
                      spreadBy:
                        description: Node label of the failure domains over which data pods and replicas are spread, such as
                          topology.kubernetes.io/zone. They also spread over nodes. In a grid it
                          applies to all classes. Default kubernetes.io/hostname.
                        type: string
                        pattern: ^([a-z0-9][-a-z0-9.]{0,252}/)?[A-Za-z0-9][-A-Za-z0-9_.]{0,62}$
                        maxLength: 317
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
                    required:
                      - class
                      - name
                    x-kubernetes-validations:
                      - rule: "!(has(self.environments) && has(self.members))"
                        message: set environments or members, not both
                        fieldPath: .members
                      - rule: "!has(self.availableEnvironments) || !(has(self.environments) || has(self.members))"
                        message: availableEnvironments limits automatic placement; leave out environments and members
                        fieldPath: .availableEnvironments
                      - rule: "!has(self.assignments) || self.assignments.size() == (has(self.partitions) ? self.partitions
                          : 1)"
                        message: assignments needs one entry per partition (partitions defaults to 1)
                        fieldPath: .assignments
                      - rule: "!has(self.replicas) || self.replicas == 1 || !has(self.shardType) || self.shardType !=
                          'Basic'"
                        message: shardType Basic has one replica; set shardType Raft, which also converts existing data
                        fieldPath: .replicas
                  maxItems: 32
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                description:
                  description: Free text; not interpreted.
                  type: string
                  maxLength: 1024
                durableCalls:
                  description: "Hold: from its first step or nested call, a durable call keeps its object until it
                    ends. Interleave: other calls can change the object between its attempts. A
                    method overrides this with `durable: { hold }`. Default Interleave, with a
                    SpecWarning if there are durable methods."
                  type: string
                  enum:
                    - Hold
                    - Interleave
                edition:
                  description: "Edition 2 changes no behaviour, but makes the API server demand the risky choices:
                    durableCalls, a deployment with replicas or an availability for each class with
                    code, shardType unless replicas is 1, objectIds of deployed classes without
                    code, and concurrency of writing bindings. It also refuses sizes and memory
                    below 1Mi, and requests above limits. To raise a running package, write down the
                    values in effect. Default 1."
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 2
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
                  maxItems: 128
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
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
                pods:
                  description: Settings of all its runners, functions and data pods, in every environment.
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
                state:
                  description: "Disabled: nothing is served, data stays. Default Enabled."
                  type: string
                  enum:
                    - Enabled
                    - Disabled
                suspend:
                  description: Pauses reconciliation; pods keep running.
                  type: boolean
                tags:
                  description: Keywords; not interpreted.
                  type: array
                  items:
                    description: A word that describes a package.
                    type: string
                    minLength: 1
                    maxLength: 63
                  maxItems: 32
                  x-kubernetes-list-type: set
                version:
                  description: Version of the package, opaque.
                  type: string
                  minLength: 1
                  maxLength: 64
              x-kubernetes-validations:
                - rule: "!(has(self.edition) && self.edition >= 2) || (has(self.durableCalls)) || (oldSelf.hasValue()
                    && !(!(has(oldSelf.value().edition) && oldSelf.value().edition >= 2) ||
                    (has(oldSelf.value().durableCalls))))"
                  message: "durableCalls: edition 2 needs it; set Hold, or Interleave (the default) if other calls may
                    change an object between the attempts of a durable call"
                  optionalOldSelf: true
                - rule: "!(has(self.edition) && self.edition >= 2) || !has(self.classes) || (self.classes.all(c,
                    (!has(c.code) || (has(self.deployments) && self.deployments.exists(d, d.class ==
                    c.name && (has(d.replicas) || (has(d.requirements) &&
                    has(d.requirements.availability)))))))) || (oldSelf.hasValue() &&
                    !(!(has(oldSelf.value().edition) && oldSelf.value().edition >= 2) ||
                    !has(oldSelf.value().classes) || (oldSelf.value().classes.all(c, (!has(c.code)
                    || (has(oldSelf.value().deployments) && oldSelf.value().deployments.exists(d,
                    d.class == c.name && (has(d.replicas) || (has(d.requirements) &&
                    has(d.requirements.availability))))))))))"
                  message: "classes[]: edition 2 needs an entry in deployments for a class with code; give it replicas
                    (1 keeps a single copy of the data) or requirements.availability"
                  messageExpression: "self.classes.map(c, !((!has(c.code) || (has(self.deployments) &&
                    self.deployments.exists(d, d.class == c.name && (has(d.replicas) ||
                    (has(d.requirements) && has(d.requirements.availability))))))), 'classes[' +
                    c.name + ']: edition 2 needs an entry in deployments for a class with code; give
                    it replicas (1 keeps a single copy of the data) or
                    requirements.availability')[0]"
                  fieldPath: .classes
                  optionalOldSelf: true
                - rule: "!(has(self.edition) && self.edition >= 2) || !has(self.deployments) ||
                    (self.deployments.all(d, (has(d.shardType) || (has(d.replicas) && d.replicas ==
                    1)))) || (oldSelf.hasValue() && !(!(has(oldSelf.value().edition) &&
                    oldSelf.value().edition >= 2) || !has(oldSelf.value().deployments) ||
                    (oldSelf.value().deployments.all(d, (has(d.shardType) || (has(d.replicas) &&
                    d.replicas == 1))))))"
                  message: "deployments[]: edition 2 needs shardType unless replicas is 1; set Raft, or Mst for
                    replicas that merge, which is final; status.deployments shows the type of
                    existing data"
                  messageExpression: "self.deployments.map(d, !((has(d.shardType) || (has(d.replicas) && d.replicas ==
                    1))), 'deployments[' + d.name + ']: edition 2 needs shardType unless replicas is
                    1; set Raft, or Mst for replicas that merge, which is final; status.deployments
                    shows the type of existing data')[0]"
                  fieldPath: .deployments
                  optionalOldSelf: true
                - rule: "!(has(self.edition) && self.edition >= 2) || !has(self.classes) || (self.classes.all(c,
                    (has(c.code) || has(c.objectIds) || !has(self.deployments) ||
                    !self.deployments.exists(d, d.class == c.name)))) || (oldSelf.hasValue() &&
                    !(!(has(oldSelf.value().edition) && oldSelf.value().edition >= 2) ||
                    !has(oldSelf.value().classes) || (oldSelf.value().classes.all(c, (has(c.code) ||
                    has(c.objectIds) || !has(oldSelf.value().deployments) ||
                    !oldSelf.value().deployments.exists(d, d.class == c.name))))))"
                  message: "classes[]: edition 2 needs objectIds for a deployed class without code; set Exact, or
                    Folded (the default) if ids that differ only in case name one object, as in its
                    existing data"
                  messageExpression: "self.classes.map(c, !((has(c.code) || has(c.objectIds) || !has(self.deployments)
                    || !self.deployments.exists(d, d.class == c.name))), 'classes[' + c.name + ']:
                    edition 2 needs objectIds for a deployed class without code; set Exact, or
                    Folded (the default) if ids that differ only in case name one object, as in its
                    existing data')[0]"
                  fieldPath: .classes
                  optionalOldSelf: true
                - rule: "!(has(self.edition) && self.edition >= 2) || !has(self.classes) || (self.classes.all(c,
                    !has(c.functions) || (c.functions.all(b, (has(b.concurrency) ||
                    (has(b.stateless) && b.stateless) || (has(b.immutable) && b.immutable) ||
                    (has(c.code) && !has(b.__function__))))))) || (oldSelf.hasValue() &&
                    !(!(has(oldSelf.value().edition) && oldSelf.value().edition >= 2) ||
                    !has(oldSelf.value().classes) || (oldSelf.value().classes.all(c,
                    !has(c.functions) || (c.functions.all(b, (has(b.concurrency) ||
                    (has(b.stateless) && b.stateless) || (has(b.immutable) && b.immutable) ||
                    (has(c.code) && !has(b.__function__)))))))))"
                  message: "classes[].functions[]: edition 2 needs concurrency; set Exclusive, or Shared (the default)
                    if calls on one object may overlap, or mark this binding as stateless or
                    immutable"
                  messageExpression: "self.classes.map(c, !(!has(c.functions) || (c.functions.all(b,
                    (has(b.concurrency) || (has(b.stateless) && b.stateless) || (has(b.immutable) &&
                    b.immutable) || (has(c.code) && !has(b.__function__)))))), c.functions.map(b,
                    !((has(b.concurrency) || (has(b.stateless) && b.stateless) || (has(b.immutable)
                    && b.immutable) || (has(c.code) && !has(b.__function__)))), 'classes[' + c.name
                    + '].functions[' + b.name + ']: edition 2 needs concurrency; set Exclusive, or
                    Shared (the default) if calls on one object may overlap, or mark this binding as
                    stateless or immutable')[0])[0]"
                  fieldPath: .classes
                  optionalOldSelf: true
                - rule: "!(has(self.edition) && self.edition >= 2) || !has(self.classes) || (self.classes.all(item0,
                    !has(item0.storage) || !has(item0.storage.size) || (!quantity(string({'q':
                    item0.storage.size}.q)).isLessThan(quantity('1Mi'))))) || (oldSelf.hasValue() &&
                    !(!(has(oldSelf.value().edition) && oldSelf.value().edition >= 2) ||
                    !has(oldSelf.value().classes) || (oldSelf.value().classes.all(item0,
                    !has(item0.storage) || !has(item0.storage.size) || (!quantity(string({'q':
                    item0.storage.size}.q)).isLessThan(quantity('1Mi')))))))"
                  message: "classes[].storage.size: must be at least 1Mi; write the unit Mi or Gi, because 512 means
                    bytes and 512m means thousandths of a byte"
                  messageExpression: "self.classes.map(item0, !(!has(item0.storage) || !has(item0.storage.size) ||
                    (!quantity(string({'q': item0.storage.size}.q)).isLessThan(quantity('1Mi')))),
                    'classes[' + item0.name + '].storage.size: must be at least 1Mi; write the unit
                    Mi or Gi, because 512 means bytes and 512m means thousandths of a byte')[0]"
                  fieldPath: .classes
                  optionalOldSelf: true
                - rule: "!(has(self.edition) && self.edition >= 2) || !has(self.classes) || (self.classes.all(item0,
                    !has(item0.code) || !has(item0.code.resources) ||
                    !has(item0.code.resources.requests) || !('memory' in
                    item0.code.resources.requests) || (!quantity(string({'q':
                    item0.code.resources.requests['memory']}.q)).isLessThan(quantity('1Mi'))))) ||
                    (oldSelf.hasValue() && !(!(has(oldSelf.value().edition) &&
                    oldSelf.value().edition >= 2) || !has(oldSelf.value().classes) ||
                    (oldSelf.value().classes.all(item0, !has(item0.code) ||
                    !has(item0.code.resources) || !has(item0.code.resources.requests) || !('memory'
                    in item0.code.resources.requests) || (!quantity(string({'q':
                    item0.code.resources.requests['memory']}.q)).isLessThan(quantity('1Mi')))))))"
                  message: "classes[].code.resources.requests.memory: must be at least 1Mi; write the unit Mi or Gi,
                    because 512 means bytes and 512m means thousandths of a byte"
                  messageExpression: "self.classes.map(item0, !(!has(item0.code) || !has(item0.code.resources) ||
                    !has(item0.code.resources.requests) || !('memory' in
                    item0.code.resources.requests) || (!quantity(string({'q':
                    item0.code.resources.requests['memory']}.q)).isLessThan(quantity('1Mi')))),
                    'classes[' + item0.name + '].code.resources.requests.memory: must be at least
                    1Mi; write the unit Mi or Gi, because 512 means bytes and 512m means thousandths
                    of a byte')[0]"
                  fieldPath: .classes
                  optionalOldSelf: true
                - rule: "!(has(self.edition) && self.edition >= 2) || !has(self.classes) || (self.classes.all(item0,
                    !has(item0.code) || !has(item0.code.resources) ||
                    !has(item0.code.resources.limits) || !('memory' in item0.code.resources.limits)
                    || (!quantity(string({'q':
                    item0.code.resources.limits['memory']}.q)).isLessThan(quantity('1Mi'))))) ||
                    (oldSelf.hasValue() && !(!(has(oldSelf.value().edition) &&
                    oldSelf.value().edition >= 2) || !has(oldSelf.value().classes) ||
                    (oldSelf.value().classes.all(item0, !has(item0.code) ||
                    !has(item0.code.resources) || !has(item0.code.resources.limits) || !('memory' in
                    item0.code.resources.limits) || (!quantity(string({'q':
                    item0.code.resources.limits['memory']}.q)).isLessThan(quantity('1Mi')))))))"
                  message: "classes[].code.resources.limits.memory: must be at least 1Mi; write the unit Mi or Gi,
                    because 512 means bytes and 512m means thousandths of a byte"
                  messageExpression: "self.classes.map(item0, !(!has(item0.code) || !has(item0.code.resources) ||
                    !has(item0.code.resources.limits) || !('memory' in item0.code.resources.limits)
                    || (!quantity(string({'q':
                    item0.code.resources.limits['memory']}.q)).isLessThan(quantity('1Mi')))),
                    'classes[' + item0.name + '].code.resources.limits.memory: must be at least 1Mi;
                    write the unit Mi or Gi, because 512 means bytes and 512m means thousandths of a
                    byte')[0]"
                  fieldPath: .classes
                  optionalOldSelf: true
                - rule: "!(has(self.edition) && self.edition >= 2) || !has(self.functions) ||
                    (self.functions.all(item0, !has(item0.provision) ||
                    !has(item0.provision.deployment) || !has(item0.provision.deployment.resources)
                    || !has(item0.provision.deployment.resources.requests) || !('memory' in
                    item0.provision.deployment.resources.requests) || (!quantity(string({'q':
                    item0.provision.deployment.resources.requests['memory']}.q)).isLessThan(quantit\
                    y('1Mi'))))) || (oldSelf.hasValue() && !(!(has(oldSelf.value().edition) &&
                    oldSelf.value().edition >= 2) || !has(oldSelf.value().functions) ||
                    (oldSelf.value().functions.all(item0, !has(item0.provision) ||
                    !has(item0.provision.deployment) || !has(item0.provision.deployment.resources)
                    || !has(item0.provision.deployment.resources.requests) || !('memory' in
                    item0.provision.deployment.resources.requests) || (!quantity(string({'q':
                    item0.provision.deployment.resources.requests['memory']}.q)).isLessThan(quantit\
                    y('1Mi')))))))"
                  message: "functions[].provision.deployment.resources.requests.memory: must be at least 1Mi; write
                    the unit Mi or Gi, because 512 means bytes and 512m means thousandths of a byte"
                  messageExpression: "self.functions.map(item0, !(!has(item0.provision) ||
                    !has(item0.provision.deployment) || !has(item0.provision.deployment.resources)
                    || !has(item0.provision.deployment.resources.requests) || !('memory' in
                    item0.provision.deployment.resources.requests) || (!quantity(string({'q':
                    item0.provision.deployment.resources.requests['memory']}.q)).isLessThan(quantit\
                    y('1Mi')))), 'functions[' + item0.name +
                    '].provision.deployment.resources.requests.memory: must be at least 1Mi; write
                    the unit Mi or Gi, because 512 means bytes and 512m means thousandths of a
                    byte')[0]"
                  fieldPath: .functions
                  optionalOldSelf: true
                - rule: "!(has(self.edition) && self.edition >= 2) || !has(self.functions) ||
                    (self.functions.all(item0, !has(item0.provision) ||
                    !has(item0.provision.deployment) || !has(item0.provision.deployment.resources)
                    || !has(item0.provision.deployment.resources.limits) || !('memory' in
                    item0.provision.deployment.resources.limits) || (!quantity(string({'q':
                    item0.provision.deployment.resources.limits['memory']}.q)).isLessThan(quantity(\
                    '1Mi'))))) || (oldSelf.hasValue() && !(!(has(oldSelf.value().edition) &&
                    oldSelf.value().edition >= 2) || !has(oldSelf.value().functions) ||
                    (oldSelf.value().functions.all(item0, !has(item0.provision) ||
                    !has(item0.provision.deployment) || !has(item0.provision.deployment.resources)
                    || !has(item0.provision.deployment.resources.limits) || !('memory' in
                    item0.provision.deployment.resources.limits) || (!quantity(string({'q':
                    item0.provision.deployment.resources.limits['memory']}.q)).isLessThan(quantity(\
                    '1Mi')))))))"
                  message: "functions[].provision.deployment.resources.limits.memory: must be at least 1Mi; write the
                    unit Mi or Gi, because 512 means bytes and 512m means thousandths of a byte"
                  messageExpression: "self.functions.map(item0, !(!has(item0.provision) ||
                    !has(item0.provision.deployment) || !has(item0.provision.deployment.resources)
                    || !has(item0.provision.deployment.resources.limits) || !('memory' in
                    item0.provision.deployment.resources.limits) || (!quantity(string({'q':
                    item0.provision.deployment.resources.limits['memory']}.q)).isLessThan(quantity(\
                    '1Mi')))), 'functions[' + item0.name +
                    '].provision.deployment.resources.limits.memory: must be at least 1Mi; write the
                    unit Mi or Gi, because 512 means bytes and 512m means thousandths of a
                    byte')[0]"
                  fieldPath: .functions
                  optionalOldSelf: true
                - rule: "!(has(self.edition) && self.edition >= 2) || !has(self.functions) ||
                    (self.functions.all(item0, !has(item0.provision) ||
                    !has(item0.provision.knative) || !has(item0.provision.knative.resources) ||
                    !has(item0.provision.knative.resources.requests) || !('memory' in
                    item0.provision.knative.resources.requests) || (!quantity(string({'q':
                    item0.provision.knative.resources.requests['memory']}.q)).isLessThan(quantity('\
                    1Mi'))))) || (oldSelf.hasValue() && !(!(has(oldSelf.value().edition) &&
                    oldSelf.value().edition >= 2) || !has(oldSelf.value().functions) ||
                    (oldSelf.value().functions.all(item0, !has(item0.provision) ||
                    !has(item0.provision.knative) || !has(item0.provision.knative.resources) ||
                    !has(item0.provision.knative.resources.requests) || !('memory' in
                    item0.provision.knative.resources.requests) || (!quantity(string({'q':
                    item0.provision.knative.resources.requests['memory']}.q)).isLessThan(quantity('\
                    1Mi')))))))"
                  message: "functions[].provision.knative.resources.requests.memory: must be at least 1Mi; write the
                    unit Mi or Gi, because 512 means bytes and 512m means thousandths of a byte"
                  messageExpression: "self.functions.map(item0, !(!has(item0.provision) ||
                    !has(item0.provision.knative) || !has(item0.provision.knative.resources) ||
                    !has(item0.provision.knative.resources.requests) || !('memory' in
                    item0.provision.knative.resources.requests) || (!quantity(string({'q':
                    item0.provision.knative.resources.requests['memory']}.q)).isLessThan(quantity('\
                    1Mi')))), 'functions[' + item0.name +
                    '].provision.knative.resources.requests.memory: must be at least 1Mi; write the
                    unit Mi or Gi, because 512 means bytes and 512m means thousandths of a
                    byte')[0]"
                  fieldPath: .functions
                  optionalOldSelf: true
                - rule: "!(has(self.edition) && self.edition >= 2) || !has(self.functions) ||
                    (self.functions.all(item0, !has(item0.provision) ||
                    !has(item0.provision.knative) || !has(item0.provision.knative.resources) ||
                    !has(item0.provision.knative.resources.limits) || !('memory' in
                    item0.provision.knative.resources.limits) || (!quantity(string({'q':
                    item0.provision.knative.resources.limits['memory']}.q)).isLessThan(quantity('1M\
                    i'))))) || (oldSelf.hasValue() && !(!(has(oldSelf.value().edition) &&
                    oldSelf.value().edition >= 2) || !has(oldSelf.value().functions) ||
                    (oldSelf.value().functions.all(item0, !has(item0.provision) ||
                    !has(item0.provision.knative) || !has(item0.provision.knative.resources) ||
                    !has(item0.provision.knative.resources.limits) || !('memory' in
                    item0.provision.knative.resources.limits) || (!quantity(string({'q':
                    item0.provision.knative.resources.limits['memory']}.q)).isLessThan(quantity('1M\
                    i')))))))"
                  message: "functions[].provision.knative.resources.limits.memory: must be at least 1Mi; write the
                    unit Mi or Gi, because 512 means bytes and 512m means thousandths of a byte"
                  messageExpression: "self.functions.map(item0, !(!has(item0.provision) ||
                    !has(item0.provision.knative) || !has(item0.provision.knative.resources) ||
                    !has(item0.provision.knative.resources.limits) || !('memory' in
                    item0.provision.knative.resources.limits) || (!quantity(string({'q':
                    item0.provision.knative.resources.limits['memory']}.q)).isLessThan(quantity('1M\
                    i')))), 'functions[' + item0.name +
                    '].provision.knative.resources.limits.memory: must be at least 1Mi; write the
                    unit Mi or Gi, because 512 means bytes and 512m means thousandths of a
                    byte')[0]"
                  fieldPath: .functions
                  optionalOldSelf: true
                - rule: "!(has(self.edition) && self.edition >= 2) || !has(self.deployments) ||
                    (self.deployments.all(item0, !has(item0.dataResources) ||
                    !has(item0.dataResources.requests) || !('memory' in
                    item0.dataResources.requests) || (!quantity(string({'q':
                    item0.dataResources.requests['memory']}.q)).isLessThan(quantity('1Mi'))))) ||
                    (oldSelf.hasValue() && !(!(has(oldSelf.value().edition) &&
                    oldSelf.value().edition >= 2) || !has(oldSelf.value().deployments) ||
                    (oldSelf.value().deployments.all(item0, !has(item0.dataResources) ||
                    !has(item0.dataResources.requests) || !('memory' in
                    item0.dataResources.requests) || (!quantity(string({'q':
                    item0.dataResources.requests['memory']}.q)).isLessThan(quantity('1Mi')))))))"
                  message: "deployments[].dataResources.requests.memory: must be at least 1Mi; write the unit Mi or
                    Gi, because 512 means bytes and 512m means thousandths of a byte"
                  messageExpression: "self.deployments.map(item0, !(!has(item0.dataResources) ||
                    !has(item0.dataResources.requests) || !('memory' in
                    item0.dataResources.requests) || (!quantity(string({'q':
                    item0.dataResources.requests['memory']}.q)).isLessThan(quantity('1Mi')))),
                    'deployments[' + item0.name + '].dataResources.requests.memory: must be at least
                    1Mi; write the unit Mi or Gi, because 512 means bytes and 512m means thousandths
                    of a byte')[0]"
                  fieldPath: .deployments
                  optionalOldSelf: true
                - rule: "!(has(self.edition) && self.edition >= 2) || !has(self.deployments) ||
                    (self.deployments.all(item0, !has(item0.dataResources) ||
                    !has(item0.dataResources.limits) || !('memory' in item0.dataResources.limits) ||
                    (!quantity(string({'q':
                    item0.dataResources.limits['memory']}.q)).isLessThan(quantity('1Mi'))))) ||
                    (oldSelf.hasValue() && !(!(has(oldSelf.value().edition) &&
                    oldSelf.value().edition >= 2) || !has(oldSelf.value().deployments) ||
                    (oldSelf.value().deployments.all(item0, !has(item0.dataResources) ||
                    !has(item0.dataResources.limits) || !('memory' in item0.dataResources.limits) ||
                    (!quantity(string({'q':
                    item0.dataResources.limits['memory']}.q)).isLessThan(quantity('1Mi')))))))"
                  message: "deployments[].dataResources.limits.memory: must be at least 1Mi; write the unit Mi or Gi,
                    because 512 means bytes and 512m means thousandths of a byte"
                  messageExpression: "self.deployments.map(item0, !(!has(item0.dataResources) ||
                    !has(item0.dataResources.limits) || !('memory' in item0.dataResources.limits) ||
                    (!quantity(string({'q':
                    item0.dataResources.limits['memory']}.q)).isLessThan(quantity('1Mi')))),
                    'deployments[' + item0.name + '].dataResources.limits.memory: must be at least
                    1Mi; write the unit Mi or Gi, because 512 means bytes and 512m means thousandths
                    of a byte')[0]"
                  fieldPath: .deployments
                  optionalOldSelf: true
                - rule: "!(has(self.edition) && self.edition >= 2) || !has(self.classes) || (self.classes.all(item0,
                    !has(item0.code) || !has(item0.code.resources) ||
                    (!has(item0.code.resources.requests) || !has(item0.code.resources.limits) ||
                    item0.code.resources.requests.all(k, !(k in item0.code.resources.limits) ||
                    !quantity(string({'q': item0.code.resources.requests[k]}.q)).isGreaterThan(
                    quantity(string({'q': item0.code.resources.limits[k]}.q))))))) ||
                    (oldSelf.hasValue() && !(!(has(oldSelf.value().edition) &&
                    oldSelf.value().edition >= 2) || !has(oldSelf.value().classes) ||
                    (oldSelf.value().classes.all(item0, !has(item0.code) ||
                    !has(item0.code.resources) || (!has(item0.code.resources.requests) ||
                    !has(item0.code.resources.limits) || item0.code.resources.requests.all(k, !(k in
                    item0.code.resources.limits) || !quantity(string({'q':
                    item0.code.resources.requests[k]}.q)).isGreaterThan( quantity(string({'q':
                    item0.code.resources.limits[k]}.q)))))))))"
                  message: "classes[].code.resources: a value in requests is more than its limit; lower it, or raise
                    the limit"
                  messageExpression: "self.classes.map(item0, !(!has(item0.code) || !has(item0.code.resources) ||
                    (!has(item0.code.resources.requests) || !has(item0.code.resources.limits) ||
                    item0.code.resources.requests.all(k, !(k in item0.code.resources.limits) ||
                    !quantity(string({'q': item0.code.resources.requests[k]}.q)).isGreaterThan(
                    quantity(string({'q': item0.code.resources.limits[k]}.q)))))), 'classes[' +
                    item0.name + '].code.resources: a value in requests is more than its limit;
                    lower it, or raise the limit')[0]"
                  fieldPath: .classes
                  optionalOldSelf: true
                - rule: "!(has(self.edition) && self.edition >= 2) || !has(self.functions) ||
                    (self.functions.all(item0, !has(item0.provision) ||
                    !has(item0.provision.deployment) || !has(item0.provision.deployment.resources)
                    || (!has(item0.provision.deployment.resources.requests) ||
                    !has(item0.provision.deployment.resources.limits) ||
                    item0.provision.deployment.resources.requests.all(k, !(k in
                    item0.provision.deployment.resources.limits) || !quantity(string({'q':
                    item0.provision.deployment.resources.requests[k]}.q)).isGreaterThan(
                    quantity(string({'q': item0.provision.deployment.resources.limits[k]}.q)))))))
                    || (oldSelf.hasValue() && !(!(has(oldSelf.value().edition) &&
                    oldSelf.value().edition >= 2) || !has(oldSelf.value().functions) ||
                    (oldSelf.value().functions.all(item0, !has(item0.provision) ||
                    !has(item0.provision.deployment) || !has(item0.provision.deployment.resources)
                    || (!has(item0.provision.deployment.resources.requests) ||
                    !has(item0.provision.deployment.resources.limits) ||
                    item0.provision.deployment.resources.requests.all(k, !(k in
                    item0.provision.deployment.resources.limits) || !quantity(string({'q':
                    item0.provision.deployment.resources.requests[k]}.q)).isGreaterThan(
                    quantity(string({'q':
                    item0.provision.deployment.resources.limits[k]}.q)))))))))"
                  message: "functions[].provision.deployment.resources: a value in requests is more than its limit;
                    lower it, or raise the limit"
                  messageExpression: "self.functions.map(item0, !(!has(item0.provision) ||
                    !has(item0.provision.deployment) || !has(item0.provision.deployment.resources)
                    || (!has(item0.provision.deployment.resources.requests) ||
                    !has(item0.provision.deployment.resources.limits) ||
                    item0.provision.deployment.resources.requests.all(k, !(k in
                    item0.provision.deployment.resources.limits) || !quantity(string({'q':
                    item0.provision.deployment.resources.requests[k]}.q)).isGreaterThan(
                    quantity(string({'q': item0.provision.deployment.resources.limits[k]}.q)))))),
                    'functions[' + item0.name + '].provision.deployment.resources: a value in
                    requests is more than its limit; lower it, or raise the limit')[0]"
                  fieldPath: .functions
                  optionalOldSelf: true
                - rule: "!(has(self.edition) && self.edition >= 2) || !has(self.functions) ||
                    (self.functions.all(item0, !has(item0.provision) ||
                    !has(item0.provision.knative) || !has(item0.provision.knative.resources) ||
                    (!has(item0.provision.knative.resources.requests) ||
                    !has(item0.provision.knative.resources.limits) ||
                    item0.provision.knative.resources.requests.all(k, !(k in
                    item0.provision.knative.resources.limits) || !quantity(string({'q':
                    item0.provision.knative.resources.requests[k]}.q)).isGreaterThan(
                    quantity(string({'q': item0.provision.knative.resources.limits[k]}.q))))))) ||
                    (oldSelf.hasValue() && !(!(has(oldSelf.value().edition) &&
                    oldSelf.value().edition >= 2) || !has(oldSelf.value().functions) ||
                    (oldSelf.value().functions.all(item0, !has(item0.provision) ||
                    !has(item0.provision.knative) || !has(item0.provision.knative.resources) ||
                    (!has(item0.provision.knative.resources.requests) ||
                    !has(item0.provision.knative.resources.limits) ||
                    item0.provision.knative.resources.requests.all(k, !(k in
                    item0.provision.knative.resources.limits) || !quantity(string({'q':
                    item0.provision.knative.resources.requests[k]}.q)).isGreaterThan(
                    quantity(string({'q': item0.provision.knative.resources.limits[k]}.q)))))))))"
                  message: "functions[].provision.knative.resources: a value in requests is more than its limit; lower
                    it, or raise the limit"
                  messageExpression: "self.functions.map(item0, !(!has(item0.provision) ||
                    !has(item0.provision.knative) || !has(item0.provision.knative.resources) ||
                    (!has(item0.provision.knative.resources.requests) ||
                    !has(item0.provision.knative.resources.limits) ||
                    item0.provision.knative.resources.requests.all(k, !(k in
                    item0.provision.knative.resources.limits) || !quantity(string({'q':
                    item0.provision.knative.resources.requests[k]}.q)).isGreaterThan(
                    quantity(string({'q': item0.provision.knative.resources.limits[k]}.q)))))),
                    'functions[' + item0.name + '].provision.knative.resources: a value in requests
                    is more than its limit; lower it, or raise the limit')[0]"
                  fieldPath: .functions
                  optionalOldSelf: true
                - rule: (has(self.suspend) && self.suspend) || !has(self.deployments) || (self.deployments.all(d,
                    !has(d.class) || (d.class.contains('.') || (has(self.classes) &&
                    self.classes.exists(c, c.name == d.class))))) || (oldSelf.hasValue() &&
                    !(!has(oldSelf.value().deployments) || (oldSelf.value().deployments.all(d,
                    !has(d.class) || (d.class.contains('.') || (has(oldSelf.value().classes) &&
                    oldSelf.value().classes.exists(c, c.name == d.class)))))))
                  message: "deployments[].class: there is no such class in spec.classes; correct the name, or write
                    package.Class for a class of a dependency"
                  messageExpression: "self.deployments.map(d, !(!has(d.class) || (d.class.contains('.') ||
                    (has(self.classes) && self.classes.exists(c, c.name == d.class)))),
                    'deployments[' + d.name + '].class: there is no such class in spec.classes;
                    correct the name, or write package.Class for a class of a dependency')[0]"
                  fieldPath: .deployments
                  optionalOldSelf: true
                - rule: "(has(self.suspend) && self.suspend) || !has(self.deployments) || (self.deployments.all(d,
                    !has(d.replicas) || (d.replicas % 2 == 1 || (has(d.shardType) ? d.shardType !=
                    'Raft' : !has(self.classes) || !self.classes.exists(c, c.name == d.class &&
                    (has(c.consistency) ? c.consistency in ['Strong', 'ReadYourWrites'] :
                    has(c.code) && !has(c.parents))))))) || (oldSelf.hasValue() &&
                    !(!has(oldSelf.value().deployments) || (oldSelf.value().deployments.all(d,
                    !has(d.replicas) || (d.replicas % 2 == 1 || (has(d.shardType) ? d.shardType !=
                    'Raft' : !has(oldSelf.value().classes) || !oldSelf.value().classes.exists(c,
                    c.name == d.class && (has(c.consistency) ? c.consistency in ['Strong',
                    'ReadYourWrites'] : has(c.code) && !has(c.parents)))))))))"
                  message: "deployments[].replicas: Raft needs an odd count of replicas, such as 1, 3 or 5; it also
                    serves classes with code or with consistency Strong or ReadYourWrites"
                  messageExpression: "self.deployments.map(d, !(!has(d.replicas) || (d.replicas % 2 == 1 ||
                    (has(d.shardType) ? d.shardType != 'Raft' : !has(self.classes) ||
                    !self.classes.exists(c, c.name == d.class && (has(c.consistency) ? c.consistency
                    in ['Strong', 'ReadYourWrites'] : has(c.code) && !has(c.parents)))))),
                    'deployments[' + d.name + '].replicas: Raft needs an odd count of replicas, such
                    as 1, 3 or 5; it also serves classes with code or with consistency Strong or
                    ReadYourWrites')[0]"
                  fieldPath: .deployments
                  optionalOldSelf: true
                - rule: "(has(self.suspend) && self.suspend) || !has(self.deployments) || (self.deployments.all(d,
                    !has(d.shardType) || (d.shardType != 'Mst' || !has(self.classes) ||
                    !self.classes.exists(c, c.name == d.class && (has(c.consistency) ? c.consistency
                    in ['Strong', 'ReadYourWrites'] : has(c.code) && !has(c.parents)))))) ||
                    (oldSelf.hasValue() && !(!has(oldSelf.value().deployments) ||
                    (oldSelf.value().deployments.all(d, !has(d.shardType) || (d.shardType != 'Mst'
                    || !has(oldSelf.value().classes) || !oldSelf.value().classes.exists(c, c.name ==
                    d.class && (has(c.consistency) ? c.consistency in ['Strong', 'ReadYourWrites'] :
                    has(c.code) && !has(c.parents))))))))"
                  message: "deployments[].shardType: Mst cannot give consistency Strong or ReadYourWrites, the default
                    of a class with code; use Raft, or set consistency None on the class"
                  messageExpression: "self.deployments.map(d, !(!has(d.shardType) || (d.shardType != 'Mst' ||
                    !has(self.classes) || !self.classes.exists(c, c.name == d.class &&
                    (has(c.consistency) ? c.consistency in ['Strong', 'ReadYourWrites'] :
                    has(c.code) && !has(c.parents))))), 'deployments[' + d.name + '].shardType: Mst
                    cannot give consistency Strong or ReadYourWrites, the default of a class with
                    code; use Raft, or set consistency None on the class')[0]"
                  fieldPath: .deployments
                  optionalOldSelf: true
                - rule: "(has(self.suspend) && self.suspend) || !has(self.deployments) || (self.deployments.all(item0,
                    !has(item0.dataResources) || (!has(item0.dataResources.requests) ||
                    !has(item0.dataResources.limits) || item0.dataResources.requests.all(k, !(k in
                    item0.dataResources.limits) || !isQuantity(string({'q':
                    item0.dataResources.requests[k]}.q)) || !isQuantity(string({'q':
                    item0.dataResources.limits[k]}.q)) || !quantity(string({'q':
                    item0.dataResources.requests[k]}.q)).isGreaterThan( quantity(string({'q':
                    item0.dataResources.limits[k]}.q))))))) || (oldSelf.hasValue() &&
                    !(!has(oldSelf.value().deployments) || (oldSelf.value().deployments.all(item0,
                    !has(item0.dataResources) || (!has(item0.dataResources.requests) ||
                    !has(item0.dataResources.limits) || item0.dataResources.requests.all(k, !(k in
                    item0.dataResources.limits) || !isQuantity(string({'q':
                    item0.dataResources.requests[k]}.q)) || !isQuantity(string({'q':
                    item0.dataResources.limits[k]}.q)) || !quantity(string({'q':
                    item0.dataResources.requests[k]}.q)).isGreaterThan( quantity(string({'q':
                    item0.dataResources.limits[k]}.q)))))))))"
                  message: "deployments[].dataResources: a value in requests is more than its limit; lower it, or
                    raise the limit"
                  messageExpression: "self.deployments.map(item0, !(!has(item0.dataResources) ||
                    (!has(item0.dataResources.requests) || !has(item0.dataResources.limits) ||
                    item0.dataResources.requests.all(k, !(k in item0.dataResources.limits) ||
                    !isQuantity(string({'q': item0.dataResources.requests[k]}.q)) ||
                    !isQuantity(string({'q': item0.dataResources.limits[k]}.q)) ||
                    !quantity(string({'q': item0.dataResources.requests[k]}.q)).isGreaterThan(
                    quantity(string({'q': item0.dataResources.limits[k]}.q)))))), 'deployments[' +
                    item0.name + '].dataResources: a value in requests is more than its limit; lower
                    it, or raise the limit')[0]"
                  fieldPath: .deployments
                  optionalOldSelf: true
                - rule: (has(self.suspend) && self.suspend) || !has(self.deployments) || (self.deployments.all(item0,
                    !has(item0.assignments) || (item0.assignments.all(item1, !has(item1.shardIds) ||
                    (size(item1.shardIds) == 0))))) || (oldSelf.hasValue() &&
                    !(!has(oldSelf.value().deployments) || (oldSelf.value().deployments.all(item0,
                    !has(item0.assignments) || (item0.assignments.all(item1, !has(item1.shardIds) ||
                    (size(item1.shardIds) == 0)))))))
                  message: "deployments[].assignments[].shardIds: remove this field. Not supported yet: the operator
                    numbers the shards of all sites itself"
                  messageExpression: "self.deployments.map(item0, !(!has(item0.assignments) ||
                    (item0.assignments.all(item1, !has(item1.shardIds) || (size(item1.shardIds) ==
                    0)))), 'deployments[' + item0.name + '].assignments[].shardIds: remove this
                    field. Not supported yet: the operator numbers the shards of all sites
                    itself')[0]"
                  fieldPath: .deployments
                  optionalOldSelf: true
                - rule: (has(self.suspend) && self.suspend) || !has(self.functions) || (self.functions.all(item0,
                    !has(item0.provision) || !has(item0.provision.code) ||
                    (!has(item0.provision.code.bundle) && !has(item0.provision.code.configMapKeyRef)
                    && !has(item0.provision.code.env) && !has(item0.provision.code.envFrom) &&
                    !has(item0.provision.code.image) && !has(item0.provision.code.imagePullSecrets)
                    && !has(item0.provision.code.resources) && !has(item0.provision.code.scale) &&
                    !has(item0.provision.code.source) && !has(item0.provision.code.volumes)))) ||
                    (oldSelf.hasValue() && !(!has(oldSelf.value().functions) ||
                    (oldSelf.value().functions.all(item0, !has(item0.provision) ||
                    !has(item0.provision.code) || (!has(item0.provision.code.bundle) &&
                    !has(item0.provision.code.configMapKeyRef) && !has(item0.provision.code.env) &&
                    !has(item0.provision.code.envFrom) && !has(item0.provision.code.image) &&
                    !has(item0.provision.code.imagePullSecrets) &&
                    !has(item0.provision.code.resources) && !has(item0.provision.code.scale) &&
                    !has(item0.provision.code.source) && !has(item0.provision.code.volumes))))))
                  message: "functions[].provision.code: remove this field. Not supported in OPackage: code belongs to
                    a class, so write `classes[].code`, from which the operator fills in this field
                    of the ClassRuntime"
                  messageExpression: "self.functions.map(item0, !(!has(item0.provision) || !has(item0.provision.code)
                    || (!has(item0.provision.code.bundle) &&
                    !has(item0.provision.code.configMapKeyRef) && !has(item0.provision.code.env) &&
                    !has(item0.provision.code.envFrom) && !has(item0.provision.code.image) &&
                    !has(item0.provision.code.imagePullSecrets) &&
                    !has(item0.provision.code.resources) && !has(item0.provision.code.scale) &&
                    !has(item0.provision.code.source) && !has(item0.provision.code.volumes))),
                    'functions[' + item0.name + '].provision.code: remove this field. Not supported
                    in OPackage: code belongs to a class, so write `classes[].code`, from which the
                    operator fills in this field of the ClassRuntime')[0]"
                  fieldPath: .functions
                  optionalOldSelf: true
            status:
              description: "Observed state of a package. Conditions: Ready, Valid, Planned, Deployed, Protected
                and FullyReplicated; ReplicasApart with several replicas; NfrMet with goals;
                Converting and RetainedData while true."
              type: object
              properties:
                acceptedGeneration:
                  description: The last generation that was valid and served; children follow this one.
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                classNames:
                  description: The names of the classes in the spec, separated by commas, for `kubectl get`.
                  type: string
                  maxLength: 4096
                classes:
                  description: The classes as resolved from the spec, also those that do not run.
                  type: array
                  items:
                    description: A class as resolved.
                    type: object
                    properties:
                      hash:
                        description: Changes whenever the resolved class does.
                        type: string
                        maxLength: 64
                      inherited:
                        description: Inherited members.
                        type: array
                        items:
                          description: A member that a class inherits.
                          type: object
                          properties:
                            from:
                              description: Wire id of the class that declares it.
                              type: string
                              pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?\.)?[A-Za-z_][A-Za-z0-9_-]*$
                              maxLength: 192
                            member:
                              description: Kind of the member.
                              type: string
                              enum:
                                - Function
                                - Key
                                - Reference
                                - Trigger
                                - Timer
                                - Setting
                            name:
                              description: Its name.
                              type: string
                              pattern: ^[A-Za-z0-9._:-]+$
                              maxLength: 160
                          required:
                            - from
                            - member
                            - name
                        maxItems: 256
                        x-kubernetes-list-type: atomic
                      migrations:
                        description: The highest number of migrations in a version of its code that has served.
                        type: integer
                        format: int32
                        minimum: 0
                        maximum: 2147483647
                      name:
                        description: Its name.
                        type: string
                        maxLength: 63
                    required:
                      - name
                  maxItems: 64
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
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
                deploymentConditions:
                  description: The distinct conditions of the deployments, separated by commas, for `kubectl get`.
                  type: string
                  maxLength: 64
                deployments:
                  description: The deployments.
                  type: array
                  items:
                    description: Observed state of a deployment.
                    type: object
                    properties:
                      achievedAvailability:
                        description: "The lower of plannedAvailability and the share of calls that were answered in the last
                          five minutes, if at least 20 were measured. Set only while all planned
                          copies exist and are as far apart as the plan assumes: each on its own
                          node, or in its planned site."
                        type: string
                        pattern: ^[0-9]{1,15}(\.[0-9]{1,9})?$
                        minLength: 1
                        maxLength: 25
                      address:
                        description: Path of its class at the gateway.
                        type: string
                        maxLength: 512
                      condition:
                        description: The worst state among its environments, after failover.
                        type: string
                        enum:
                          - Pending
                          - Deploying
                          - Running
                          - Down
                          - Deleted
                      copies:
                        description: 'Copies of the data, as "available/desired": the serving replicas of the partition that
                          has the fewest, without Raft replicas that lag.'
                        type: string
                        maxLength: 16
                      environments:
                        description: The environments that are planned for it.
                        type: array
                        items:
                          description: A DNS label (RFC 1123).
                          type: string
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                          minLength: 1
                          maxLength: 63
                        maxItems: 32
                        x-kubernetes-list-type: atomic
                      fatalLosses:
                        description: The sites whose permanent loss the class would not survive without a backup.
                        type: array
                        items:
                          description: A DNS label (RFC 1123).
                          type: string
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                          minLength: 1
                          maxLength: 63
                        maxItems: 32
                        x-kubernetes-list-type: atomic
                      implicit:
                        description: True if `spec.deployments` has no entry for this class with code, which then runs with
                          the default settings and no requirements. Absent for a class without code.
                        type: boolean
                      message:
                        description: Human-readable details.
                        type: string
                        maxLength: 1024
                      name:
                        description: Its name.
                        type: string
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                        minLength: 1
                        maxLength: 63
                      partitions:
                        description: Planned partitions. Fewer may exist while they are added, or while an edit is refused.
                        type: integer
                        format: int32
                        minimum: 0
                        maximum: 2147483647
                      plannedAvailability:
                        description: Planned availability, calculated from `replicas` and the availability of the nodes.
                        type: string
                        pattern: ^[0-9]{1,15}(\.[0-9]{1,9})?$
                        minLength: 1
                        maxLength: 25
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
                      sites:
                        description: One row per site. Unset for a deployment in one environment of this cluster.
                        type: array
                        items:
                          description: Observed state of a deployment in one environment.
                          type: object
                          properties:
                            condition:
                              description: State of its functions and data pods.
                              type: string
                              enum:
                                - Pending
                                - Deploying
                                - Running
                                - Down
                                - Deleted
                            environment:
                              description: The environment.
                              type: string
                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                              minLength: 1
                              maxLength: 63
                            gatewayAddress:
                              description: The gatewayAddress of its Environment.
                              type: string
                              pattern: ^(\[[0-9A-Fa-f:.]+\]|[A-Za-z0-9]([-A-Za-z0-9.]*[A-Za-z0-9])?):[0-9]{1,5}$
                              maxLength: 260
                            ifLost:
                              description: The cost of losing this site for good, as the data is placed now.
                              type: string
                              enum:
                                - Nothing
                                - RecentWrites
                                - Data
                            leaders:
                              description: Raft partitions that it leads.
                              type: integer
                              format: int32
                              minimum: 0
                              maximum: 2147483647
                            message:
                              description: Cause of the state.
                              type: string
                              maxLength: 1024
                            number:
                              description: Its number in the OdgmGroup, never reused.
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
                              description: "As in the OdgmGroup, with two additions. Unreachable also means that its API server
                                cannot be used. Lost: its data was given up."
                              type: string
                              enum:
                                - Joining
                                - Ready
                                - Behind
                                - Unreachable
                                - Refused
                                - Draining
                                - Removed
                                - Lost
                          required:
                            - environment
                            - state
                        maxItems: 32
                        x-kubernetes-list-type: map
                        x-kubernetes-list-map-keys:
                          - environment
                      survives:
                        description: The largest failure that the data would survive now, by the replicas that are up.
                          Absent if that is not known, as for data in several sites.
                        type: string
                        enum:
                          - None
                          - Pod
                          - Node
                          - Zone
                      why:
                        description: Reasons for the planned values, one sentence per decision.
                        type: array
                        items:
                          description: One sentence.
                          type: string
                          maxLength: 512
                        maxItems: 16
                        x-kubernetes-list-type: atomic
                    required:
                      - name
                  maxItems: 96
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                erasable:
                  description: The data under deletionPolicy Delete, which the next edit erases if it removes the
                    deployment.
                  type: array
                  items:
                    description: The data of one deployment in one environment.
                    type: object
                    properties:
                      class:
                        description: Wire id of the class.
                        type: string
                        maxLength: 512
                      deployment:
                        description: Name of the deployment.
                        type: string
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                        minLength: 1
                        maxLength: 63
                      environment:
                        description: The environment.
                        type: string
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                        minLength: 1
                        maxLength: 63
                      generation:
                        description: The last generation of the package in which the operator has seen it under Delete.
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                    required:
                      - class
                      - deployment
                      - environment
                      - generation
                  maxItems: 2048
                  x-kubernetes-list-type: atomic
                observedGeneration:
                  description: The generation of spec that this status is about; -1 until a controller has seen the
                    object.
                  type: integer
                  format: int64
                  minimum: -1
                  maximum: 9007199254740991
                remoteRuntimes:
                  description: ClassRuntimes that the package may have in other clusters. Its deletion waits for them.
                  type: array
                  items:
                    description: A ClassRuntime in another cluster.
                    type: object
                    properties:
                      deletionPolicy:
                        description: "Never set: status.erasable has the deployments under Delete."
                        type: string
                        enum:
                          - Retain
                          - Delete
                      deployment:
                        description: Name of its deployment.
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
                      uid:
                        description: Its UID, if it holds the only copy of the data. If it disappears, the package is
                          refused until its annotation oaas.io/accept-data-loss has this value.
                        type: string
                        maxLength: 64
                    required:
                      - deployment
                      - environment
                  maxItems: 2048
                  x-kubernetes-list-type: atomic
                resourceRefs:
                  description: Objects that the package made.
                  type: array
                  items:
                    description: An object that was made.
                    type: object
                    properties:
                      environment:
                        description: The environment, if not this cluster.
                        type: string
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                        minLength: 1
                        maxLength: 63
                      kind:
                        description: Its kind.
                        type: string
                        maxLength: 63
                      name:
                        description: Its name.
                        type: string
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                        minLength: 1
                        maxLength: 253
                      namespace:
                        description: Its namespace, if not the package's.
                        type: string
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                        minLength: 1
                        maxLength: 63
                    required:
                      - kind
                      - name
                  maxItems: 64
                  x-kubernetes-list-type: atomic
                survives:
                  description: The largest failure that the data of all deployments would survive now, if that is
                    known.
                  type: string
                  enum:
                    - None
                    - Pod
                    - Node
                    - Zone
              default:
                observedGeneration: -1
          x-kubernetes-validations:
            - rule: self.metadata.name.size() <= 63
              message: "metadata.name: at most 63 characters; it is the package part of every wire id"
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Version
          type: string
          jsonPath: .spec.version
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Reason
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
        - name: Classes
          type: string
          jsonPath: .status.classNames
        - name: Deployments
          type: string
          jsonPath: .status.deploymentConditions
        - name: Access
          type: string
          jsonPath: .status.conditions[?(@.type=="Protected")].reason
        - name: Calls
          type: string
          jsonPath: .status.conditions[?(@.type=="CallsFailing")].reason
        - name: Goals
          type: string
          jsonPath: .status.conditions[?(@.type=="NfrMet")].reason
        - name: Valid
          type: string
          priority: 1
          jsonPath: .status.conditions[?(@.type=="Valid")].status
        - name: Planned
          type: string
          priority: 1
          jsonPath: .status.conditions[?(@.type=="Planned")].status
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
