- object:
    apiVersion: v1
    data:
      collection: shop._grid.main
      identity: u
      member-0: i0
    kind: ConfigMap
    metadata:
      name: main-identity
      namespace: shop
      labels:
        app.kubernetes.io/component: odgm
        app.kubernetes.io/instance: main
        app.kubernetes.io/managed-by: oaas-operator
        app.kubernetes.io/name: odgm
        app.kubernetes.io/part-of: oaas-operator
        oaas.io/collection: shop._grid.main
  adopt: true
  prerequisite: true
  ownership: Label
  prune: Keep
- object:
    apiVersion: v1
    automountServiceAccountToken: false
    kind: ServiceAccount
    metadata:
      name: main-1799a002
      namespace: shop
      labels:
        app.kubernetes.io/component: odgm
        app.kubernetes.io/instance: main
        app.kubernetes.io/managed-by: oaas-operator
        app.kubernetes.io/name: odgm
        app.kubernetes.io/part-of: oaas-operator
        oaas.io/collection: shop._grid.main
- object:
    apiVersion: v1
    kind: Service
    metadata:
      name: main-8ab4bd01
      namespace: shop
      labels:
        app.kubernetes.io/component: odgm
        app.kubernetes.io/instance: main
        app.kubernetes.io/managed-by: oaas-operator
        app.kubernetes.io/name: odgm
        app.kubernetes.io/part-of: oaas-operator
        oaas.io/collection: shop._grid.main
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
        app.kubernetes.io/instance: main
        app.kubernetes.io/managed-by: oaas-operator
      type: ClusterIP
- object:
    apiVersion: v1
    kind: Service
    metadata:
      name: main-peers-ff78e10a
      namespace: shop
      labels:
        app.kubernetes.io/component: odgm
        app.kubernetes.io/instance: main
        app.kubernetes.io/managed-by: oaas-operator
        app.kubernetes.io/name: odgm
        app.kubernetes.io/part-of: oaas-operator
        oaas.io/collection: shop._grid.main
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
        app.kubernetes.io/instance: main
        app.kubernetes.io/managed-by: oaas-operator
      type: ClusterIP
- object:
    apiVersion: policy/v1
    kind: PodDisruptionBudget
    metadata:
      name: main-df0bf2cd
      namespace: shop
      labels:
        app.kubernetes.io/component: odgm
        app.kubernetes.io/instance: main
        app.kubernetes.io/managed-by: oaas-operator
        app.kubernetes.io/name: odgm
        app.kubernetes.io/part-of: oaas-operator
        oaas.io/collection: shop._grid.main
    spec:
      maxUnavailable: 0
      selector:
        matchLabels:
          app.kubernetes.io/component: odgm
          app.kubernetes.io/instance: main
      unhealthyPodEvictionPolicy: AlwaysAllow
- object:
    apiVersion: networking.k8s.io/v1
    kind: NetworkPolicy
    metadata:
      name: main-5b6208d3
      namespace: shop
      labels:
        app.kubernetes.io/component: odgm
        app.kubernetes.io/instance: main
        app.kubernetes.io/managed-by: oaas-operator
        app.kubernetes.io/name: odgm
        app.kubernetes.io/part-of: oaas-operator
        oaas.io/collection: shop._grid.main
    spec:
      ingress:
        - from:
            - podSelector:
                matchLabels:
                  oaas.io/package: shop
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
                  app.kubernetes.io/instance: main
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
          app.kubernetes.io/instance: main
      policyTypes:
        - Ingress
- object:
    apiVersion: apps/v1
    kind: StatefulSet
    metadata:
      name: main-8910f4ae
      namespace: shop
      labels:
        app.kubernetes.io/component: odgm
        app.kubernetes.io/instance: main
        app.kubernetes.io/managed-by: oaas-operator
        app.kubernetes.io/name: odgm
        app.kubernetes.io/part-of: oaas-operator
        oaas.io/collection: shop._grid.main
      annotations:
        oaas.io/asked-claim: 1Gi
    spec:
      persistentVolumeClaimRetentionPolicy:
        whenDeleted: Retain
        whenScaled: Retain
      podManagementPolicy: Parallel
      replicas: 1
      revisionHistoryLimit: 3
      selector:
        matchLabels:
          app.kubernetes.io/component: odgm
          app.kubernetes.io/instance: main
      serviceName: main-peers-ff78e10a
      template:
        metadata:
          labels:
            app.kubernetes.io/component: odgm
            app.kubernetes.io/instance: main
            app.kubernetes.io/managed-by: oaas-operator
            app.kubernetes.io/name: odgm
            app.kubernetes.io/part-of: oaas-operator
            oaas.io/collection: shop._grid.main
        spec:
          automountServiceAccountToken: false
          containers:
            - name: odgm
              image: oaas-operator.local/odgm:dev
              imagePullPolicy: IfNotPresent
              env:
                - name: ODGM_COLLECTION_NAME
                  value: shop._grid.main
                - name: ODGM_GRID_OF
                  value: shop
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
                  value: spiffe://cluster/ns/shop/odgm/main,spiffe://cluster/ns/oaas-system/gateway
                - name: ODGM_GATEWAY
                  value: gateway.oaas-system.svc:8080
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
                  memory: 512Mi
                requests:
                  cpu: 50m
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
          securityContext:
            fsGroup: 65532
            fsGroupChangePolicy: OnRootMismatch
            runAsGroup: 65532
            runAsNonRoot: true
            runAsUser: 65532
            seccompProfile:
              type: RuntimeDefault
          serviceAccountName: main-1799a002
          terminationGracePeriodSeconds: 30
          topologySpreadConstraints:
            - labelSelector:
                matchLabels:
                  app.kubernetes.io/component: odgm
                  app.kubernetes.io/instance: main
              maxSkew: 1
              nodeTaintsPolicy: Honor
              topologyKey: kubernetes.io/hostname
              whenUnsatisfiable: ScheduleAnyway
          volumes:
            - name: tls
              secret:
                secretName: main-tls
      updateStrategy:
        type: OnDelete
      volumeClaimTemplates:
        - apiVersion: v1
          kind: PersistentVolumeClaim
          metadata:
            name: data
            labels:
              app.kubernetes.io/component: odgm
              app.kubernetes.io/instance: main
          spec:
            accessModes:
              - ReadWriteOnce
            resources:
              requests:
                storage: 1Gi
            volumeMode: Filesystem
