# The controller's half with the sidecars that turn claims into its calls. One of the replicas works,
# by a Lease.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: csi-controller
  namespace: rawstor-csi
  labels:
    app.kubernetes.io/name: csi-controller
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: csi-controller
  strategy:
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
  template:
    metadata:
      labels:
        app.kubernetes.io/name: csi-controller
      annotations:
        # Cluster Autoscaler otherwise keeps the node of a pod with an emptyDir.
        cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: socket
    spec:
      serviceAccountName: csi-controller
      priorityClassName: system-cluster-critical
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          matchLabelKeys: [pod-template-hash]
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: csi-controller
      containers:
        - name: driver
          image: oaas-operator.local/csi-driver:dev
          imagePullPolicy: IfNotPresent
          args: [--mode=controller, --socket=/csi/csi.sock, "--health-listen=:9090"]
          ports:
            - name: health
              containerPort: 9090
          livenessProbe:
            httpGet: { path: /healthz, port: 9090 }
            initialDelaySeconds: 10
            periodSeconds: 20
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /readyz, port: 9090 }
            periodSeconds: 5
            timeoutSeconds: 5
          securityContext: &contained
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          resources: &small
            requests:
              cpu: 5m
              memory: 64Mi
            limits:
              memory: 512Mi
          volumeMounts: &socket
            - name: socket
              mountPath: /csi
        - name: provisioner
          image: registry.k8s.io/sig-storage/csi-provisioner:v6.4.1
          imagePullPolicy: IfNotPresent
          args:
            - --csi-address=/csi/csi.sock
            - --extra-create-metadata
            - --leader-election
            - --http-endpoint=:8081
            - --timeout=120s
            - --retry-interval-max=30s
            - --enable-capacity
            - --capacity-for-immediate-binding
            - --capacity-ownerref-level=-1
          env:
            - name: NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
          livenessProbe:
            httpGet: { path: /healthz/leader-election, port: 8081 }
            initialDelaySeconds: 10
            periodSeconds: 20
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /healthz/leader-election, port: 8081 }
            periodSeconds: 5
            timeoutSeconds: 5
          securityContext: *contained
          resources: *small
          volumeMounts: *socket
        - name: resizer
          image: registry.k8s.io/sig-storage/csi-resizer:v2.3.1
          imagePullPolicy: IfNotPresent
          args:
            - --csi-address=/csi/csi.sock
            - --leader-election
            - --http-endpoint=:8082
            - --timeout=120s
            - --retry-interval-max=30s
          livenessProbe:
            httpGet: { path: /healthz/leader-election, port: 8082 }
            initialDelaySeconds: 10
            periodSeconds: 20
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /healthz/leader-election, port: 8082 }
            periodSeconds: 5
            timeoutSeconds: 5
          securityContext: *contained
          resources: *small
          volumeMounts: *socket
        # On a cluster without the snapshot CRDs it waits for them, and stays ready meanwhile.
        - name: snapshotter
          image: registry.k8s.io/sig-storage/csi-snapshotter:v8.6.0
          imagePullPolicy: IfNotPresent
          args:
            - --csi-address=/csi/csi.sock
            - --extra-create-metadata
            - --leader-election
            - --http-endpoint=:8083
            - --timeout=120s
            - --retry-interval-max=30s
          livenessProbe:
            httpGet: { path: /healthz/leader-election, port: 8083 }
            initialDelaySeconds: 10
            periodSeconds: 20
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /healthz/leader-election, port: 8083 }
            periodSeconds: 5
            timeoutSeconds: 5
          securityContext: *contained
          resources: *small
          volumeMounts: *socket
      volumes:
        - name: socket
          emptyDir: {}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: csi-controller
  namespace: rawstor-csi
  labels:
    app.kubernetes.io/name: csi-controller
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: csi-controller
