apiVersion: v1
automountServiceAccountToken: false
kind: ServiceAccount
metadata:
  name: quickstart-counter-default-27d2b5a3-counter-066a4d3e
  namespace: default
  labels:
    app.kubernetes.io/component: function
    app.kubernetes.io/instance: quickstart-counter-default-27d2b5a3
    app.kubernetes.io/managed-by: oaas-operator
    app.kubernetes.io/name: counter
    app.kubernetes.io/part-of: quickstart
    oaas.io/class: quickstart.Counter
    oaas.io/environment: default
    oaas.io/function: counter
    oaas.io/package: quickstart
    oaas.io/runtime: quickstart-counter-default-27d2b5a3
---
apiVersion: v1
automountServiceAccountToken: false
kind: ServiceAccount
metadata:
  name: quickstart-counter-default-27d2b5a3-echo-3d2434fc
  namespace: default
  labels:
    app.kubernetes.io/component: function
    app.kubernetes.io/instance: quickstart-counter-default-27d2b5a3
    app.kubernetes.io/managed-by: oaas-operator
    app.kubernetes.io/name: echo
    app.kubernetes.io/part-of: quickstart
    oaas.io/class: quickstart.Counter
    oaas.io/environment: default
    oaas.io/function: echo
    oaas.io/package: quickstart
    oaas.io/runtime: quickstart-counter-default-27d2b5a3
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: quickstart-counter-default-27d2b5a3-counter-9b12bdac
  namespace: default
  labels:
    app.kubernetes.io/component: function
    app.kubernetes.io/instance: quickstart-counter-default-27d2b5a3
    app.kubernetes.io/managed-by: oaas-operator
    app.kubernetes.io/name: counter
    app.kubernetes.io/part-of: quickstart
    oaas.io/class: quickstart.Counter
    oaas.io/environment: default
    oaas.io/function: counter
    oaas.io/package: quickstart
    oaas.io/runtime: quickstart-counter-default-27d2b5a3
spec:
  ingress:
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/managed-by: oaas-operator
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: oaas-system
          podSelector:
            matchLabels:
              app.kubernetes.io/name: gateway
      ports:
        - port: 8080
          protocol: TCP
  podSelector:
    matchLabels:
      app.kubernetes.io/component: function
      oaas.io/function: counter
      oaas.io/runtime: quickstart-counter-default-27d2b5a3
  policyTypes:
    - Ingress
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: quickstart-counter-default-27d2b5a3-echo-d1203561
  namespace: default
  labels:
    app.kubernetes.io/component: function
    app.kubernetes.io/instance: quickstart-counter-default-27d2b5a3
    app.kubernetes.io/managed-by: oaas-operator
    app.kubernetes.io/name: echo
    app.kubernetes.io/part-of: quickstart
    oaas.io/class: quickstart.Counter
    oaas.io/environment: default
    oaas.io/function: echo
    oaas.io/package: quickstart
    oaas.io/runtime: quickstart-counter-default-27d2b5a3
spec:
  ingress:
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/managed-by: oaas-operator
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: oaas-system
          podSelector:
            matchLabels:
              app.kubernetes.io/name: gateway
      ports:
        - port: 8080
          protocol: TCP
  podSelector:
    matchLabels:
      app.kubernetes.io/component: function
      oaas.io/function: echo
      oaas.io/runtime: quickstart-counter-default-27d2b5a3
  policyTypes:
    - Ingress
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: quickstart-counter-default-27d2b5a3-counter-22f19f18
  namespace: default
  labels:
    app.kubernetes.io/component: function
    app.kubernetes.io/instance: quickstart-counter-default-27d2b5a3
    app.kubernetes.io/managed-by: oaas-operator
    app.kubernetes.io/name: counter
    app.kubernetes.io/part-of: quickstart
    oaas.io/class: quickstart.Counter
    oaas.io/environment: default
    oaas.io/function: counter
    oaas.io/package: quickstart
    oaas.io/runtime: quickstart-counter-default-27d2b5a3
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/component: function
      oaas.io/function: counter
      oaas.io/runtime: quickstart-counter-default-27d2b5a3
  unhealthyPodEvictionPolicy: AlwaysAllow
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: quickstart-counter-default-27d2b5a3-echo-e27332a9
  namespace: default
  labels:
    app.kubernetes.io/component: function
    app.kubernetes.io/instance: quickstart-counter-default-27d2b5a3
    app.kubernetes.io/managed-by: oaas-operator
    app.kubernetes.io/name: echo
    app.kubernetes.io/part-of: quickstart
    oaas.io/class: quickstart.Counter
    oaas.io/environment: default
    oaas.io/function: echo
    oaas.io/package: quickstart
    oaas.io/runtime: quickstart-counter-default-27d2b5a3
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/component: function
      oaas.io/function: echo
      oaas.io/runtime: quickstart-counter-default-27d2b5a3
  unhealthyPodEvictionPolicy: AlwaysAllow
---
apiVersion: v1
kind: Service
metadata:
  name: quickstart-counter-default-27d2b5a3-counter-838e3f14
  namespace: default
  labels:
    app.kubernetes.io/component: function
    app.kubernetes.io/instance: quickstart-counter-default-27d2b5a3
    app.kubernetes.io/managed-by: oaas-operator
    app.kubernetes.io/name: counter
    app.kubernetes.io/part-of: quickstart
    oaas.io/class: quickstart.Counter
    oaas.io/environment: default
    oaas.io/function: counter
    oaas.io/package: quickstart
    oaas.io/runtime: quickstart-counter-default-27d2b5a3
spec:
  ports:
    - appProtocol: kubernetes.io/h2c
      name: grpc
      port: 80
      protocol: TCP
      targetPort: 8080
  selector:
    app.kubernetes.io/component: function
    app.kubernetes.io/managed-by: oaas-operator
    oaas.io/function: counter
    oaas.io/runtime: quickstart-counter-default-27d2b5a3
  type: ClusterIP
---
apiVersion: v1
kind: Service
metadata:
  name: quickstart-counter-default-27d2b5a3-echo-7c71b5c6
  namespace: default
  labels:
    app.kubernetes.io/component: function
    app.kubernetes.io/instance: quickstart-counter-default-27d2b5a3
    app.kubernetes.io/managed-by: oaas-operator
    app.kubernetes.io/name: echo
    app.kubernetes.io/part-of: quickstart
    oaas.io/class: quickstart.Counter
    oaas.io/environment: default
    oaas.io/function: echo
    oaas.io/package: quickstart
    oaas.io/runtime: quickstart-counter-default-27d2b5a3
spec:
  ports:
    - appProtocol: kubernetes.io/h2c
      name: grpc
      port: 80
      protocol: TCP
      targetPort: 8080
  selector:
    app.kubernetes.io/component: function
    app.kubernetes.io/managed-by: oaas-operator
    oaas.io/function: echo
    oaas.io/runtime: quickstart-counter-default-27d2b5a3
  type: ClusterIP
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: quickstart-counter-default-27d2b5a3-counter-3a33afe9
  namespace: default
  labels:
    app.kubernetes.io/component: function
    app.kubernetes.io/instance: quickstart-counter-default-27d2b5a3
    app.kubernetes.io/managed-by: oaas-operator
    app.kubernetes.io/name: counter
    app.kubernetes.io/part-of: quickstart
    oaas.io/class: quickstart.Counter
    oaas.io/environment: default
    oaas.io/function: counter
    oaas.io/package: quickstart
    oaas.io/runtime: quickstart-counter-default-27d2b5a3
spec:
  progressDeadlineSeconds: 120
  replicas: 2
  revisionHistoryLimit: 3
  selector:
    matchLabels:
      app.kubernetes.io/component: function
      oaas.io/function: counter
      oaas.io/runtime: quickstart-counter-default-27d2b5a3
  strategy:
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
    type: RollingUpdate
  template:
    metadata:
      labels:
        app.kubernetes.io/component: function
        app.kubernetes.io/instance: quickstart-counter-default-27d2b5a3
        app.kubernetes.io/managed-by: oaas-operator
        app.kubernetes.io/name: counter
        app.kubernetes.io/part-of: quickstart
        oaas.io/class: quickstart.Counter
        oaas.io/environment: default
        oaas.io/function: counter
        oaas.io/package: quickstart
        oaas.io/runtime: quickstart-counter-default-27d2b5a3
      annotations:
        cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: oaas-tmp
    spec:
      automountServiceAccountToken: false
      containers:
        - name: function
          image: oaas-operator.local/fn-counter:dev
          imagePullPolicy: IfNotPresent
          env:
            - name: HTTP_PORT
              value: "8080"
            - name: OAAS_CALL_TIMEOUT_MS
              value: "30000"
            - name: OAAS_CLASS
              value: quickstart.Counter
            - name: ODGM_ENABLED
              value: "true"
            - name: ODGM_SERVICE
              value: quickstart-counter-default-27d2b5a3-87646af1-746a9a17.default.svc:8080
          ports:
            - containerPort: 8080
              name: grpc
              protocol: TCP
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - name: oaas-tmp
              mountPath: /tmp
          lifecycle:
            preStop:
              sleep:
                seconds: 3
          startupProbe:
            tcpSocket:
              port: 8080
            failureThreshold: 120
            periodSeconds: 1
            successThreshold: 1
            timeoutSeconds: 1
          livenessProbe:
            tcpSocket:
              port: 8080
            failureThreshold: 6
            periodSeconds: 10
            successThreshold: 1
            timeoutSeconds: 5
          readinessProbe:
            tcpSocket:
              port: 8080
            failureThreshold: 3
            periodSeconds: 5
            successThreshold: 1
            timeoutSeconds: 1
          terminationMessagePolicy: FallbackToLogsOnError
      enableServiceLinks: false
      securityContext:
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: quickstart-counter-default-27d2b5a3-counter-066a4d3e
      terminationGracePeriodSeconds: 40
      topologySpreadConstraints:
        - labelSelector:
            matchLabels:
              app.kubernetes.io/component: function
              oaas.io/function: counter
              oaas.io/runtime: quickstart-counter-default-27d2b5a3
          matchLabelKeys:
            - pod-template-hash
          maxSkew: 1
          nodeTaintsPolicy: Honor
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
      volumes:
        - name: oaas-tmp
          emptyDir:
            sizeLimit: 256Mi
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: quickstart-counter-default-27d2b5a3-echo-da5dbe2b
  namespace: default
  labels:
    app.kubernetes.io/component: function
    app.kubernetes.io/instance: quickstart-counter-default-27d2b5a3
    app.kubernetes.io/managed-by: oaas-operator
    app.kubernetes.io/name: echo
    app.kubernetes.io/part-of: quickstart
    oaas.io/class: quickstart.Counter
    oaas.io/environment: default
    oaas.io/function: echo
    oaas.io/package: quickstart
    oaas.io/runtime: quickstart-counter-default-27d2b5a3
spec:
  progressDeadlineSeconds: 120
  replicas: 2
  revisionHistoryLimit: 3
  selector:
    matchLabels:
      app.kubernetes.io/component: function
      oaas.io/function: echo
      oaas.io/runtime: quickstart-counter-default-27d2b5a3
  strategy:
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
    type: RollingUpdate
  template:
    metadata:
      labels:
        app.kubernetes.io/component: function
        app.kubernetes.io/instance: quickstart-counter-default-27d2b5a3
        app.kubernetes.io/managed-by: oaas-operator
        app.kubernetes.io/name: echo
        app.kubernetes.io/part-of: quickstart
        oaas.io/class: quickstart.Counter
        oaas.io/environment: default
        oaas.io/function: echo
        oaas.io/package: quickstart
        oaas.io/runtime: quickstart-counter-default-27d2b5a3
      annotations:
        cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: oaas-tmp
    spec:
      automountServiceAccountToken: false
      containers:
        - name: function
          image: oaas-operator.local/fn-echo:dev
          imagePullPolicy: IfNotPresent
          env:
            - name: HTTP_PORT
              value: "8080"
            - name: OAAS_CALL_TIMEOUT_MS
              value: "30000"
            - name: OAAS_CLASS
              value: quickstart.Counter
            - name: ODGM_ENABLED
              value: "true"
            - name: ODGM_SERVICE
              value: quickstart-counter-default-27d2b5a3-87646af1-746a9a17.default.svc:8080
          ports:
            - containerPort: 8080
              name: grpc
              protocol: TCP
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - name: oaas-tmp
              mountPath: /tmp
          lifecycle:
            preStop:
              sleep:
                seconds: 3
          startupProbe:
            tcpSocket:
              port: 8080
            failureThreshold: 120
            periodSeconds: 1
            successThreshold: 1
            timeoutSeconds: 1
          livenessProbe:
            tcpSocket:
              port: 8080
            failureThreshold: 6
            periodSeconds: 10
            successThreshold: 1
            timeoutSeconds: 5
          readinessProbe:
            tcpSocket:
              port: 8080
            failureThreshold: 3
            periodSeconds: 5
            successThreshold: 1
            timeoutSeconds: 1
          terminationMessagePolicy: FallbackToLogsOnError
      enableServiceLinks: false
      securityContext:
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: quickstart-counter-default-27d2b5a3-echo-3d2434fc
      terminationGracePeriodSeconds: 40
      topologySpreadConstraints:
        - labelSelector:
            matchLabels:
              app.kubernetes.io/component: function
              oaas.io/function: echo
              oaas.io/runtime: quickstart-counter-default-27d2b5a3
          matchLabelKeys:
            - pod-template-hash
          maxSkew: 1
          nodeTaintsPolicy: Honor
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
      volumes:
        - name: oaas-tmp
          emptyDir:
            sizeLimit: 256Mi
---
apiVersion: oaas.io/v1alpha1
kind: OdgmCollection
metadata:
  name: quickstart-counter-default-27d2b5a3-87646af1
  namespace: default
  labels:
    app.kubernetes.io/component: data
    app.kubernetes.io/instance: quickstart-counter-default-27d2b5a3
    app.kubernetes.io/managed-by: oaas-operator
    app.kubernetes.io/part-of: quickstart
    oaas.io/class: quickstart.Counter
    oaas.io/environment: default
    oaas.io/package: quickstart
    oaas.io/runtime: quickstart-counter-default-27d2b5a3
spec:
  partitions: 4
  replicas: 1
  nodes: 2
  shardType: Basic
  partitioning: Hashed
  placement:
    spread: Hard
  callFormat: 3
  collection: quickstart.Counter
  deletionPolicy: Retain
  resolvedClass:
    functions:
      - name: echo
        function: echo
        stateless: true
      - name: counter
        function: counter
  routes:
    - name: echo
      stateless: true
      timeoutMs: 30000
      url: http://quickstart-counter-default-27d2b5a3-echo-7c71b5c6.default.svc:80
    - name: counter
      stateless: false
      timeoutMs: 30000
      url: http://quickstart-counter-default-27d2b5a3-counter-838e3f14.default.svc:80
