# Generated from the types in api/ by `npm run gen`. Do not edit.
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
          description: "A place where packages can run: this cluster, a slice of its nodes, or another cluster."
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
              description: Kind and address of an environment.
              type: object
              properties:
                availability:
                  description: "Share of time in which one of its nodes is available. Default: goals use the observed
                    share, and packages are planned with 0.99."
                  type: string
                  pattern: ^(0(\.[0-9]{1,9})?|1(\.0{1,9})?)$
                  minLength: 1
                  maxLength: 11
                cordoned:
                  description: Nothing new is placed here; existing deployments stay.
                  type: boolean
                defaultTemplate:
                  description: "Template for classes that specify none. Default: by tier."
                  type: string
                  enum:
                    - Dev
                    - Edge
                    - Cloud
                    - Knative
                gatewayAddress:
                  description: host:port of its gateway, shown to callers in the status of packages.
                  type: string
                  pattern: ^(\[[0-9A-Fa-f:.]+\]|[A-Za-z0-9]([-A-Za-z0-9.]*[A-Za-z0-9])?):[0-9]{1,5}$
                  maxLength: 260
                kubeconfigSecretRef:
                  description: "Another cluster: its credentials. `oaas join` prints what that cluster needs."
                  type: object
                  properties:
                    key:
                      description: Key in it. Default kubeconfig.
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
                nodeSelector:
                  description: "A slice of this cluster: nodes with all these labels. Default: all nodes."
                  type: object
                  additionalProperties:
                    description: The value of a label.
                    type: string
                    pattern: ^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$
                    maxLength: 63
                  maxProperties: 16
                peerAddress:
                  description: host:port at which other clusters reach the relay of its cluster. Needed for classes
                    that span clusters. Environments of one cluster must not name different
                    addresses.
                  type: string
                  pattern: ^(\[[0-9A-Fa-f:.]+\]|[A-Za-z0-9]([-A-Za-z0-9.]*[A-Za-z0-9])?):[0-9]{1,5}$
                  maxLength: 260
                prometheusAccess:
                  description: Credentials, tenant and cluster for queries of that Prometheus.
                  type: object
                  properties:
                    clusterLabel:
                      description: Only series with this label are read. Needed if the server holds several clusters.
                      type: object
                      properties:
                        name:
                          description: Its name, such as `cluster`.
                          type: string
                          pattern: ^[a-zA-Z_][a-zA-Z0-9_]*$
                          maxLength: 128
                        value:
                          description: Its value.
                          type: string
                          minLength: 1
                          maxLength: 256
                      required:
                        - name
                        - value
                    secretName:
                      description: A Secret in the operator's namespace, labelled `oaas.io/prometheus-login=true`, with
                        `token`, or `username` and `password`, and for a private CA `ca.crt`.
                      type: string
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      minLength: 1
                      maxLength: 253
                    tenant:
                      description: Sent in the header X-Scope-OrgID, as Mimir and Cortex expect.
                      type: string
                      pattern: ^[!-~]+$
                      maxLength: 150
                prometheusUrl:
                  description: "Its Prometheus. Default: the operator's flag."
                  type: string
                  pattern: ^https?://[^\s?#@]+$
                  maxLength: 1024
                region:
                  description: Region, for locality and jurisdiction.
                  type: string
                  pattern: ^[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$
                  maxLength: 63
                remoteNamespace:
                  description: "Namespace there for every package. Default: the package's own. Not supported yet: the
                    namespace is part of a class's identity, so it has the same name in every
                    cluster."
                  type: string
                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                  minLength: 1
                  maxLength: 63
                requireRules:
                  description: Refuses packages and ClassRuntimes without rules (`allow`). Those that already run here
                    keep running unchanged, and stay open until they get rules or are disabled.
                    Default false.
                  type: boolean
                tier:
                  description: Kind of place; suggests a template. Default Cloud.
                  type: string
                  enum:
                    - Dev
                    - Edge
                    - Cloud
                zenohRouters:
                  description: host:port of Zenoh routers (TCP), in order of preference. The classes of this
                    environment are also served over Zenoh.
                  type: array
                  items:
                    description: A host name or address with a port.
                    type: string
                    pattern: ^(\[[0-9A-Fa-f:.]+\]|[A-Za-z0-9]([-A-Za-z0-9.]*[A-Za-z0-9])?):[0-9]{1,5}$
                    maxLength: 260
                  maxItems: 8
                  x-kubernetes-list-type: atomic
                zone:
                  description: Zone, for locality.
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
              description: "Observed state of an environment. Conditions: Ready, Reachable, RelayReachable,
                OperatorReady, Revoked, AuthorityAcknowledged."
              type: object
              properties:
                acceptedGeneration:
                  description: The last generation that was valid and served; children follow this one.
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                allocatable:
                  description: Resources that all pods together may request, by name.
                  type: object
                  additionalProperties:
                    description: A Kubernetes quantity, such as 500m or 1Gi.
                    anyOf:
                      - type: integer
                      - type: string
                    x-kubernetes-int-or-string: true
                    pattern: ^([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                    maxLength: 32
                  maxProperties: 16
                availability:
                  description: "Availability of one node: declared, else observed, and assumed during the first day."
                  type: string
                  pattern: ^[0-9]{1,15}(\.[0-9]{1,9})?$
                  minLength: 1
                  maxLength: 25
                availabilitySource:
                  description: Source of the availability figure.
                  type: string
                  enum:
                    - Declared
                    - Observed
                    - Assumed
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
                defaultTemplate:
                  description: The template used for classes that specify none.
                  type: string
                  enum:
                    - Dev
                    - Edge
                    - Cloud
                    - Knative
                nodes:
                  description: Nodes that belong to it.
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
                operator:
                  description: The operator that works there.
                  type: object
                  properties:
                    ready:
                      description: Ready and desired pods of the operators, such as `3/4`.
                      type: string
                      maxLength: 32
                    version:
                      description: Its version.
                      type: string
                      maxLength: 64
                  required:
                    - version
                readyNodes:
                  description: Nodes that are ready and schedulable.
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 2147483647
                runtimes:
                  description: ClassRuntimes placed here.
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 2147483647
                site:
                  description: Another cluster, as it last described itself. Absent for this cluster.
                  type: object
                  properties:
                    uid:
                      description: UID of its namespace kube-system. An Environment stays with the first cluster that it
                        joined.
                      type: string
                      maxLength: 64
                  required:
                    - uid
                uptime:
                  description: Sums from which the availability is observed. Absent if one is declared.
                  type: object
                  properties:
                    downNodes:
                      description: Those that were not ready.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                    downSeconds:
                      description: The part of it in which they were not ready.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    nodeSeconds:
                      description: Observed time, summed over all nodes.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    nodes:
                      description: Nodes at that time.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                    seconds:
                      description: Length of the observation.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    time:
                      description: When the sums were last updated.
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
