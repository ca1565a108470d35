apiVersion: v1
automountServiceAccountToken: false
kind: ServiceAccount
metadata:
  name: shop-cart-default-0a1b2c3d-basket-code-c1bc0ce8
  namespace: team-a
  labels:
    app.kubernetes.io/component: function
    app.kubernetes.io/instance: shop-cart-default-0a1b2c3d
    app.kubernetes.io/managed-by: oaas-operator
    app.kubernetes.io/name: Basket.code
    app.kubernetes.io/part-of: shop
    oaas.io/class: shop.Cart
    oaas.io/environment: edge-1
    oaas.io/function: Basket.code
    oaas.io/package: shop
    oaas.io/runtime: shop-cart-default-0a1b2c3d
  annotations:
    oaas.io/correlation-id: order-17
---
apiVersion: v1
automountServiceAccountToken: false
kind: ServiceAccount
metadata:
  name: shop-cart-default-0a1b2c3d-plain-be29b257
  namespace: team-a
  labels:
    app.kubernetes.io/component: function
    app.kubernetes.io/instance: shop-cart-default-0a1b2c3d
    app.kubernetes.io/managed-by: oaas-operator
    app.kubernetes.io/name: plain
    app.kubernetes.io/part-of: shop
    oaas.io/class: shop.Cart
    oaas.io/environment: edge-1
    oaas.io/function: plain
    oaas.io/package: shop
    oaas.io/runtime: shop-cart-default-0a1b2c3d
  annotations:
    oaas.io/correlation-id: order-17
---
apiVersion: v1
automountServiceAccountToken: false
kind: ServiceAccount
metadata:
  name: shop-cart-default-0a1b2c3d-shelf-code-84ed4481
  namespace: team-a
  labels:
    app.kubernetes.io/component: function
    app.kubernetes.io/instance: shop-cart-default-0a1b2c3d
    app.kubernetes.io/managed-by: oaas-operator
    app.kubernetes.io/name: Shelf.code
    app.kubernetes.io/part-of: shop
    oaas.io/class: shop.Cart
    oaas.io/environment: edge-1
    oaas.io/function: Shelf.code
    oaas.io/package: shop
    oaas.io/runtime: shop-cart-default-0a1b2c3d
  annotations:
    oaas.io/correlation-id: order-17
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: shop-cart-default-0a1b2c3d-basket-code-1035edc0
  namespace: team-a
  labels:
    app.kubernetes.io/component: function
    app.kubernetes.io/instance: shop-cart-default-0a1b2c3d
    app.kubernetes.io/managed-by: oaas-operator
    app.kubernetes.io/name: Basket.code
    app.kubernetes.io/part-of: shop
    oaas.io/class: shop.Cart
    oaas.io/environment: edge-1
    oaas.io/function: Basket.code
    oaas.io/package: shop
    oaas.io/runtime: shop-cart-default-0a1b2c3d
  annotations:
    oaas.io/correlation-id: order-17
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
      oaas.io/function: Basket.code
      oaas.io/runtime: shop-cart-default-0a1b2c3d
  policyTypes:
    - Ingress
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: shop-cart-default-0a1b2c3d-cart-add-cdba81af
  namespace: team-a
  labels:
    app.kubernetes.io/component: function
    app.kubernetes.io/instance: shop-cart-default-0a1b2c3d
    app.kubernetes.io/managed-by: oaas-operator
    app.kubernetes.io/name: cart.add
    app.kubernetes.io/part-of: shop
    oaas.io/class: shop.Cart
    oaas.io/environment: edge-1
    oaas.io/function: cart.add
    oaas.io/package: shop
    oaas.io/runtime: shop-cart-default-0a1b2c3d
  annotations:
    oaas.io/correlation-id: order-17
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
        - port: 9000
          protocol: TCP
  podSelector:
    matchLabels:
      app.kubernetes.io/component: function
      oaas.io/function: cart.add
      oaas.io/runtime: shop-cart-default-0a1b2c3d
  policyTypes:
    - Ingress
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: shop-cart-default-0a1b2c3d-plain-6a6b88d4
  namespace: team-a
  labels:
    app.kubernetes.io/component: function
    app.kubernetes.io/instance: shop-cart-default-0a1b2c3d
    app.kubernetes.io/managed-by: oaas-operator
    app.kubernetes.io/name: plain
    app.kubernetes.io/part-of: shop
    oaas.io/class: shop.Cart
    oaas.io/environment: edge-1
    oaas.io/function: plain
    oaas.io/package: shop
    oaas.io/runtime: shop-cart-default-0a1b2c3d
  annotations:
    oaas.io/correlation-id: order-17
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
      oaas.io/function: plain
      oaas.io/runtime: shop-cart-default-0a1b2c3d
  policyTypes:
    - Ingress
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: shop-cart-default-0a1b2c3d-shelf-code-27c48ff0
  namespace: team-a
  labels:
    app.kubernetes.io/component: function
    app.kubernetes.io/instance: shop-cart-default-0a1b2c3d
    app.kubernetes.io/managed-by: oaas-operator
    app.kubernetes.io/name: Shelf.code
    app.kubernetes.io/part-of: shop
    oaas.io/class: shop.Cart
    oaas.io/environment: edge-1
    oaas.io/function: Shelf.code
    oaas.io/package: shop
    oaas.io/runtime: shop-cart-default-0a1b2c3d
  annotations:
    oaas.io/correlation-id: order-17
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
      oaas.io/function: Shelf.code
      oaas.io/runtime: shop-cart-default-0a1b2c3d
  policyTypes:
    - Ingress
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: shop-cart-default-0a1b2c3d-basket-code-64bf79eb
  namespace: team-a
  labels:
    app.kubernetes.io/component: function
    app.kubernetes.io/instance: shop-cart-default-0a1b2c3d
    app.kubernetes.io/managed-by: oaas-operator
    app.kubernetes.io/name: Basket.code
    app.kubernetes.io/part-of: shop
    oaas.io/class: shop.Cart
    oaas.io/environment: edge-1
    oaas.io/function: Basket.code
    oaas.io/package: shop
    oaas.io/runtime: shop-cart-default-0a1b2c3d
  annotations:
    oaas.io/correlation-id: order-17
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/component: function
      oaas.io/function: Basket.code
      oaas.io/runtime: shop-cart-default-0a1b2c3d
  unhealthyPodEvictionPolicy: AlwaysAllow
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: shop-cart-default-0a1b2c3d-cart-add-436bc2a7
  namespace: team-a
  labels:
    app.kubernetes.io/component: function
    app.kubernetes.io/instance: shop-cart-default-0a1b2c3d
    app.kubernetes.io/managed-by: oaas-operator
    app.kubernetes.io/name: cart.add
    app.kubernetes.io/part-of: shop
    oaas.io/class: shop.Cart
    oaas.io/environment: edge-1
    oaas.io/function: cart.add
    oaas.io/package: shop
    oaas.io/runtime: shop-cart-default-0a1b2c3d
  annotations:
    oaas.io/correlation-id: order-17
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/component: function
      oaas.io/function: cart.add
      oaas.io/runtime: shop-cart-default-0a1b2c3d
  unhealthyPodEvictionPolicy: AlwaysAllow
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: shop-cart-default-0a1b2c3d-plain-962bb621
  namespace: team-a
  labels:
    app.kubernetes.io/component: function
    app.kubernetes.io/instance: shop-cart-default-0a1b2c3d
    app.kubernetes.io/managed-by: oaas-operator
    app.kubernetes.io/name: plain
    app.kubernetes.io/part-of: shop
    oaas.io/class: shop.Cart
    oaas.io/environment: edge-1
    oaas.io/function: plain
    oaas.io/package: shop
    oaas.io/runtime: shop-cart-default-0a1b2c3d
  annotations:
    oaas.io/correlation-id: order-17
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/component: function
      oaas.io/function: plain
      oaas.io/runtime: shop-cart-default-0a1b2c3d
  unhealthyPodEvictionPolicy: AlwaysAllow
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: shop-cart-default-0a1b2c3d-shelf-code-52f6a61d
  namespace: team-a
  labels:
    app.kubernetes.io/component: function
    app.kubernetes.io/instance: shop-cart-default-0a1b2c3d
    app.kubernetes.io/managed-by: oaas-operator
    app.kubernetes.io/name: Shelf.code
    app.kubernetes.io/part-of: shop
    oaas.io/class: shop.Cart
    oaas.io/environment: edge-1
    oaas.io/function: Shelf.code
    oaas.io/package: shop
    oaas.io/runtime: shop-cart-default-0a1b2c3d
  annotations:
    oaas.io/correlation-id: order-17
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/component: function
      oaas.io/function: Shelf.code
      oaas.io/runtime: shop-cart-default-0a1b2c3d
  unhealthyPodEvictionPolicy: AlwaysAllow
---
apiVersion: v1
kind: Service
metadata:
  name: shop-cart-default-0a1b2c3d-basket-code-f8e00f1f
  namespace: team-a
  labels:
    app.kubernetes.io/component: function
    app.kubernetes.io/instance: shop-cart-default-0a1b2c3d
    app.kubernetes.io/managed-by: oaas-operator
    app.kubernetes.io/name: Basket.code
    app.kubernetes.io/part-of: shop
    oaas.io/class: shop.Cart
    oaas.io/environment: edge-1
    oaas.io/function: Basket.code
    oaas.io/package: shop
    oaas.io/runtime: shop-cart-default-0a1b2c3d
  annotations:
    oaas.io/correlation-id: order-17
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
    oaas.io/function: Basket.code
    oaas.io/runtime: shop-cart-default-0a1b2c3d
  type: ClusterIP
---
apiVersion: v1
kind: Service
metadata:
  name: shop-cart-default-0a1b2c3d-cart-add-0e48c8bc
  namespace: team-a
  labels:
    app.kubernetes.io/component: function
    app.kubernetes.io/instance: shop-cart-default-0a1b2c3d
    app.kubernetes.io/managed-by: oaas-operator
    app.kubernetes.io/name: cart.add
    app.kubernetes.io/part-of: shop
    oaas.io/class: shop.Cart
    oaas.io/environment: edge-1
    oaas.io/function: cart.add
    oaas.io/package: shop
    oaas.io/runtime: shop-cart-default-0a1b2c3d
  annotations:
    oaas.io/correlation-id: order-17
spec:
  ports:
    - appProtocol: http
      name: http
      port: 80
      protocol: TCP
      targetPort: 9000
  selector:
    app.kubernetes.io/component: function
    app.kubernetes.io/managed-by: oaas-operator
    oaas.io/function: cart.add
    oaas.io/runtime: shop-cart-default-0a1b2c3d
  type: ClusterIP
---
apiVersion: v1
kind: Service
metadata:
  name: shop-cart-default-0a1b2c3d-plain-8a46f00b
  namespace: team-a
  labels:
    app.kubernetes.io/component: function
    app.kubernetes.io/instance: shop-cart-default-0a1b2c3d
    app.kubernetes.io/managed-by: oaas-operator
    app.kubernetes.io/name: plain
    app.kubernetes.io/part-of: shop
    oaas.io/class: shop.Cart
    oaas.io/environment: edge-1
    oaas.io/function: plain
    oaas.io/package: shop
    oaas.io/runtime: shop-cart-default-0a1b2c3d
  annotations:
    oaas.io/correlation-id: order-17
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
    oaas.io/function: plain
    oaas.io/runtime: shop-cart-default-0a1b2c3d
  type: ClusterIP
---
apiVersion: v1
kind: Service
metadata:
  name: shop-cart-default-0a1b2c3d-shelf-code-d662bb14
  namespace: team-a
  labels:
    app.kubernetes.io/component: function
    app.kubernetes.io/instance: shop-cart-default-0a1b2c3d
    app.kubernetes.io/managed-by: oaas-operator
    app.kubernetes.io/name: Shelf.code
    app.kubernetes.io/part-of: shop
    oaas.io/class: shop.Cart
    oaas.io/environment: edge-1
    oaas.io/function: Shelf.code
    oaas.io/package: shop
    oaas.io/runtime: shop-cart-default-0a1b2c3d
  annotations:
    oaas.io/correlation-id: order-17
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
    oaas.io/function: Shelf.code
    oaas.io/runtime: shop-cart-default-0a1b2c3d
  type: ClusterIP
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: shop-cart-default-0a1b2c3d-basket-code-c5254fcd
  namespace: team-a
  labels:
    app.kubernetes.io/component: function
    app.kubernetes.io/instance: shop-cart-default-0a1b2c3d
    app.kubernetes.io/managed-by: oaas-operator
    app.kubernetes.io/name: Basket.code
    app.kubernetes.io/part-of: shop
    oaas.io/class: shop.Cart
    oaas.io/environment: edge-1
    oaas.io/function: Basket.code
    oaas.io/package: shop
    oaas.io/runtime: shop-cart-default-0a1b2c3d
  annotations:
    oaas.io/correlation-id: order-17
spec:
  progressDeadlineSeconds: 120
  replicas: 2
  revisionHistoryLimit: 3
  selector:
    matchLabels:
      app.kubernetes.io/component: function
      oaas.io/function: Basket.code
      oaas.io/runtime: shop-cart-default-0a1b2c3d
  strategy:
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
    type: RollingUpdate
  template:
    metadata:
      labels:
        app.kubernetes.io/component: function
        app.kubernetes.io/instance: shop-cart-default-0a1b2c3d
        app.kubernetes.io/managed-by: oaas-operator
        app.kubernetes.io/name: Basket.code
        app.kubernetes.io/part-of: shop
        example.com/team: shop
        oaas.io/class: shop.Cart
        oaas.io/environment: edge-1
        oaas.io/function: Basket.code
        oaas.io/package: shop
        oaas.io/runtime: shop-cart-default-0a1b2c3d
      annotations:
        example.com/cost-center: "42"
        oaas.io/class-source: |
          import { method, OaaSObject } from "oaas";
          export default class Basket extends OaaSObject {
            items = 0;
            @method() put() { return (this.items += 1); }
          }
        cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: oaas-compiled,oaas-tmp
    spec:
      containers:
        - name: function
          image: runner:1
          imagePullPolicy: IfNotPresent
          args:
            - serve
            - /compiled
          env:
            - name: HTTP_PORT
              value: "8080"
            - name: OAAS_CALL_TIMEOUT_MS
              value: "30000"
            - name: OAAS_CLASS
              value: shop.Cart
            - name: OAAS_GATEWAY
              value: gateway.oaas-system.svc:8080
            - name: OAAS_NAMESPACE
              value: team-a
            - name: OAAS_SHARD_TYPE
              value: Mst
            - name: ODGM_ENABLED
              value: "true"
            - name: ODGM_SERVICE
              value: shop-cart-default-0a1b2c3d-d940184a-e90a822e.team-a.svc:8080
            - name: OAAS_REVISION
              valueFrom:
                fieldRef:
                  apiVersion: v1
                  fieldPath: metadata.labels['pod-template-hash']
            - name: MODE
              value: strict
            - name: TOKEN
              valueFrom:
                secretKeyRef:
                  name: cart
                  key: token
                  optional: true
            - name: PROFILE
              valueFrom:
                configMapKeyRef:
                  name: cart
                  key: profile
                  optional: true
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  apiVersion: v1
                  fieldPath: metadata.name
            - name: OAAS_MIGRATIONS_MIN
              valueFrom:
                configMapKeyRef:
                  name: shop-cart-default-0a1b2c3d-migrations-960005ae
                  key: migrations
                  optional: true
          envFrom:
            - prefix: P_
              configMapRef:
                name: all
                optional: true
            - secretRef:
                name: keys
                optional: true
          ports:
            - containerPort: 8080
              name: grpc
              protocol: TCP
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
            - name: oaas-compiled
              mountPath: /compiled
            - name: licences
              mountPath: /licences
            - name: models
              mountPath: /models
            - name: presets
              mountPath: /presets
              readOnly: true
            - name: scratch
              mountPath: /scratch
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
      initContainers:
        - name: check
          image: runner:1
          imagePullPolicy: IfNotPresent
          args:
            - check
            - /source/class.ts
            - /compiled
          env:
            - name: HTTP_PORT
              value: "8080"
            - name: OAAS_CALL_TIMEOUT_MS
              value: "30000"
            - name: OAAS_CLASS
              value: shop.Cart
            - name: OAAS_GATEWAY
              value: gateway.oaas-system.svc:8080
            - name: OAAS_NAMESPACE
              value: team-a
            - name: OAAS_SHARD_TYPE
              value: Mst
            - name: ODGM_ENABLED
              value: "true"
            - name: ODGM_SERVICE
              value: shop-cart-default-0a1b2c3d-d940184a-e90a822e.team-a.svc:8080
            - name: OAAS_REVISION
              valueFrom:
                fieldRef:
                  apiVersion: v1
                  fieldPath: metadata.labels['pod-template-hash']
            - name: MODE
              value: strict
            - name: TOKEN
              valueFrom:
                secretKeyRef:
                  name: cart
                  key: token
                  optional: true
            - name: PROFILE
              valueFrom:
                configMapKeyRef:
                  name: cart
                  key: profile
                  optional: true
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  apiVersion: v1
                  fieldPath: metadata.name
            - name: OAAS_MIGRATIONS_MIN
              valueFrom:
                configMapKeyRef:
                  name: shop-cart-default-0a1b2c3d-migrations-960005ae
                  key: migrations
                  optional: true
          envFrom:
            - prefix: P_
              configMapRef:
                name: all
                optional: true
            - secretRef:
                name: keys
                optional: true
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
            - name: oaas-compiled
              mountPath: /compiled
            - name: licences
              mountPath: /licences
            - name: models
              mountPath: /models
            - name: presets
              mountPath: /presets
              readOnly: true
            - name: scratch
              mountPath: /scratch
            - name: oaas-source
              mountPath: /source
              readOnly: true
            - name: oaas-tmp
              mountPath: /tmp
          terminationMessagePolicy: FallbackToLogsOnError
      nodeSelector:
        pool: shop
        site: edge-1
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
      terminationGracePeriodSeconds: 40
      tolerations:
        - key: pool
          operator: Equal
          value: shop
          effect: NoExecute
          tolerationSeconds: 60
      topologySpreadConstraints:
        - labelSelector:
            matchLabels:
              app.kubernetes.io/component: function
              oaas.io/function: Basket.code
              oaas.io/runtime: shop-cart-default-0a1b2c3d
          matchLabelKeys:
            - pod-template-hash
          maxSkew: 1
          nodeTaintsPolicy: Honor
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
      volumes:
        - name: licences
          secret:
            secretName: licences
            optional: true
        - name: models
          persistentVolumeClaim:
            claimName: models
        - name: oaas-compiled
          emptyDir: {}
        - name: oaas-source
          downwardAPI:
            items:
              - path: class.ts
                fieldRef:
                  apiVersion: v1
                  fieldPath: metadata.annotations['oaas.io/class-source']
        - name: oaas-tmp
          emptyDir:
            sizeLimit: 256Mi
        - name: presets
          configMap:
            name: presets
            optional: true
        - name: scratch
          emptyDir:
            medium: Memory
            sizeLimit: 64Mi
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: shop-cart-default-0a1b2c3d-cart-add-a6fc14db
  namespace: team-a
  labels:
    app.kubernetes.io/component: function
    app.kubernetes.io/instance: shop-cart-default-0a1b2c3d
    app.kubernetes.io/managed-by: oaas-operator
    app.kubernetes.io/name: cart.add
    app.kubernetes.io/part-of: shop
    oaas.io/class: shop.Cart
    oaas.io/environment: edge-1
    oaas.io/function: cart.add
    oaas.io/package: shop
    oaas.io/runtime: shop-cart-default-0a1b2c3d
  annotations:
    oaas.io/correlation-id: order-17
spec:
  progressDeadlineSeconds: 120
  replicas: 3
  revisionHistoryLimit: 3
  selector:
    matchLabels:
      app.kubernetes.io/component: function
      oaas.io/function: cart.add
      oaas.io/runtime: shop-cart-default-0a1b2c3d
  strategy:
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
    type: RollingUpdate
  template:
    metadata:
      labels:
        app.kubernetes.io/component: function
        app.kubernetes.io/instance: shop-cart-default-0a1b2c3d
        app.kubernetes.io/managed-by: oaas-operator
        app.kubernetes.io/name: cart.add
        app.kubernetes.io/part-of: shop
        example.com/team: shop
        oaas.io/class: shop.Cart
        oaas.io/environment: edge-1
        oaas.io/function: cart.add
        oaas.io/package: shop
        oaas.io/runtime: shop-cart-default-0a1b2c3d
      annotations:
        example.com/cost-center: "42"
        cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: oaas-tmp
    spec:
      containers:
        - name: function
          image: registry.example.com/cart:1.4
          imagePullPolicy: Always
          command:
            - /cart
          args:
            - --verbose
          env:
            - name: HTTP_PORT
              value: "9000"
            - name: OAAS_CALL_TIMEOUT_MS
              value: "45000"
            - name: OAAS_CLASS
              value: shop.Cart
            - name: ODGM_ENABLED
              value: "true"
            - name: ODGM_SERVICE
              value: shop-cart-default-0a1b2c3d-d940184a-e90a822e.team-a.svc:8080
            - name: MODE
              value: strict
            - name: TOKEN
              valueFrom:
                secretKeyRef:
                  name: cart
                  key: token
                  optional: true
            - name: PROFILE
              valueFrom:
                configMapKeyRef:
                  name: cart
                  key: profile
                  optional: true
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  apiVersion: v1
                  fieldPath: metadata.name
          envFrom:
            - prefix: P_
              configMapRef:
                name: all
                optional: true
            - secretRef:
                name: keys
                optional: true
          ports:
            - containerPort: 9000
              name: http
              protocol: TCP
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
            - name: licences
              mountPath: /licences
              readOnly: true
            - name: models
              mountPath: /models
            - name: presets
              mountPath: /presets
              readOnly: true
            - name: scratch
              mountPath: /scratch
            - name: oaas-tmp
              mountPath: /tmp
          lifecycle:
            preStop:
              sleep:
                seconds: 3
          startupProbe:
            exec:
              command:
                - /cart
                - check
            initialDelaySeconds: 3
            failureThreshold: 30
            periodSeconds: 2
            successThreshold: 1
            timeoutSeconds: 4
          livenessProbe:
            httpGet:
              path: /live
              port: 9002
              scheme: HTTP
            initialDelaySeconds: 2
            failureThreshold: 4
            periodSeconds: 6
            successThreshold: 1
            timeoutSeconds: 3
          readinessProbe:
            grpc:
              port: 9001
              service: cart
            initialDelaySeconds: 1
            failureThreshold: 5
            periodSeconds: 4
            successThreshold: 2
            timeoutSeconds: 2
          terminationMessagePolicy: FallbackToLogsOnError
      enableServiceLinks: false
      imagePullSecrets:
        - name: registry
      nodeSelector:
        pool: shop
        site: edge-1
      priorityClassName: high
      securityContext:
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: cart
      terminationGracePeriodSeconds: 55
      tolerations:
        - key: pool
          operator: Equal
          value: shop
          effect: NoExecute
          tolerationSeconds: 60
        - effect: NoExecute
          key: dedicated
          operator: Equal
          tolerationSeconds: 60
          value: cart
      topologySpreadConstraints:
        - labelSelector:
            matchLabels:
              app.kubernetes.io/component: function
              oaas.io/function: cart.add
              oaas.io/runtime: shop-cart-default-0a1b2c3d
          matchLabelKeys:
            - pod-template-hash
          maxSkew: 1
          nodeTaintsPolicy: Honor
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
      volumes:
        - name: licences
          secret:
            secretName: licences
            optional: true
        - name: models
          persistentVolumeClaim:
            claimName: models
        - name: oaas-tmp
          emptyDir:
            sizeLimit: 256Mi
        - name: presets
          configMap:
            name: presets
            optional: true
        - name: scratch
          emptyDir:
            medium: Memory
            sizeLimit: 64Mi
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: shop-cart-default-0a1b2c3d-plain-950ef674
  namespace: team-a
  labels:
    app.kubernetes.io/component: function
    app.kubernetes.io/instance: shop-cart-default-0a1b2c3d
    app.kubernetes.io/managed-by: oaas-operator
    app.kubernetes.io/name: plain
    app.kubernetes.io/part-of: shop
    oaas.io/class: shop.Cart
    oaas.io/environment: edge-1
    oaas.io/function: plain
    oaas.io/package: shop
    oaas.io/runtime: shop-cart-default-0a1b2c3d
  annotations:
    oaas.io/correlation-id: order-17
spec:
  progressDeadlineSeconds: 120
  replicas: 2
  revisionHistoryLimit: 3
  selector:
    matchLabels:
      app.kubernetes.io/component: function
      oaas.io/function: plain
      oaas.io/runtime: shop-cart-default-0a1b2c3d
  strategy:
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
    type: RollingUpdate
  template:
    metadata:
      labels:
        app.kubernetes.io/component: function
        app.kubernetes.io/instance: shop-cart-default-0a1b2c3d
        app.kubernetes.io/managed-by: oaas-operator
        app.kubernetes.io/name: plain
        app.kubernetes.io/part-of: shop
        example.com/team: shop
        oaas.io/class: shop.Cart
        oaas.io/environment: edge-1
        oaas.io/function: plain
        oaas.io/package: shop
        oaas.io/runtime: shop-cart-default-0a1b2c3d
      annotations:
        example.com/cost-center: "42"
        cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: oaas-tmp
    spec:
      containers:
        - name: function
          image: registry.example.com/plain
          imagePullPolicy: Always
          env:
            - name: HTTP_PORT
              value: "8080"
            - name: OAAS_CALL_TIMEOUT_MS
              value: "30000"
            - name: OAAS_CLASS
              value: shop.Cart
            - name: ODGM_ENABLED
              value: "true"
            - name: ODGM_SERVICE
              value: shop-cart-default-0a1b2c3d-d940184a-e90a822e.team-a.svc:8080
          ports:
            - containerPort: 8080
              name: grpc
              protocol: TCP
          resources:
            requests:
              cpu: 100m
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
              port: 8081
            failureThreshold: 3
            periodSeconds: 10
            successThreshold: 1
            timeoutSeconds: 1
          terminationMessagePolicy: FallbackToLogsOnError
      enableServiceLinks: false
      nodeSelector:
        pool: shop
        site: edge-1
      priorityClassName: high
      securityContext:
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: shop
      terminationGracePeriodSeconds: 40
      tolerations:
        - key: pool
          operator: Equal
          value: shop
          effect: NoExecute
          tolerationSeconds: 60
      topologySpreadConstraints:
        - labelSelector:
            matchLabels:
              app.kubernetes.io/component: function
              oaas.io/function: plain
              oaas.io/runtime: shop-cart-default-0a1b2c3d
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
  name: shop-cart-default-0a1b2c3d-shelf-code-e41168cf
  namespace: team-a
  labels:
    app.kubernetes.io/component: function
    app.kubernetes.io/instance: shop-cart-default-0a1b2c3d
    app.kubernetes.io/managed-by: oaas-operator
    app.kubernetes.io/name: Shelf.code
    app.kubernetes.io/part-of: shop
    oaas.io/class: shop.Cart
    oaas.io/environment: edge-1
    oaas.io/function: Shelf.code
    oaas.io/package: shop
    oaas.io/runtime: shop-cart-default-0a1b2c3d
  annotations:
    oaas.io/correlation-id: order-17
spec:
  progressDeadlineSeconds: 120
  replicas: 2
  revisionHistoryLimit: 3
  selector:
    matchLabels:
      app.kubernetes.io/component: function
      oaas.io/function: Shelf.code
      oaas.io/runtime: shop-cart-default-0a1b2c3d
  strategy:
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
    type: RollingUpdate
  template:
    metadata:
      labels:
        app.kubernetes.io/component: function
        app.kubernetes.io/instance: shop-cart-default-0a1b2c3d
        app.kubernetes.io/managed-by: oaas-operator
        app.kubernetes.io/name: Shelf.code
        app.kubernetes.io/part-of: shop
        example.com/team: shop
        oaas.io/class: shop.Cart
        oaas.io/environment: edge-1
        oaas.io/function: Shelf.code
        oaas.io/package: shop
        oaas.io/runtime: shop-cart-default-0a1b2c3d
      annotations:
        example.com/cost-center: "42"
        oaas.io/class-source: export default class Shelf {}
        cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: oaas-compiled,oaas-tmp
    spec:
      containers:
        - name: function
          image: runner:1
          imagePullPolicy: IfNotPresent
          args:
            - serve
            - /compiled
          env:
            - name: HTTP_PORT
              value: "8080"
            - name: OAAS_CALL_TIMEOUT_MS
              value: "30000"
            - name: OAAS_CLASS
              value: shop.Cart
            - name: OAAS_GATEWAY
              value: gateway.oaas-system.svc:8080
            - name: OAAS_NAMESPACE
              value: team-a
            - name: OAAS_SHARD_TYPE
              value: Mst
            - name: ODGM_ENABLED
              value: "true"
            - name: ODGM_SERVICE
              value: shop-cart-default-0a1b2c3d-d940184a-e90a822e.team-a.svc:8080
            - name: OAAS_REVISION
              valueFrom:
                fieldRef:
                  apiVersion: v1
                  fieldPath: metadata.labels['pod-template-hash']
            - name: OAAS_MIGRATIONS_MIN
              valueFrom:
                configMapKeyRef:
                  name: shop-cart-default-0a1b2c3d-migrations-960005ae
                  key: migrations
                  optional: true
          ports:
            - containerPort: 8080
              name: grpc
              protocol: TCP
          resources:
            requests:
              cpu: 100m
              memory: 96Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - name: oaas-compiled
              mountPath: /compiled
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
      initContainers:
        - name: check
          image: runner:1
          imagePullPolicy: IfNotPresent
          args:
            - check
            - /source/class.ts
            - /compiled
          env:
            - name: HTTP_PORT
              value: "8080"
            - name: OAAS_CALL_TIMEOUT_MS
              value: "30000"
            - name: OAAS_CLASS
              value: shop.Cart
            - name: OAAS_GATEWAY
              value: gateway.oaas-system.svc:8080
            - name: OAAS_NAMESPACE
              value: team-a
            - name: OAAS_SHARD_TYPE
              value: Mst
            - name: ODGM_ENABLED
              value: "true"
            - name: ODGM_SERVICE
              value: shop-cart-default-0a1b2c3d-d940184a-e90a822e.team-a.svc:8080
            - name: OAAS_REVISION
              valueFrom:
                fieldRef:
                  apiVersion: v1
                  fieldPath: metadata.labels['pod-template-hash']
            - name: OAAS_MIGRATIONS_MIN
              valueFrom:
                configMapKeyRef:
                  name: shop-cart-default-0a1b2c3d-migrations-960005ae
                  key: migrations
                  optional: true
          resources:
            requests:
              cpu: 100m
              memory: 96Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - name: oaas-compiled
              mountPath: /compiled
            - name: oaas-source
              mountPath: /source
              readOnly: true
            - name: oaas-tmp
              mountPath: /tmp
          terminationMessagePolicy: FallbackToLogsOnError
      nodeSelector:
        pool: shop
        site: edge-1
      priorityClassName: high
      securityContext:
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: shop
      terminationGracePeriodSeconds: 40
      tolerations:
        - key: pool
          operator: Equal
          value: shop
          effect: NoExecute
          tolerationSeconds: 60
      topologySpreadConstraints:
        - labelSelector:
            matchLabels:
              app.kubernetes.io/component: function
              oaas.io/function: Shelf.code
              oaas.io/runtime: shop-cart-default-0a1b2c3d
          matchLabelKeys:
            - pod-template-hash
          maxSkew: 1
          nodeTaintsPolicy: Honor
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
      volumes:
        - name: oaas-compiled
          emptyDir: {}
        - name: oaas-source
          downwardAPI:
            items:
              - path: class.ts
                fieldRef:
                  apiVersion: v1
                  fieldPath: metadata.annotations['oaas.io/class-source']
        - name: oaas-tmp
          emptyDir:
            sizeLimit: 256Mi
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: shop-cart-default-0a1b2c3d-basket-code-92da6fdb
  namespace: team-a
  labels:
    app.kubernetes.io/component: function
    app.kubernetes.io/instance: shop-cart-default-0a1b2c3d
    app.kubernetes.io/managed-by: oaas-operator
    app.kubernetes.io/name: Basket.code
    app.kubernetes.io/part-of: shop
    oaas.io/class: shop.Cart
    oaas.io/environment: edge-1
    oaas.io/function: Basket.code
    oaas.io/package: shop
    oaas.io/runtime: shop-cart-default-0a1b2c3d
  annotations:
    oaas.io/correlation-id: order-17
spec:
  maxReplicas: 8
  metrics:
    - containerResource:
        container: function
        name: cpu
        target:
          averageUtilization: 80
          type: Utilization
      type: ContainerResource
  minReplicas: 2
  scaleTargetRef:
    apiVersion: apps/v1
    kind: Deployment
    name: shop-cart-default-0a1b2c3d-basket-code-c5254fcd
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: shop-cart-default-0a1b2c3d-cart-add-23f7e2e5
  namespace: team-a
  labels:
    app.kubernetes.io/component: function
    app.kubernetes.io/instance: shop-cart-default-0a1b2c3d
    app.kubernetes.io/managed-by: oaas-operator
    app.kubernetes.io/name: cart.add
    app.kubernetes.io/part-of: shop
    oaas.io/class: shop.Cart
    oaas.io/environment: edge-1
    oaas.io/function: cart.add
    oaas.io/package: shop
    oaas.io/runtime: shop-cart-default-0a1b2c3d
  annotations:
    oaas.io/correlation-id: order-17
spec:
  maxReplicas: 7
  metrics:
    - containerResource:
        container: function
        name: cpu
        target:
          averageUtilization: 70
          type: Utilization
      type: ContainerResource
  minReplicas: 3
  scaleTargetRef:
    apiVersion: apps/v1
    kind: Deployment
    name: shop-cart-default-0a1b2c3d-cart-add-a6fc14db
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: shop-cart-default-0a1b2c3d-plain-94bcdf71
  namespace: team-a
  labels:
    app.kubernetes.io/component: function
    app.kubernetes.io/instance: shop-cart-default-0a1b2c3d
    app.kubernetes.io/managed-by: oaas-operator
    app.kubernetes.io/name: plain
    app.kubernetes.io/part-of: shop
    oaas.io/class: shop.Cart
    oaas.io/environment: edge-1
    oaas.io/function: plain
    oaas.io/package: shop
    oaas.io/runtime: shop-cart-default-0a1b2c3d
  annotations:
    oaas.io/correlation-id: order-17
spec:
  maxReplicas: 8
  metrics:
    - containerResource:
        container: function
        name: cpu
        target:
          averageUtilization: 80
          type: Utilization
      type: ContainerResource
  minReplicas: 2
  scaleTargetRef:
    apiVersion: apps/v1
    kind: Deployment
    name: shop-cart-default-0a1b2c3d-plain-950ef674
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: shop-cart-default-0a1b2c3d-shelf-code-2dd4bd09
  namespace: team-a
  labels:
    app.kubernetes.io/component: function
    app.kubernetes.io/instance: shop-cart-default-0a1b2c3d
    app.kubernetes.io/managed-by: oaas-operator
    app.kubernetes.io/name: Shelf.code
    app.kubernetes.io/part-of: shop
    oaas.io/class: shop.Cart
    oaas.io/environment: edge-1
    oaas.io/function: Shelf.code
    oaas.io/package: shop
    oaas.io/runtime: shop-cart-default-0a1b2c3d
  annotations:
    oaas.io/correlation-id: order-17
spec:
  maxReplicas: 8
  metrics:
    - containerResource:
        container: function
        name: cpu
        target:
          averageUtilization: 80
          type: Utilization
      type: ContainerResource
  minReplicas: 2
  scaleTargetRef:
    apiVersion: apps/v1
    kind: Deployment
    name: shop-cart-default-0a1b2c3d-shelf-code-e41168cf
---
apiVersion: oaas.io/v1alpha1
kind: OdgmCollection
metadata:
  name: shop-cart-default-0a1b2c3d-d940184a
  namespace: team-a
  labels:
    app.kubernetes.io/component: data
    app.kubernetes.io/instance: shop-cart-default-0a1b2c3d
    app.kubernetes.io/managed-by: oaas-operator
    app.kubernetes.io/part-of: shop
    oaas.io/class: shop.Cart
    oaas.io/environment: edge-1
    oaas.io/package: shop
    oaas.io/runtime: shop-cart-default-0a1b2c3d
  annotations:
    oaas.io/correlation-id: order-17
spec:
  partitions: 8
  replicas: 2
  nodes: 4
  shardType: Mst
  partitioning: Explicit
  options:
    - name: log
      value: debug
  resources:
    requests:
      cpu: 100m
      memory: 256Mi
    limits:
      cpu: 1
      memory: 1Gi
  storage:
    provider: Volume
    size: 10Gi
    class: faster
  placement:
    nodeSelector:
      disk: ssd
      site: edge-1
    tolerations:
      - key: storage
        operator: Exists
        effect: NoSchedule
        value: ""
        tolerationSeconds: 30
    spreadBy: topology.kubernetes.io/zone
    spread: Soft
  callFormat: 3
  collection: shop.Cart
  defaultObjectIds: Exact
  deletionPolicy: Retain
  pods:
    serviceAccountName: shop
    labels:
      example.com/team: shop
    annotations:
      example.com/cost-center: "42"
    tolerations:
      - key: pool
        operator: Equal
        value: shop
        effect: NoExecute
        tolerationSeconds: 60
    nodeSelector:
      pool: shop
    priorityClassName: high
  resolvedClass:
    description: A cart.
    stateType: Normal
    ancestors:
      - shop.Base
    consistency: BoundedStaleness
    stalenessBoundSeconds: 30
    keys:
      - name: state
        type: String
        required: true
        default: '"new"'
      - name: total
        type: Counter
        access: Internal
        ttlSeconds: 60
    persistent: true
    ttlSeconds: 86400
    partitioning: Hashed
    objectIds: Exact
    storage:
      provider: Volume
      size: 5Gi
      class: fast
    functions:
      - name: add
        function: cart.add
        access: Internal
        stateless: false
        immutable: false
        concurrency: Shared
        defaultArgs:
          - name: unit
            value: piece
        defaultRoute: true
        condition: object.id != ''
      - name: price
        access: Public
        stateless: true
      - name: audit
        immutable: true
      - name: order-all
    triggers:
      - name: changed
        source:
          key: total
          events:
            - Created
            - Updated
        target:
          class: shop.Log
          partition: 3
          object: $source
          function: note
          options:
            - name: mode
              value: all
      - name: ended
        source:
          function: audit
          events:
            - Failed
        target:
          function: audit
    timers:
      - name: nightly
        schedule: 0 3 * * *
        suspend: true
        target:
          class: shop.Log
          partition: 2
          object: last
          function: note
          options:
            - name: mode
              value: some
      - name: often
        intervalSeconds: 300
        target:
          function: audit
    events:
      enabled: true
      maxDepth: 4
      timeoutMs: 2000
      maxConcurrent: 7
      logging: false
      payloadFormat: Protobuf
  routes:
    - name: add
      stateless: false
      timeoutMs: 45000
      url: http://shop-cart-default-0a1b2c3d-cart-add-0e48c8bc.team-a.svc:80
      protocol: Http
      standby: true
      maxConcurrency: 20
      latencyGoalMs: 40
      requiredVariables:
        - item
      asyncResultTtlSeconds: 600
    - name: price
      stateless: true
      timeoutMs: 50000
      url: http://prices.example.com:8080/v1
      protocol: Http
      external: false
      maxConcurrency: 50
      latencyGoalMs: 40
    - name: audit
      disabled: true
    - name: order-all
      stateless: false
      timeoutMs: 30000
      macro:
        steps:
          - name: count
            function: add
            target: $.self
            args:
              - name: item
                value: "{$.input.item}"
            retry:
              maxAttempts: 3
              backoffMs: 50
            timeoutMs: 900
          - name: last
            function: add
            dependsOn:
              - count
        output: "{$.steps.count.result}"
      maxConcurrency: 50
      latencyGoalMs: 40
  zenohRouters:
    - zenoh.edge-1.example.com:7447
    - zenoh-2.edge-1.example.com:7447
