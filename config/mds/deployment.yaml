apiVersion: apps/v1
kind: Deployment
metadata:
  name: rawstor-mds
  labels:
    app.kubernetes.io/name: rawstor-mds
    app.kubernetes.io/component: mds
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: rawstor-mds
  strategy:
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
  template:
    metadata:
      labels:
        app.kubernetes.io/name: rawstor-mds
        app.kubernetes.io/component: mds
    spec:
      serviceAccountName: rawstor-mds
      # At node shutdown critical pods stop last, so applications can still unmount their volumes.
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
              app.kubernetes.io/name: rawstor-mds
      containers:
        - name: mds
          image: oaas-operator.local/mds:dev
          imagePullPolicy: IfNotPresent
          args:
            - --listen=:7778
            - --health-listen=:9090
            - --key-file=/key/key
            - --tls-folder=/tls
            - --node=$(NODE_NAME)
            - --admit=rawstor-csi/csi-node
          env:
            - name: NODE_NAME
              valueFrom:
                fieldRef:
                  fieldPath: spec.nodeName
          ports:
            - name: grpc
              containerPort: 7778
            - name: health
              containerPort: 9090
          livenessProbe:
            httpGet:
              path: /healthz
              port: health
            initialDelaySeconds: 10
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet:
              path: /readyz
              port: health
            periodSeconds: 2
            timeoutSeconds: 5
          resources:
            requests:
              # Mounts and failovers wait for mds, so it needs its share of a busy node.
              cpu: 100m
              memory: 96Mi
            limits:
              memory: 512Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: key
              mountPath: /key
              readOnly: true
            - name: tls
              mountPath: /tls
              readOnly: true
      volumes:
        # Both are made by the operator; until they exist the pod waits.
        - name: key
          secret:
            secretName: rawstor-key
            defaultMode: 0440
        - name: tls
          secret:
            secretName: rawstor-mds-tls
            defaultMode: 0440
