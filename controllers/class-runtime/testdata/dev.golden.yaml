apiVersion: v1
automountServiceAccountToken: false
kind: ServiceAccount
metadata:
  name: hello-greet-40c51337
  namespace: default
  labels:
    app.kubernetes.io/component: function
    app.kubernetes.io/instance: hello
    app.kubernetes.io/managed-by: oaas-operator
    app.kubernetes.io/name: greet
    app.kubernetes.io/part-of: hello
    oaas.io/class: hello.World
    oaas.io/environment: default
    oaas.io/function: greet
    oaas.io/package: hello
    oaas.io/runtime: hello
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: hello-greet-2a68be12
  namespace: default
  labels:
    app.kubernetes.io/component: function
    app.kubernetes.io/instance: hello
    app.kubernetes.io/managed-by: oaas-operator
    app.kubernetes.io/name: greet
    app.kubernetes.io/part-of: hello
    oaas.io/class: hello.World
    oaas.io/environment: default
    oaas.io/function: greet
    oaas.io/package: hello
    oaas.io/runtime: hello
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
      oaas.io/function: greet
      oaas.io/runtime: hello
  policyTypes:
    - Ingress
---
apiVersion: v1
kind: Service
metadata:
  name: hello-greet-11d02aa1
  namespace: default
  labels:
    app.kubernetes.io/component: function
    app.kubernetes.io/instance: hello
    app.kubernetes.io/managed-by: oaas-operator
    app.kubernetes.io/name: greet
    app.kubernetes.io/part-of: hello
    oaas.io/class: hello.World
    oaas.io/environment: default
    oaas.io/function: greet
    oaas.io/package: hello
    oaas.io/runtime: hello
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
    oaas.io/function: greet
    oaas.io/runtime: hello
  type: ClusterIP
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: hello-greet-263198c2
  namespace: default
  labels:
    app.kubernetes.io/component: function
    app.kubernetes.io/instance: hello
    app.kubernetes.io/managed-by: oaas-operator
    app.kubernetes.io/name: greet
    app.kubernetes.io/part-of: hello
    oaas.io/class: hello.World
    oaas.io/environment: default
    oaas.io/function: greet
    oaas.io/package: hello
    oaas.io/runtime: hello
spec:
  progressDeadlineSeconds: 120
  replicas: 1
  revisionHistoryLimit: 3
  selector:
    matchLabels:
      app.kubernetes.io/component: function
      oaas.io/function: greet
      oaas.io/runtime: hello
  strategy:
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
    type: RollingUpdate
  template:
    metadata:
      labels:
        app.kubernetes.io/component: function
        app.kubernetes.io/instance: hello
        app.kubernetes.io/managed-by: oaas-operator
        app.kubernetes.io/name: greet
        app.kubernetes.io/part-of: hello
        oaas.io/class: hello.World
        oaas.io/environment: default
        oaas.io/function: greet
        oaas.io/package: hello
        oaas.io/runtime: hello
      annotations:
        cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: oaas-tmp
    spec:
      automountServiceAccountToken: false
      containers:
        - name: function
          image: registry.example.com/greet:1
          imagePullPolicy: IfNotPresent
          env:
            - name: HTTP_PORT
              value: "8080"
            - name: OAAS_CALL_TIMEOUT_MS
              value: "30000"
            - name: OAAS_CLASS
              value: hello.World
            - name: ODGM_ENABLED
              value: "true"
            - name: ODGM_SERVICE
              value: hello-1429590a-1d3e8c32.default.svc:8080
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
      serviceAccountName: hello-greet-40c51337
      terminationGracePeriodSeconds: 40
      volumes:
        - name: oaas-tmp
          emptyDir:
            sizeLimit: 256Mi
---
apiVersion: oaas.io/v1alpha1
kind: OdgmCollection
metadata:
  name: hello-1429590a
  namespace: default
  labels:
    app.kubernetes.io/component: data
    app.kubernetes.io/instance: hello
    app.kubernetes.io/managed-by: oaas-operator
    app.kubernetes.io/part-of: hello
    oaas.io/class: hello.World
    oaas.io/environment: default
    oaas.io/package: hello
    oaas.io/runtime: hello
spec:
  partitions: 1
  replicas: 1
  nodes: 1
  shardType: Basic
  partitioning: Hashed
  placement:
    spread: Soft
  callFormat: 3
  collection: hello.World
  deletionPolicy: Retain
  routes:
    - name: greet
      stateless: false
      timeoutMs: 30000
      url: http://hello-greet-11d02aa1.default.svc:80
