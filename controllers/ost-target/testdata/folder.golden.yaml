object:
  apiVersion: v1
  data:
    incarnation: 33333333-3333-4333-8333-333333333333
    target: 11111111-1111-4111-8111-111111111111
  kind: ConfigMap
  metadata:
    name: disk-a-identity
    namespace: rawstor-system
    labels:
      app.kubernetes.io/component: ost
      app.kubernetes.io/instance: disk-a
      app.kubernetes.io/managed-by: rawstor-operator
      app.kubernetes.io/name: ost
      app.kubernetes.io/part-of: oaas-operator
      rawstor.io/target: disk-a
    annotations:
      rawstor.io/disk: /var/lib/rawstor/disks/a on node-1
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
    name: disk-a-99ce2f63
    namespace: rawstor-system
    labels:
      app.kubernetes.io/component: ost
      app.kubernetes.io/instance: disk-a
      app.kubernetes.io/managed-by: rawstor-operator
      app.kubernetes.io/name: ost
      app.kubernetes.io/part-of: oaas-operator
      rawstor.io/target: disk-a
ownership: Label
---
object:
  apiVersion: v1
  kind: PersistentVolume
  metadata:
    name: disk-a-58c3b672
    labels:
      app.kubernetes.io/component: ost
      rawstor.io/target: disk-a
      app.kubernetes.io/name: ost
      app.kubernetes.io/instance: disk-a
      app.kubernetes.io/part-of: oaas-operator
      app.kubernetes.io/managed-by: rawstor-operator
    annotations:
      rawstor.io/disk: /var/lib/rawstor/disks/a on node-1
  spec:
    accessModes:
      - ReadWriteOnce
    capacity:
      storage: 1Ti
    claimRef:
      apiVersion: v1
      kind: PersistentVolumeClaim
      name: disk-a-c5889232
      namespace: rawstor-system
    local:
      path: /var/lib/rawstor/disks/a
    nodeAffinity:
      required:
        nodeSelectorTerms:
          - matchExpressions:
              - key: kubernetes.io/hostname
                operator: In
                values:
                  - node-1
    persistentVolumeReclaimPolicy: Retain
    storageClassName: ""
    volumeMode: Filesystem
ownership: Label
---
object:
  apiVersion: v1
  kind: PersistentVolumeClaim
  metadata:
    name: disk-a-c5889232
    namespace: rawstor-system
    labels:
      app.kubernetes.io/component: ost
      rawstor.io/target: disk-a
      app.kubernetes.io/name: ost
      app.kubernetes.io/instance: disk-a
      app.kubernetes.io/part-of: oaas-operator
      app.kubernetes.io/managed-by: rawstor-operator
    annotations:
      rawstor.io/disk: /var/lib/rawstor/disks/a on node-1
  spec:
    accessModes:
      - ReadWriteOnce
    resources:
      requests:
        storage: 1Ti
    volumeMode: Filesystem
    storageClassName: ""
    volumeName: disk-a-58c3b672
ownership: Label
prerequisite: true
---
object:
  apiVersion: v1
  kind: Service
  metadata:
    name: disk-a-0ff98d79
    namespace: rawstor-system
    labels:
      app.kubernetes.io/component: ost
      app.kubernetes.io/instance: disk-a
      app.kubernetes.io/managed-by: rawstor-operator
      app.kubernetes.io/name: ost
      app.kubernetes.io/part-of: oaas-operator
      rawstor.io/target: disk-a
  spec:
    ports:
      - name: rawstor
        port: 7777
        protocol: TCP
        targetPort: 7777
    selector:
      app.kubernetes.io/component: ost
      rawstor.io/target: disk-a
    type: ClusterIP
ownership: Label
---
object:
  apiVersion: apps/v1
  kind: StatefulSet
  metadata:
    name: disk-a-2000e999
    namespace: rawstor-system
    labels:
      app.kubernetes.io/component: ost
      app.kubernetes.io/instance: disk-a
      app.kubernetes.io/managed-by: rawstor-operator
      app.kubernetes.io/name: ost
      app.kubernetes.io/part-of: oaas-operator
      rawstor.io/target: disk-a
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
        rawstor.io/target: disk-a
    serviceName: disk-a-0ff98d79
    template:
      metadata:
        labels:
          app.kubernetes.io/component: ost
          app.kubernetes.io/instance: disk-a
          app.kubernetes.io/managed-by: rawstor-operator
          app.kubernetes.io/name: ost
          app.kubernetes.io/part-of: oaas-operator
          rawstor.io/target: disk-a
        annotations:
          cluster-autoscaler.kubernetes.io/safe-to-evict: "false"
          karpenter.sh/do-not-disrupt: "true"
          rawstor.io/template: 5b16a33a947d27e1
      spec:
        affinity:
          nodeAffinity:
            requiredDuringSchedulingIgnoredDuringExecution:
              nodeSelectorTerms:
                - matchFields:
                    - key: metadata.name
                      operator: In
                      values:
                        - node-1
        automountServiceAccountToken: false
        containers:
          - name: ost
            image: example.com/ost:2
            imagePullPolicy: IfNotPresent
            env:
              - name: OST_ADMIN_LISTEN
                value: "[::]:9443"
              - name: OST_CAPACITY
                value: "10737418240"
              - name: OST_CLUSTER
                value: cluster-uid
              - name: OST_HEALTH_LISTEN
                value: "[::]:9090"
              - name: OST_KEY_FILE
                value: /key/key
              - name: OST_LISTEN
                value: "[::]:7777"
              - name: OST_OVERCOMMIT_PERCENT
                value: "150"
              - name: OST_PUBLISHED_PROTOCOL
                value: "false"
              - name: OST_SCRUB_INTERVAL_SECONDS
                value: "0"
              - name: OST_SCRUB_RATE
                value: "8388608"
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
                memory: 1Gi
              requests:
                cpu: 250m
                memory: 128Mi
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
        serviceAccountName: disk-a-99ce2f63
        terminationGracePeriodSeconds: 60
        tolerations:
          - operator: Exists
            effect: NoSchedule
        volumes:
          - name: data
            persistentVolumeClaim:
              claimName: disk-a-c5889232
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
