# The CRDs of release 0.2.0, without descriptions. `npm run gen -- --release` writes it.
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
              type: object
              properties:
                addons:
                  type: array
                  items:
                    type: string
                    enum:
                      - Odgm
                  maxItems: 8
                  x-kubernetes-list-type: set
                class:
                  type: string
                  pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?\.[A-Za-z_][A-Za-z0-9_-]*$
                  maxLength: 192
                collection:
                  type: object
                  properties:
                    assignments:
                      type: array
                      items:
                        type: object
                        properties:
                          owners:
                            type: array
                            items:
                              type: integer
                              format: int64
                              minimum: 0
                              maximum: 9007199254740991
                            minItems: 1
                            maxItems: 9
                            x-kubernetes-list-type: atomic
                          primary:
                            type: integer
                            format: int64
                            minimum: 0
                            maximum: 9007199254740991
                          shardIds:
                            type: array
                            items:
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
                      type: string
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                      minLength: 1
                      maxLength: 63
                    group:
                      type: object
                      properties:
                        members:
                          type: array
                          items:
                            type: object
                            properties:
                              address:
                                type: string
                                pattern: ^[^\s/]+:[0-9]{1,5}$
                                maxLength: 260
                              cluster:
                                type: string
                                minLength: 1
                                maxLength: 64
                              collection:
                                type: string
                                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                                minLength: 1
                                maxLength: 63
                              environment:
                                type: string
                                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                                minLength: 1
                                maxLength: 63
                              id:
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
                          type: string
                          maxLength: 64
                        site:
                          type: integer
                          format: int32
                          minimum: 0
                          maximum: 3000
                      required:
                        - members
                    nodes:
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 256
                    options:
                      type: array
                      items:
                        type: object
                        properties:
                          name:
                            type: string
                            minLength: 1
                            maxLength: 253
                          value:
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
                      type: string
                      enum:
                        - Hashed
                        - Explicit
                    partitions:
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 4096
                    placement:
                      type: object
                      properties:
                        nodeSelector:
                          type: object
                          additionalProperties:
                            type: string
                            pattern: ^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$
                            maxLength: 63
                          maxProperties: 16
                        spread:
                          type: string
                          enum:
                            - Hard
                            - Soft
                        spreadBy:
                          type: string
                          minLength: 1
                          maxLength: 317
                        tolerations:
                          type: array
                          items:
                            type: object
                            properties:
                              effect:
                                type: string
                                enum:
                                  - NoSchedule
                                  - PreferNoSchedule
                                  - NoExecute
                              key:
                                type: string
                                maxLength: 317
                              operator:
                                type: string
                                enum:
                                  - Exists
                                  - Equal
                              tolerationSeconds:
                                type: integer
                                format: int32
                                minimum: 0
                                maximum: 2147483647
                              value:
                                type: string
                                maxLength: 63
                          maxItems: 16
                          x-kubernetes-list-type: atomic
                    replicas:
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 9
                    resources:
                      type: object
                      properties:
                        limits:
                          type: object
                          additionalProperties:
                            anyOf:
                              - type: integer
                              - type: string
                            x-kubernetes-int-or-string: true
                            pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                            maxLength: 32
                          maxProperties: 8
                        requests:
                          type: object
                          additionalProperties:
                            anyOf:
                              - type: integer
                              - type: string
                            x-kubernetes-int-or-string: true
                            pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                            maxLength: 32
                          maxProperties: 8
                    shardType:
                      type: string
                      enum:
                        - Basic
                        - Mst
                        - Raft
                    storage:
                      type: object
                      properties:
                        class:
                          type: string
                          pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                          maxLength: 253
                        provider:
                          type: string
                          enum:
                            - Volume
                            - Memory
                        size:
                          anyOf:
                            - type: integer
                            - type: string
                          x-kubernetes-int-or-string: true
                          pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                          maxLength: 32
                constraints:
                  type: object
                  properties:
                    budget:
                      type: object
                      properties:
                        cpu:
                          anyOf:
                            - type: integer
                            - type: string
                          x-kubernetes-int-or-string: true
                          pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                          maxLength: 32
                        memory:
                          anyOf:
                            - type: integer
                            - type: string
                          x-kubernetes-int-or-string: true
                          pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                          maxLength: 32
                        storage:
                          anyOf:
                            - type: integer
                            - type: string
                          x-kubernetes-int-or-string: true
                          pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                          maxLength: 32
                    hardLatencyMs:
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                    jurisdiction:
                      type: array
                      items:
                        type: string
                        pattern: ^[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$
                        maxLength: 63
                      maxItems: 32
                      x-kubernetes-list-type: set
                    maxConcurrency:
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                    maxReplicas:
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 1000
                deletionPolicy:
                  type: string
                  enum:
                    - Retain
                    - Delete
                disabledFunctions:
                  type: array
                  items:
                    type: string
                    pattern: ^[A-Za-z_]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                    maxLength: 128
                  maxItems: 64
                  x-kubernetes-list-type: set
                durableCalls:
                  type: string
                  enum:
                    - Hold
                    - Interleave
                enforcement:
                  type: object
                  properties:
                    cooldownSeconds:
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 86400
                    dimensions:
                      type: array
                      items:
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
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 1000
                    mode:
                      type: string
                      enum:
                        - Disabled
                        - Observe
                        - Enforce
                    stabilitySeconds:
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 86400
                environment:
                  type: string
                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                  minLength: 1
                  maxLength: 63
                functions:
                  type: array
                  items:
                    type: object
                    properties:
                      asyncResultTtlSeconds:
                        type: integer
                        format: int32
                        minimum: 0
                        maximum: 2592000
                      constraints:
                        type: object
                        properties:
                          hardLatencyMs:
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 2147483647
                          maxConcurrency:
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 2147483647
                      description:
                        type: string
                        maxLength: 1024
                      immutable:
                        type: boolean
                      macro:
                        type: object
                        properties:
                          output:
                            type: string
                            maxLength: 4096
                          steps:
                            type: array
                            items:
                              type: object
                              properties:
                                args:
                                  type: array
                                  items:
                                    type: object
                                    properties:
                                      name:
                                        type: string
                                        minLength: 1
                                        maxLength: 128
                                      value:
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
                                  type: array
                                  items:
                                    type: string
                                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                                    minLength: 1
                                    maxLength: 63
                                  maxItems: 64
                                  x-kubernetes-list-type: set
                                function:
                                  type: string
                                  pattern: ^[A-Za-z_]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                                  maxLength: 128
                                name:
                                  type: string
                                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                                  minLength: 1
                                  maxLength: 63
                                retry:
                                  type: object
                                  properties:
                                    backoffMs:
                                      type: integer
                                      format: int32
                                      minimum: 0
                                      maximum: 600000
                                    maxAttempts:
                                      type: integer
                                      format: int32
                                      minimum: 1
                                      maximum: 100
                                target:
                                  type: string
                                  maxLength: 1024
                                timeoutMs:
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
                        type: string
                        pattern: ^[A-Za-z_]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                        maxLength: 128
                      outputClass:
                        type: string
                        pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?\.)?[A-Za-z_][A-Za-z0-9_-]*$
                        maxLength: 192
                      provision:
                        type: object
                        properties:
                          code:
                            type: object
                            properties:
                              bundle:
                                type: object
                                properties:
                                  methodTimeoutMs:
                                    type: integer
                                    format: int32
                                    minimum: 1
                                    maximum: 900000
                                  parts:
                                    type: array
                                    items:
                                      type: string
                                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                      minLength: 1
                                      maxLength: 253
                                    minItems: 1
                                    maxItems: 18
                                    x-kubernetes-list-type: atomic
                                  sha256:
                                    type: string
                                    pattern: ^[0-9a-f]{64}$
                                    maxLength: 64
                                required:
                                  - parts
                                  - sha256
                              configMapKeyRef:
                                type: object
                                properties:
                                  key:
                                    type: string
                                    pattern: ^[-._a-zA-Z0-9]+$
                                    maxLength: 253
                                  name:
                                    type: string
                                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                    minLength: 1
                                    maxLength: 253
                                required:
                                  - key
                                  - name
                              env:
                                type: array
                                items:
                                  type: object
                                  properties:
                                    name:
                                      type: string
                                      pattern: ^[-._a-zA-Z][-._a-zA-Z0-9]*$
                                      maxLength: 253
                                    value:
                                      type: string
                                      maxLength: 8192
                                    valueFrom:
                                      type: object
                                      properties:
                                        configMapKeyRef:
                                          type: object
                                          properties:
                                            key:
                                              type: string
                                              pattern: ^[-._a-zA-Z0-9]+$
                                              maxLength: 253
                                            name:
                                              type: string
                                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                              minLength: 1
                                              maxLength: 253
                                            optional:
                                              type: boolean
                                          required:
                                            - key
                                            - name
                                        fieldRef:
                                          type: object
                                          properties:
                                            fieldPath:
                                              type: string
                                              minLength: 1
                                              maxLength: 253
                                          required:
                                            - fieldPath
                                        secretKeyRef:
                                          type: object
                                          properties:
                                            key:
                                              type: string
                                              pattern: ^[-._a-zA-Z0-9]+$
                                              maxLength: 253
                                            name:
                                              type: string
                                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                              minLength: 1
                                              maxLength: 253
                                            optional:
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
                                type: array
                                items:
                                  type: object
                                  properties:
                                    configMapRef:
                                      type: object
                                      properties:
                                        name:
                                          type: string
                                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                          minLength: 1
                                          maxLength: 253
                                        optional:
                                          type: boolean
                                      required:
                                        - name
                                    prefix:
                                      type: string
                                      pattern: ^[-._a-zA-Z][-._a-zA-Z0-9]*$
                                      maxLength: 128
                                    secretRef:
                                      type: object
                                      properties:
                                        name:
                                          type: string
                                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                          minLength: 1
                                          maxLength: 253
                                        optional:
                                          type: boolean
                                      required:
                                        - name
                                  x-kubernetes-validations:
                                    - rule: has(self.configMapRef) != has(self.secretRef)
                                      message: set exactly one of configMapRef, secretRef
                                maxItems: 16
                                x-kubernetes-list-type: atomic
                              resources:
                                type: object
                                properties:
                                  limits:
                                    type: object
                                    additionalProperties:
                                      anyOf:
                                        - type: integer
                                        - type: string
                                      x-kubernetes-int-or-string: true
                                      pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                                      maxLength: 32
                                    maxProperties: 8
                                  requests:
                                    type: object
                                    additionalProperties:
                                      anyOf:
                                        - type: integer
                                        - type: string
                                      x-kubernetes-int-or-string: true
                                      pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                                      maxLength: 32
                                    maxProperties: 8
                              scale:
                                type: object
                                properties:
                                  concurrency:
                                    type: integer
                                    format: int32
                                    minimum: 1
                                    maximum: 2147483647
                                  idleSeconds:
                                    type: integer
                                    format: int32
                                    minimum: 10
                                    maximum: 86400
                                  max:
                                    type: integer
                                    format: int32
                                    minimum: 1
                                    maximum: 1000
                                  min:
                                    type: integer
                                    format: int32
                                    minimum: 0
                                    maximum: 1000
                                  targetCpuUtilization:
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
                                type: string
                                minLength: 1
                                maxLength: 131072
                              volumes:
                                type: array
                                items:
                                  type: object
                                  properties:
                                    configMap:
                                      type: object
                                      properties:
                                        name:
                                          type: string
                                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                          minLength: 1
                                          maxLength: 253
                                        optional:
                                          type: boolean
                                      required:
                                        - name
                                    emptyDir:
                                      type: object
                                      properties:
                                        medium:
                                          type: string
                                          enum:
                                            - Memory
                                        sizeLimit:
                                          anyOf:
                                            - type: integer
                                            - type: string
                                          x-kubernetes-int-or-string: true
                                          pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                                          maxLength: 32
                                    mountPath:
                                      type: string
                                      pattern: ^/[^:]*$
                                      maxLength: 512
                                    name:
                                      type: string
                                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                                      minLength: 1
                                      maxLength: 63
                                    persistentVolumeClaim:
                                      type: object
                                      properties:
                                        name:
                                          type: string
                                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                          minLength: 1
                                          maxLength: 253
                                      required:
                                        - name
                                    readOnly:
                                      type: boolean
                                    secret:
                                      type: object
                                      properties:
                                        name:
                                          type: string
                                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                          minLength: 1
                                          maxLength: 253
                                        optional:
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
                              - rule: "[has(self.source), has(self.configMapKeyRef), has(self.bundle)].exists_one(x, x)"
                                message: set exactly one of source, configMapKeyRef, bundle
                          deployment:
                            type: object
                            properties:
                              args:
                                type: array
                                items:
                                  type: string
                                  maxLength: 4096
                                maxItems: 128
                                x-kubernetes-list-type: atomic
                              command:
                                type: array
                                items:
                                  type: string
                                  maxLength: 4096
                                maxItems: 64
                                x-kubernetes-list-type: atomic
                              env:
                                type: array
                                items:
                                  type: object
                                  properties:
                                    name:
                                      type: string
                                      pattern: ^[-._a-zA-Z][-._a-zA-Z0-9]*$
                                      maxLength: 253
                                    value:
                                      type: string
                                      maxLength: 8192
                                    valueFrom:
                                      type: object
                                      properties:
                                        configMapKeyRef:
                                          type: object
                                          properties:
                                            key:
                                              type: string
                                              pattern: ^[-._a-zA-Z0-9]+$
                                              maxLength: 253
                                            name:
                                              type: string
                                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                              minLength: 1
                                              maxLength: 253
                                            optional:
                                              type: boolean
                                          required:
                                            - key
                                            - name
                                        fieldRef:
                                          type: object
                                          properties:
                                            fieldPath:
                                              type: string
                                              minLength: 1
                                              maxLength: 253
                                          required:
                                            - fieldPath
                                        secretKeyRef:
                                          type: object
                                          properties:
                                            key:
                                              type: string
                                              pattern: ^[-._a-zA-Z0-9]+$
                                              maxLength: 253
                                            name:
                                              type: string
                                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                              minLength: 1
                                              maxLength: 253
                                            optional:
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
                                type: array
                                items:
                                  type: object
                                  properties:
                                    configMapRef:
                                      type: object
                                      properties:
                                        name:
                                          type: string
                                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                          minLength: 1
                                          maxLength: 253
                                        optional:
                                          type: boolean
                                      required:
                                        - name
                                    prefix:
                                      type: string
                                      pattern: ^[-._a-zA-Z][-._a-zA-Z0-9]*$
                                      maxLength: 128
                                    secretRef:
                                      type: object
                                      properties:
                                        name:
                                          type: string
                                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                          minLength: 1
                                          maxLength: 253
                                        optional:
                                          type: boolean
                                      required:
                                        - name
                                  x-kubernetes-validations:
                                    - rule: has(self.configMapRef) != has(self.secretRef)
                                      message: set exactly one of configMapRef, secretRef
                                maxItems: 16
                                x-kubernetes-list-type: atomic
                              image:
                                type: string
                                minLength: 1
                                maxLength: 512
                              imagePullPolicy:
                                type: string
                                enum:
                                  - Always
                                  - IfNotPresent
                                  - Never
                              imagePullSecrets:
                                type: array
                                items:
                                  type: object
                                  properties:
                                    name:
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
                                type: integer
                                format: int32
                                minimum: 1
                                maximum: 65535
                              probes:
                                type: object
                                properties:
                                  liveness:
                                    type: object
                                    properties:
                                      exec:
                                        type: object
                                        properties:
                                          command:
                                            type: array
                                            items:
                                              type: string
                                              maxLength: 4096
                                            minItems: 1
                                            maxItems: 32
                                            x-kubernetes-list-type: atomic
                                        required:
                                          - command
                                      failureThreshold:
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                      grpc:
                                        type: object
                                        properties:
                                          port:
                                            type: integer
                                            format: int32
                                            minimum: 1
                                            maximum: 65535
                                          service:
                                            type: string
                                            maxLength: 253
                                      httpGet:
                                        type: object
                                        properties:
                                          path:
                                            type: string
                                            maxLength: 1024
                                          port:
                                            type: integer
                                            format: int32
                                            minimum: 1
                                            maximum: 65535
                                      initialDelaySeconds:
                                        type: integer
                                        format: int32
                                        minimum: 0
                                        maximum: 2147483647
                                      periodSeconds:
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                      successThreshold:
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                      tcpSocket:
                                        type: object
                                        properties:
                                          port:
                                            type: integer
                                            format: int32
                                            minimum: 1
                                            maximum: 65535
                                      timeoutSeconds:
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                    x-kubernetes-validations:
                                      - rule: "[has(self.grpc), has(self.httpGet), has(self.tcpSocket), has(self.exec)].exists_one(x, x)"
                                        message: set exactly one of grpc, httpGet, tcpSocket, exec
                                  readiness:
                                    type: object
                                    properties:
                                      exec:
                                        type: object
                                        properties:
                                          command:
                                            type: array
                                            items:
                                              type: string
                                              maxLength: 4096
                                            minItems: 1
                                            maxItems: 32
                                            x-kubernetes-list-type: atomic
                                        required:
                                          - command
                                      failureThreshold:
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                      grpc:
                                        type: object
                                        properties:
                                          port:
                                            type: integer
                                            format: int32
                                            minimum: 1
                                            maximum: 65535
                                          service:
                                            type: string
                                            maxLength: 253
                                      httpGet:
                                        type: object
                                        properties:
                                          path:
                                            type: string
                                            maxLength: 1024
                                          port:
                                            type: integer
                                            format: int32
                                            minimum: 1
                                            maximum: 65535
                                      initialDelaySeconds:
                                        type: integer
                                        format: int32
                                        minimum: 0
                                        maximum: 2147483647
                                      periodSeconds:
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                      successThreshold:
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                      tcpSocket:
                                        type: object
                                        properties:
                                          port:
                                            type: integer
                                            format: int32
                                            minimum: 1
                                            maximum: 65535
                                      timeoutSeconds:
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                    x-kubernetes-validations:
                                      - rule: "[has(self.grpc), has(self.httpGet), has(self.tcpSocket), has(self.exec)].exists_one(x, x)"
                                        message: set exactly one of grpc, httpGet, tcpSocket, exec
                                  startup:
                                    type: object
                                    properties:
                                      exec:
                                        type: object
                                        properties:
                                          command:
                                            type: array
                                            items:
                                              type: string
                                              maxLength: 4096
                                            minItems: 1
                                            maxItems: 32
                                            x-kubernetes-list-type: atomic
                                        required:
                                          - command
                                      failureThreshold:
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                      grpc:
                                        type: object
                                        properties:
                                          port:
                                            type: integer
                                            format: int32
                                            minimum: 1
                                            maximum: 65535
                                          service:
                                            type: string
                                            maxLength: 253
                                      httpGet:
                                        type: object
                                        properties:
                                          path:
                                            type: string
                                            maxLength: 1024
                                          port:
                                            type: integer
                                            format: int32
                                            minimum: 1
                                            maximum: 65535
                                      initialDelaySeconds:
                                        type: integer
                                        format: int32
                                        minimum: 0
                                        maximum: 2147483647
                                      periodSeconds:
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                      successThreshold:
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                      tcpSocket:
                                        type: object
                                        properties:
                                          port:
                                            type: integer
                                            format: int32
                                            minimum: 1
                                            maximum: 65535
                                      timeoutSeconds:
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                    x-kubernetes-validations:
                                      - rule: "[has(self.grpc), has(self.httpGet), has(self.tcpSocket), has(self.exec)].exists_one(x, x)"
                                        message: set exactly one of grpc, httpGet, tcpSocket, exec
                              protocol:
                                type: string
                                enum:
                                  - Grpc
                                  - Http
                              resources:
                                type: object
                                properties:
                                  limits:
                                    type: object
                                    additionalProperties:
                                      anyOf:
                                        - type: integer
                                        - type: string
                                      x-kubernetes-int-or-string: true
                                      pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                                      maxLength: 32
                                    maxProperties: 8
                                  requests:
                                    type: object
                                    additionalProperties:
                                      anyOf:
                                        - type: integer
                                        - type: string
                                      x-kubernetes-int-or-string: true
                                      pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                                      maxLength: 32
                                    maxProperties: 8
                              serviceAccountName:
                                type: string
                                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                minLength: 1
                                maxLength: 253
                              tolerations:
                                type: array
                                items:
                                  type: object
                                  properties:
                                    effect:
                                      type: string
                                      enum:
                                        - NoSchedule
                                        - PreferNoSchedule
                                        - NoExecute
                                    key:
                                      type: string
                                      maxLength: 317
                                    operator:
                                      type: string
                                      enum:
                                        - Exists
                                        - Equal
                                    tolerationSeconds:
                                      type: integer
                                      format: int32
                                      minimum: 0
                                      maximum: 2147483647
                                    value:
                                      type: string
                                      maxLength: 63
                                maxItems: 16
                                x-kubernetes-list-type: atomic
                              volumes:
                                type: array
                                items:
                                  type: object
                                  properties:
                                    configMap:
                                      type: object
                                      properties:
                                        name:
                                          type: string
                                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                          minLength: 1
                                          maxLength: 253
                                        optional:
                                          type: boolean
                                      required:
                                        - name
                                    emptyDir:
                                      type: object
                                      properties:
                                        medium:
                                          type: string
                                          enum:
                                            - Memory
                                        sizeLimit:
                                          anyOf:
                                            - type: integer
                                            - type: string
                                          x-kubernetes-int-or-string: true
                                          pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                                          maxLength: 32
                                    mountPath:
                                      type: string
                                      pattern: ^/[^:]*$
                                      maxLength: 512
                                    name:
                                      type: string
                                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                                      minLength: 1
                                      maxLength: 63
                                    persistentVolumeClaim:
                                      type: object
                                      properties:
                                        name:
                                          type: string
                                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                          minLength: 1
                                          maxLength: 253
                                      required:
                                        - name
                                    readOnly:
                                      type: boolean
                                    secret:
                                      type: object
                                      properties:
                                        name:
                                          type: string
                                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                          minLength: 1
                                          maxLength: 253
                                        optional:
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
                            type: object
                            properties:
                              args:
                                type: array
                                items:
                                  type: string
                                  maxLength: 4096
                                maxItems: 128
                                x-kubernetes-list-type: atomic
                              command:
                                type: array
                                items:
                                  type: string
                                  maxLength: 4096
                                maxItems: 64
                                x-kubernetes-list-type: atomic
                              concurrency:
                                type: integer
                                format: int32
                                minimum: 0
                                maximum: 2147483647
                              env:
                                type: array
                                items:
                                  type: object
                                  properties:
                                    name:
                                      type: string
                                      pattern: ^[-._a-zA-Z][-._a-zA-Z0-9]*$
                                      maxLength: 253
                                    value:
                                      type: string
                                      maxLength: 8192
                                    valueFrom:
                                      type: object
                                      properties:
                                        configMapKeyRef:
                                          type: object
                                          properties:
                                            key:
                                              type: string
                                              pattern: ^[-._a-zA-Z0-9]+$
                                              maxLength: 253
                                            name:
                                              type: string
                                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                              minLength: 1
                                              maxLength: 253
                                            optional:
                                              type: boolean
                                          required:
                                            - key
                                            - name
                                        fieldRef:
                                          type: object
                                          properties:
                                            fieldPath:
                                              type: string
                                              minLength: 1
                                              maxLength: 253
                                          required:
                                            - fieldPath
                                        secretKeyRef:
                                          type: object
                                          properties:
                                            key:
                                              type: string
                                              pattern: ^[-._a-zA-Z0-9]+$
                                              maxLength: 253
                                            name:
                                              type: string
                                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                              minLength: 1
                                              maxLength: 253
                                            optional:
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
                                type: array
                                items:
                                  type: object
                                  properties:
                                    configMapRef:
                                      type: object
                                      properties:
                                        name:
                                          type: string
                                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                          minLength: 1
                                          maxLength: 253
                                        optional:
                                          type: boolean
                                      required:
                                        - name
                                    prefix:
                                      type: string
                                      pattern: ^[-._a-zA-Z][-._a-zA-Z0-9]*$
                                      maxLength: 128
                                    secretRef:
                                      type: object
                                      properties:
                                        name:
                                          type: string
                                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                          minLength: 1
                                          maxLength: 253
                                        optional:
                                          type: boolean
                                      required:
                                        - name
                                  x-kubernetes-validations:
                                    - rule: has(self.configMapRef) != has(self.secretRef)
                                      message: set exactly one of configMapRef, secretRef
                                maxItems: 16
                                x-kubernetes-list-type: atomic
                              image:
                                type: string
                                minLength: 1
                                maxLength: 512
                              imagePullPolicy:
                                type: string
                                enum:
                                  - Always
                                  - IfNotPresent
                                  - Never
                              imagePullSecrets:
                                type: array
                                items:
                                  type: object
                                  properties:
                                    name:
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
                                type: integer
                                format: int32
                                minimum: 0
                                maximum: 1000
                              minScale:
                                type: integer
                                format: int32
                                minimum: 0
                                maximum: 1000
                              port:
                                type: integer
                                format: int32
                                minimum: 1
                                maximum: 65535
                              probes:
                                type: object
                                properties:
                                  liveness:
                                    type: object
                                    properties:
                                      exec:
                                        type: object
                                        properties:
                                          command:
                                            type: array
                                            items:
                                              type: string
                                              maxLength: 4096
                                            minItems: 1
                                            maxItems: 32
                                            x-kubernetes-list-type: atomic
                                        required:
                                          - command
                                      failureThreshold:
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                      grpc:
                                        type: object
                                        properties:
                                          port:
                                            type: integer
                                            format: int32
                                            minimum: 1
                                            maximum: 65535
                                          service:
                                            type: string
                                            maxLength: 253
                                      httpGet:
                                        type: object
                                        properties:
                                          path:
                                            type: string
                                            maxLength: 1024
                                          port:
                                            type: integer
                                            format: int32
                                            minimum: 1
                                            maximum: 65535
                                      initialDelaySeconds:
                                        type: integer
                                        format: int32
                                        minimum: 0
                                        maximum: 2147483647
                                      periodSeconds:
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                      successThreshold:
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                      tcpSocket:
                                        type: object
                                        properties:
                                          port:
                                            type: integer
                                            format: int32
                                            minimum: 1
                                            maximum: 65535
                                      timeoutSeconds:
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                    x-kubernetes-validations:
                                      - rule: "[has(self.grpc), has(self.httpGet), has(self.tcpSocket), has(self.exec)].exists_one(x, x)"
                                        message: set exactly one of grpc, httpGet, tcpSocket, exec
                                  readiness:
                                    type: object
                                    properties:
                                      exec:
                                        type: object
                                        properties:
                                          command:
                                            type: array
                                            items:
                                              type: string
                                              maxLength: 4096
                                            minItems: 1
                                            maxItems: 32
                                            x-kubernetes-list-type: atomic
                                        required:
                                          - command
                                      failureThreshold:
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                      grpc:
                                        type: object
                                        properties:
                                          port:
                                            type: integer
                                            format: int32
                                            minimum: 1
                                            maximum: 65535
                                          service:
                                            type: string
                                            maxLength: 253
                                      httpGet:
                                        type: object
                                        properties:
                                          path:
                                            type: string
                                            maxLength: 1024
                                          port:
                                            type: integer
                                            format: int32
                                            minimum: 1
                                            maximum: 65535
                                      initialDelaySeconds:
                                        type: integer
                                        format: int32
                                        minimum: 0
                                        maximum: 2147483647
                                      periodSeconds:
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                      successThreshold:
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                      tcpSocket:
                                        type: object
                                        properties:
                                          port:
                                            type: integer
                                            format: int32
                                            minimum: 1
                                            maximum: 65535
                                      timeoutSeconds:
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                    x-kubernetes-validations:
                                      - rule: "[has(self.grpc), has(self.httpGet), has(self.tcpSocket), has(self.exec)].exists_one(x, x)"
                                        message: set exactly one of grpc, httpGet, tcpSocket, exec
                                  startup:
                                    type: object
                                    properties:
                                      exec:
                                        type: object
                                        properties:
                                          command:
                                            type: array
                                            items:
                                              type: string
                                              maxLength: 4096
                                            minItems: 1
                                            maxItems: 32
                                            x-kubernetes-list-type: atomic
                                        required:
                                          - command
                                      failureThreshold:
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                      grpc:
                                        type: object
                                        properties:
                                          port:
                                            type: integer
                                            format: int32
                                            minimum: 1
                                            maximum: 65535
                                          service:
                                            type: string
                                            maxLength: 253
                                      httpGet:
                                        type: object
                                        properties:
                                          path:
                                            type: string
                                            maxLength: 1024
                                          port:
                                            type: integer
                                            format: int32
                                            minimum: 1
                                            maximum: 65535
                                      initialDelaySeconds:
                                        type: integer
                                        format: int32
                                        minimum: 0
                                        maximum: 2147483647
                                      periodSeconds:
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                      successThreshold:
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                      tcpSocket:
                                        type: object
                                        properties:
                                          port:
                                            type: integer
                                            format: int32
                                            minimum: 1
                                            maximum: 65535
                                      timeoutSeconds:
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                    x-kubernetes-validations:
                                      - rule: "[has(self.grpc), has(self.httpGet), has(self.tcpSocket), has(self.exec)].exists_one(x, x)"
                                        message: set exactly one of grpc, httpGet, tcpSocket, exec
                              protocol:
                                type: string
                                enum:
                                  - Grpc
                                  - Http
                              resources:
                                type: object
                                properties:
                                  limits:
                                    type: object
                                    additionalProperties:
                                      anyOf:
                                        - type: integer
                                        - type: string
                                      x-kubernetes-int-or-string: true
                                      pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                                      maxLength: 32
                                    maxProperties: 8
                                  requests:
                                    type: object
                                    additionalProperties:
                                      anyOf:
                                        - type: integer
                                        - type: string
                                      x-kubernetes-int-or-string: true
                                      pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                                      maxLength: 32
                                    maxProperties: 8
                              serviceAccountName:
                                type: string
                                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                minLength: 1
                                maxLength: 253
                              tolerations:
                                type: array
                                items:
                                  type: object
                                  properties:
                                    effect:
                                      type: string
                                      enum:
                                        - NoSchedule
                                        - PreferNoSchedule
                                        - NoExecute
                                    key:
                                      type: string
                                      maxLength: 317
                                    operator:
                                      type: string
                                      enum:
                                        - Exists
                                        - Equal
                                    tolerationSeconds:
                                      type: integer
                                      format: int32
                                      minimum: 0
                                      maximum: 2147483647
                                    value:
                                      type: string
                                      maxLength: 63
                                maxItems: 16
                                x-kubernetes-list-type: atomic
                              volumes:
                                type: array
                                items:
                                  type: object
                                  properties:
                                    configMap:
                                      type: object
                                      properties:
                                        name:
                                          type: string
                                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                          minLength: 1
                                          maxLength: 253
                                        optional:
                                          type: boolean
                                      required:
                                        - name
                                    emptyDir:
                                      type: object
                                      properties:
                                        medium:
                                          type: string
                                          enum:
                                            - Memory
                                        sizeLimit:
                                          anyOf:
                                            - type: integer
                                            - type: string
                                          x-kubernetes-int-or-string: true
                                          pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                                          maxLength: 32
                                    mountPath:
                                      type: string
                                      pattern: ^/[^:]*$
                                      maxLength: 512
                                    name:
                                      type: string
                                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                                      minLength: 1
                                      maxLength: 63
                                    persistentVolumeClaim:
                                      type: object
                                      properties:
                                        name:
                                          type: string
                                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                          minLength: 1
                                          maxLength: 253
                                      required:
                                        - name
                                    readOnly:
                                      type: boolean
                                    secret:
                                      type: object
                                      properties:
                                        name:
                                          type: string
                                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                          minLength: 1
                                          maxLength: 253
                                        optional:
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
                            type: boolean
                          staticProtocol:
                            type: string
                            enum:
                              - Grpc
                              - Http
                          staticUrl:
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
                        type: object
                        properties:
                          availability:
                            type: string
                            pattern: ^(0(\.[0-9]{1,9})?|1(\.0{1,9})?)$
                            minLength: 1
                            maxLength: 11
                          latencyMs:
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 2147483647
                          throughputRps:
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 2147483647
                      scale:
                        type: object
                        properties:
                          concurrency:
                            type: integer
                            format: int32
                            minimum: 1
                            maximum: 2147483647
                          idleSeconds:
                            type: integer
                            format: int32
                            minimum: 10
                            maximum: 86400
                          max:
                            type: integer
                            format: int32
                            minimum: 1
                            maximum: 1000
                          min:
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 1000
                          targetCpuUtilization:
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
                        type: string
                        enum:
                          - Enabled
                          - Disabled
                          - Frozen
                      timeoutMs:
                        type: integer
                        format: int32
                        minimum: 1
                        maximum: 3600000
                      type:
                        type: string
                        enum:
                          - Task
                          - Builtin
                          - Macro
                          - Logical
                      variables:
                        type: array
                        items:
                          type: object
                          properties:
                            description:
                              type: string
                              maxLength: 1024
                            name:
                              type: string
                              minLength: 1
                              maxLength: 128
                            required:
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
                requirements:
                  type: object
                  properties:
                    availability:
                      type: string
                      pattern: ^(0(\.[0-9]{1,9})?|1(\.0{1,9})?)$
                      minLength: 1
                      maxLength: 11
                    latencyMs:
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                    locality:
                      type: object
                      properties:
                        regions:
                          type: array
                          items:
                            type: string
                            pattern: ^[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$
                            maxLength: 63
                          maxItems: 16
                          x-kubernetes-list-type: atomic
                        zones:
                          type: array
                          items:
                            type: string
                            pattern: ^[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$
                            maxLength: 63
                          maxItems: 16
                          x-kubernetes-list-type: atomic
                    throughputRps:
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                resolvedClass:
                  type: object
                  properties:
                    allow:
                      type: object
                      properties:
                        call:
                          type: string
                          minLength: 1
                          maxLength: 1024
                        read:
                          type: string
                          minLength: 1
                          maxLength: 1024
                        write:
                          type: string
                          minLength: 1
                          maxLength: 1024
                    ancestors:
                      type: array
                      items:
                        type: string
                        pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?\.)?[A-Za-z_][A-Za-z0-9_-]*$
                        maxLength: 192
                      maxItems: 64
                      x-kubernetes-list-type: atomic
                    callers:
                      type: object
                      properties:
                        apiKeys:
                          type: array
                          items:
                            type: object
                            properties:
                              name:
                                type: string
                                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                                minLength: 1
                                maxLength: 63
                              sha256:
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
                          type: string
                          enum:
                            - Default
                            - All
                        origins:
                          type: array
                          items:
                            type: string
                            pattern: ^https?://([a-z0-9._-]+|\[[0-9a-f:.]+\])(:[0-9]{1,5})?$
                            maxLength: 270
                          maxItems: 32
                          x-kubernetes-list-type: set
                        rateLimit:
                          type: object
                          properties:
                            burst:
                              type: integer
                              format: int32
                              minimum: 1
                              maximum: 1000000
                            perSecond:
                              type: integer
                              format: int32
                              minimum: 1
                              maximum: 1000000
                          required:
                            - perSecond
                    consistency:
                      type: string
                      enum:
                        - None
                        - ReadYourWrites
                        - BoundedStaleness
                        - Strong
                    description:
                      type: string
                      maxLength: 1024
                    events:
                      type: object
                      properties:
                        enabled:
                          type: boolean
                        logging:
                          type: boolean
                        maxConcurrent:
                          type: integer
                          format: int32
                          minimum: 1
                          maximum: 10000
                        maxDepth:
                          type: integer
                          format: int32
                          minimum: 1
                          maximum: 100
                        payloadFormat:
                          type: string
                          enum:
                            - Json
                            - Protobuf
                        timeoutMs:
                          type: integer
                          format: int32
                          minimum: 1
                          maximum: 3600000
                    files:
                      type: object
                      properties:
                        addressing:
                          type: string
                          enum:
                            - Path
                            - VirtualHosted
                        bucket:
                          type: string
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                          minLength: 1
                          maxLength: 253
                        deleteUnusedAfterDays:
                          type: integer
                          format: int32
                          minimum: 1
                          maximum: 3650
                        endpoint:
                          type: string
                          pattern: ^https?://([a-z0-9._-]+|\[[0-9a-f:.]+\])(:[0-9]{1,5})?$
                          maxLength: 253
                        folder:
                          type: string
                          pattern: ^[A-Za-z0-9_][-A-Za-z0-9_.=]*(/[A-Za-z0-9_][-A-Za-z0-9_.=]*)*$
                          maxLength: 253
                        maxSize:
                          anyOf:
                            - type: integer
                            - type: string
                          x-kubernetes-int-or-string: true
                          pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                          maxLength: 32
                        region:
                          type: string
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                          minLength: 1
                          maxLength: 63
                        secretRef:
                          type: object
                          properties:
                            name:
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
                      type: array
                      items:
                        type: object
                        properties:
                          access:
                            type: string
                            enum:
                              - Public
                              - Internal
                              - Private
                          allow:
                            type: string
                            minLength: 1
                            maxLength: 1024
                          concurrency:
                            type: string
                            enum:
                              - Exclusive
                              - Shared
                              - Reentrant
                          condition:
                            type: string
                            minLength: 1
                            maxLength: 1024
                          defaultArgs:
                            type: array
                            items:
                              type: object
                              properties:
                                name:
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                                value:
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
                            type: boolean
                          function:
                            type: string
                            pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z_]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                            maxLength: 192
                          immutable:
                            type: boolean
                          name:
                            type: string
                            pattern: ^[A-Za-z_]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                            maxLength: 128
                          outputClass:
                            type: string
                            pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?\.)?[A-Za-z_][A-Za-z0-9_-]*$
                            maxLength: 192
                          stateless:
                            type: boolean
                        required:
                          - name
                      maxItems: 64
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - name
                    hasTables:
                      type: boolean
                    indexes:
                      type: array
                      items:
                        type: object
                        properties:
                          fields:
                            type: array
                            items:
                              type: string
                              maxLength: 1024
                            minItems: 1
                            maxItems: 4
                            x-kubernetes-list-type: atomic
                          initial:
                            type: array
                            items:
                              type: string
                              maxLength: 1024
                            maxItems: 4
                            x-kubernetes-list-type: atomic
                          migrations:
                            type: integer
                            format: int32
                            minimum: 1
                            maximum: 2147483647
                          name:
                            type: string
                            maxLength: 63
                        required:
                          - fields
                          - initial
                          - name
                      maxItems: 32
                      x-kubernetes-list-type: atomic
                    keys:
                      type: array
                      items:
                        type: object
                        properties:
                          access:
                            type: string
                            enum:
                              - Public
                              - Internal
                              - Private
                          default:
                            type: string
                            maxLength: 4096
                          name:
                            type: string
                            pattern: ^[A-Za-z0-9._:-]+$
                            maxLength: 160
                          required:
                            type: boolean
                          ttlSeconds:
                            type: integer
                            format: int32
                            minimum: 1
                            maximum: 2147483647
                          type:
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
                      type: string
                      enum:
                        - Exact
                        - Folded
                    partitioning:
                      type: string
                      enum:
                        - Hashed
                        - Explicit
                    persistent:
                      type: boolean
                    references:
                      type: array
                      items:
                        type: object
                        properties:
                          access:
                            type: string
                            enum:
                              - Public
                              - Internal
                              - Private
                          class:
                            type: string
                            pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?\.)?[A-Za-z_][A-Za-z0-9_-]*$
                            maxLength: 192
                          name:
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
                      type: array
                      items:
                        type: object
                        properties:
                          ancestors:
                            type: array
                            items:
                              type: string
                              pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?\.)?[A-Za-z_][A-Za-z0-9_-]*$
                              maxLength: 192
                            maxItems: 64
                            x-kubernetes-list-type: atomic
                          name:
                            type: string
                            pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?\.)?[A-Za-z_][A-Za-z0-9_-]*$
                            maxLength: 192
                          partitioning:
                            type: string
                            enum:
                              - Hashed
                              - Explicit
                          textKeys:
                            type: array
                            items:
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
                    stalenessBoundSeconds:
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 86400
                    stateType:
                      type: string
                      enum:
                        - Normal
                        - Collection
                        - Singleton
                    storage:
                      type: object
                      properties:
                        class:
                          type: string
                          pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                          maxLength: 253
                        provider:
                          type: string
                          enum:
                            - Volume
                            - Memory
                        size:
                          anyOf:
                            - type: integer
                            - type: string
                          x-kubernetes-int-or-string: true
                          pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                          maxLength: 32
                    timers:
                      type: array
                      items:
                        type: object
                        properties:
                          intervalSeconds:
                            type: integer
                            format: int32
                            minimum: 1
                            maximum: 2147483647
                          name:
                            type: string
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                            minLength: 1
                            maxLength: 63
                          schedule:
                            type: string
                            pattern: ^(\S+ ){4}\S+$
                            maxLength: 128
                          suspend:
                            type: boolean
                          target:
                            type: object
                            properties:
                              class:
                                type: string
                                pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?\.)?[A-Za-z_][A-Za-z0-9_-]*$
                                maxLength: 192
                              function:
                                type: string
                                pattern: ^[A-Za-z_]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                                maxLength: 128
                              object:
                                type: string
                                pattern: ^(\$source|[A-Za-z0-9._:-]+)$
                                maxLength: 160
                              options:
                                type: array
                                items:
                                  type: object
                                  properties:
                                    name:
                                      type: string
                                      minLength: 1
                                      maxLength: 253
                                    value:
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
                      type: array
                      items:
                        type: object
                        properties:
                          name:
                            type: string
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                            minLength: 1
                            maxLength: 63
                          source:
                            type: object
                            properties:
                              events:
                                type: array
                                items:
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
                                type: string
                                pattern: ^[A-Za-z_]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                                maxLength: 128
                              key:
                                type: string
                                pattern: ^[A-Za-z0-9._:-]*\*?$
                                minLength: 1
                                maxLength: 160
                            required:
                              - events
                            x-kubernetes-validations:
                              - rule: has(self.key) != has(self.function)
                                message: set exactly one of key, function
                              - rule: "!has(self.key) || !(self.events.exists(e, e == 'Completed' || e == 'Failed'))"
                                message: a key has the events Created, Updated, Deleted
                                fieldPath: .events
                              - rule: "!has(self.function) || !(self.events.exists(e, e != 'Completed' && e != 'Failed'))"
                                message: a function has the events Completed, Failed
                                fieldPath: .events
                          target:
                            type: object
                            properties:
                              class:
                                type: string
                                pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?\.)?[A-Za-z_][A-Za-z0-9_-]*$
                                maxLength: 192
                              function:
                                type: string
                                pattern: ^[A-Za-z_]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                                maxLength: 128
                              object:
                                type: string
                                pattern: ^(\$source|[A-Za-z0-9._:-]+)$
                                maxLength: 160
                              options:
                                type: array
                                items:
                                  type: object
                                  properties:
                                    name:
                                      type: string
                                      minLength: 1
                                      maxLength: 253
                                    value:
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
                  type: array
                  items:
                    type: string
                    pattern: ^[A-Za-z_]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                    maxLength: 128
                  maxItems: 64
                  x-kubernetes-list-type: set
                state:
                  type: string
                  enum:
                    - Enabled
                    - Disabled
                suspend:
                  type: boolean
                telemetry:
                  type: object
                  properties:
                    enabled:
                      type: boolean
                    logLevel:
                      type: string
                      enum:
                        - Debug
                        - Info
                        - Warn
                        - Error
                    logs:
                      type: boolean
                    metrics:
                      type: boolean
                    resourceAttributes:
                      type: array
                      items:
                        type: object
                        properties:
                          name:
                            type: string
                            minLength: 1
                            maxLength: 253
                          value:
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
                      type: string
                      pattern: ^(0(\.[0-9]{1,9})?|1(\.0{1,9})?)$
                      minLength: 1
                      maxLength: 11
                    serviceName:
                      type: string
                      minLength: 1
                      maxLength: 128
                    traces:
                      type: boolean
                templateHint:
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
                  message: "class is immutable: delete this ClassRuntime and make one for the other class"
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
            status:
              type: object
              properties:
                acceptedGeneration:
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                address:
                  type: string
                  maxLength: 512
                codeRevision:
                  type: string
                  maxLength: 128
                collection:
                  type: object
                  properties:
                    copies:
                      type: string
                      maxLength: 16
                    name:
                      type: string
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                      minLength: 1
                      maxLength: 63
                    nodes:
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                    objectIds:
                      type: string
                      enum:
                        - Exact
                        - Folded
                    partitions:
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                    readyPartitions:
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                    replicas:
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                    shardType:
                      type: string
                      enum:
                        - Basic
                        - Mst
                        - Raft
                  required:
                    - name
                conditions:
                  type: array
                  items:
                    type: object
                    properties:
                      lastTransitionTime:
                        type: string
                        format: date-time
                        maxLength: 64
                      message:
                        type: string
                        maxLength: 4096
                      observedGeneration:
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                      reason:
                        type: string
                        pattern: ^[A-Za-z]([A-Za-z0-9_]*[A-Za-z0-9_])?$
                        minLength: 1
                        maxLength: 128
                      status:
                        type: string
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                      type:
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
                  type: string
                  maxLength: 64
                functions:
                  type: array
                  items:
                    type: object
                    properties:
                      canary:
                        type: object
                        properties:
                          baseline:
                            type: object
                            properties:
                              failedShare:
                                type: string
                                pattern: ^[0-9]{1,15}(\.[0-9]{1,9})?$
                                minLength: 1
                                maxLength: 25
                              lateShare:
                                type: string
                                pattern: ^[0-9]{1,15}(\.[0-9]{1,9})?$
                                minLength: 1
                                maxLength: 25
                              throughputRps:
                                type: string
                                pattern: ^[0-9]{1,15}(\.[0-9]{1,9})?$
                                minLength: 1
                                maxLength: 25
                            required:
                              - failedShare
                              - throughputRps
                          migrations:
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 2147483647
                          regression:
                            type: string
                            maxLength: 512
                          replicaSet:
                            type: string
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                            minLength: 1
                            maxLength: 253
                          rolledOutTime:
                            type: string
                            format: date-time
                            maxLength: 64
                          startTime:
                            type: string
                            format: date-time
                            maxLength: 64
                          version:
                            type: string
                            maxLength: 64
                        required:
                          - baseline
                          - replicaSet
                          - startTime
                          - version
                      condition:
                        type: string
                        enum:
                          - Pending
                          - Deploying
                          - Running
                          - Down
                          - Deleted
                      drainStartTime:
                        type: string
                        format: date-time
                        maxLength: 64
                      frozenProtocol:
                        type: string
                        enum:
                          - Grpc
                          - Http
                      message:
                        type: string
                        maxLength: 1024
                      name:
                        type: string
                        pattern: ^[A-Za-z_]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                        maxLength: 128
                      ready:
                        type: boolean
                      readyReplicas:
                        type: integer
                        format: int32
                        minimum: 0
                        maximum: 2147483647
                      reason:
                        type: string
                        maxLength: 128
                      replicas:
                        type: integer
                        format: int32
                        minimum: 0
                        maximum: 2147483647
                      rollback:
                        type: object
                        properties:
                          message:
                            type: string
                            maxLength: 512
                          protocol:
                            type: string
                            enum:
                              - Grpc
                              - Http
                          refused:
                            type: string
                            maxLength: 64
                          replicaSet:
                            type: string
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                            minLength: 1
                            maxLength: 253
                          time:
                            type: string
                            format: date-time
                            maxLength: 64
                          timeoutMs:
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
                        type: string
                        enum:
                          - Awake
                          - Asleep
                          - Waking
                      url:
                        type: string
                        maxLength: 1024
                      workload:
                        type: string
                        enum:
                          - Knative
                          - Deployment
                      workloadReason:
                        type: string
                        maxLength: 512
                    required:
                      - name
                  maxItems: 64
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                indexes:
                  type: array
                  items:
                    type: object
                    properties:
                      fields:
                        type: array
                        items:
                          type: string
                          maxLength: 1024
                        minItems: 1
                        maxItems: 4
                        x-kubernetes-list-type: atomic
                      initial:
                        type: array
                        items:
                          type: string
                          maxLength: 1024
                        maxItems: 4
                        x-kubernetes-list-type: atomic
                      migrations:
                        type: integer
                        format: int32
                        minimum: 1
                        maximum: 2147483647
                      name:
                        type: string
                        maxLength: 63
                    required:
                      - fields
                      - initial
                      - name
                  maxItems: 32
                  x-kubernetes-list-type: atomic
                methods:
                  type: array
                  items:
                    type: object
                    properties:
                      access:
                        type: string
                        enum:
                          - Public
                          - Internal
                          - Private
                      attempts:
                        type: integer
                        format: int32
                        minimum: 0
                        maximum: 2147483647
                      durable:
                        type: boolean
                      hold:
                        type: boolean
                      http:
                        type: array
                        items:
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
                      name:
                        type: string
                        pattern: ^[A-Za-z_]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                        maxLength: 128
                      readonly:
                        type: boolean
                      stateless:
                        type: boolean
                      timeoutMs:
                        type: integer
                        format: int32
                        minimum: 0
                        maximum: 2147483647
                      workflow:
                        type: boolean
                    required:
                      - name
                  maxItems: 64
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                migrations:
                  type: object
                  properties:
                    current:
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                    highest:
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                  required:
                    - current
                    - highest
                nfr:
                  type: object
                  properties:
                    applied:
                      type: array
                      items:
                        type: object
                        properties:
                          basis:
                            type: string
                            maxLength: 512
                          dimension:
                            type: string
                            enum:
                              - FunctionReplicas
                              - FunctionCpu
                              - FunctionMemory
                              - DataReplicas
                              - Partitions
                          name:
                            type: string
                            pattern: ^[A-Za-z_]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                            maxLength: 128
                          nodes:
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 2147483647
                          previous:
                            type: integer
                            format: int64
                            minimum: 0
                            maximum: 9007199254740991
                          reverted:
                            type: boolean
                          target:
                            type: integer
                            format: int64
                            minimum: 0
                            maximum: 9007199254740991
                          throughputRps:
                            type: string
                            pattern: ^[0-9]{1,15}(\.[0-9]{1,9})?$
                            minLength: 1
                            maxLength: 25
                          time:
                            type: string
                            format: date-time
                            maxLength: 64
                        required:
                          - dimension
                          - name
                          - target
                      maxItems: 256
                      x-kubernetes-list-type: atomic
                    budget:
                      type: string
                      maxLength: 512
                    memory:
                      type: array
                      items:
                        type: object
                        properties:
                          futile:
                            type: object
                            properties:
                              latencyMs:
                                type: string
                                pattern: ^[0-9]{1,15}(\.[0-9]{1,9})?$
                                minLength: 1
                                maxLength: 25
                              pods:
                                type: integer
                                format: int32
                                minimum: 0
                                maximum: 2147483647
                              throughputRps:
                                type: string
                                pattern: ^[0-9]{1,15}(\.[0-9]{1,9})?$
                                minLength: 1
                                maxLength: 25
                              time:
                                type: string
                                format: date-time
                                maxLength: 64
                            required:
                              - pods
                              - time
                          limit:
                            type: object
                            properties:
                              latencyMs:
                                type: string
                                pattern: ^[0-9]{1,15}(\.[0-9]{1,9})?$
                                minLength: 1
                                maxLength: 25
                              pods:
                                type: integer
                                format: int32
                                minimum: 0
                                maximum: 2147483647
                              throughputRps:
                                type: string
                                pattern: ^[0-9]{1,15}(\.[0-9]{1,9})?$
                                minLength: 1
                                maxLength: 25
                              time:
                                type: string
                                format: date-time
                                maxLength: 64
                            required:
                              - pods
                              - time
                          name:
                            type: string
                            pattern: ^[A-Za-z_]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                            maxLength: 128
                          trial:
                            type: object
                            properties:
                              latencyMs:
                                type: string
                                pattern: ^[0-9]{1,15}(\.[0-9]{1,9})?$
                                minLength: 1
                                maxLength: 25
                              pods:
                                type: integer
                                format: int32
                                minimum: 0
                                maximum: 2147483647
                              throughputRps:
                                type: string
                                pattern: ^[0-9]{1,15}(\.[0-9]{1,9})?$
                                minLength: 1
                                maxLength: 25
                              time:
                                type: string
                                format: date-time
                                maxLength: 64
                            required:
                              - pods
                              - time
                          wish:
                            type: object
                            properties:
                              latencyMs:
                                type: string
                                pattern: ^[0-9]{1,15}(\.[0-9]{1,9})?$
                                minLength: 1
                                maxLength: 25
                              pods:
                                type: integer
                                format: int32
                                minimum: 0
                                maximum: 2147483647
                              throughputRps:
                                type: string
                                pattern: ^[0-9]{1,15}(\.[0-9]{1,9})?$
                                minLength: 1
                                maxLength: 25
                              time:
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
                      type: array
                      items:
                        type: object
                        properties:
                          availability:
                            type: string
                            pattern: ^[0-9]{1,15}(\.[0-9]{1,9})?$
                            minLength: 1
                            maxLength: 25
                          cpuMillicores:
                            type: integer
                            format: int64
                            minimum: 0
                            maximum: 9007199254740991
                          latencyMs:
                            type: string
                            pattern: ^[0-9]{1,15}(\.[0-9]{1,9})?$
                            minLength: 1
                            maxLength: 25
                          memoryBytes:
                            type: integer
                            format: int64
                            minimum: 0
                            maximum: 9007199254740991
                          name:
                            type: string
                            pattern: ^[A-Za-z_]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                            maxLength: 128
                          throughputRps:
                            type: string
                            pattern: ^[0-9]{1,15}(\.[0-9]{1,9})?$
                            minLength: 1
                            maxLength: 25
                          time:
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
                      type: array
                      items:
                        type: object
                        properties:
                          basis:
                            type: string
                            maxLength: 512
                          dimension:
                            type: string
                            enum:
                              - FunctionReplicas
                              - FunctionCpu
                              - FunctionMemory
                              - DataReplicas
                              - Partitions
                          name:
                            type: string
                            pattern: ^[A-Za-z_]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                            maxLength: 128
                          nodes:
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 2147483647
                          previous:
                            type: integer
                            format: int64
                            minimum: 0
                            maximum: 9007199254740991
                          reverted:
                            type: boolean
                          target:
                            type: integer
                            format: int64
                            minimum: 0
                            maximum: 9007199254740991
                          throughputRps:
                            type: string
                            pattern: ^[0-9]{1,15}(\.[0-9]{1,9})?$
                            minLength: 1
                            maxLength: 25
                          time:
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
                      type: array
                      items:
                        type: object
                        properties:
                          basis:
                            type: string
                            maxLength: 512
                          dimension:
                            type: string
                            enum:
                              - FunctionReplicas
                              - FunctionCpu
                              - FunctionMemory
                              - DataReplicas
                              - Partitions
                          name:
                            type: string
                            pattern: ^[A-Za-z_]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                            maxLength: 128
                          nodes:
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 2147483647
                          previous:
                            type: integer
                            format: int64
                            minimum: 0
                            maximum: 9007199254740991
                          reverted:
                            type: boolean
                          target:
                            type: integer
                            format: int64
                            minimum: 0
                            maximum: 9007199254740991
                          throughputRps:
                            type: string
                            pattern: ^[0-9]{1,15}(\.[0-9]{1,9})?$
                            minLength: 1
                            maxLength: 25
                          time:
                            type: string
                            format: date-time
                            maxLength: 64
                        required:
                          - dimension
                          - name
                          - target
                      maxItems: 256
                      x-kubernetes-list-type: atomic
                    summary:
                      type: string
                      maxLength: 256
                observedGeneration:
                  type: integer
                  format: int64
                  minimum: -1
                  maximum: 9007199254740991
                problems:
                  type: array
                  items:
                    type: object
                    properties:
                      message:
                        type: string
                        maxLength: 2048
                      path:
                        type: string
                        maxLength: 512
                      reason:
                        type: string
                        maxLength: 128
                    required:
                      - message
                      - path
                      - reason
                  maxItems: 64
                  x-kubernetes-list-type: atomic
                template:
                  type: string
                  enum:
                    - Dev
                    - Edge
                    - Cloud
                    - Knative
                templateReason:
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
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: environments.oaas.io
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
  labels:
    app.kubernetes.io/part-of: oaas-operator
spec:
  group: oaas.io
  scope: Cluster
  names:
    kind: Environment
    listKind: EnvironmentList
    plural: environments
    singular: environment
    shortNames:
      - oenv
    categories:
      - oaas
  versions:
    - name: v1alpha1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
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
              type: object
              properties:
                availability:
                  type: string
                  pattern: ^(0(\.[0-9]{1,9})?|1(\.0{1,9})?)$
                  minLength: 1
                  maxLength: 11
                cordoned:
                  type: boolean
                defaultTemplate:
                  type: string
                  enum:
                    - Dev
                    - Edge
                    - Cloud
                    - Knative
                gatewayAddress:
                  type: string
                  pattern: ^(\[[0-9A-Fa-f:.]+\]|[A-Za-z0-9]([-A-Za-z0-9.]*[A-Za-z0-9])?):[0-9]{1,5}$
                  maxLength: 260
                kubeconfigSecretRef:
                  type: object
                  properties:
                    key:
                      type: string
                      pattern: ^[-._a-zA-Z0-9]+$
                      maxLength: 253
                    name:
                      type: string
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      minLength: 1
                      maxLength: 253
                  required:
                    - name
                nodeSelector:
                  type: object
                  additionalProperties:
                    type: string
                    pattern: ^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$
                    maxLength: 63
                  maxProperties: 16
                peerAddress:
                  type: string
                  pattern: ^(\[[0-9A-Fa-f:.]+\]|[A-Za-z0-9]([-A-Za-z0-9.]*[A-Za-z0-9])?):[0-9]{1,5}$
                  maxLength: 260
                prometheusAccess:
                  type: object
                  properties:
                    clusterLabel:
                      type: object
                      properties:
                        name:
                          type: string
                          pattern: ^[a-zA-Z_][a-zA-Z0-9_]*$
                          maxLength: 128
                        value:
                          type: string
                          minLength: 1
                          maxLength: 256
                      required:
                        - name
                        - value
                    secretName:
                      type: string
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      minLength: 1
                      maxLength: 253
                    tenant:
                      type: string
                      pattern: ^[!-~]+$
                      maxLength: 150
                prometheusUrl:
                  type: string
                  pattern: ^https?://[^\s?#@]+$
                  maxLength: 1024
                region:
                  type: string
                  pattern: ^[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$
                  maxLength: 63
                remoteNamespace:
                  type: string
                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                  minLength: 1
                  maxLength: 63
                requireRules:
                  type: boolean
                tier:
                  type: string
                  enum:
                    - Dev
                    - Edge
                    - Cloud
                zenohRouters:
                  type: array
                  items:
                    type: string
                    pattern: ^(\[[0-9A-Fa-f:.]+\]|[A-Za-z0-9]([-A-Za-z0-9.]*[A-Za-z0-9])?):[0-9]{1,5}$
                    maxLength: 260
                  maxItems: 8
                  x-kubernetes-list-type: atomic
                zone:
                  type: string
                  pattern: ^[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$
                  maxLength: 63
              x-kubernetes-validations:
                - rule: "!(has(self.nodeSelector) && has(self.kubeconfigSecretRef))"
                  message: "nodeSelector is for this cluster, kubeconfigSecretRef for another: set at most one"
                  fieldPath: .kubeconfigSecretRef
                - rule: "!has(self.remoteNamespace) || has(self.kubeconfigSecretRef)"
                  message: remoteNamespace needs kubeconfigSecretRef
                  fieldPath: .remoteNamespace
                - rule: has(self.kubeconfigSecretRef) == has(oldSelf.kubeconfigSecretRef)
                  message: "kubeconfigSecretRef cannot be added or removed: an environment does not move between
                    clusters; make a new Environment"
                  fieldPath: .kubeconfigSecretRef
            status:
              type: object
              properties:
                acceptedGeneration:
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                allocatable:
                  type: object
                  additionalProperties:
                    anyOf:
                      - type: integer
                      - type: string
                    x-kubernetes-int-or-string: true
                    pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                    maxLength: 32
                  maxProperties: 16
                availability:
                  type: string
                  pattern: ^[0-9]{1,15}(\.[0-9]{1,9})?$
                  minLength: 1
                  maxLength: 25
                availabilitySource:
                  type: string
                  enum:
                    - Declared
                    - Observed
                    - Assumed
                conditions:
                  type: array
                  items:
                    type: object
                    properties:
                      lastTransitionTime:
                        type: string
                        format: date-time
                        maxLength: 64
                      message:
                        type: string
                        maxLength: 4096
                      observedGeneration:
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                      reason:
                        type: string
                        pattern: ^[A-Za-z]([A-Za-z0-9_]*[A-Za-z0-9_])?$
                        minLength: 1
                        maxLength: 128
                      status:
                        type: string
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                      type:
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
                defaultTemplate:
                  type: string
                  enum:
                    - Dev
                    - Edge
                    - Cloud
                    - Knative
                nodes:
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 2147483647
                observedGeneration:
                  type: integer
                  format: int64
                  minimum: -1
                  maximum: 9007199254740991
                operator:
                  type: object
                  properties:
                    ready:
                      type: string
                      maxLength: 32
                    version:
                      type: string
                      maxLength: 64
                  required:
                    - version
                readyNodes:
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 2147483647
                runtimes:
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 2147483647
                site:
                  type: object
                  properties:
                    uid:
                      type: string
                      maxLength: 64
                  required:
                    - uid
                uptime:
                  type: object
                  properties:
                    downNodes:
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                    downSeconds:
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    nodeSeconds:
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    nodes:
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                    seconds:
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    time:
                      type: string
                      format: date-time
                      maxLength: 64
                  required:
                    - downNodes
                    - downSeconds
                    - nodeSeconds
                    - nodes
                    - seconds
                    - time
              default:
                observedGeneration: -1
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Tier
          type: string
          jsonPath: .spec.tier
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Reason
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
        - name: Nodes
          type: integer
          jsonPath: .status.readyNodes
        - name: Operators
          type: string
          jsonPath: .status.operator.ready
        - name: Cordoned
          type: boolean
          jsonPath: .spec.cordoned
        - name: Operator
          type: string
          priority: 1
          jsonPath: .status.operator.version
        - name: Availability
          type: string
          priority: 1
          jsonPath: .status.availability
        - name: Message
          type: string
          priority: 1
          jsonPath: .status.conditions[?(@.type=="Ready")].message
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: issuers.oaas.io
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
  labels:
    app.kubernetes.io/part-of: oaas-operator
spec:
  group: oaas.io
  scope: Cluster
  names:
    kind: Issuer
    listKind: IssuerList
    plural: issuers
    singular: issuer
    shortNames:
      - oiss
    categories:
      - oaas
  versions:
    - name: v1alpha1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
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
              type: object
              properties:
                allowHttp:
                  type: boolean
                audienceClaim:
                  type: string
                  minLength: 1
                  maxLength: 256
                audiences:
                  type: array
                  items:
                    type: string
                    minLength: 1
                    maxLength: 256
                  minItems: 1
                  maxItems: 32
                  x-kubernetes-list-type: set
                caBundle:
                  type: string
                  maxLength: 32768
                discoveryUrl:
                  type: string
                  pattern: ^https?://[^\s/?#@]+(/[^\s#]*)?$
                  maxLength: 1024
                forwardClaims:
                  type: array
                  items:
                    type: string
                    minLength: 1
                    maxLength: 256
                  maxItems: 64
                  x-kubernetes-list-type: set
                namespaces:
                  type: array
                  items:
                    type: string
                    pattern: ^(\*|[a-z0-9]([-a-z0-9]*[a-z0-9])?)$
                    maxLength: 63
                  minItems: 1
                  maxItems: 256
                  x-kubernetes-list-type: set
                proxyFromEnvironment:
                  type: boolean
                proxyUrl:
                  type: string
                  pattern: ^https?://[^\s/?#]+/?$
                  maxLength: 1024
                url:
                  type: string
                  pattern: ^https?://[^\s?#@]+$
                  maxLength: 1024
              required:
                - audiences
                - namespaces
                - url
              x-kubernetes-validations:
                - rule: self.url.startsWith('https://') || (has(self.allowHttp) && self.allowHttp)
                  message: "url must use https; for a test provider with plain http, set allowHttp: true"
                  fieldPath: .url
                - rule: "!has(self.discoveryUrl) || self.discoveryUrl.startsWith('https://') || (has(self.allowHttp)
                    && self.allowHttp)"
                  message: "discoveryUrl must use https; for plain http, set allowHttp: true"
                  fieldPath: .discoveryUrl
                - rule: "!has(self.proxyUrl) || !self.proxyUrl.contains('@')"
                  message: "proxyUrl must not contain a user or password; put such a URL into HTTPS_PROXY of the
                    operator and the gateways, and set proxyFromEnvironment: true"
                  fieldPath: .proxyUrl
                - rule: "!has(self.proxyUrl) || !has(self.proxyFromEnvironment) || !self.proxyFromEnvironment"
                  message: set either proxyUrl or proxyFromEnvironment
                  fieldPath: .proxyFromEnvironment
                - rule: "!has(self.caBundle) || self.caBundle.contains('-----BEGIN CERTIFICATE-----')"
                  message: caBundle must hold certificates as PEM text, not encoded in base64
                  fieldPath: .caBundle
            status:
              type: object
              properties:
                acceptedGeneration:
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                conditions:
                  type: array
                  items:
                    type: object
                    properties:
                      lastTransitionTime:
                        type: string
                        format: date-time
                        maxLength: 64
                      message:
                        type: string
                        maxLength: 4096
                      observedGeneration:
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                      reason:
                        type: string
                        pattern: ^[A-Za-z]([A-Za-z0-9_]*[A-Za-z0-9_])?$
                        minLength: 1
                        maxLength: 128
                      status:
                        type: string
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                      type:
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
                keys:
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 2147483647
                observedGeneration:
                  type: integer
                  format: int64
                  minimum: -1
                  maximum: 9007199254740991
              default:
                observedGeneration: -1
          x-kubernetes-validations:
            - rule: "!(self.metadata.name in ['key', 'kubernetes', 'class'])"
              message: "metadata.name: key, kubernetes and class are reserved for built-in callers"
            - rule: self.metadata.name.size() <= 63
              message: "metadata.name: at most 63 characters; it is part of the id of every caller"
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: URL
          type: string
          jsonPath: .spec.url
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Reason
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
        - name: Keys
          type: integer
          jsonPath: .status.keys
        - name: Audiences
          type: string
          priority: 1
          jsonPath: .spec.audiences
        - name: Namespaces
          type: string
          priority: 1
          jsonPath: .spec.namespaces
        - name: Message
          type: string
          priority: 1
          jsonPath: .status.conditions[?(@.type=="Ready")].message
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: odgmbackups.oaas.io
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
  labels:
    app.kubernetes.io/part-of: oaas-operator
spec:
  group: oaas.io
  scope: Namespaced
  names:
    kind: OdgmBackup
    listKind: OdgmBackupList
    plural: odgmbackups
    singular: odgmbackup
    shortNames:
      - obak
    categories:
      - oaas
  versions:
    - name: v1alpha1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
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
              type: object
              properties:
                classes:
                  type: array
                  items:
                    type: string
                    pattern: ^[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                    maxLength: 192
                  minItems: 1
                  maxItems: 32
                  x-kubernetes-list-type: set
                collections:
                  type: array
                  items:
                    type: string
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    minLength: 1
                    maxLength: 253
                  minItems: 1
                  maxItems: 32
                  x-kubernetes-list-type: set
                job:
                  type: object
                  properties:
                    deadlineSeconds:
                      type: integer
                      format: int32
                      minimum: 60
                      maximum: 604800
                    podAnnotations:
                      type: object
                      additionalProperties:
                        type: string
                        maxLength: 4096
                      maxProperties: 32
                    resources:
                      type: object
                      properties:
                        limits:
                          type: object
                          additionalProperties:
                            anyOf:
                              - type: integer
                              - type: string
                            x-kubernetes-int-or-string: true
                            pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                            maxLength: 32
                          maxProperties: 8
                        requests:
                          type: object
                          additionalProperties:
                            anyOf:
                              - type: integer
                              - type: string
                            x-kubernetes-int-or-string: true
                            pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                            maxLength: 32
                          maxProperties: 8
                keep:
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 1000
                schedule:
                  type: string
                  pattern: ^((\S+ ){4}\S+|@(yearly|annually|monthly|weekly|daily|midnight|hourly))$
                  maxLength: 128
                suspend:
                  type: boolean
                target:
                  type: object
                  properties:
                    claim:
                      type: object
                      properties:
                        folder:
                          type: string
                          pattern: ^[A-Za-z0-9_][-A-Za-z0-9_.=]*(/[A-Za-z0-9_][-A-Za-z0-9_.=]*)*$
                          maxLength: 253
                        name:
                          type: string
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                          minLength: 1
                          maxLength: 253
                      required:
                        - name
                    s3:
                      type: object
                      properties:
                        addressing:
                          type: string
                          enum:
                            - Path
                            - VirtualHosted
                        bucket:
                          type: string
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                          minLength: 1
                          maxLength: 253
                        caRef:
                          type: object
                          properties:
                            key:
                              type: string
                              pattern: ^[-._a-zA-Z0-9]+$
                              maxLength: 253
                            kind:
                              type: string
                              enum:
                                - ConfigMap
                                - Secret
                            name:
                              type: string
                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                              minLength: 1
                              maxLength: 253
                          required:
                            - name
                        endpoint:
                          type: string
                          pattern: ^https?://[^\s?#@]+$
                          maxLength: 1024
                        folder:
                          type: string
                          pattern: ^[A-Za-z0-9_][-A-Za-z0-9_.=]*(/[A-Za-z0-9_][-A-Za-z0-9_.=]*)*$
                          maxLength: 253
                        region:
                          type: string
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                          minLength: 1
                          maxLength: 63
                        secretRef:
                          type: object
                          properties:
                            name:
                              type: string
                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                              minLength: 1
                              maxLength: 253
                          required:
                            - name
                        serviceAccountName:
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
                timeZone:
                  type: string
                  pattern: ^[A-Za-z][-+A-Za-z0-9_/]*$
                  maxLength: 64
              required:
                - target
              x-kubernetes-validations:
                - rule: has(self.classes) || has(self.collections)
                  message: set classes or collections
                  fieldPath: .collections
            status:
              type: object
              properties:
                acceptedGeneration:
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                conditions:
                  type: array
                  items:
                    type: object
                    properties:
                      lastTransitionTime:
                        type: string
                        format: date-time
                        maxLength: 64
                      message:
                        type: string
                        maxLength: 4096
                      observedGeneration:
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                      reason:
                        type: string
                        pattern: ^[A-Za-z]([A-Za-z0-9_]*[A-Za-z0-9_])?$
                        minLength: 1
                        maxLength: 128
                      status:
                        type: string
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                      type:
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
                lastBackup:
                  type: object
                  properties:
                    bytes:
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    history:
                      type: string
                      pattern: ^([0-9a-f]{12}|unrecorded)$
                      maxLength: 12
                    name:
                      type: string
                      pattern: ^[0-9]{8}T[0-9]{6}Z$
                      maxLength: 16
                    objects:
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    pendingCalls:
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    startedAt:
                      type: string
                      format: date-time
                      maxLength: 64
                    warning:
                      type: string
                      maxLength: 2048
                  required:
                    - bytes
                    - name
                    - objects
                    - startedAt
                lastDueAt:
                  type: string
                  format: date-time
                  maxLength: 64
                lastFailure:
                  type: object
                  properties:
                    message:
                      type: string
                      maxLength: 2048
                    time:
                      type: string
                      format: date-time
                      maxLength: 64
                  required:
                    - message
                    - time
                nextDueAt:
                  type: string
                  format: date-time
                  maxLength: 64
                observedGeneration:
                  type: integer
                  format: int64
                  minimum: -1
                  maximum: 9007199254740991
              default:
                observedGeneration: -1
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Reason
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
        - name: Last good
          type: date
          jsonPath: .status.lastBackup.startedAt
        - name: Schedule
          type: string
          jsonPath: .spec.schedule
        - name: History
          type: string
          priority: 1
          jsonPath: .status.lastBackup.history
        - name: Objects
          type: integer
          priority: 1
          jsonPath: .status.lastBackup.objects
        - name: Bytes
          type: integer
          priority: 1
          jsonPath: .status.lastBackup.bytes
        - name: Message
          type: string
          priority: 1
          jsonPath: .status.conditions[?(@.type=="Ready")].message
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
---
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
              type: object
              properties:
                assignments:
                  type: array
                  items:
                    type: object
                    properties:
                      owners:
                        type: array
                        items:
                          type: integer
                          format: int64
                          minimum: 0
                          maximum: 9007199254740991
                        minItems: 1
                        maxItems: 9
                        x-kubernetes-list-type: atomic
                      primary:
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                      shardIds:
                        type: array
                        items:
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
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 2
                collection:
                  type: string
                  pattern: ^[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                  maxLength: 192
                defaultObjectIds:
                  type: string
                  enum:
                    - Exact
                    - Folded
                deletionPolicy:
                  type: string
                  enum:
                    - Retain
                    - Delete
                grid:
                  type: string
                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                  minLength: 1
                  maxLength: 63
                gridOf:
                  type: string
                  minLength: 1
                  maxLength: 63
                group:
                  type: object
                  properties:
                    members:
                      type: array
                      items:
                        type: object
                        properties:
                          address:
                            type: string
                            pattern: ^[^\s/]+:[0-9]{1,5}$
                            maxLength: 260
                          cluster:
                            type: string
                            minLength: 1
                            maxLength: 64
                          collection:
                            type: string
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                            minLength: 1
                            maxLength: 63
                          environment:
                            type: string
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                            minLength: 1
                            maxLength: 63
                          id:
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
                      type: string
                      maxLength: 64
                    site:
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 3000
                  required:
                    - members
                image:
                  type: string
                  minLength: 1
                  maxLength: 512
                nodes:
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 256
                options:
                  type: array
                  items:
                    type: object
                    properties:
                      name:
                        type: string
                        minLength: 1
                        maxLength: 253
                      value:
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
                  type: string
                  enum:
                    - Hashed
                    - Explicit
                partitions:
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 4096
                placement:
                  type: object
                  properties:
                    nodeSelector:
                      type: object
                      additionalProperties:
                        type: string
                        pattern: ^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$
                        maxLength: 63
                      maxProperties: 16
                    spread:
                      type: string
                      enum:
                        - Hard
                        - Soft
                    spreadBy:
                      type: string
                      minLength: 1
                      maxLength: 317
                    tolerations:
                      type: array
                      items:
                        type: object
                        properties:
                          effect:
                            type: string
                            enum:
                              - NoSchedule
                              - PreferNoSchedule
                              - NoExecute
                          key:
                            type: string
                            maxLength: 317
                          operator:
                            type: string
                            enum:
                              - Exists
                              - Equal
                          tolerationSeconds:
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 2147483647
                          value:
                            type: string
                            maxLength: 63
                      maxItems: 16
                      x-kubernetes-list-type: atomic
                private:
                  type: boolean
                replicas:
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 9
                resolvedClass:
                  type: object
                  properties:
                    allow:
                      type: object
                      properties:
                        call:
                          type: string
                          minLength: 1
                          maxLength: 1024
                        read:
                          type: string
                          minLength: 1
                          maxLength: 1024
                        write:
                          type: string
                          minLength: 1
                          maxLength: 1024
                    ancestors:
                      type: array
                      items:
                        type: string
                        pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?\.)?[A-Za-z_][A-Za-z0-9_-]*$
                        maxLength: 192
                      maxItems: 64
                      x-kubernetes-list-type: atomic
                    callers:
                      type: object
                      properties:
                        apiKeys:
                          type: array
                          items:
                            type: object
                            properties:
                              name:
                                type: string
                                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                                minLength: 1
                                maxLength: 63
                              sha256:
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
                          type: string
                          enum:
                            - Default
                            - All
                        origins:
                          type: array
                          items:
                            type: string
                            pattern: ^https?://([a-z0-9._-]+|\[[0-9a-f:.]+\])(:[0-9]{1,5})?$
                            maxLength: 270
                          maxItems: 32
                          x-kubernetes-list-type: set
                        rateLimit:
                          type: object
                          properties:
                            burst:
                              type: integer
                              format: int32
                              minimum: 1
                              maximum: 1000000
                            perSecond:
                              type: integer
                              format: int32
                              minimum: 1
                              maximum: 1000000
                          required:
                            - perSecond
                    consistency:
                      type: string
                      enum:
                        - None
                        - ReadYourWrites
                        - BoundedStaleness
                        - Strong
                    description:
                      type: string
                      maxLength: 1024
                    events:
                      type: object
                      properties:
                        enabled:
                          type: boolean
                        logging:
                          type: boolean
                        maxConcurrent:
                          type: integer
                          format: int32
                          minimum: 1
                          maximum: 10000
                        maxDepth:
                          type: integer
                          format: int32
                          minimum: 1
                          maximum: 100
                        payloadFormat:
                          type: string
                          enum:
                            - Json
                            - Protobuf
                        timeoutMs:
                          type: integer
                          format: int32
                          minimum: 1
                          maximum: 3600000
                    files:
                      type: object
                      properties:
                        addressing:
                          type: string
                          enum:
                            - Path
                            - VirtualHosted
                        bucket:
                          type: string
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                          minLength: 1
                          maxLength: 253
                        deleteUnusedAfterDays:
                          type: integer
                          format: int32
                          minimum: 1
                          maximum: 3650
                        endpoint:
                          type: string
                          pattern: ^https?://([a-z0-9._-]+|\[[0-9a-f:.]+\])(:[0-9]{1,5})?$
                          maxLength: 253
                        folder:
                          type: string
                          pattern: ^[A-Za-z0-9_][-A-Za-z0-9_.=]*(/[A-Za-z0-9_][-A-Za-z0-9_.=]*)*$
                          maxLength: 253
                        maxSize:
                          anyOf:
                            - type: integer
                            - type: string
                          x-kubernetes-int-or-string: true
                          pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                          maxLength: 32
                        region:
                          type: string
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                          minLength: 1
                          maxLength: 63
                        secretRef:
                          type: object
                          properties:
                            name:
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
                      type: array
                      items:
                        type: object
                        properties:
                          access:
                            type: string
                            enum:
                              - Public
                              - Internal
                              - Private
                          allow:
                            type: string
                            minLength: 1
                            maxLength: 1024
                          concurrency:
                            type: string
                            enum:
                              - Exclusive
                              - Shared
                              - Reentrant
                          condition:
                            type: string
                            minLength: 1
                            maxLength: 1024
                          defaultArgs:
                            type: array
                            items:
                              type: object
                              properties:
                                name:
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                                value:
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
                            type: boolean
                          function:
                            type: string
                            pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z_]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                            maxLength: 192
                          immutable:
                            type: boolean
                          name:
                            type: string
                            pattern: ^[A-Za-z_]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                            maxLength: 128
                          outputClass:
                            type: string
                            pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?\.)?[A-Za-z_][A-Za-z0-9_-]*$
                            maxLength: 192
                          stateless:
                            type: boolean
                        required:
                          - name
                      maxItems: 64
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - name
                    hasTables:
                      type: boolean
                    indexes:
                      type: array
                      items:
                        type: object
                        properties:
                          fields:
                            type: array
                            items:
                              type: string
                              maxLength: 1024
                            minItems: 1
                            maxItems: 4
                            x-kubernetes-list-type: atomic
                          initial:
                            type: array
                            items:
                              type: string
                              maxLength: 1024
                            maxItems: 4
                            x-kubernetes-list-type: atomic
                          migrations:
                            type: integer
                            format: int32
                            minimum: 1
                            maximum: 2147483647
                          name:
                            type: string
                            maxLength: 63
                        required:
                          - fields
                          - initial
                          - name
                      maxItems: 32
                      x-kubernetes-list-type: atomic
                    keys:
                      type: array
                      items:
                        type: object
                        properties:
                          access:
                            type: string
                            enum:
                              - Public
                              - Internal
                              - Private
                          default:
                            type: string
                            maxLength: 4096
                          name:
                            type: string
                            pattern: ^[A-Za-z0-9._:-]+$
                            maxLength: 160
                          required:
                            type: boolean
                          ttlSeconds:
                            type: integer
                            format: int32
                            minimum: 1
                            maximum: 2147483647
                          type:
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
                      type: string
                      enum:
                        - Exact
                        - Folded
                    partitioning:
                      type: string
                      enum:
                        - Hashed
                        - Explicit
                    persistent:
                      type: boolean
                    references:
                      type: array
                      items:
                        type: object
                        properties:
                          access:
                            type: string
                            enum:
                              - Public
                              - Internal
                              - Private
                          class:
                            type: string
                            pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?\.)?[A-Za-z_][A-Za-z0-9_-]*$
                            maxLength: 192
                          name:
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
                      type: array
                      items:
                        type: object
                        properties:
                          ancestors:
                            type: array
                            items:
                              type: string
                              pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?\.)?[A-Za-z_][A-Za-z0-9_-]*$
                              maxLength: 192
                            maxItems: 64
                            x-kubernetes-list-type: atomic
                          name:
                            type: string
                            pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?\.)?[A-Za-z_][A-Za-z0-9_-]*$
                            maxLength: 192
                          partitioning:
                            type: string
                            enum:
                              - Hashed
                              - Explicit
                          textKeys:
                            type: array
                            items:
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
                    stalenessBoundSeconds:
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 86400
                    stateType:
                      type: string
                      enum:
                        - Normal
                        - Collection
                        - Singleton
                    storage:
                      type: object
                      properties:
                        class:
                          type: string
                          pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                          maxLength: 253
                        provider:
                          type: string
                          enum:
                            - Volume
                            - Memory
                        size:
                          anyOf:
                            - type: integer
                            - type: string
                          x-kubernetes-int-or-string: true
                          pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                          maxLength: 32
                    timers:
                      type: array
                      items:
                        type: object
                        properties:
                          intervalSeconds:
                            type: integer
                            format: int32
                            minimum: 1
                            maximum: 2147483647
                          name:
                            type: string
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                            minLength: 1
                            maxLength: 63
                          schedule:
                            type: string
                            pattern: ^(\S+ ){4}\S+$
                            maxLength: 128
                          suspend:
                            type: boolean
                          target:
                            type: object
                            properties:
                              class:
                                type: string
                                pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?\.)?[A-Za-z_][A-Za-z0-9_-]*$
                                maxLength: 192
                              function:
                                type: string
                                pattern: ^[A-Za-z_]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                                maxLength: 128
                              object:
                                type: string
                                pattern: ^(\$source|[A-Za-z0-9._:-]+)$
                                maxLength: 160
                              options:
                                type: array
                                items:
                                  type: object
                                  properties:
                                    name:
                                      type: string
                                      minLength: 1
                                      maxLength: 253
                                    value:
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
                      type: array
                      items:
                        type: object
                        properties:
                          name:
                            type: string
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                            minLength: 1
                            maxLength: 63
                          source:
                            type: object
                            properties:
                              events:
                                type: array
                                items:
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
                                type: string
                                pattern: ^[A-Za-z_]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                                maxLength: 128
                              key:
                                type: string
                                pattern: ^[A-Za-z0-9._:-]*\*?$
                                minLength: 1
                                maxLength: 160
                            required:
                              - events
                            x-kubernetes-validations:
                              - rule: has(self.key) != has(self.function)
                                message: set exactly one of key, function
                              - rule: "!has(self.key) || !(self.events.exists(e, e == 'Completed' || e == 'Failed'))"
                                message: a key has the events Created, Updated, Deleted
                                fieldPath: .events
                              - rule: "!has(self.function) || !(self.events.exists(e, e != 'Completed' && e != 'Failed'))"
                                message: a function has the events Completed, Failed
                                fieldPath: .events
                          target:
                            type: object
                            properties:
                              class:
                                type: string
                                pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?\.)?[A-Za-z_][A-Za-z0-9_-]*$
                                maxLength: 192
                              function:
                                type: string
                                pattern: ^[A-Za-z_]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                                maxLength: 128
                              object:
                                type: string
                                pattern: ^(\$source|[A-Za-z0-9._:-]+)$
                                maxLength: 160
                              options:
                                type: array
                                items:
                                  type: object
                                  properties:
                                    name:
                                      type: string
                                      minLength: 1
                                      maxLength: 253
                                    value:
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
                  type: object
                  properties:
                    limits:
                      type: object
                      additionalProperties:
                        anyOf:
                          - type: integer
                          - type: string
                        x-kubernetes-int-or-string: true
                        pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                        maxLength: 32
                      maxProperties: 8
                    requests:
                      type: object
                      additionalProperties:
                        anyOf:
                          - type: integer
                          - type: string
                        x-kubernetes-int-or-string: true
                        pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                        maxLength: 32
                      maxProperties: 8
                routes:
                  type: array
                  items:
                    type: object
                    properties:
                      activeGroup:
                        type: array
                        items:
                          type: integer
                          format: int64
                          minimum: 0
                          maximum: 9007199254740991
                        maxItems: 256
                        x-kubernetes-list-type: set
                      asyncResultTtlSeconds:
                        type: integer
                        format: int32
                        minimum: 0
                        maximum: 2592000
                      attempts:
                        type: integer
                        format: int32
                        minimum: 1
                        maximum: 1000000
                      builtin:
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
                        type: string
                        maxLength: 128
                      disabled:
                        type: boolean
                      durable:
                        type: boolean
                      external:
                        type: boolean
                      hold:
                        type: boolean
                      http:
                        type: array
                        items:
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
                      latencyGoalMs:
                        type: integer
                        format: int32
                        minimum: 1
                        maximum: 2147483647
                      macro:
                        type: object
                        properties:
                          output:
                            type: string
                            maxLength: 4096
                          steps:
                            type: array
                            items:
                              type: object
                              properties:
                                args:
                                  type: array
                                  items:
                                    type: object
                                    properties:
                                      name:
                                        type: string
                                        minLength: 1
                                        maxLength: 128
                                      value:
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
                                  type: array
                                  items:
                                    type: string
                                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                                    minLength: 1
                                    maxLength: 63
                                  maxItems: 64
                                  x-kubernetes-list-type: set
                                function:
                                  type: string
                                  pattern: ^[A-Za-z_]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                                  maxLength: 128
                                name:
                                  type: string
                                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                                  minLength: 1
                                  maxLength: 63
                                retry:
                                  type: object
                                  properties:
                                    backoffMs:
                                      type: integer
                                      format: int32
                                      minimum: 0
                                      maximum: 600000
                                    maxAttempts:
                                      type: integer
                                      format: int32
                                      minimum: 1
                                      maximum: 100
                                target:
                                  type: string
                                  maxLength: 1024
                                timeoutMs:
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
                        type: integer
                        format: int32
                        minimum: 0
                        maximum: 2147483647
                      method:
                        type: boolean
                      name:
                        type: string
                        pattern: ^[A-Za-z_]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                        maxLength: 128
                      protocol:
                        type: string
                        enum:
                          - Grpc
                          - Http
                      requiredVariables:
                        type: array
                        items:
                          type: string
                          minLength: 1
                          maxLength: 128
                        maxItems: 64
                        x-kubernetes-list-type: set
                      standby:
                        type: boolean
                      stateless:
                        type: boolean
                      timeoutMs:
                        type: integer
                        format: int32
                        minimum: 1
                        maximum: 3600000
                      url:
                        type: string
                        pattern: ^(https?|grpcs?)://[^\s/?#@]+(/[^\s]*)?$
                        maxLength: 1024
                      wakeTimeoutMs:
                        type: integer
                        format: int32
                        minimum: 1
                        maximum: 3600000
                      workflow:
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
                  type: string
                  enum:
                    - Basic
                    - Mst
                    - Raft
                storage:
                  type: object
                  properties:
                    class:
                      type: string
                      pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                      maxLength: 253
                    provider:
                      type: string
                      enum:
                        - Volume
                        - Memory
                    size:
                      anyOf:
                        - type: integer
                        - type: string
                      x-kubernetes-int-or-string: true
                      pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                      maxLength: 32
                suspend:
                  type: boolean
                telemetry:
                  type: object
                  properties:
                    enabled:
                      type: boolean
                    logLevel:
                      type: string
                      enum:
                        - Debug
                        - Info
                        - Warn
                        - Error
                    logs:
                      type: boolean
                    metrics:
                      type: boolean
                    resourceAttributes:
                      type: array
                      items:
                        type: object
                        properties:
                          name:
                            type: string
                            minLength: 1
                            maxLength: 253
                          value:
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
                      type: string
                      pattern: ^(0(\.[0-9]{1,9})?|1(\.0{1,9})?)$
                      minLength: 1
                      maxLength: 11
                    serviceName:
                      type: string
                      minLength: 1
                      maxLength: 128
                    traces:
                      type: boolean
                zenohRouters:
                  type: array
                  items:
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
                  message: "collection is immutable: delete this OdgmCollection and make one of the other name"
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
                  message: "storage.provider is immutable: copy the objects into a new collection"
                  fieldPath: .storage.provider
                - rule: "(has(self.storage) && has(self.storage.class) ? self.storage.class : '') ==
                    (has(oldSelf.storage) && has(oldSelf.storage.class) ? oldSelf.storage.class :
                    '')"
                  message: "storage.class is immutable: claims cannot change their StorageClass; copy the objects into
                    a new collection"
                  fieldPath: .storage.class
                - rule: "(has(self.storage) && has(self.storage.provider) && self.storage.provider == 'Memory') ||
                    quantity(string((has(self.storage) && has(self.storage.size) ? self.storage.size
                    : '1Gi'))).compareTo(quantity(string((has(oldSelf.storage) &&
                    has(oldSelf.storage.size) ? oldSelf.storage.size : '1Gi')))) >= 0"
                  message: "storage.size cannot shrink: claims only grow (default 1Gi)"
                  fieldPath: .storage.size
            status:
              type: object
              properties:
                acceptedGeneration:
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                adoptedAsBasic:
                  type: boolean
                assignmentGeneration:
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                bytes:
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                callFormat:
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 2147483647
                classes:
                  type: array
                  items:
                    type: object
                    properties:
                      collection:
                        type: string
                        maxLength: 192
                      deletionPolicy:
                        type: string
                        enum:
                          - Retain
                          - Delete
                      position:
                        type: integer
                        format: int32
                        minimum: 0
                        maximum: 2147483647
                      state:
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
                  type: array
                  items:
                    type: object
                    properties:
                      lastTransitionTime:
                        type: string
                        format: date-time
                        maxLength: 64
                      message:
                        type: string
                        maxLength: 4096
                      observedGeneration:
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                      reason:
                        type: string
                        pattern: ^[A-Za-z]([A-Za-z0-9_]*[A-Za-z0-9_])?$
                        minLength: 1
                        maxLength: 128
                      status:
                        type: string
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                      type:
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
                  type: string
                  maxLength: 16
                failingConnections:
                  type: array
                  items:
                    type: object
                    properties:
                      address:
                        type: string
                        maxLength: 320
                      lasting:
                        type: boolean
                      message:
                        type: string
                        maxLength: 1024
                      target:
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
                lagEntries:
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                lagMs:
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                leadersBalanced:
                  type: boolean
                nodeCount:
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 2147483647
                objectIds:
                  type: string
                  enum:
                    - Exact
                    - Folded
                objects:
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                observedGeneration:
                  type: integer
                  format: int64
                  minimum: -1
                  maximum: 9007199254740991
                partitions:
                  type: object
                  properties:
                    degraded:
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                    moving:
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                    serving:
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                    total:
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                    unavailable:
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                  required:
                    - serving
                    - total
                problems:
                  type: array
                  items:
                    type: object
                    properties:
                      message:
                        type: string
                        maxLength: 2048
                      path:
                        type: string
                        maxLength: 512
                      reason:
                        type: string
                        maxLength: 128
                    required:
                      - message
                      - path
                      - reason
                  maxItems: 64
                  x-kubernetes-list-type: atomic
                retainedGeneration:
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                selector:
                  type: string
                  maxLength: 1024
                service:
                  type: string
                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                  minLength: 1
                  maxLength: 63
                shardType:
                  type: string
                  enum:
                    - Basic
                    - Mst
                    - Raft
                site:
                  type: object
                  properties:
                    identity:
                      type: string
                      maxLength: 64
                    number:
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 3000
                    stores:
                      type: array
                      items:
                        type: object
                        properties:
                          incarnation:
                            type: string
                            maxLength: 64
                          ordinal:
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 2147483647
                          state:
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
                  type: boolean
                storeCount:
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 2147483647
                troubledPartitions:
                  type: array
                  items:
                    type: object
                    properties:
                      message:
                        type: string
                        maxLength: 512
                      partition:
                        type: integer
                        format: int32
                        minimum: 0
                        maximum: 65535
                      state:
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
        - name: Message
          type: string
          priority: 1
          jsonPath: .status.conditions[?(@.type=="Ready")].message
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      selectableFields:
        - jsonPath: .spec.collection
---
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
              type: object
              properties:
                assignments:
                  type: array
                  items:
                    type: object
                    properties:
                      owners:
                        type: array
                        items:
                          type: integer
                          format: int64
                          minimum: 0
                          maximum: 9007199254740991
                        minItems: 1
                        maxItems: 9
                        x-kubernetes-list-type: atomic
                      primary:
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                      shardIds:
                        type: array
                        items:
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
                  type: string
                  pattern: ^[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                  maxLength: 192
                partitions:
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 4096
                replicas:
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 32
                revision:
                  type: string
                  maxLength: 64
                shardType:
                  type: string
                  enum:
                    - Basic
                    - Mst
                    - Raft
                sites:
                  type: array
                  items:
                    type: object
                    properties:
                      allPartitions:
                        type: boolean
                      cluster:
                        type: string
                        minLength: 1
                        maxLength: 64
                      collection:
                        type: string
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                        minLength: 1
                        maxLength: 63
                      environment:
                        type: string
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                        minLength: 1
                        maxLength: 63
                      id:
                        type: integer
                        format: int32
                        minimum: 1
                        maximum: 2147483647
                      maxShards:
                        type: integer
                        format: int32
                        minimum: 0
                        maximum: 65535
                      preferred:
                        type: boolean
                      state:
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
              type: object
              properties:
                acceptedGeneration:
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                assignmentGeneration:
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                conditions:
                  type: array
                  items:
                    type: object
                    properties:
                      lastTransitionTime:
                        type: string
                        format: date-time
                        maxLength: 64
                      message:
                        type: string
                        maxLength: 4096
                      observedGeneration:
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                      reason:
                        type: string
                        pattern: ^[A-Za-z]([A-Za-z0-9_]*[A-Za-z0-9_])?$
                        minLength: 1
                        maxLength: 128
                      status:
                        type: string
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                      type:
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
                  type: string
                  maxLength: 16
                founder:
                  type: string
                  maxLength: 64
                nextSite:
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 2147483647
                observedGeneration:
                  type: integer
                  format: int64
                  minimum: -1
                  maximum: 9007199254740991
                partitions:
                  type: object
                  properties:
                    degraded:
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                    moving:
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                    serving:
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                    total:
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                    unavailable:
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                  required:
                    - serving
                    - total
                problems:
                  type: array
                  items:
                    type: object
                    properties:
                      message:
                        type: string
                        maxLength: 2048
                      path:
                        type: string
                        maxLength: 512
                      reason:
                        type: string
                        maxLength: 128
                    required:
                      - message
                      - path
                      - reason
                  maxItems: 64
                  x-kubernetes-list-type: atomic
                readySites:
                  type: string
                  maxLength: 16
                shardType:
                  type: string
                  enum:
                    - Basic
                    - Mst
                    - Raft
                sites:
                  type: array
                  items:
                    type: object
                    properties:
                      cluster:
                        type: string
                        minLength: 1
                        maxLength: 64
                      confirmed:
                        type: boolean
                      environment:
                        type: string
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                        minLength: 1
                        maxLength: 63
                      ifLost:
                        type: string
                        enum:
                          - Nothing
                          - RecentWrites
                          - Data
                      knownSites:
                        type: array
                        items:
                          type: integer
                          format: int32
                          minimum: 0
                          maximum: 2147483647
                        maxItems: 256
                        x-kubernetes-list-type: set
                      lagEntries:
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                      leaders:
                        type: integer
                        format: int32
                        minimum: 0
                        maximum: 2147483647
                      members:
                        type: array
                        items:
                          type: integer
                          format: int32
                          minimum: 0
                          maximum: 2147483647
                        maxItems: 256
                        x-kubernetes-list-type: set
                      message:
                        type: string
                        maxLength: 512
                      nodes:
                        type: integer
                        format: int32
                        minimum: 0
                        maximum: 2147483647
                      number:
                        type: integer
                        format: int32
                        minimum: 0
                        maximum: 3000
                      replicas:
                        type: integer
                        format: int32
                        minimum: 0
                        maximum: 2147483647
                      state:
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
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: odgmrestores.oaas.io
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
  labels:
    app.kubernetes.io/part-of: oaas-operator
spec:
  group: oaas.io
  scope: Namespaced
  names:
    kind: OdgmRestore
    listKind: OdgmRestoreList
    plural: odgmrestores
    singular: odgmrestore
    shortNames:
      - ores
    categories:
      - oaas
  versions:
    - name: v1alpha1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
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
              type: object
              properties:
                at:
                  type: string
                  format: date-time
                  maxLength: 64
                backup:
                  type: string
                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                  minLength: 1
                  maxLength: 253
                classes:
                  type: array
                  items:
                    type: string
                    pattern: ^[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                    maxLength: 192
                  minItems: 1
                  maxItems: 32
                  x-kubernetes-list-type: set
                collections:
                  type: array
                  items:
                    type: string
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    minLength: 1
                    maxLength: 253
                  minItems: 1
                  maxItems: 32
                  x-kubernetes-list-type: set
                existingObjects:
                  type: string
                  enum:
                    - Refuse
                    - Replace
                history:
                  type: string
                  pattern: ^([0-9a-f]{12}|unrecorded)$
                  maxLength: 12
                job:
                  type: object
                  properties:
                    deadlineSeconds:
                      type: integer
                      format: int32
                      minimum: 60
                      maximum: 604800
                    podAnnotations:
                      type: object
                      additionalProperties:
                        type: string
                        maxLength: 4096
                      maxProperties: 32
                    resources:
                      type: object
                      properties:
                        limits:
                          type: object
                          additionalProperties:
                            anyOf:
                              - type: integer
                              - type: string
                            x-kubernetes-int-or-string: true
                            pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                            maxLength: 32
                          maxProperties: 8
                        requests:
                          type: object
                          additionalProperties:
                            anyOf:
                              - type: integer
                              - type: string
                            x-kubernetes-int-or-string: true
                            pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                            maxLength: 32
                          maxProperties: 8
                source:
                  type: object
                  properties:
                    claim:
                      type: object
                      properties:
                        folder:
                          type: string
                          pattern: ^[A-Za-z0-9_][-A-Za-z0-9_.=]*(/[A-Za-z0-9_][-A-Za-z0-9_.=]*)*$
                          maxLength: 253
                        name:
                          type: string
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                          minLength: 1
                          maxLength: 253
                      required:
                        - name
                    s3:
                      type: object
                      properties:
                        addressing:
                          type: string
                          enum:
                            - Path
                            - VirtualHosted
                        bucket:
                          type: string
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                          minLength: 1
                          maxLength: 253
                        caRef:
                          type: object
                          properties:
                            key:
                              type: string
                              pattern: ^[-._a-zA-Z0-9]+$
                              maxLength: 253
                            kind:
                              type: string
                              enum:
                                - ConfigMap
                                - Secret
                            name:
                              type: string
                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                              minLength: 1
                              maxLength: 253
                          required:
                            - name
                        endpoint:
                          type: string
                          pattern: ^https?://[^\s?#@]+$
                          maxLength: 1024
                        folder:
                          type: string
                          pattern: ^[A-Za-z0-9_][-A-Za-z0-9_.=]*(/[A-Za-z0-9_][-A-Za-z0-9_.=]*)*$
                          maxLength: 253
                        region:
                          type: string
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                          minLength: 1
                          maxLength: 63
                        secretRef:
                          type: object
                          properties:
                            name:
                              type: string
                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                              minLength: 1
                              maxLength: 253
                          required:
                            - name
                        serviceAccountName:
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
              x-kubernetes-validations:
                - rule: has(self.backup) != has(self.source)
                  message: set exactly one of backup, source
                - rule: has(self.backup) || has(self.classes) || has(self.collections)
                  message: classes or collections is needed with source
                  fieldPath: .collections
                - rule: "!has(self.source) || (has(self.source.claim) ? has(self.source.claim.folder) :
                    !has(self.source.s3) || has(self.source.s3.folder))"
                  message: source needs the folder of the backups
                  fieldPath: .source
            status:
              type: object
              properties:
                acceptedGeneration:
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                conditions:
                  type: array
                  items:
                    type: object
                    properties:
                      lastTransitionTime:
                        type: string
                        format: date-time
                        maxLength: 64
                      message:
                        type: string
                        maxLength: 4096
                      observedGeneration:
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                      reason:
                        type: string
                        pattern: ^[A-Za-z]([A-Za-z0-9_]*[A-Za-z0-9_])?$
                        minLength: 1
                        maxLength: 128
                      status:
                        type: string
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                      type:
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
                lastFailure:
                  type: object
                  properties:
                    message:
                      type: string
                      maxLength: 2048
                    time:
                      type: string
                      format: date-time
                      maxLength: 64
                  required:
                    - message
                    - time
                observedGeneration:
                  type: integer
                  format: int64
                  minimum: -1
                  maximum: 9007199254740991
                restored:
                  type: object
                  properties:
                    bytes:
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    history:
                      type: string
                      pattern: ^([0-9a-f]{12}|unrecorded)$
                      maxLength: 12
                    name:
                      type: string
                      pattern: ^[0-9]{8}T[0-9]{6}Z$
                      maxLength: 16
                    objects:
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    pendingCalls:
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    startedAt:
                      type: string
                      format: date-time
                      maxLength: 64
                    warning:
                      type: string
                      maxLength: 2048
                  required:
                    - bytes
                    - name
                    - objects
                    - startedAt
              default:
                observedGeneration: -1
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Reason
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
        - name: Backup
          type: string
          jsonPath: .status.restored.name
        - name: Objects
          type: integer
          jsonPath: .status.restored.objects
        - name: Message
          type: string
          priority: 1
          jsonPath: .status.conditions[?(@.type=="Ready")].message
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
---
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
              type: object
              properties:
                apiKeys:
                  type: array
                  items:
                    type: object
                    properties:
                      name:
                        type: string
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                        minLength: 1
                        maxLength: 63
                      sha256:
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
                  type: string
                  enum:
                    - Default
                    - All
                author:
                  type: string
                  maxLength: 256
                classes:
                  type: array
                  items:
                    type: object
                    properties:
                      allow:
                        type: object
                        properties:
                          call:
                            type: string
                            minLength: 1
                            maxLength: 1024
                          read:
                            type: string
                            minLength: 1
                            maxLength: 1024
                          write:
                            type: string
                            minLength: 1
                            maxLength: 1024
                      code:
                        type: object
                        properties:
                          bundle:
                            type: object
                            properties:
                              methodTimeoutMs:
                                type: integer
                                format: int32
                                minimum: 1
                                maximum: 900000
                              parts:
                                type: array
                                items:
                                  type: string
                                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                  minLength: 1
                                  maxLength: 253
                                minItems: 1
                                maxItems: 18
                                x-kubernetes-list-type: atomic
                              sha256:
                                type: string
                                pattern: ^[0-9a-f]{64}$
                                maxLength: 64
                            required:
                              - parts
                              - sha256
                          configMapKeyRef:
                            type: object
                            properties:
                              key:
                                type: string
                                pattern: ^[-._a-zA-Z0-9]+$
                                maxLength: 253
                              name:
                                type: string
                                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                minLength: 1
                                maxLength: 253
                            required:
                              - key
                              - name
                          env:
                            type: array
                            items:
                              type: object
                              properties:
                                name:
                                  type: string
                                  pattern: ^[-._a-zA-Z][-._a-zA-Z0-9]*$
                                  maxLength: 253
                                value:
                                  type: string
                                  maxLength: 8192
                                valueFrom:
                                  type: object
                                  properties:
                                    configMapKeyRef:
                                      type: object
                                      properties:
                                        key:
                                          type: string
                                          pattern: ^[-._a-zA-Z0-9]+$
                                          maxLength: 253
                                        name:
                                          type: string
                                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                          minLength: 1
                                          maxLength: 253
                                        optional:
                                          type: boolean
                                      required:
                                        - key
                                        - name
                                    fieldRef:
                                      type: object
                                      properties:
                                        fieldPath:
                                          type: string
                                          minLength: 1
                                          maxLength: 253
                                      required:
                                        - fieldPath
                                    secretKeyRef:
                                      type: object
                                      properties:
                                        key:
                                          type: string
                                          pattern: ^[-._a-zA-Z0-9]+$
                                          maxLength: 253
                                        name:
                                          type: string
                                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                          minLength: 1
                                          maxLength: 253
                                        optional:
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
                            type: array
                            items:
                              type: object
                              properties:
                                configMapRef:
                                  type: object
                                  properties:
                                    name:
                                      type: string
                                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                      minLength: 1
                                      maxLength: 253
                                    optional:
                                      type: boolean
                                  required:
                                    - name
                                prefix:
                                  type: string
                                  pattern: ^[-._a-zA-Z][-._a-zA-Z0-9]*$
                                  maxLength: 128
                                secretRef:
                                  type: object
                                  properties:
                                    name:
                                      type: string
                                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                      minLength: 1
                                      maxLength: 253
                                    optional:
                                      type: boolean
                                  required:
                                    - name
                              x-kubernetes-validations:
                                - rule: has(self.configMapRef) != has(self.secretRef)
                                  message: set exactly one of configMapRef, secretRef
                            maxItems: 16
                            x-kubernetes-list-type: atomic
                          resources:
                            type: object
                            properties:
                              limits:
                                type: object
                                additionalProperties:
                                  anyOf:
                                    - type: integer
                                    - type: string
                                  x-kubernetes-int-or-string: true
                                  pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                                  maxLength: 32
                                maxProperties: 8
                              requests:
                                type: object
                                additionalProperties:
                                  anyOf:
                                    - type: integer
                                    - type: string
                                  x-kubernetes-int-or-string: true
                                  pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                                  maxLength: 32
                                maxProperties: 8
                          scale:
                            type: object
                            properties:
                              concurrency:
                                type: integer
                                format: int32
                                minimum: 1
                                maximum: 2147483647
                              idleSeconds:
                                type: integer
                                format: int32
                                minimum: 10
                                maximum: 86400
                              max:
                                type: integer
                                format: int32
                                minimum: 1
                                maximum: 1000
                              min:
                                type: integer
                                format: int32
                                minimum: 0
                                maximum: 1000
                              targetCpuUtilization:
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
                            type: string
                            minLength: 1
                            maxLength: 131072
                          volumes:
                            type: array
                            items:
                              type: object
                              properties:
                                configMap:
                                  type: object
                                  properties:
                                    name:
                                      type: string
                                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                      minLength: 1
                                      maxLength: 253
                                    optional:
                                      type: boolean
                                  required:
                                    - name
                                emptyDir:
                                  type: object
                                  properties:
                                    medium:
                                      type: string
                                      enum:
                                        - Memory
                                    sizeLimit:
                                      anyOf:
                                        - type: integer
                                        - type: string
                                      x-kubernetes-int-or-string: true
                                      pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                                      maxLength: 32
                                mountPath:
                                  type: string
                                  pattern: ^/[^:]*$
                                  maxLength: 512
                                name:
                                  type: string
                                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                                  minLength: 1
                                  maxLength: 63
                                persistentVolumeClaim:
                                  type: object
                                  properties:
                                    name:
                                      type: string
                                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                      minLength: 1
                                      maxLength: 253
                                  required:
                                    - name
                                readOnly:
                                  type: boolean
                                secret:
                                  type: object
                                  properties:
                                    name:
                                      type: string
                                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                      minLength: 1
                                      maxLength: 253
                                    optional:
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
                          - rule: "[has(self.source), has(self.configMapKeyRef), has(self.bundle)].exists_one(x, x)"
                            message: set exactly one of source, configMapKeyRef, bundle
                      consistency:
                        type: string
                        enum:
                          - None
                          - ReadYourWrites
                          - BoundedStaleness
                          - Strong
                      description:
                        type: string
                        maxLength: 1024
                      events:
                        type: object
                        properties:
                          enabled:
                            type: boolean
                          logging:
                            type: boolean
                          maxConcurrent:
                            type: integer
                            format: int32
                            minimum: 1
                            maximum: 10000
                          maxDepth:
                            type: integer
                            format: int32
                            minimum: 1
                            maximum: 100
                          payloadFormat:
                            type: string
                            enum:
                              - Json
                              - Protobuf
                          timeoutMs:
                            type: integer
                            format: int32
                            minimum: 1
                            maximum: 3600000
                      files:
                        type: object
                        properties:
                          addressing:
                            type: string
                            enum:
                              - Path
                              - VirtualHosted
                          bucket:
                            type: string
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                            minLength: 1
                            maxLength: 253
                          deleteUnusedAfterDays:
                            type: integer
                            format: int32
                            minimum: 1
                            maximum: 3650
                          endpoint:
                            type: string
                            pattern: ^https?://([a-z0-9._-]+|\[[0-9a-f:.]+\])(:[0-9]{1,5})?$
                            maxLength: 253
                          folder:
                            type: string
                            pattern: ^[A-Za-z0-9_][-A-Za-z0-9_.=]*(/[A-Za-z0-9_][-A-Za-z0-9_.=]*)*$
                            maxLength: 253
                          maxSize:
                            anyOf:
                              - type: integer
                              - type: string
                            x-kubernetes-int-or-string: true
                            pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                            maxLength: 32
                          region:
                            type: string
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                            minLength: 1
                            maxLength: 63
                          secretRef:
                            type: object
                            properties:
                              name:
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
                        type: array
                        items:
                          type: object
                          properties:
                            access:
                              type: string
                              enum:
                                - Public
                                - Internal
                                - Private
                            allow:
                              type: string
                              minLength: 1
                              maxLength: 1024
                            concurrency:
                              type: string
                              enum:
                                - Exclusive
                                - Shared
                                - Reentrant
                            condition:
                              type: string
                              minLength: 1
                              maxLength: 1024
                            defaultArgs:
                              type: array
                              items:
                                type: object
                                properties:
                                  name:
                                    type: string
                                    minLength: 1
                                    maxLength: 253
                                  value:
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
                              type: boolean
                            function:
                              type: string
                              pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z_]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                              maxLength: 192
                            immutable:
                              type: boolean
                            name:
                              type: string
                              pattern: ^[A-Za-z_]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                              maxLength: 128
                            outputClass:
                              type: string
                              pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?\.)?[A-Za-z_][A-Za-z0-9_-]*$
                              maxLength: 192
                            stateless:
                              type: boolean
                          required:
                            - name
                        maxItems: 64
                        x-kubernetes-list-type: map
                        x-kubernetes-list-map-keys:
                          - name
                      keys:
                        type: array
                        items:
                          type: object
                          properties:
                            access:
                              type: string
                              enum:
                                - Public
                                - Internal
                                - Private
                            default:
                              type: string
                              maxLength: 4096
                            name:
                              type: string
                              pattern: ^[A-Za-z0-9._:-]+$
                              maxLength: 160
                            required:
                              type: boolean
                            ttlSeconds:
                              type: integer
                              format: int32
                              minimum: 1
                              maximum: 2147483647
                            type:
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
                        type: string
                        pattern: ^[A-Za-z_][A-Za-z0-9_-]*$
                        maxLength: 63
                      objectIds:
                        type: string
                        enum:
                          - Exact
                          - Folded
                      parents:
                        type: array
                        items:
                          type: string
                          pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?\.)?[A-Za-z_][A-Za-z0-9_-]*$
                          maxLength: 192
                        maxItems: 16
                        x-kubernetes-list-type: atomic
                      partitioning:
                        type: string
                        enum:
                          - Hashed
                          - Explicit
                      persistent:
                        type: boolean
                      references:
                        type: array
                        items:
                          type: object
                          properties:
                            access:
                              type: string
                              enum:
                                - Public
                                - Internal
                                - Private
                            class:
                              type: string
                              pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?\.)?[A-Za-z_][A-Za-z0-9_-]*$
                              maxLength: 192
                            name:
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
                      stalenessBoundSeconds:
                        type: integer
                        format: int32
                        minimum: 1
                        maximum: 86400
                      state:
                        type: string
                        enum:
                          - Enabled
                          - Disabled
                      stateType:
                        type: string
                        enum:
                          - Normal
                          - Collection
                          - Singleton
                      storage:
                        type: object
                        properties:
                          class:
                            type: string
                            pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                            maxLength: 253
                          provider:
                            type: string
                            enum:
                              - Volume
                              - Memory
                          size:
                            anyOf:
                              - type: integer
                              - type: string
                            x-kubernetes-int-or-string: true
                            pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                            maxLength: 32
                      timers:
                        type: array
                        items:
                          type: object
                          properties:
                            intervalSeconds:
                              type: integer
                              format: int32
                              minimum: 1
                              maximum: 2147483647
                            name:
                              type: string
                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                              minLength: 1
                              maxLength: 63
                            schedule:
                              type: string
                              pattern: ^(\S+ ){4}\S+$
                              maxLength: 128
                            suspend:
                              type: boolean
                            target:
                              type: object
                              properties:
                                class:
                                  type: string
                                  pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?\.)?[A-Za-z_][A-Za-z0-9_-]*$
                                  maxLength: 192
                                function:
                                  type: string
                                  pattern: ^[A-Za-z_]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                                  maxLength: 128
                                object:
                                  type: string
                                  pattern: ^(\$source|[A-Za-z0-9._:-]+)$
                                  maxLength: 160
                                options:
                                  type: array
                                  items:
                                    type: object
                                    properties:
                                      name:
                                        type: string
                                        minLength: 1
                                        maxLength: 253
                                      value:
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
                        type: array
                        items:
                          type: object
                          properties:
                            name:
                              type: string
                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                              minLength: 1
                              maxLength: 63
                            source:
                              type: object
                              properties:
                                events:
                                  type: array
                                  items:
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
                                  type: string
                                  pattern: ^[A-Za-z_]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                                  maxLength: 128
                                key:
                                  type: string
                                  pattern: ^[A-Za-z0-9._:-]*\*?$
                                  minLength: 1
                                  maxLength: 160
                              required:
                                - events
                              x-kubernetes-validations:
                                - rule: has(self.key) != has(self.function)
                                  message: set exactly one of key, function
                                - rule: "!has(self.key) || !(self.events.exists(e, e == 'Completed' || e == 'Failed'))"
                                  message: a key has the events Created, Updated, Deleted
                                  fieldPath: .events
                                - rule: "!has(self.function) || !(self.events.exists(e, e != 'Completed' && e != 'Failed'))"
                                  message: a function has the events Completed, Failed
                                  fieldPath: .events
                            target:
                              type: object
                              properties:
                                class:
                                  type: string
                                  pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?\.)?[A-Za-z_][A-Za-z0-9_-]*$
                                  maxLength: 192
                                function:
                                  type: string
                                  pattern: ^[A-Za-z_]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                                  maxLength: 128
                                object:
                                  type: string
                                  pattern: ^(\$source|[A-Za-z0-9._:-]+)$
                                  maxLength: 160
                                options:
                                  type: array
                                  items:
                                    type: object
                                    properties:
                                      name:
                                        type: string
                                        minLength: 1
                                        maxLength: 253
                                      value:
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
                        message: storage.provider Memory needs persistent false
                        fieldPath: .storage.provider
                  maxItems: 64
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                dependencies:
                  type: array
                  items:
                    type: object
                    properties:
                      name:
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
                  type: array
                  items:
                    type: object
                    properties:
                      assignments:
                        type: array
                        items:
                          type: object
                          properties:
                            owners:
                              type: array
                              items:
                                type: integer
                                format: int64
                                minimum: 0
                                maximum: 9007199254740991
                              minItems: 1
                              maxItems: 9
                              x-kubernetes-list-type: atomic
                            primary:
                              type: integer
                              format: int64
                              minimum: 0
                              maximum: 9007199254740991
                            shardIds:
                              type: array
                              items:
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
                        type: array
                        items:
                          type: string
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                          minLength: 1
                          maxLength: 63
                        minItems: 1
                        maxItems: 64
                        x-kubernetes-list-type: set
                      class:
                        type: string
                        pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?\.)?[A-Za-z_][A-Za-z0-9_-]*$
                        maxLength: 192
                      constraints:
                        type: object
                        properties:
                          budget:
                            type: object
                            properties:
                              cpu:
                                anyOf:
                                  - type: integer
                                  - type: string
                                x-kubernetes-int-or-string: true
                                pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                                maxLength: 32
                              memory:
                                anyOf:
                                  - type: integer
                                  - type: string
                                x-kubernetes-int-or-string: true
                                pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                                maxLength: 32
                              storage:
                                anyOf:
                                  - type: integer
                                  - type: string
                                x-kubernetes-int-or-string: true
                                pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                                maxLength: 32
                          hardLatencyMs:
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 2147483647
                          jurisdiction:
                            type: array
                            items:
                              type: string
                              pattern: ^[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$
                              maxLength: 63
                            maxItems: 32
                            x-kubernetes-list-type: set
                          maxConcurrency:
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 2147483647
                          maxReplicas:
                            type: integer
                            format: int32
                            minimum: 1
                            maximum: 1000
                      dataResources:
                        type: object
                        properties:
                          limits:
                            type: object
                            additionalProperties:
                              anyOf:
                                - type: integer
                                - type: string
                              x-kubernetes-int-or-string: true
                              pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                              maxLength: 32
                            maxProperties: 8
                          requests:
                            type: object
                            additionalProperties:
                              anyOf:
                                - type: integer
                                - type: string
                              x-kubernetes-int-or-string: true
                              pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                              maxLength: 32
                            maxProperties: 8
                      deletionPolicy:
                        type: string
                        enum:
                          - Retain
                          - Delete
                      enforcement:
                        type: object
                        properties:
                          cooldownSeconds:
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 86400
                          dimensions:
                            type: array
                            items:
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
                            type: integer
                            format: int32
                            minimum: 1
                            maximum: 1000
                          mode:
                            type: string
                            enum:
                              - Disabled
                              - Observe
                              - Enforce
                          stabilitySeconds:
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 86400
                      environments:
                        type: array
                        items:
                          type: string
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                          minLength: 1
                          maxLength: 63
                        minItems: 1
                        maxItems: 32
                        x-kubernetes-list-type: set
                      grid:
                        type: string
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                        minLength: 1
                        maxLength: 63
                      members:
                        type: array
                        items:
                          type: object
                          properties:
                            allPartitions:
                              type: boolean
                            disabledFunctions:
                              type: array
                              items:
                                type: string
                                pattern: ^[A-Za-z_]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                                maxLength: 128
                              maxItems: 64
                              x-kubernetes-list-type: set
                            environment:
                              type: string
                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                              minLength: 1
                              maxLength: 63
                            id:
                              type: integer
                              format: int32
                              minimum: 1
                              maximum: 2147483647
                            maxShards:
                              type: integer
                              format: int32
                              minimum: -1
                              maximum: 65535
                            standbyFunctions:
                              type: array
                              items:
                                type: string
                                pattern: ^[A-Za-z_]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                                maxLength: 128
                              maxItems: 64
                              x-kubernetes-list-type: set
                            template:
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
                        type: string
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                        minLength: 1
                        maxLength: 63
                      options:
                        type: array
                        items:
                          type: object
                          properties:
                            name:
                              type: string
                              minLength: 1
                              maxLength: 253
                            value:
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
                        type: integer
                        format: int32
                        minimum: 1
                        maximum: 4096
                      replicas:
                        type: integer
                        format: int32
                        minimum: 1
                        maximum: 9
                      requirements:
                        type: object
                        properties:
                          availability:
                            type: string
                            pattern: ^(0(\.[0-9]{1,9})?|1(\.0{1,9})?)$
                            minLength: 1
                            maxLength: 11
                          latencyMs:
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 2147483647
                          locality:
                            type: object
                            properties:
                              regions:
                                type: array
                                items:
                                  type: string
                                  pattern: ^[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$
                                  maxLength: 63
                                maxItems: 16
                                x-kubernetes-list-type: atomic
                              zones:
                                type: array
                                items:
                                  type: string
                                  pattern: ^[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$
                                  maxLength: 63
                                maxItems: 16
                                x-kubernetes-list-type: atomic
                          throughputRps:
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 2147483647
                      shardType:
                        type: string
                        enum:
                          - Basic
                          - Mst
                          - Raft
                      telemetry:
                        type: object
                        properties:
                          enabled:
                            type: boolean
                          logLevel:
                            type: string
                            enum:
                              - Debug
                              - Info
                              - Warn
                              - Error
                          logs:
                            type: boolean
                          metrics:
                            type: boolean
                          resourceAttributes:
                            type: array
                            items:
                              type: object
                              properties:
                                name:
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                                value:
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
                            type: string
                            pattern: ^(0(\.[0-9]{1,9})?|1(\.0{1,9})?)$
                            minLength: 1
                            maxLength: 11
                          serviceName:
                            type: string
                            minLength: 1
                            maxLength: 128
                          traces:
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
                  type: string
                  maxLength: 1024
                durableCalls:
                  type: string
                  enum:
                    - Hold
                    - Interleave
                functions:
                  type: array
                  items:
                    type: object
                    properties:
                      asyncResultTtlSeconds:
                        type: integer
                        format: int32
                        minimum: 0
                        maximum: 2592000
                      constraints:
                        type: object
                        properties:
                          hardLatencyMs:
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 2147483647
                          maxConcurrency:
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 2147483647
                      description:
                        type: string
                        maxLength: 1024
                      immutable:
                        type: boolean
                      macro:
                        type: object
                        properties:
                          output:
                            type: string
                            maxLength: 4096
                          steps:
                            type: array
                            items:
                              type: object
                              properties:
                                args:
                                  type: array
                                  items:
                                    type: object
                                    properties:
                                      name:
                                        type: string
                                        minLength: 1
                                        maxLength: 128
                                      value:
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
                                  type: array
                                  items:
                                    type: string
                                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                                    minLength: 1
                                    maxLength: 63
                                  maxItems: 64
                                  x-kubernetes-list-type: set
                                function:
                                  type: string
                                  pattern: ^[A-Za-z_]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                                  maxLength: 128
                                name:
                                  type: string
                                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                                  minLength: 1
                                  maxLength: 63
                                retry:
                                  type: object
                                  properties:
                                    backoffMs:
                                      type: integer
                                      format: int32
                                      minimum: 0
                                      maximum: 600000
                                    maxAttempts:
                                      type: integer
                                      format: int32
                                      minimum: 1
                                      maximum: 100
                                target:
                                  type: string
                                  maxLength: 1024
                                timeoutMs:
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
                        type: string
                        pattern: ^[A-Za-z_]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
                        maxLength: 128
                      outputClass:
                        type: string
                        pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?\.)?[A-Za-z_][A-Za-z0-9_-]*$
                        maxLength: 192
                      provision:
                        type: object
                        properties:
                          code:
                            type: object
                            properties:
                              bundle:
                                type: object
                                properties:
                                  methodTimeoutMs:
                                    type: integer
                                    format: int32
                                    minimum: 1
                                    maximum: 900000
                                  parts:
                                    type: array
                                    items:
                                      type: string
                                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                      minLength: 1
                                      maxLength: 253
                                    minItems: 1
                                    maxItems: 18
                                    x-kubernetes-list-type: atomic
                                  sha256:
                                    type: string
                                    pattern: ^[0-9a-f]{64}$
                                    maxLength: 64
                                required:
                                  - parts
                                  - sha256
                              configMapKeyRef:
                                type: object
                                properties:
                                  key:
                                    type: string
                                    pattern: ^[-._a-zA-Z0-9]+$
                                    maxLength: 253
                                  name:
                                    type: string
                                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                    minLength: 1
                                    maxLength: 253
                                required:
                                  - key
                                  - name
                              env:
                                type: array
                                items:
                                  type: object
                                  properties:
                                    name:
                                      type: string
                                      pattern: ^[-._a-zA-Z][-._a-zA-Z0-9]*$
                                      maxLength: 253
                                    value:
                                      type: string
                                      maxLength: 8192
                                    valueFrom:
                                      type: object
                                      properties:
                                        configMapKeyRef:
                                          type: object
                                          properties:
                                            key:
                                              type: string
                                              pattern: ^[-._a-zA-Z0-9]+$
                                              maxLength: 253
                                            name:
                                              type: string
                                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                              minLength: 1
                                              maxLength: 253
                                            optional:
                                              type: boolean
                                          required:
                                            - key
                                            - name
                                        fieldRef:
                                          type: object
                                          properties:
                                            fieldPath:
                                              type: string
                                              minLength: 1
                                              maxLength: 253
                                          required:
                                            - fieldPath
                                        secretKeyRef:
                                          type: object
                                          properties:
                                            key:
                                              type: string
                                              pattern: ^[-._a-zA-Z0-9]+$
                                              maxLength: 253
                                            name:
                                              type: string
                                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                              minLength: 1
                                              maxLength: 253
                                            optional:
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
                                type: array
                                items:
                                  type: object
                                  properties:
                                    configMapRef:
                                      type: object
                                      properties:
                                        name:
                                          type: string
                                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                          minLength: 1
                                          maxLength: 253
                                        optional:
                                          type: boolean
                                      required:
                                        - name
                                    prefix:
                                      type: string
                                      pattern: ^[-._a-zA-Z][-._a-zA-Z0-9]*$
                                      maxLength: 128
                                    secretRef:
                                      type: object
                                      properties:
                                        name:
                                          type: string
                                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                          minLength: 1
                                          maxLength: 253
                                        optional:
                                          type: boolean
                                      required:
                                        - name
                                  x-kubernetes-validations:
                                    - rule: has(self.configMapRef) != has(self.secretRef)
                                      message: set exactly one of configMapRef, secretRef
                                maxItems: 16
                                x-kubernetes-list-type: atomic
                              resources:
                                type: object
                                properties:
                                  limits:
                                    type: object
                                    additionalProperties:
                                      anyOf:
                                        - type: integer
                                        - type: string
                                      x-kubernetes-int-or-string: true
                                      pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                                      maxLength: 32
                                    maxProperties: 8
                                  requests:
                                    type: object
                                    additionalProperties:
                                      anyOf:
                                        - type: integer
                                        - type: string
                                      x-kubernetes-int-or-string: true
                                      pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                                      maxLength: 32
                                    maxProperties: 8
                              scale:
                                type: object
                                properties:
                                  concurrency:
                                    type: integer
                                    format: int32
                                    minimum: 1
                                    maximum: 2147483647
                                  idleSeconds:
                                    type: integer
                                    format: int32
                                    minimum: 10
                                    maximum: 86400
                                  max:
                                    type: integer
                                    format: int32
                                    minimum: 1
                                    maximum: 1000
                                  min:
                                    type: integer
                                    format: int32
                                    minimum: 0
                                    maximum: 1000
                                  targetCpuUtilization:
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
                                type: string
                                minLength: 1
                                maxLength: 131072
                              volumes:
                                type: array
                                items:
                                  type: object
                                  properties:
                                    configMap:
                                      type: object
                                      properties:
                                        name:
                                          type: string
                                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                          minLength: 1
                                          maxLength: 253
                                        optional:
                                          type: boolean
                                      required:
                                        - name
                                    emptyDir:
                                      type: object
                                      properties:
                                        medium:
                                          type: string
                                          enum:
                                            - Memory
                                        sizeLimit:
                                          anyOf:
                                            - type: integer
                                            - type: string
                                          x-kubernetes-int-or-string: true
                                          pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                                          maxLength: 32
                                    mountPath:
                                      type: string
                                      pattern: ^/[^:]*$
                                      maxLength: 512
                                    name:
                                      type: string
                                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                                      minLength: 1
                                      maxLength: 63
                                    persistentVolumeClaim:
                                      type: object
                                      properties:
                                        name:
                                          type: string
                                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                          minLength: 1
                                          maxLength: 253
                                      required:
                                        - name
                                    readOnly:
                                      type: boolean
                                    secret:
                                      type: object
                                      properties:
                                        name:
                                          type: string
                                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                          minLength: 1
                                          maxLength: 253
                                        optional:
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
                              - rule: "[has(self.source), has(self.configMapKeyRef), has(self.bundle)].exists_one(x, x)"
                                message: set exactly one of source, configMapKeyRef, bundle
                          deployment:
                            type: object
                            properties:
                              args:
                                type: array
                                items:
                                  type: string
                                  maxLength: 4096
                                maxItems: 128
                                x-kubernetes-list-type: atomic
                              command:
                                type: array
                                items:
                                  type: string
                                  maxLength: 4096
                                maxItems: 64
                                x-kubernetes-list-type: atomic
                              env:
                                type: array
                                items:
                                  type: object
                                  properties:
                                    name:
                                      type: string
                                      pattern: ^[-._a-zA-Z][-._a-zA-Z0-9]*$
                                      maxLength: 253
                                    value:
                                      type: string
                                      maxLength: 8192
                                    valueFrom:
                                      type: object
                                      properties:
                                        configMapKeyRef:
                                          type: object
                                          properties:
                                            key:
                                              type: string
                                              pattern: ^[-._a-zA-Z0-9]+$
                                              maxLength: 253
                                            name:
                                              type: string
                                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                              minLength: 1
                                              maxLength: 253
                                            optional:
                                              type: boolean
                                          required:
                                            - key
                                            - name
                                        fieldRef:
                                          type: object
                                          properties:
                                            fieldPath:
                                              type: string
                                              minLength: 1
                                              maxLength: 253
                                          required:
                                            - fieldPath
                                        secretKeyRef:
                                          type: object
                                          properties:
                                            key:
                                              type: string
                                              pattern: ^[-._a-zA-Z0-9]+$
                                              maxLength: 253
                                            name:
                                              type: string
                                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                              minLength: 1
                                              maxLength: 253
                                            optional:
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
                                type: array
                                items:
                                  type: object
                                  properties:
                                    configMapRef:
                                      type: object
                                      properties:
                                        name:
                                          type: string
                                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                          minLength: 1
                                          maxLength: 253
                                        optional:
                                          type: boolean
                                      required:
                                        - name
                                    prefix:
                                      type: string
                                      pattern: ^[-._a-zA-Z][-._a-zA-Z0-9]*$
                                      maxLength: 128
                                    secretRef:
                                      type: object
                                      properties:
                                        name:
                                          type: string
                                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                          minLength: 1
                                          maxLength: 253
                                        optional:
                                          type: boolean
                                      required:
                                        - name
                                  x-kubernetes-validations:
                                    - rule: has(self.configMapRef) != has(self.secretRef)
                                      message: set exactly one of configMapRef, secretRef
                                maxItems: 16
                                x-kubernetes-list-type: atomic
                              image:
                                type: string
                                minLength: 1
                                maxLength: 512
                              imagePullPolicy:
                                type: string
                                enum:
                                  - Always
                                  - IfNotPresent
                                  - Never
                              imagePullSecrets:
                                type: array
                                items:
                                  type: object
                                  properties:
                                    name:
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
                                type: integer
                                format: int32
                                minimum: 1
                                maximum: 65535
                              probes:
                                type: object
                                properties:
                                  liveness:
                                    type: object
                                    properties:
                                      exec:
                                        type: object
                                        properties:
                                          command:
                                            type: array
                                            items:
                                              type: string
                                              maxLength: 4096
                                            minItems: 1
                                            maxItems: 32
                                            x-kubernetes-list-type: atomic
                                        required:
                                          - command
                                      failureThreshold:
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                      grpc:
                                        type: object
                                        properties:
                                          port:
                                            type: integer
                                            format: int32
                                            minimum: 1
                                            maximum: 65535
                                          service:
                                            type: string
                                            maxLength: 253
                                      httpGet:
                                        type: object
                                        properties:
                                          path:
                                            type: string
                                            maxLength: 1024
                                          port:
                                            type: integer
                                            format: int32
                                            minimum: 1
                                            maximum: 65535
                                      initialDelaySeconds:
                                        type: integer
                                        format: int32
                                        minimum: 0
                                        maximum: 2147483647
                                      periodSeconds:
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                      successThreshold:
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                      tcpSocket:
                                        type: object
                                        properties:
                                          port:
                                            type: integer
                                            format: int32
                                            minimum: 1
                                            maximum: 65535
                                      timeoutSeconds:
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                    x-kubernetes-validations:
                                      - rule: "[has(self.grpc), has(self.httpGet), has(self.tcpSocket), has(self.exec)].exists_one(x, x)"
                                        message: set exactly one of grpc, httpGet, tcpSocket, exec
                                  readiness:
                                    type: object
                                    properties:
                                      exec:
                                        type: object
                                        properties:
                                          command:
                                            type: array
                                            items:
                                              type: string
                                              maxLength: 4096
                                            minItems: 1
                                            maxItems: 32
                                            x-kubernetes-list-type: atomic
                                        required:
                                          - command
                                      failureThreshold:
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                      grpc:
                                        type: object
                                        properties:
                                          port:
                                            type: integer
                                            format: int32
                                            minimum: 1
                                            maximum: 65535
                                          service:
                                            type: string
                                            maxLength: 253
                                      httpGet:
                                        type: object
                                        properties:
                                          path:
                                            type: string
                                            maxLength: 1024
                                          port:
                                            type: integer
                                            format: int32
                                            minimum: 1
                                            maximum: 65535
                                      initialDelaySeconds:
                                        type: integer
                                        format: int32
                                        minimum: 0
                                        maximum: 2147483647
                                      periodSeconds:
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                      successThreshold:
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                      tcpSocket:
                                        type: object
                                        properties:
                                          port:
                                            type: integer
                                            format: int32
                                            minimum: 1
                                            maximum: 65535
                                      timeoutSeconds:
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                    x-kubernetes-validations:
                                      - rule: "[has(self.grpc), has(self.httpGet), has(self.tcpSocket), has(self.exec)].exists_one(x, x)"
                                        message: set exactly one of grpc, httpGet, tcpSocket, exec
                                  startup:
                                    type: object
                                    properties:
                                      exec:
                                        type: object
                                        properties:
                                          command:
                                            type: array
                                            items:
                                              type: string
                                              maxLength: 4096
                                            minItems: 1
                                            maxItems: 32
                                            x-kubernetes-list-type: atomic
                                        required:
                                          - command
                                      failureThreshold:
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                      grpc:
                                        type: object
                                        properties:
                                          port:
                                            type: integer
                                            format: int32
                                            minimum: 1
                                            maximum: 65535
                                          service:
                                            type: string
                                            maxLength: 253
                                      httpGet:
                                        type: object
                                        properties:
                                          path:
                                            type: string
                                            maxLength: 1024
                                          port:
                                            type: integer
                                            format: int32
                                            minimum: 1
                                            maximum: 65535
                                      initialDelaySeconds:
                                        type: integer
                                        format: int32
                                        minimum: 0
                                        maximum: 2147483647
                                      periodSeconds:
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                      successThreshold:
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                      tcpSocket:
                                        type: object
                                        properties:
                                          port:
                                            type: integer
                                            format: int32
                                            minimum: 1
                                            maximum: 65535
                                      timeoutSeconds:
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                    x-kubernetes-validations:
                                      - rule: "[has(self.grpc), has(self.httpGet), has(self.tcpSocket), has(self.exec)].exists_one(x, x)"
                                        message: set exactly one of grpc, httpGet, tcpSocket, exec
                              protocol:
                                type: string
                                enum:
                                  - Grpc
                                  - Http
                              resources:
                                type: object
                                properties:
                                  limits:
                                    type: object
                                    additionalProperties:
                                      anyOf:
                                        - type: integer
                                        - type: string
                                      x-kubernetes-int-or-string: true
                                      pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                                      maxLength: 32
                                    maxProperties: 8
                                  requests:
                                    type: object
                                    additionalProperties:
                                      anyOf:
                                        - type: integer
                                        - type: string
                                      x-kubernetes-int-or-string: true
                                      pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                                      maxLength: 32
                                    maxProperties: 8
                              serviceAccountName:
                                type: string
                                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                minLength: 1
                                maxLength: 253
                              tolerations:
                                type: array
                                items:
                                  type: object
                                  properties:
                                    effect:
                                      type: string
                                      enum:
                                        - NoSchedule
                                        - PreferNoSchedule
                                        - NoExecute
                                    key:
                                      type: string
                                      maxLength: 317
                                    operator:
                                      type: string
                                      enum:
                                        - Exists
                                        - Equal
                                    tolerationSeconds:
                                      type: integer
                                      format: int32
                                      minimum: 0
                                      maximum: 2147483647
                                    value:
                                      type: string
                                      maxLength: 63
                                maxItems: 16
                                x-kubernetes-list-type: atomic
                              volumes:
                                type: array
                                items:
                                  type: object
                                  properties:
                                    configMap:
                                      type: object
                                      properties:
                                        name:
                                          type: string
                                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                          minLength: 1
                                          maxLength: 253
                                        optional:
                                          type: boolean
                                      required:
                                        - name
                                    emptyDir:
                                      type: object
                                      properties:
                                        medium:
                                          type: string
                                          enum:
                                            - Memory
                                        sizeLimit:
                                          anyOf:
                                            - type: integer
                                            - type: string
                                          x-kubernetes-int-or-string: true
                                          pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                                          maxLength: 32
                                    mountPath:
                                      type: string
                                      pattern: ^/[^:]*$
                                      maxLength: 512
                                    name:
                                      type: string
                                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                                      minLength: 1
                                      maxLength: 63
                                    persistentVolumeClaim:
                                      type: object
                                      properties:
                                        name:
                                          type: string
                                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                          minLength: 1
                                          maxLength: 253
                                      required:
                                        - name
                                    readOnly:
                                      type: boolean
                                    secret:
                                      type: object
                                      properties:
                                        name:
                                          type: string
                                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                          minLength: 1
                                          maxLength: 253
                                        optional:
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
                            type: object
                            properties:
                              args:
                                type: array
                                items:
                                  type: string
                                  maxLength: 4096
                                maxItems: 128
                                x-kubernetes-list-type: atomic
                              command:
                                type: array
                                items:
                                  type: string
                                  maxLength: 4096
                                maxItems: 64
                                x-kubernetes-list-type: atomic
                              concurrency:
                                type: integer
                                format: int32
                                minimum: 0
                                maximum: 2147483647
                              env:
                                type: array
                                items:
                                  type: object
                                  properties:
                                    name:
                                      type: string
                                      pattern: ^[-._a-zA-Z][-._a-zA-Z0-9]*$
                                      maxLength: 253
                                    value:
                                      type: string
                                      maxLength: 8192
                                    valueFrom:
                                      type: object
                                      properties:
                                        configMapKeyRef:
                                          type: object
                                          properties:
                                            key:
                                              type: string
                                              pattern: ^[-._a-zA-Z0-9]+$
                                              maxLength: 253
                                            name:
                                              type: string
                                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                              minLength: 1
                                              maxLength: 253
                                            optional:
                                              type: boolean
                                          required:
                                            - key
                                            - name
                                        fieldRef:
                                          type: object
                                          properties:
                                            fieldPath:
                                              type: string
                                              minLength: 1
                                              maxLength: 253
                                          required:
                                            - fieldPath
                                        secretKeyRef:
                                          type: object
                                          properties:
                                            key:
                                              type: string
                                              pattern: ^[-._a-zA-Z0-9]+$
                                              maxLength: 253
                                            name:
                                              type: string
                                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                              minLength: 1
                                              maxLength: 253
                                            optional:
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
                                type: array
                                items:
                                  type: object
                                  properties:
                                    configMapRef:
                                      type: object
                                      properties:
                                        name:
                                          type: string
                                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                          minLength: 1
                                          maxLength: 253
                                        optional:
                                          type: boolean
                                      required:
                                        - name
                                    prefix:
                                      type: string
                                      pattern: ^[-._a-zA-Z][-._a-zA-Z0-9]*$
                                      maxLength: 128
                                    secretRef:
                                      type: object
                                      properties:
                                        name:
                                          type: string
                                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                          minLength: 1
                                          maxLength: 253
                                        optional:
                                          type: boolean
                                      required:
                                        - name
                                  x-kubernetes-validations:
                                    - rule: has(self.configMapRef) != has(self.secretRef)
                                      message: set exactly one of configMapRef, secretRef
                                maxItems: 16
                                x-kubernetes-list-type: atomic
                              image:
                                type: string
                                minLength: 1
                                maxLength: 512
                              imagePullPolicy:
                                type: string
                                enum:
                                  - Always
                                  - IfNotPresent
                                  - Never
                              imagePullSecrets:
                                type: array
                                items:
                                  type: object
                                  properties:
                                    name:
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
                                type: integer
                                format: int32
                                minimum: 0
                                maximum: 1000
                              minScale:
                                type: integer
                                format: int32
                                minimum: 0
                                maximum: 1000
                              port:
                                type: integer
                                format: int32
                                minimum: 1
                                maximum: 65535
                              probes:
                                type: object
                                properties:
                                  liveness:
                                    type: object
                                    properties:
                                      exec:
                                        type: object
                                        properties:
                                          command:
                                            type: array
                                            items:
                                              type: string
                                              maxLength: 4096
                                            minItems: 1
                                            maxItems: 32
                                            x-kubernetes-list-type: atomic
                                        required:
                                          - command
                                      failureThreshold:
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                      grpc:
                                        type: object
                                        properties:
                                          port:
                                            type: integer
                                            format: int32
                                            minimum: 1
                                            maximum: 65535
                                          service:
                                            type: string
                                            maxLength: 253
                                      httpGet:
                                        type: object
                                        properties:
                                          path:
                                            type: string
                                            maxLength: 1024
                                          port:
                                            type: integer
                                            format: int32
                                            minimum: 1
                                            maximum: 65535
                                      initialDelaySeconds:
                                        type: integer
                                        format: int32
                                        minimum: 0
                                        maximum: 2147483647
                                      periodSeconds:
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                      successThreshold:
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                      tcpSocket:
                                        type: object
                                        properties:
                                          port:
                                            type: integer
                                            format: int32
                                            minimum: 1
                                            maximum: 65535
                                      timeoutSeconds:
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                    x-kubernetes-validations:
                                      - rule: "[has(self.grpc), has(self.httpGet), has(self.tcpSocket), has(self.exec)].exists_one(x, x)"
                                        message: set exactly one of grpc, httpGet, tcpSocket, exec
                                  readiness:
                                    type: object
                                    properties:
                                      exec:
                                        type: object
                                        properties:
                                          command:
                                            type: array
                                            items:
                                              type: string
                                              maxLength: 4096
                                            minItems: 1
                                            maxItems: 32
                                            x-kubernetes-list-type: atomic
                                        required:
                                          - command
                                      failureThreshold:
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                      grpc:
                                        type: object
                                        properties:
                                          port:
                                            type: integer
                                            format: int32
                                            minimum: 1
                                            maximum: 65535
                                          service:
                                            type: string
                                            maxLength: 253
                                      httpGet:
                                        type: object
                                        properties:
                                          path:
                                            type: string
                                            maxLength: 1024
                                          port:
                                            type: integer
                                            format: int32
                                            minimum: 1
                                            maximum: 65535
                                      initialDelaySeconds:
                                        type: integer
                                        format: int32
                                        minimum: 0
                                        maximum: 2147483647
                                      periodSeconds:
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                      successThreshold:
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                      tcpSocket:
                                        type: object
                                        properties:
                                          port:
                                            type: integer
                                            format: int32
                                            minimum: 1
                                            maximum: 65535
                                      timeoutSeconds:
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                    x-kubernetes-validations:
                                      - rule: "[has(self.grpc), has(self.httpGet), has(self.tcpSocket), has(self.exec)].exists_one(x, x)"
                                        message: set exactly one of grpc, httpGet, tcpSocket, exec
                                  startup:
                                    type: object
                                    properties:
                                      exec:
                                        type: object
                                        properties:
                                          command:
                                            type: array
                                            items:
                                              type: string
                                              maxLength: 4096
                                            minItems: 1
                                            maxItems: 32
                                            x-kubernetes-list-type: atomic
                                        required:
                                          - command
                                      failureThreshold:
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                      grpc:
                                        type: object
                                        properties:
                                          port:
                                            type: integer
                                            format: int32
                                            minimum: 1
                                            maximum: 65535
                                          service:
                                            type: string
                                            maxLength: 253
                                      httpGet:
                                        type: object
                                        properties:
                                          path:
                                            type: string
                                            maxLength: 1024
                                          port:
                                            type: integer
                                            format: int32
                                            minimum: 1
                                            maximum: 65535
                                      initialDelaySeconds:
                                        type: integer
                                        format: int32
                                        minimum: 0
                                        maximum: 2147483647
                                      periodSeconds:
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                      successThreshold:
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                      tcpSocket:
                                        type: object
                                        properties:
                                          port:
                                            type: integer
                                            format: int32
                                            minimum: 1
                                            maximum: 65535
                                      timeoutSeconds:
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 2147483647
                                    x-kubernetes-validations:
                                      - rule: "[has(self.grpc), has(self.httpGet), has(self.tcpSocket), has(self.exec)].exists_one(x, x)"
                                        message: set exactly one of grpc, httpGet, tcpSocket, exec
                              protocol:
                                type: string
                                enum:
                                  - Grpc
                                  - Http
                              resources:
                                type: object
                                properties:
                                  limits:
                                    type: object
                                    additionalProperties:
                                      anyOf:
                                        - type: integer
                                        - type: string
                                      x-kubernetes-int-or-string: true
                                      pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                                      maxLength: 32
                                    maxProperties: 8
                                  requests:
                                    type: object
                                    additionalProperties:
                                      anyOf:
                                        - type: integer
                                        - type: string
                                      x-kubernetes-int-or-string: true
                                      pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                                      maxLength: 32
                                    maxProperties: 8
                              serviceAccountName:
                                type: string
                                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                minLength: 1
                                maxLength: 253
                              tolerations:
                                type: array
                                items:
                                  type: object
                                  properties:
                                    effect:
                                      type: string
                                      enum:
                                        - NoSchedule
                                        - PreferNoSchedule
                                        - NoExecute
                                    key:
                                      type: string
                                      maxLength: 317
                                    operator:
                                      type: string
                                      enum:
                                        - Exists
                                        - Equal
                                    tolerationSeconds:
                                      type: integer
                                      format: int32
                                      minimum: 0
                                      maximum: 2147483647
                                    value:
                                      type: string
                                      maxLength: 63
                                maxItems: 16
                                x-kubernetes-list-type: atomic
                              volumes:
                                type: array
                                items:
                                  type: object
                                  properties:
                                    configMap:
                                      type: object
                                      properties:
                                        name:
                                          type: string
                                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                          minLength: 1
                                          maxLength: 253
                                        optional:
                                          type: boolean
                                      required:
                                        - name
                                    emptyDir:
                                      type: object
                                      properties:
                                        medium:
                                          type: string
                                          enum:
                                            - Memory
                                        sizeLimit:
                                          anyOf:
                                            - type: integer
                                            - type: string
                                          x-kubernetes-int-or-string: true
                                          pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                                          maxLength: 32
                                    mountPath:
                                      type: string
                                      pattern: ^/[^:]*$
                                      maxLength: 512
                                    name:
                                      type: string
                                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                                      minLength: 1
                                      maxLength: 63
                                    persistentVolumeClaim:
                                      type: object
                                      properties:
                                        name:
                                          type: string
                                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                          minLength: 1
                                          maxLength: 253
                                      required:
                                        - name
                                    readOnly:
                                      type: boolean
                                    secret:
                                      type: object
                                      properties:
                                        name:
                                          type: string
                                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                          minLength: 1
                                          maxLength: 253
                                        optional:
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
                            type: boolean
                          staticProtocol:
                            type: string
                            enum:
                              - Grpc
                              - Http
                          staticUrl:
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
                        type: object
                        properties:
                          availability:
                            type: string
                            pattern: ^(0(\.[0-9]{1,9})?|1(\.0{1,9})?)$
                            minLength: 1
                            maxLength: 11
                          latencyMs:
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 2147483647
                          throughputRps:
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 2147483647
                      scale:
                        type: object
                        properties:
                          concurrency:
                            type: integer
                            format: int32
                            minimum: 1
                            maximum: 2147483647
                          idleSeconds:
                            type: integer
                            format: int32
                            minimum: 10
                            maximum: 86400
                          max:
                            type: integer
                            format: int32
                            minimum: 1
                            maximum: 1000
                          min:
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 1000
                          targetCpuUtilization:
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
                        type: string
                        enum:
                          - Enabled
                          - Disabled
                          - Frozen
                      timeoutMs:
                        type: integer
                        format: int32
                        minimum: 1
                        maximum: 3600000
                      type:
                        type: string
                        enum:
                          - Task
                          - Builtin
                          - Macro
                          - Logical
                      variables:
                        type: array
                        items:
                          type: object
                          properties:
                            description:
                              type: string
                              maxLength: 1024
                            name:
                              type: string
                              minLength: 1
                              maxLength: 128
                            required:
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
                  type: array
                  items:
                    type: string
                    pattern: ^https?://([a-z0-9._-]+|\[[0-9a-f:.]+\])(:[0-9]{1,5})?$
                    maxLength: 270
                  maxItems: 32
                  x-kubernetes-list-type: set
                rateLimit:
                  type: object
                  properties:
                    burst:
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 1000000
                    perSecond:
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 1000000
                  required:
                    - perSecond
                state:
                  type: string
                  enum:
                    - Enabled
                    - Disabled
                suspend:
                  type: boolean
                tags:
                  type: array
                  items:
                    type: string
                    minLength: 1
                    maxLength: 63
                  maxItems: 32
                  x-kubernetes-list-type: set
                version:
                  type: string
                  minLength: 1
                  maxLength: 64
            status:
              type: object
              properties:
                acceptedGeneration:
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                classNames:
                  type: string
                  maxLength: 4096
                classes:
                  type: array
                  items:
                    type: object
                    properties:
                      hash:
                        type: string
                        maxLength: 64
                      inherited:
                        type: array
                        items:
                          type: object
                          properties:
                            from:
                              type: string
                              pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?\.)?[A-Za-z_][A-Za-z0-9_-]*$
                              maxLength: 192
                            member:
                              type: string
                              enum:
                                - Function
                                - Key
                                - Reference
                                - Trigger
                                - Timer
                                - Setting
                            name:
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
                        type: integer
                        format: int32
                        minimum: 0
                        maximum: 2147483647
                      name:
                        type: string
                        maxLength: 63
                    required:
                      - name
                  maxItems: 64
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                conditions:
                  type: array
                  items:
                    type: object
                    properties:
                      lastTransitionTime:
                        type: string
                        format: date-time
                        maxLength: 64
                      message:
                        type: string
                        maxLength: 4096
                      observedGeneration:
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                      reason:
                        type: string
                        pattern: ^[A-Za-z]([A-Za-z0-9_]*[A-Za-z0-9_])?$
                        minLength: 1
                        maxLength: 128
                      status:
                        type: string
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                      type:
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
                  type: string
                  maxLength: 64
                deployments:
                  type: array
                  items:
                    type: object
                    properties:
                      achievedAvailability:
                        type: string
                        pattern: ^[0-9]{1,15}(\.[0-9]{1,9})?$
                        minLength: 1
                        maxLength: 25
                      address:
                        type: string
                        maxLength: 512
                      condition:
                        type: string
                        enum:
                          - Pending
                          - Deploying
                          - Running
                          - Down
                          - Deleted
                      copies:
                        type: string
                        maxLength: 16
                      environments:
                        type: array
                        items:
                          type: string
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                          minLength: 1
                          maxLength: 63
                        maxItems: 32
                        x-kubernetes-list-type: atomic
                      fatalLosses:
                        type: array
                        items:
                          type: string
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                          minLength: 1
                          maxLength: 63
                        maxItems: 32
                        x-kubernetes-list-type: atomic
                      message:
                        type: string
                        maxLength: 1024
                      name:
                        type: string
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                        minLength: 1
                        maxLength: 63
                      partitions:
                        type: integer
                        format: int32
                        minimum: 0
                        maximum: 2147483647
                      plannedAvailability:
                        type: string
                        pattern: ^[0-9]{1,15}(\.[0-9]{1,9})?$
                        minLength: 1
                        maxLength: 25
                      replicas:
                        type: integer
                        format: int32
                        minimum: 0
                        maximum: 2147483647
                      shardType:
                        type: string
                        enum:
                          - Basic
                          - Mst
                          - Raft
                      sites:
                        type: array
                        items:
                          type: object
                          properties:
                            condition:
                              type: string
                              enum:
                                - Pending
                                - Deploying
                                - Running
                                - Down
                                - Deleted
                            environment:
                              type: string
                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                              minLength: 1
                              maxLength: 63
                            gatewayAddress:
                              type: string
                              pattern: ^(\[[0-9A-Fa-f:.]+\]|[A-Za-z0-9]([-A-Za-z0-9.]*[A-Za-z0-9])?):[0-9]{1,5}$
                              maxLength: 260
                            ifLost:
                              type: string
                              enum:
                                - Nothing
                                - RecentWrites
                                - Data
                            leaders:
                              type: integer
                              format: int32
                              minimum: 0
                              maximum: 2147483647
                            message:
                              type: string
                              maxLength: 1024
                            number:
                              type: integer
                              format: int32
                              minimum: 0
                              maximum: 3000
                            replicas:
                              type: integer
                              format: int32
                              minimum: 0
                              maximum: 2147483647
                            state:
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
                      why:
                        type: array
                        items:
                          type: string
                          maxLength: 512
                        maxItems: 16
                        x-kubernetes-list-type: atomic
                    required:
                      - name
                  maxItems: 32
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                observedGeneration:
                  type: integer
                  format: int64
                  minimum: -1
                  maximum: 9007199254740991
                remoteRuntimes:
                  type: array
                  items:
                    type: object
                    properties:
                      deletionPolicy:
                        type: string
                        enum:
                          - Retain
                          - Delete
                      deployment:
                        type: string
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                        minLength: 1
                        maxLength: 63
                      environment:
                        type: string
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                        minLength: 1
                        maxLength: 63
                      uid:
                        type: string
                        maxLength: 64
                    required:
                      - deployment
                      - environment
                  maxItems: 2048
                  x-kubernetes-list-type: atomic
                resourceRefs:
                  type: array
                  items:
                    type: object
                    properties:
                      environment:
                        type: string
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                        minLength: 1
                        maxLength: 63
                      kind:
                        type: string
                        maxLength: 63
                      name:
                        type: string
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                        minLength: 1
                        maxLength: 253
                      namespace:
                        type: string
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                        minLength: 1
                        maxLength: 63
                    required:
                      - kind
                      - name
                  maxItems: 64
                  x-kubernetes-list-type: atomic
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
        - name: Valid
          type: string
          priority: 1
          jsonPath: .status.conditions[?(@.type=="Valid")].status
        - name: Planned
          type: string
          priority: 1
          jsonPath: .status.conditions[?(@.type=="Planned")].status
        - name: Message
          type: string
          priority: 1
          jsonPath: .status.conditions[?(@.type=="Ready")].message
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
---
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
              type: object
              properties:
                capacity:
                  anyOf:
                    - type: integer
                    - type: string
                  x-kubernetes-int-or-string: true
                  pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                  maxLength: 32
                device:
                  type: string
                  pattern: ^/dev/disk/by-(id|path|partuuid|uuid|partlabel)/[-A-Za-z0-9_.:+]+$
                  maxLength: 512
                formatDevice:
                  type: boolean
                image:
                  type: string
                  minLength: 1
                  maxLength: 512
                maintenance:
                  type: string
                  enum:
                    - None
                    - Cordon
                    - Drain
                nodeName:
                  type: string
                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                  minLength: 1
                  maxLength: 253
                overcommitPercent:
                  type: integer
                  format: int32
                  minimum: 100
                  maximum: 10000
                path:
                  type: string
                  pattern: ^(/[A-Za-z0-9_][-A-Za-z0-9_.]*)+$
                  maxLength: 512
                publishedProtocol:
                  type: boolean
                resources:
                  type: object
                  properties:
                    limits:
                      type: object
                      additionalProperties:
                        anyOf:
                          - type: integer
                          - type: string
                        x-kubernetes-int-or-string: true
                        pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                        maxLength: 32
                      maxProperties: 8
                    requests:
                      type: object
                      additionalProperties:
                        anyOf:
                          - type: integer
                          - type: string
                        x-kubernetes-int-or-string: true
                        pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                        maxLength: 32
                      maxProperties: 8
                scrub:
                  type: object
                  properties:
                    intervalSeconds:
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 31536000
                    mebibytesPerSecond:
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 100000
                topology:
                  type: object
                  properties:
                    rack:
                      type: string
                      pattern: ^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$
                      maxLength: 63
                    zone:
                      type: string
                      pattern: ^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$
                      maxLength: 63
                volumeClaimTemplate:
                  type: object
                  properties:
                    size:
                      anyOf:
                        - type: integer
                        - type: string
                      x-kubernetes-int-or-string: true
                      pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                      maxLength: 32
                    storageClassName:
                      type: string
                      pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                      maxLength: 253
                  required:
                    - size
                weight:
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 1000
              required:
                - nodeName
              x-kubernetes-validations:
                - rule: "[has(self.path), has(self.device), has(self.volumeClaimTemplate)].exists_one(x, x)"
                  message: set exactly one of path, device, volumeClaimTemplate
                - rule: has(self.volumeClaimTemplate) == has(oldSelf.volumeClaimTemplate)
                  message: "volumeClaimTemplate is immutable: drain this target and make another"
                  fieldPath: .volumeClaimTemplate
                - rule: "!has(self.volumeClaimTemplate) || !has(oldSelf.volumeClaimTemplate) ||
                    quantity(string(self.volumeClaimTemplate.size)).compareTo(quantity(string(oldSe\
                    lf.volumeClaimTemplate.size))) >= 0"
                  message: "volumeClaimTemplate.size cannot shrink: claims only grow"
                  fieldPath: .volumeClaimTemplate.size
                - rule: self.nodeName == oldSelf.nodeName
                  message: "nodeName is immutable: drain this target and make another on that node"
                  fieldPath: .nodeName
                - rule: "(has(self.path) ? self.path : '') == (has(oldSelf.path) ? oldSelf.path : '')"
                  message: "path is immutable: drain this target and make another"
                  fieldPath: .path
                - rule: "(has(self.device) ? self.device : '') == (has(oldSelf.device) ? oldSelf.device : '')"
                  message: "device is immutable: drain this target and make another"
                  fieldPath: .device
                - rule: "(has(self.volumeClaimTemplate) && has(self.volumeClaimTemplate.storageClassName) ?
                    self.volumeClaimTemplate.storageClassName : '') ==
                    (has(oldSelf.volumeClaimTemplate) &&
                    has(oldSelf.volumeClaimTemplate.storageClassName) ?
                    oldSelf.volumeClaimTemplate.storageClassName : '')"
                  message: "volumeClaimTemplate.storageClassName is immutable: drain this target and make another"
                  fieldPath: .volumeClaimTemplate.storageClassName
            status:
              type: object
              properties:
                acceptedGeneration:
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                address:
                  type: string
                  maxLength: 64
                capacity:
                  type: object
                  properties:
                    availableBytes:
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    diskFreeBytes:
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    totalBytes:
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    usedBytes:
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                  required:
                    - availableBytes
                    - totalBytes
                    - usedBytes
                conditions:
                  type: array
                  items:
                    type: object
                    properties:
                      lastTransitionTime:
                        type: string
                        format: date-time
                        maxLength: 64
                      message:
                        type: string
                        maxLength: 4096
                      observedGeneration:
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                      reason:
                        type: string
                        pattern: ^[A-Za-z]([A-Za-z0-9_]*[A-Za-z0-9_])?$
                        minLength: 1
                        maxLength: 128
                      status:
                        type: string
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                      type:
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
                  type: array
                  items:
                    type: object
                    properties:
                      blocks:
                        type: integer
                        format: int32
                        minimum: 0
                        maximum: 2147483647
                      id:
                        type: string
                        maxLength: 36
                      ranges:
                        type: array
                        items:
                          type: object
                          properties:
                            lengthBytes:
                              type: integer
                              format: int64
                              minimum: 0
                              maximum: 9007199254740991
                            offset:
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
                        type: string
                        format: date-time
                        maxLength: 64
                      snapshots:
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
                  type: string
                  maxLength: 64
                lastErrors:
                  type: array
                  items:
                    type: object
                    properties:
                      code:
                        type: string
                        maxLength: 63
                      count:
                        type: integer
                        format: int32
                        minimum: 0
                        maximum: 2147483647
                      message:
                        type: string
                        maxLength: 512
                      time:
                        type: string
                        format: date-time
                        maxLength: 64
                    required:
                      - code
                      - time
                  maxItems: 32
                  x-kubernetes-list-type: atomic
                lastScrubTime:
                  type: string
                  format: date-time
                  maxLength: 64
                objects:
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                observedGeneration:
                  type: integer
                  format: int64
                  minimum: -1
                  maximum: 9007199254740991
                snapshots:
                  type: object
                  properties:
                    count:
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    orphans:
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    usedBytes:
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                  required:
                    - count
                    - orphans
                    - usedBytes
                topology:
                  type: object
                  properties:
                    rack:
                      type: string
                      pattern: ^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$
                      maxLength: 63
                    zone:
                      type: string
                      pattern: ^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$
                      maxLength: 63
                volumeCopies:
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
              default:
                observedGeneration: -1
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
          type: integer
          jsonPath: .status.capacity.totalBytes
        - name: Used
          type: integer
          jsonPath: .status.capacity.usedBytes
        - name: Free
          type: integer
          jsonPath: .status.capacity.availableBytes
        - name: Maintenance
          type: string
          jsonPath: .spec.maintenance
        - name: Snapshots
          type: integer
          jsonPath: .status.snapshots.count
        - name: Orphans
          type: integer
          jsonPath: .status.snapshots.orphans
        - name: Snapshot-Bytes
          type: integer
          jsonPath: .status.snapshots.usedBytes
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
---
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
              type: object
              properties:
                attachment:
                  type: object
                  properties:
                    failure:
                      type: string
                      maxLength: 1024
                    node:
                      type: string
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      minLength: 1
                      maxLength: 253
                    number:
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    pod:
                      type: string
                      maxLength: 317
                  required:
                    - node
                    - number
                copies:
                  type: array
                  items:
                    type: object
                    properties:
                      address:
                        type: string
                        minLength: 1
                        maxLength: 260
                      currentUntilEpoch:
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                      disk:
                        type: string
                        maxLength: 64
                      retiring:
                        type: boolean
                      state:
                        type: string
                        enum:
                          - Current
                          - Syncing
                          - Out
                      target:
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
                  type: object
                  properties:
                    cipher:
                      type: string
                      enum:
                        - Aes256Xts
                    keyGeneration:
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                    secretNamespace:
                      type: string
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      minLength: 1
                      maxLength: 253
                    secretRef:
                      type: object
                      properties:
                        key:
                          type: string
                          pattern: ^[-._a-zA-Z0-9]+$
                          maxLength: 253
                        name:
                          type: string
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                          minLength: 1
                          maxLength: 253
                      required:
                        - name
                    wrappedKey:
                      type: string
                      minLength: 1
                      maxLength: 512
                  required:
                    - cipher
                epoch:
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                export:
                  type: object
                  properties:
                    account:
                      type: string
                      minLength: 3
                      maxLength: 317
                    acknowledgedLoss:
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    clients:
                      type: array
                      items:
                        type: object
                        properties:
                          id:
                            type: string
                            minLength: 1
                            maxLength: 128
                          superseded:
                            type: boolean
                        required:
                          - id
                      maxItems: 256
                      x-kubernetes-list-type: atomic
                    clientsRevision:
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    lostWritesEpoch:
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    secret:
                      type: string
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      minLength: 1
                      maxLength: 253
                  required:
                    - account
                features:
                  type: array
                  items:
                    type: string
                    maxLength: 63
                  maxItems: 16
                  x-kubernetes-list-type: set
                growToBytes:
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                healingBytesPerSecond:
                  type: integer
                  format: int64
                  minimum: 1
                  maximum: 9007199254740991
                lease:
                  type: object
                  properties:
                    background:
                      type: boolean
                    epoch:
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    features:
                      type: array
                      items:
                        type: string
                        maxLength: 63
                      maxItems: 16
                      x-kubernetes-list-type: atomic
                    holder:
                      type: string
                      minLength: 1
                      maxLength: 63
                    node:
                      type: string
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      minLength: 1
                      maxLength: 253
                  required:
                    - epoch
                    - holder
                    - node
                passphraseChange:
                  type: object
                  properties:
                    done:
                      type: boolean
                    id:
                      type: string
                      minLength: 1
                      maxLength: 63
                    message:
                      type: string
                      maxLength: 1024
                  required:
                    - id
                policy:
                  type: object
                  properties:
                    copies:
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 8
                    failureDomain:
                      type: string
                      enum:
                        - Target
                        - Host
                        - Rack
                        - Zone
                    locality:
                      type: string
                      enum:
                        - None
                        - Preferred
                    minCopies:
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 8
                  required:
                    - copies
                    - failureDomain
                    - minCopies
                qos:
                  type: object
                  properties:
                    bytesPerSecond:
                      type: integer
                      format: int64
                      minimum: 1
                      maximum: 9007199254740991
                    iops:
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 2147483647
                revocation:
                  type: object
                  properties:
                    epoch:
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    fenced:
                      type: boolean
                    holder:
                      type: string
                      maxLength: 63
                    node:
                      type: string
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      minLength: 1
                      maxLength: 253
                    number:
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    pod:
                      type: string
                      maxLength: 317
                  required:
                    - epoch
                    - node
                    - number
                selector:
                  type: object
                  properties:
                    matchExpressions:
                      type: array
                      items:
                        type: object
                        properties:
                          key:
                            type: string
                            minLength: 1
                            maxLength: 317
                          operator:
                            type: string
                            enum:
                              - In
                              - NotIn
                              - Exists
                              - DoesNotExist
                          values:
                            type: array
                            items:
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
                      type: object
                      additionalProperties:
                        type: string
                        pattern: ^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$
                        maxLength: 63
                      maxProperties: 16
                sizeBytes:
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                snapshots:
                  type: array
                  items:
                    type: object
                    properties:
                      deleteWhenRead:
                        type: boolean
                      epoch:
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                      failure:
                        type: string
                        maxLength: 1024
                      id:
                        type: string
                        minLength: 1
                        maxLength: 63
                      layer:
                        type: string
                        maxLength: 63
                      name:
                        type: string
                        minLength: 1
                        maxLength: 128
                      namespaces:
                        type: array
                        items:
                          type: string
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                          minLength: 1
                          maxLength: 253
                        maxItems: 16
                        x-kubernetes-list-type: set
                      owner:
                        type: string
                        maxLength: 400
                      readers:
                        type: array
                        items:
                          type: string
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                          minLength: 1
                          maxLength: 253
                        maxItems: 64
                        x-kubernetes-list-type: atomic
                      sizeBytes:
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                      state:
                        type: string
                        enum:
                          - Pending
                          - Ready
                          - Deleting
                          - Lost
                      time:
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
                  type: object
                  properties:
                    filledBytes:
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    snapshotId:
                      type: string
                      minLength: 1
                      maxLength: 63
                    totalBytes:
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    volumeId:
                      type: string
                      minLength: 1
                      maxLength: 63
                  required:
                    - snapshotId
                    - volumeId
                stripe:
                  type: object
                  properties:
                    chunkBytes:
                      type: integer
                      format: int64
                      minimum: 4096
                      maximum: 9007199254740991
                    count:
                      type: integer
                      format: int32
                      minimum: 2
                      maximum: 32
                    index:
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 31
                    volumeId:
                      type: string
                      minLength: 1
                      maxLength: 36
                  required:
                    - chunkBytes
                    - count
                    - index
                    - volumeId
                volume:
                  type: object
                  properties:
                    name:
                      type: string
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      minLength: 1
                      maxLength: 253
                    namespace:
                      type: string
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      minLength: 1
                      maxLength: 253
                    uid:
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
              type: object
              properties:
                acceptedGeneration:
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                conditions:
                  type: array
                  items:
                    type: object
                    properties:
                      lastTransitionTime:
                        type: string
                        format: date-time
                        maxLength: 64
                      message:
                        type: string
                        maxLength: 4096
                      observedGeneration:
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                      reason:
                        type: string
                        pattern: ^[A-Za-z]([A-Za-z0-9_]*[A-Za-z0-9_])?$
                        minLength: 1
                        maxLength: 128
                      status:
                        type: string
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                      type:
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
                  type: integer
                  format: int64
                  minimum: -1
                  maximum: 9007199254740991
                snapshots:
                  type: array
                  items:
                    type: object
                    properties:
                      id:
                        type: string
                        maxLength: 63
                      usedBytes:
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
                  type: object
                  properties:
                    doneBytes:
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    totalBytes:
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    trouble:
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
        - name: Stripe
          type: integer
          priority: 1
          jsonPath: .spec.stripe.index
        - name: Bytes
          type: integer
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
---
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
              type: object
              properties:
                deletionPolicy:
                  type: string
                  enum:
                    - Retain
                    - Delete
                export:
                  type: object
                  properties:
                    nbd:
                      type: object
                      properties:
                        port:
                          type: integer
                          format: int32
                          minimum: 1
                          maximum: 65535
                        readOnly:
                          type: boolean
                        requireClientName:
                          type: boolean
                healingBytesPerSecond:
                  anyOf:
                    - type: integer
                    - type: string
                  x-kubernetes-int-or-string: true
                  pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                  maxLength: 32
                mode:
                  type: string
                  enum:
                    - Mutable
                    - Immutable
                passphraseChange:
                  type: string
                  minLength: 1
                  maxLength: 63
                policy:
                  type: object
                  properties:
                    checksum:
                      type: string
                      enum:
                        - None
                        - Xxh3
                    chunkSize:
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
                      type: string
                      enum:
                        - None
                        - Lz4
                        - Zstd
                    distribution:
                      type: object
                      properties:
                        targets:
                          type: integer
                          format: int32
                          minimum: 0
                          maximum: 10000
                    encryption:
                      type: object
                      properties:
                        secretRef:
                          type: object
                          properties:
                            key:
                              type: string
                              pattern: ^[-._a-zA-Z0-9]+$
                              maxLength: 253
                            name:
                              type: string
                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                              minLength: 1
                              maxLength: 253
                          required:
                            - name
                      required:
                        - secretRef
                    failureDomain:
                      type: string
                      enum:
                        - Target
                        - Host
                        - Rack
                        - Zone
                    locality:
                      type: string
                      enum:
                        - None
                        - Preferred
                    redundancy:
                      type: object
                      properties:
                        copies:
                          type: integer
                          format: int32
                          minimum: 1
                          maximum: 8
                        dataShards:
                          type: integer
                          format: int32
                          minimum: 2
                          maximum: 32
                        minCopies:
                          type: integer
                          format: int32
                          minimum: 1
                          maximum: 8
                        parityShards:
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
                      type: object
                      properties:
                        matchExpressions:
                          type: array
                          items:
                            type: object
                            properties:
                              key:
                                type: string
                                minLength: 1
                                maxLength: 317
                              operator:
                                type: string
                                enum:
                                  - In
                                  - NotIn
                                  - Exists
                                  - DoesNotExist
                              values:
                                type: array
                                items:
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
                          type: object
                          additionalProperties:
                            type: string
                            pattern: ^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$
                            maxLength: 63
                          maxProperties: 16
                qos:
                  type: object
                  properties:
                    bytesPerSecond:
                      anyOf:
                        - type: integer
                        - type: string
                      x-kubernetes-int-or-string: true
                      pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                      maxLength: 32
                    iops:
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 2147483647
                size:
                  anyOf:
                    - type: integer
                    - type: string
                  x-kubernetes-int-or-string: true
                  pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                  maxLength: 32
                source:
                  type: object
                  properties:
                    snapshotId:
                      type: string
                      pattern: ^[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$
                      maxLength: 36
                    volume:
                      type: string
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      minLength: 1
                      maxLength: 253
                  x-kubernetes-validations:
                    - rule: has(self.volume) != has(self.snapshotId)
                      message: set exactly one of volume, snapshotId
                volumeId:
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
                - rule: "!has(self.policy) || !has(self.policy.chunkSize) || self.policy.chunkSize == 'Whole' ||
                    (has(self.policy.distribution) && has(self.policy.distribution.targets) ?
                    self.policy.distribution.targets : 0) == (has(oldSelf.policy) &&
                    has(oldSelf.policy.distribution) && has(oldSelf.policy.distribution.targets) ?
                    oldSelf.policy.distribution.targets : 0)"
                  message: "policy.distribution.targets is immutable: copy the data into a new volume"
                  fieldPath: .policy.distribution.targets
                - rule: "!(has(self.volumeId) && has(self.source))"
                  message: "volumeId adopts a volume, source makes one: set at most one"
                  fieldPath: .source
                - rule: "(has(self.mode) ? self.mode : 'Mutable') == (has(oldSelf.mode) ? oldSelf.mode : 'Mutable')"
                  message: "mode is immutable: copy the data into a new volume"
                  fieldPath: .mode
                - rule: "(has(self.volumeId) ? self.volumeId : '') == (has(oldSelf.volumeId) ? oldSelf.volumeId : '')"
                  message: "volumeId is immutable: make another RawstorVolume for the other volume"
                  fieldPath: .volumeId
                - rule: "(has(self.policy) && has(self.policy.chunkSize) ? self.policy.chunkSize : 'Whole') ==
                    (has(oldSelf.policy) && has(oldSelf.policy.chunkSize) ? oldSelf.policy.chunkSize
                    : 'Whole')"
                  message: "policy.chunkSize is immutable: copy the data into a new volume"
                  fieldPath: .policy.chunkSize
                - rule: "(has(self.policy) && has(self.policy.checksum) ? self.policy.checksum : 'Xxh3') ==
                    (has(oldSelf.policy) && has(oldSelf.policy.checksum) ? oldSelf.policy.checksum :
                    'Xxh3')"
                  message: "policy.checksum is immutable: copy the data into a new volume"
                  fieldPath: .policy.checksum
                - rule: "(has(self.policy) && has(self.policy.compression) ? self.policy.compression : 'None') ==
                    (has(oldSelf.policy) && has(oldSelf.policy.compression) ?
                    oldSelf.policy.compression : 'None')"
                  message: "policy.compression is immutable: copy the data into a new volume"
                  fieldPath: .policy.compression
                - rule: "(has(self.policy) && has(self.policy.encryption) && has(self.policy.encryption.secretRef) &&
                    has(self.policy.encryption.secretRef.name) ?
                    self.policy.encryption.secretRef.name : '') == (has(oldSelf.policy) &&
                    has(oldSelf.policy.encryption) && has(oldSelf.policy.encryption.secretRef) &&
                    has(oldSelf.policy.encryption.secretRef.name) ?
                    oldSelf.policy.encryption.secretRef.name : '')"
                  message: "policy.encryption.secretRef.name is immutable: copy the data into a new volume"
                  fieldPath: .policy.encryption.secretRef.name
                - rule: "(has(self.policy) && has(self.policy.encryption) && has(self.policy.encryption.secretRef) &&
                    has(self.policy.encryption.secretRef.key) ? self.policy.encryption.secretRef.key
                    : 'key') == (has(oldSelf.policy) && has(oldSelf.policy.encryption) &&
                    has(oldSelf.policy.encryption.secretRef) &&
                    has(oldSelf.policy.encryption.secretRef.key) ?
                    oldSelf.policy.encryption.secretRef.key : 'key')"
                  message: "policy.encryption.secretRef.key is immutable: copy the data into a new volume"
                  fieldPath: .policy.encryption.secretRef.key
                - rule: "(has(self.source) && has(self.source.volume) ? self.source.volume : '') ==
                    (has(oldSelf.source) && has(oldSelf.source.volume) ? oldSelf.source.volume :
                    '')"
                  message: "source.volume is immutable: it is read once, when the volume is made"
                  fieldPath: .source.volume
                - rule: "(has(self.source) && has(self.source.snapshotId) ? self.source.snapshotId : '') ==
                    (has(oldSelf.source) && has(oldSelf.source.snapshotId) ?
                    oldSelf.source.snapshotId : '')"
                  message: "source.snapshotId is immutable: it is read once, when the volume is made"
                  fieldPath: .source.snapshotId
                - rule: quantity(string(self.size)).compareTo(quantity(string(oldSelf.size))) >= 0
                  message: "size cannot shrink: copy the data into a smaller volume"
                  fieldPath: .size
            status:
              type: object
              properties:
                acceptedGeneration:
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                chunks:
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                conditions:
                  type: array
                  items:
                    type: object
                    properties:
                      lastTransitionTime:
                        type: string
                        format: date-time
                        maxLength: 64
                      message:
                        type: string
                        maxLength: 4096
                      observedGeneration:
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                      reason:
                        type: string
                        pattern: ^[A-Za-z]([A-Za-z0-9_]*[A-Za-z0-9_])?$
                        minLength: 1
                        maxLength: 128
                      status:
                        type: string
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                      type:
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
                  type: array
                  items:
                    type: object
                    properties:
                      state:
                        type: string
                        enum:
                          - Current
                          - Syncing
                          - Out
                      target:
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
                  type: string
                  maxLength: 16
                endpoint:
                  type: string
                  maxLength: 260
                exportSecret:
                  type: string
                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                  minLength: 1
                  maxLength: 253
                fill:
                  type: object
                  properties:
                    doneBytes:
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    ratio:
                      type: string
                      pattern: ^(0(\.[0-9]{1,9})?|1(\.0{1,9})?)$
                      minLength: 1
                      maxLength: 11
                    totalBytes:
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                  required:
                    - doneBytes
                    - totalBytes
                locality:
                  type: object
                  properties:
                    message:
                      type: string
                      maxLength: 4096
                    node:
                      type: string
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      minLength: 1
                      maxLength: 253
                    since:
                      type: string
                      format: date-time
                      maxLength: 64
                  required:
                    - message
                    - node
                    - since
                node:
                  type: string
                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                  minLength: 1
                  maxLength: 253
                observedGeneration:
                  type: integer
                  format: int64
                  minimum: -1
                  maximum: 9007199254740991
                rebuild:
                  type: object
                  properties:
                    doneBytes:
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    ratio:
                      type: string
                      pattern: ^(0(\.[0-9]{1,9})?|1(\.0{1,9})?)$
                      minLength: 1
                      maxLength: 11
                    totalBytes:
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                  required:
                    - doneBytes
                    - totalBytes
                redundancy:
                  type: object
                  properties:
                    degraded:
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    lost:
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    whole:
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                  required:
                    - degraded
                    - lost
                    - whole
                sealed:
                  type: boolean
                size:
                  type: string
                  maxLength: 32
                sizeBytes:
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                snapshotCount:
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 2147483647
                snapshotSpace:
                  type: string
                  maxLength: 16
                snapshots:
                  type: array
                  items:
                    type: object
                    properties:
                      clones:
                        type: integer
                        format: int32
                        minimum: 0
                        maximum: 2147483647
                      deleteWhenRead:
                        type: boolean
                      failure:
                        type: string
                        maxLength: 1024
                      id:
                        type: string
                        maxLength: 63
                      name:
                        type: string
                        maxLength: 128
                      state:
                        type: string
                        enum:
                          - Pending
                          - Ready
                          - Deleting
                          - Lost
                      time:
                        type: string
                        format: date-time
                        maxLength: 64
                      usedBytes:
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
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 2147483647
                suspectRanges:
                  type: array
                  items:
                    type: object
                    properties:
                      lengthBytes:
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                      offset:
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
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 2147483647
                volumeId:
                  type: string
                  maxLength: 36
              default:
                observedGeneration: -1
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
        - name: Disk-Free
          type: string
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
---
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
              type: object
              properties:
                cors:
                  type: array
                  items:
                    type: object
                    properties:
                      allowedHeaders:
                        type: array
                        items:
                          type: string
                          pattern: ^[-A-Za-z0-9_.:/\[\]]*\*?[-A-Za-z0-9_.:/\[\]]*$
                          minLength: 1
                          maxLength: 256
                        maxItems: 16
                        x-kubernetes-list-type: set
                      allowedMethods:
                        type: array
                        items:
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
                        type: array
                        items:
                          type: string
                          pattern: ^[-A-Za-z0-9_.:/\[\]]*\*?[-A-Za-z0-9_.:/\[\]]*$
                          minLength: 1
                          maxLength: 256
                        minItems: 1
                        maxItems: 16
                        x-kubernetes-list-type: set
                      exposeHeaders:
                        type: array
                        items:
                          type: string
                          pattern: ^[-A-Za-z0-9_.:/\[\]]*\*?[-A-Za-z0-9_.:/\[\]]*$
                          minLength: 1
                          maxLength: 256
                        maxItems: 16
                        x-kubernetes-list-type: set
                      maxAgeSeconds:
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
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 2147483647
                deletionPolicy:
                  type: string
                  enum:
                    - Retain
                    - Delete
                expiryDays:
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 36500
                quota:
                  anyOf:
                    - type: integer
                    - type: string
                  x-kubernetes-int-or-string: true
                  pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                  maxLength: 32
                store:
                  type: string
                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                  minLength: 1
                  maxLength: 63
              required:
                - store
              x-kubernetes-validations:
                - rule: self.store == oldSelf.store
                  message: "store is immutable: copy the objects into a bucket of the other store"
                  fieldPath: .store
            status:
              type: object
              properties:
                acceptedGeneration:
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                conditions:
                  type: array
                  items:
                    type: object
                    properties:
                      lastTransitionTime:
                        type: string
                        format: date-time
                        maxLength: 64
                      message:
                        type: string
                        maxLength: 4096
                      observedGeneration:
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                      reason:
                        type: string
                        pattern: ^[A-Za-z]([A-Za-z0-9_]*[A-Za-z0-9_])?$
                        minLength: 1
                        maxLength: 128
                      status:
                        type: string
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                      type:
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
                  type: object
                  properties:
                    checkedAt:
                      type: string
                      format: date-time
                      maxLength: 64
                    items:
                      type: array
                      items:
                        type: object
                        properties:
                          cause:
                            type: string
                            enum:
                              - Corrupt
                              - Missing
                              - Unavailable
                          key:
                            type: string
                            maxLength: 1024
                        required:
                          - cause
                          - key
                      maxItems: 500
                      x-kubernetes-list-type: atomic
                    objects:
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    page:
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                    pages:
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
                  type: string
                  maxLength: 256
                id:
                  type: string
                  maxLength: 64
                lastScanAt:
                  type: string
                  format: date-time
                  maxLength: 64
                observedGeneration:
                  type: integer
                  format: int64
                  minimum: -1
                  maximum: 9007199254740991
                usage:
                  type: object
                  properties:
                    bytes:
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    objects:
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                  required:
                    - bytes
                    - objects
              default:
                observedGeneration: -1
          x-kubernetes-validations:
            - rule: self.metadata.name.size() >= 3 && self.metadata.name.size() <= 63
              message: "metadata.name: the name of a bucket has 3 to 63 characters"
            - rule: "!self.metadata.name.matches('^[0-9]+([.][0-9]+){3}$')"
              message: "metadata.name: the name of a bucket must not look like an IP address"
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
        - name: Bytes
          type: integer
          jsonPath: .status.usage.bytes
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
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: s3keys.rawstor.io
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
  labels:
    app.kubernetes.io/part-of: oaas-operator
spec:
  group: rawstor.io
  scope: Namespaced
  names:
    kind: S3Key
    listKind: S3KeyList
    plural: s3keys
    singular: s3key
    categories:
      - rawstor
  versions:
    - name: v1alpha1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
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
              type: object
              properties:
                buckets:
                  type: array
                  items:
                    type: object
                    properties:
                      access:
                        type: string
                        enum:
                          - Read
                          - ReadWrite
                      name:
                        type: string
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                        minLength: 1
                        maxLength: 253
                    required:
                      - access
                      - name
                  minItems: 1
                  maxItems: 32
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                store:
                  type: string
                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                  minLength: 1
                  maxLength: 63
              required:
                - buckets
                - store
              x-kubernetes-validations:
                - rule: self.store == oldSelf.store
                  message: "store is immutable: create another S3Key for the other store"
                  fieldPath: .store
            status:
              type: object
              properties:
                acceptedGeneration:
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                accessKeyId:
                  type: string
                  maxLength: 64
                conditions:
                  type: array
                  items:
                    type: object
                    properties:
                      lastTransitionTime:
                        type: string
                        format: date-time
                        maxLength: 64
                      message:
                        type: string
                        maxLength: 4096
                      observedGeneration:
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                      reason:
                        type: string
                        pattern: ^[A-Za-z]([A-Za-z0-9_]*[A-Za-z0-9_])?$
                        minLength: 1
                        maxLength: 128
                      status:
                        type: string
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                      type:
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
                  type: integer
                  format: int64
                  minimum: -1
                  maximum: 9007199254740991
              default:
                observedGeneration: -1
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
        - name: Access-Key
          type: string
          jsonPath: .status.accessKeyId
        - name: Message
          type: string
          priority: 1
          jsonPath: .status.conditions[?(@.type=="Ready")].message
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
---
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
              type: object
              properties:
                allowedNamespaces:
                  type: array
                  items:
                    type: string
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                    minLength: 1
                    maxLength: 63
                  maxItems: 1024
                  x-kubernetes-list-type: set
                domains:
                  type: array
                  items:
                    type: string
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    minLength: 1
                    maxLength: 253
                  maxItems: 8
                  x-kubernetes-list-type: set
                index:
                  type: object
                  properties:
                    backup:
                      type: object
                      properties:
                        keep:
                          type: integer
                          format: int32
                          minimum: 1
                          maximum: 1000
                        schedule:
                          type: string
                          pattern: ^((\S+ ){4}\S+|@(yearly|annually|monthly|weekly|daily|midnight|hourly))$
                          maxLength: 128
                        target:
                          type: object
                          properties:
                            claim:
                              type: object
                              properties:
                                folder:
                                  type: string
                                  pattern: ^[A-Za-z0-9_][-A-Za-z0-9_.=]*(/[A-Za-z0-9_][-A-Za-z0-9_.=]*)*$
                                  maxLength: 253
                                name:
                                  type: string
                                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                  minLength: 1
                                  maxLength: 253
                              required:
                                - name
                            s3:
                              type: object
                              properties:
                                addressing:
                                  type: string
                                  enum:
                                    - Path
                                    - VirtualHosted
                                bucket:
                                  type: string
                                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                  minLength: 1
                                  maxLength: 253
                                caRef:
                                  type: object
                                  properties:
                                    key:
                                      type: string
                                      pattern: ^[-._a-zA-Z0-9]+$
                                      maxLength: 253
                                    kind:
                                      type: string
                                      enum:
                                        - ConfigMap
                                        - Secret
                                    name:
                                      type: string
                                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                      minLength: 1
                                      maxLength: 253
                                  required:
                                    - name
                                endpoint:
                                  type: string
                                  pattern: ^https?://[^\s?#@]+$
                                  maxLength: 1024
                                folder:
                                  type: string
                                  pattern: ^[A-Za-z0-9_][-A-Za-z0-9_.=]*(/[A-Za-z0-9_][-A-Za-z0-9_.=]*)*$
                                  maxLength: 253
                                region:
                                  type: string
                                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                                  minLength: 1
                                  maxLength: 63
                                secretRef:
                                  type: object
                                  properties:
                                    name:
                                      type: string
                                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                      minLength: 1
                                      maxLength: 253
                                  required:
                                    - name
                                serviceAccountName:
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
                      type: object
                      properties:
                        limits:
                          type: object
                          additionalProperties:
                            anyOf:
                              - type: integer
                              - type: string
                            x-kubernetes-int-or-string: true
                            pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                            maxLength: 32
                          maxProperties: 8
                        requests:
                          type: object
                          additionalProperties:
                            anyOf:
                              - type: integer
                              - type: string
                            x-kubernetes-int-or-string: true
                            pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                            maxLength: 32
                          maxProperties: 8
                    restore:
                      type: object
                      properties:
                        at:
                          type: string
                          format: date-time
                          maxLength: 64
                        from:
                          type: string
                          enum:
                            - Journal
                            - Backup
                        history:
                          type: string
                          pattern: ^([0-9a-f]{12}|unrecorded)$
                          maxLength: 12
                        journal:
                          type: string
                          pattern: ^[0-9a-f]{8}$
                          maxLength: 8
                        source:
                          type: object
                          properties:
                            claim:
                              type: object
                              properties:
                                folder:
                                  type: string
                                  pattern: ^[A-Za-z0-9_][-A-Za-z0-9_.=]*(/[A-Za-z0-9_][-A-Za-z0-9_.=]*)*$
                                  maxLength: 253
                                name:
                                  type: string
                                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                  minLength: 1
                                  maxLength: 253
                              required:
                                - name
                            s3:
                              type: object
                              properties:
                                addressing:
                                  type: string
                                  enum:
                                    - Path
                                    - VirtualHosted
                                bucket:
                                  type: string
                                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                  minLength: 1
                                  maxLength: 253
                                caRef:
                                  type: object
                                  properties:
                                    key:
                                      type: string
                                      pattern: ^[-._a-zA-Z0-9]+$
                                      maxLength: 253
                                    kind:
                                      type: string
                                      enum:
                                        - ConfigMap
                                        - Secret
                                    name:
                                      type: string
                                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                      minLength: 1
                                      maxLength: 253
                                  required:
                                    - name
                                endpoint:
                                  type: string
                                  pattern: ^https?://[^\s?#@]+$
                                  maxLength: 1024
                                folder:
                                  type: string
                                  pattern: ^[A-Za-z0-9_][-A-Za-z0-9_.=]*(/[A-Za-z0-9_][-A-Za-z0-9_.=]*)*$
                                  maxLength: 253
                                region:
                                  type: string
                                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                                  minLength: 1
                                  maxLength: 63
                                secretRef:
                                  type: object
                                  properties:
                                    name:
                                      type: string
                                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                      minLength: 1
                                      maxLength: 253
                                  required:
                                    - name
                                serviceAccountName:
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
                      anyOf:
                        - type: integer
                        - type: string
                      x-kubernetes-int-or-string: true
                      pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                      maxLength: 32
                    spread:
                      type: string
                      enum:
                        - Hard
                        - Soft
                    storageClassName:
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
                  type: string
                  minLength: 1
                  maxLength: 63
                policy:
                  type: object
                  properties:
                    compression:
                      type: string
                      enum:
                        - None
                        - Zstd
                    encryption:
                      type: object
                      properties:
                        secretRef:
                          type: object
                          properties:
                            key:
                              type: string
                              pattern: ^[-._a-zA-Z0-9]+$
                              maxLength: 253
                            name:
                              type: string
                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                              minLength: 1
                              maxLength: 253
                          required:
                            - name
                      required:
                        - secretRef
                    failureDomain:
                      type: string
                      enum:
                        - Target
                        - Host
                        - Rack
                        - Zone
                    redundancy:
                      type: object
                      properties:
                        copies:
                          type: integer
                          format: int32
                          minimum: 1
                          maximum: 8
                        minCopies:
                          type: integer
                          format: int32
                          minimum: 1
                          maximum: 8
                      x-kubernetes-validations:
                        - rule: "!has(self.minCopies) || self.minCopies <= (has(self.copies) ? self.copies : 3)"
                          message: minCopies must not be above copies (default 3)
                          fieldPath: .minCopies
                    selector:
                      type: object
                      properties:
                        matchExpressions:
                          type: array
                          items:
                            type: object
                            properties:
                              key:
                                type: string
                                minLength: 1
                                maxLength: 317
                              operator:
                                type: string
                                enum:
                                  - In
                                  - NotIn
                                  - Exists
                                  - DoesNotExist
                              values:
                                type: array
                                items:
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
                          type: object
                          additionalProperties:
                            type: string
                            pattern: ^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$
                            maxLength: 63
                          maxProperties: 16
                reclaimDelaySeconds:
                  type: integer
                  format: int32
                  minimum: 60
                  maximum: 2592000
                replicas:
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 32
                resources:
                  type: object
                  properties:
                    limits:
                      type: object
                      additionalProperties:
                        anyOf:
                          - type: integer
                          - type: string
                        x-kubernetes-int-or-string: true
                        pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                        maxLength: 32
                      maxProperties: 8
                    requests:
                      type: object
                      additionalProperties:
                        anyOf:
                          - type: integer
                          - type: string
                        x-kubernetes-int-or-string: true
                        pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                        maxLength: 32
                      maxProperties: 8
                tls:
                  type: object
                  properties:
                    only:
                      type: boolean
                    secretRef:
                      type: object
                      properties:
                        name:
                          type: string
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                          minLength: 1
                          maxLength: 253
                      required:
                        - name
                  required:
                    - secretRef
              x-kubernetes-validations:
                - rule: "(has(self.policy) && has(self.policy.encryption) && has(self.policy.encryption.secretRef) &&
                    has(self.policy.encryption.secretRef.name) ?
                    self.policy.encryption.secretRef.name : '') == (has(oldSelf.policy) &&
                    has(oldSelf.policy.encryption) && has(oldSelf.policy.encryption.secretRef) &&
                    has(oldSelf.policy.encryption.secretRef.name) ?
                    oldSelf.policy.encryption.secretRef.name : '')"
                  message: "policy.encryption.secretRef.name is immutable: copy the objects into a new store"
                  fieldPath: .policy.encryption.secretRef.name
                - rule: "(has(self.policy) && has(self.policy.encryption) && has(self.policy.encryption.secretRef) &&
                    has(self.policy.encryption.secretRef.key) ? self.policy.encryption.secretRef.key
                    : 'key') == (has(oldSelf.policy) && has(oldSelf.policy.encryption) &&
                    has(oldSelf.policy.encryption.secretRef) &&
                    has(oldSelf.policy.encryption.secretRef.key) ?
                    oldSelf.policy.encryption.secretRef.key : 'key')"
                  message: "policy.encryption.secretRef.key is immutable: copy the objects into a new store"
                  fieldPath: .policy.encryption.secretRef.key
                - rule: "(has(self.index) && has(self.index.storageClassName) ? self.index.storageClassName : '') ==
                    (has(oldSelf.index) && has(oldSelf.index.storageClassName) ?
                    oldSelf.index.storageClassName : '')"
                  message: "index.storageClassName is immutable: claims cannot change their StorageClass"
                  fieldPath: .index.storageClassName
                - rule: "quantity(string((has(self.index) && has(self.index.size) ? self.index.size :
                    '10Gi'))).compareTo(quantity(string((has(oldSelf.index) &&
                    has(oldSelf.index.size) ? oldSelf.index.size : '10Gi')))) >= 0"
                  message: "index.size cannot shrink: claims only grow (default 10Gi)"
                  fieldPath: .index.size
            status:
              type: object
              properties:
                acceptedGeneration:
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                conditions:
                  type: array
                  items:
                    type: object
                    properties:
                      lastTransitionTime:
                        type: string
                        format: date-time
                        maxLength: 64
                      message:
                        type: string
                        maxLength: 4096
                      observedGeneration:
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                      reason:
                        type: string
                        pattern: ^[A-Za-z]([A-Za-z0-9_]*[A-Za-z0-9_])?$
                        minLength: 1
                        maxLength: 128
                      status:
                        type: string
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                      type:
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
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                endpoint:
                  type: string
                  maxLength: 256
                lastBackupAt:
                  type: string
                  format: date-time
                  maxLength: 64
                lastScanAt:
                  type: string
                  format: date-time
                  maxLength: 64
                observedGeneration:
                  type: integer
                  format: int64
                  minimum: -1
                  maximum: 9007199254740991
                readyReplicas:
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 2147483647
                recovered:
                  type: object
                  properties:
                    finishedAt:
                      type: string
                      format: date-time
                      maxLength: 64
                    reachedAt:
                      type: string
                      format: date-time
                      maxLength: 64
                    warning:
                      type: string
                      maxLength: 1024
                  required:
                    - finishedAt
                    - reachedAt
                segments:
                  type: object
                  properties:
                    bytes:
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    degraded:
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                    lost:
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                    missing:
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                    openBytes:
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    total:
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                    unknown:
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                  required:
                    - bytes
                    - total
                usage:
                  type: object
                  properties:
                    bytes:
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    objects:
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                  required:
                    - bytes
                    - objects
              default:
                observedGeneration: -1
          x-kubernetes-validations:
            - rule: self.metadata.name.matches('^[a-z]([-a-z0-9]{0,30}[a-z0-9])?$')
              message: "metadata.name: use at most 32 lower-case letters, digits and hyphens, starting with a
                letter; it names a Service"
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
        - name: Bytes
          type: integer
          priority: 1
          jsonPath: .status.usage.bytes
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
