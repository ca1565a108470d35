object:
  apiVersion: v1
  data:
    incarnation: 33333333-3333-4333-8333-333333333333
    target: 11111111-1111-4111-8111-111111111111
  kind: ConfigMap
  metadata:
    name: disk-b-identity
    namespace: rawstor-system
    labels:
      app.kubernetes.io/component: ost
      app.kubernetes.io/instance: disk-b
      app.kubernetes.io/managed-by: rawstor-operator
      app.kubernetes.io/name: ost
      app.kubernetes.io/part-of: oaas-operator
      rawstor.io/target: disk-b
    annotations:
      rawstor.io/disk: a claim of StorageClass fast
ownership: Label
prune: Keep
adopt: true
prerequisite: true
---
object:
  apiVersion: v1
  automountServiceAccountToken: false
  kind: ServiceAccount
  metadata:
    name: disk-b-a2d6e349
    namespace: rawstor-system
    labels:
      app.kubernetes.io/component: ost
      app.kubernetes.io/instance: disk-b
      app.kubernetes.io/managed-by: rawstor-operator
      app.kubernetes.io/name: ost
      app.kubernetes.io/part-of: oaas-operator
      rawstor.io/target: disk-b
ownership: Label
---
object:
  apiVersion: v1
  kind: PersistentVolumeClaim
  metadata:
    name: disk-b-0c1a023a
    namespace: rawstor-system
    labels:
      app.kubernetes.io/component: ost
      rawstor.io/target: disk-b
      app.kubernetes.io/name: ost
      app.kubernetes.io/instance: disk-b
      app.kubernetes.io/part-of: oaas-operator
      app.kubernetes.io/managed-by: rawstor-operator
    annotations:
      rawstor.io/disk: a claim of StorageClass fast
  spec:
    accessModes:
      - ReadWriteOnce
    resources:
      requests:
        storage: 20Gi
    volumeMode: Filesystem
    storageClassName: fast
ownership: Label
prerequisite: true
prune: Keep
---
object:
  apiVersion: v1
  kind: Service
  metadata:
    name: disk-b-f526e2a3
    namespace: rawstor-system
    labels:
      app.kubernetes.io/component: ost
      app.kubernetes.io/instance: disk-b
      app.kubernetes.io/managed-by: rawstor-operator
      app.kubernetes.io/name: ost
      app.kubernetes.io/part-of: oaas-operator
      rawstor.io/target: disk-b
  spec:
    ports:
      - name: rawstor
        port: 7777
        protocol: TCP
        targetPort: 7777
    selector:
      app.kubernetes.io/component: ost
      rawstor.io/target: disk-b
    type: ClusterIP
ownership: Label
---
object:
  apiVersion: apps/v1
  kind: StatefulSet
  metadata:
    name: disk-b-0b75ac14
    namespace: rawstor-system
    labels:
      app.kubernetes.io/component: ost
      app.kubernetes.io/instance: disk-b
      app.kubernetes.io/managed-by: rawstor-operator
      app.kubernetes.io/name: ost
      app.kubernetes.io/part-of: oaas-operator
      rawstor.io/target: disk-b
  spec:
    persistentVolumeClaimRetentionPolicy:
      whenDeleted: Retain
      whenScaled: Retain
    podManagementPolicy: Parallel
    replicas: 1
    revisionHistoryLimit: 3
    selector:
      matchLabels:
        app.kubernetes.io/component: ost
        rawstor.io/target: disk-b
    serviceName: disk-b-f526e2a3
    template:
      metadata:
        labels:
          app.kubernetes.io/component: ost
          app.kubernetes.io/instance: disk-b
          app.kubernetes.io/managed-by: rawstor-operator
          app.kubernetes.io/name: ost
          app.kubernetes.io/part-of: oaas-operator
          rawstor.io/target: disk-b
        annotations:
          cluster-autoscaler.kubernetes.io/safe-to-evict: "false"
          karpenter.sh/do-not-disrupt: "true"
          rawstor.io/template: 7bd2a09b56b3f5da
      spec:
        affinity:
          nodeAffinity:
            requiredDuringSchedulingIgnoredDuringExecution:
              nodeSelectorTerms:
                - matchFields:
                    - key: metadata.name
                      operator: In
                      values:
                        - node-2
        automountServiceAccountToken: false
        containers:
          - name: ost
            image: oaas-operator.local/ost:dev
            imagePullPolicy: IfNotPresent
            env:
              - name: OST_ADMIN_LISTEN
                value: "[::]:9443"
              - name: OST_CLUSTER
                value: cluster-uid
              - name: OST_HEALTH_LISTEN
                value: "[::]:9090"
              - name: OST_KEY_FILE
                value: /key/key
              - name: OST_LISTEN
                value: "[::]:7777"
              - name: OST_TARGET
                value: 11111111-1111-4111-8111-111111111111
              - name: OST_TLS_DIR
                value: /tls
            ports:
              - name: rawstor
                containerPort: 7777
              - name: health
                containerPort: 9090
              - name: admin
                containerPort: 9443
            resources:
              limits:
                memory: 512Mi
              requests:
                cpu: 50m
                memory: 96Mi
            securityContext:
              allowPrivilegeEscalation: false
              capabilities:
                drop:
                  - ALL
              readOnlyRootFilesystem: true
            volumeMounts:
              - name: data
                mountPath: /data
              - name: key
                mountPath: /key
                readOnly: true
              - name: tls
                mountPath: /tls
                readOnly: true
            livenessProbe:
              httpGet:
                path: /healthz
                port: health
                scheme: HTTP
              failureThreshold: 6
              periodSeconds: 10
              successThreshold: 1
              timeoutSeconds: 5
            readinessProbe:
              httpGet:
                path: /readyz
                port: health
                scheme: HTTP
              failureThreshold: 1
              periodSeconds: 5
              successThreshold: 1
              timeoutSeconds: 3
            terminationMessagePolicy: FallbackToLogsOnError
        enableServiceLinks: false
        securityContext:
          fsGroup: 65532
          fsGroupChangePolicy: OnRootMismatch
          runAsGroup: 65532
          runAsNonRoot: true
          runAsUser: 65532
          seccompProfile:
            type: RuntimeDefault
        serviceAccountName: disk-b-a2d6e349
        terminationGracePeriodSeconds: 60
        tolerations:
          - operator: Exists
            effect: NoSchedule
        volumes:
          - name: data
            persistentVolumeClaim:
              claimName: disk-b-0c1a023a
          - name: key
            secret:
              secretName: rawstor-key
              defaultMode: 288
          - name: tls
            secret:
              secretName: rawstor-ost-tls
              defaultMode: 288
              optional: true
    updateStrategy:
      type: OnDelete
ownership: Label
