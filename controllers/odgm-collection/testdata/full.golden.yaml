object:
  apiVersion: v1
  data:
    collection: shop.Order
    identity: c-uid
    member-0: i0
  kind: ConfigMap
  metadata:
    name: orders-identity
    namespace: shop
    labels:
      app.kubernetes.io/component: odgm
      app.kubernetes.io/instance: orders
      app.kubernetes.io/managed-by: oaas-operator
      app.kubernetes.io/name: odgm
      app.kubernetes.io/part-of: oaas-operator
      oaas.io/class: Order
      oaas.io/collection: shop.Order
      oaas.io/package: shop
adopt: true
prerequisite: true
ownership: Label
prune: Keep
---
object:
  apiVersion: v1
  automountServiceAccountToken: false
  kind: ServiceAccount
  metadata:
    name: orders-36f5c39e
    namespace: shop
    labels:
      app.kubernetes.io/component: odgm
      app.kubernetes.io/instance: orders
      app.kubernetes.io/managed-by: oaas-operator
      app.kubernetes.io/name: odgm
      app.kubernetes.io/part-of: oaas-operator
      oaas.io/class: Order
      oaas.io/collection: shop.Order
      oaas.io/package: shop
---
object:
  apiVersion: v1
  kind: Service
  metadata:
    name: orders-97f6a910
    namespace: shop
    labels:
      app.kubernetes.io/component: odgm
      app.kubernetes.io/instance: orders
      app.kubernetes.io/managed-by: oaas-operator
      app.kubernetes.io/name: odgm
      app.kubernetes.io/part-of: oaas-operator
      oaas.io/class: Order
      oaas.io/collection: shop.Order
      oaas.io/package: shop
  spec:
    ports:
      - appProtocol: kubernetes.io/h2c
        name: grpc
        port: 8080
        protocol: TCP
        targetPort: 8080
      - name: link
        port: 8081
        protocol: TCP
        targetPort: 8081
    selector:
      app.kubernetes.io/component: odgm
      app.kubernetes.io/instance: orders
      app.kubernetes.io/managed-by: oaas-operator
    type: ClusterIP
---
object:
  apiVersion: v1
  kind: Service
  metadata:
    name: orders-peers-0f880c2c
    namespace: shop
    labels:
      app.kubernetes.io/component: odgm
      app.kubernetes.io/instance: orders
      app.kubernetes.io/managed-by: oaas-operator
      app.kubernetes.io/name: odgm
      app.kubernetes.io/part-of: oaas-operator
      oaas.io/class: Order
      oaas.io/collection: shop.Order
      oaas.io/package: shop
  spec:
    clusterIP: None
    ports:
      - appProtocol: kubernetes.io/h2c
        name: grpc
        port: 8080
        protocol: TCP
        targetPort: 8080
      - name: health
        port: 9090
        protocol: TCP
        targetPort: 9090
      - name: link
        port: 8081
        protocol: TCP
        targetPort: 8081
    publishNotReadyAddresses: true
    selector:
      app.kubernetes.io/component: odgm
      app.kubernetes.io/instance: orders
      app.kubernetes.io/managed-by: oaas-operator
    type: ClusterIP
---
object:
  apiVersion: policy/v1
  kind: PodDisruptionBudget
  metadata:
    name: orders-1b896153
    namespace: shop
    labels:
      app.kubernetes.io/component: odgm
      app.kubernetes.io/instance: orders
      app.kubernetes.io/managed-by: oaas-operator
      app.kubernetes.io/name: odgm
      app.kubernetes.io/part-of: oaas-operator
      oaas.io/class: Order
      oaas.io/collection: shop.Order
      oaas.io/package: shop
  spec:
    maxUnavailable: 0
    selector:
      matchLabels:
        app.kubernetes.io/component: odgm
        app.kubernetes.io/instance: orders
    unhealthyPodEvictionPolicy: AlwaysAllow
---
object:
  apiVersion: networking.k8s.io/v1
  kind: NetworkPolicy
  metadata:
    name: orders-2cd30f85
    namespace: shop
    labels:
      app.kubernetes.io/component: odgm
      app.kubernetes.io/instance: orders
      app.kubernetes.io/managed-by: oaas-operator
      app.kubernetes.io/name: odgm
      app.kubernetes.io/part-of: oaas-operator
      oaas.io/class: Order
      oaas.io/collection: shop.Order
      oaas.io/package: shop
  spec:
    ingress:
      - from:
          - podSelector:
              matchLabels: {}
          - namespaceSelector:
              matchLabels:
                kubernetes.io/metadata.name: oaas-system
            podSelector:
              matchLabels:
                app.kubernetes.io/name: gateway
        ports:
          - port: 8080
            protocol: TCP
      - from:
          - podSelector:
              matchLabels:
                app.kubernetes.io/component: odgm
                app.kubernetes.io/instance: orders
          - podSelector:
              matchLabels:
                app.kubernetes.io/component: odgm-job
          - namespaceSelector:
              matchLabels:
                kubernetes.io/metadata.name: oaas-system
            podSelector:
              matchLabels:
                app.kubernetes.io/name: gateway
        ports:
          - port: 8081
            protocol: TCP
      - from:
          - namespaceSelector:
              matchLabels:
                kubernetes.io/metadata.name: oaas-system
            podSelector:
              matchLabels:
                app.kubernetes.io/name: oaas-operator
        ports:
          - port: 8082
            protocol: TCP
      - ports:
          - port: 9090
            protocol: TCP
    podSelector:
      matchLabels:
        app.kubernetes.io/component: odgm
        app.kubernetes.io/instance: orders
    policyTypes:
      - Ingress
---
object:
  apiVersion: apps/v1
  kind: StatefulSet
  metadata:
    name: orders-588f3d77
    namespace: shop
    labels:
      app.kubernetes.io/component: odgm
      app.kubernetes.io/instance: orders
      app.kubernetes.io/managed-by: oaas-operator
      app.kubernetes.io/name: odgm
      app.kubernetes.io/part-of: oaas-operator
      oaas.io/class: Order
      oaas.io/collection: shop.Order
      oaas.io/package: shop
    annotations:
      oaas.io/asked-claim: 2Gi fast-disks
  spec:
    persistentVolumeClaimRetentionPolicy:
      whenDeleted: Retain
      whenScaled: Retain
    podManagementPolicy: Parallel
    replicas: 3
    revisionHistoryLimit: 3
    selector:
      matchLabels:
        app.kubernetes.io/component: odgm
        app.kubernetes.io/instance: orders
    serviceName: orders-peers-0f880c2c
    template:
      metadata:
        labels:
          app.kubernetes.io/component: odgm
          app.kubernetes.io/instance: orders
          app.kubernetes.io/managed-by: oaas-operator
          app.kubernetes.io/name: odgm
          app.kubernetes.io/part-of: oaas-operator
          example.com/team: shop
          oaas.io/class: Order
          oaas.io/collection: shop.Order
          oaas.io/package: shop
        annotations:
          example.com/cost-center: "42"
      spec:
        containers:
          - name: odgm
            image: example.com/odgm:1.2
            imagePullPolicy: IfNotPresent
            env:
              - name: ODGM_COLLECTION_NAME
                value: shop.Order
              - name: ODGM_ORDINAL
                valueFrom:
                  fieldRef:
                    fieldPath: metadata.labels['apps.kubernetes.io/pod-index']
              - name: ODGM_DATA_DIR
                value: /data
              - name: ODGM_TLS_DIR
                value: /tls
              - name: ODGM_ADMIN_IDENTITY
                value: spiffe://cluster/ns/oaas-system/operator
              - name: ODGM_LINK_IDENTITIES
                value: spiffe://cluster/ns/shop/odgm/orders,spiffe://cluster/ns/oaas-system/gateway
              - name: ODGM_GATEWAY
                value: gateway.oaas-system.svc:8080
              - name: OPRC_ZENOH_PEERS
                value: tcp/zenoh.example.com:7447,tcp/zenoh-2.example.com:7447
              - name: LOG_FORMAT
                value: json
            ports:
              - name: grpc
                containerPort: 8080
              - name: link
                containerPort: 8081
              - name: admin
                containerPort: 8082
              - name: health
                containerPort: 9090
            resources:
              limits:
                memory: 1Gi
              requests:
                cpu: 250m
                memory: 512Mi
            securityContext:
              allowPrivilegeEscalation: false
              capabilities:
                drop:
                  - ALL
              readOnlyRootFilesystem: true
            volumeMounts:
              - name: data
                mountPath: /data
              - name: tls
                mountPath: /tls
                readOnly: true
            startupProbe:
              httpGet:
                path: /healthz
                port: health
                scheme: HTTP
              failureThreshold: 120
              periodSeconds: 1
              successThreshold: 1
              timeoutSeconds: 5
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
              failureThreshold: 3
              periodSeconds: 2
              successThreshold: 1
              timeoutSeconds: 3
            terminationMessagePolicy: FallbackToLogsOnError
        enableServiceLinks: false
        nodeSelector:
          disk: fast
          pool: shop
        priorityClassName: high
        securityContext:
          fsGroup: 65532
          fsGroupChangePolicy: OnRootMismatch
          runAsGroup: 65532
          runAsNonRoot: true
          runAsUser: 65532
          seccompProfile:
            type: RuntimeDefault
        serviceAccountName: shop
        terminationGracePeriodSeconds: 30
        tolerations:
          - key: pool
            operator: Equal
            value: shop
            effect: NoExecute
            tolerationSeconds: 60
          - key: dedicated
            operator: Equal
            value: data
            effect: NoExecute
            tolerationSeconds: 60
        topologySpreadConstraints:
          - labelSelector:
              matchLabels:
                app.kubernetes.io/component: odgm
                app.kubernetes.io/instance: orders
            maxSkew: 1
            nodeTaintsPolicy: Honor
            topologyKey: topology.kubernetes.io/zone
            whenUnsatisfiable: DoNotSchedule
          - labelSelector:
              matchLabels:
                app.kubernetes.io/component: odgm
                app.kubernetes.io/instance: orders
            maxSkew: 1
            nodeTaintsPolicy: Honor
            topologyKey: kubernetes.io/hostname
            whenUnsatisfiable: ScheduleAnyway
        volumes:
          - name: tls
            secret:
              secretName: orders-tls
    updateStrategy:
      type: OnDelete
    volumeClaimTemplates:
      - apiVersion: v1
        kind: PersistentVolumeClaim
        metadata:
          name: data
          labels:
            app.kubernetes.io/component: odgm
            app.kubernetes.io/instance: orders
        spec:
          accessModes:
            - ReadWriteOnce
          resources:
            requests:
              storage: 2Gi
          storageClassName: fast-disks
          volumeMode: Filesystem
