# The node's half: serves volumes as block devices and mounts them for the kubelet.
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: csi-node
  namespace: rawstor-csi
  labels:
    app.kubernetes.io/name: csi-node
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: csi-node
  template:
    metadata:
      labels:
        app.kubernetes.io/name: csi-node
    spec:
      serviceAccountName: csi-node
      priorityClassName: system-node-critical
      # The driver serves its volumes until their write-backs have ended; a kill would fail them.
      terminationGracePeriodSeconds: 600
      hostPID: true
      nodeSelector:
        kubernetes.io/os: linux
      tolerations:
        - operator: Exists
      containers:
        - name: driver
          image: oaas-operator.local/csi-driver:dev
          imagePullPolicy: IfNotPresent
          args:
            - --mode=node
            - --kubelet-dir=/var/lib/kubelet
            - --registry=/var/lib/kubelet/plugins_registry
            - --health-listen=:9090
          env:
            - name: NODE_NAME
              valueFrom:
                fieldRef:
                  fieldPath: spec.nodeName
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
          securityContext:
            privileged: true
            runAsUser: 0
            readOnlyRootFilesystem: true
          resources:
            requests:
              cpu: 100m
              memory: 256Mi
            limits:
              memory: 2Gi
          volumeMounts:
            - name: kubelet
              mountPath: /var/lib/kubelet
              mountPropagation: Bidirectional
            - name: devices
              mountPath: /dev
            - name: mds-token
              mountPath: /var/run/secrets/rawstor-mds
              readOnly: true
            - name: mds-tls
              mountPath: /var/run/secrets/rawstor-mds-tls
              readOnly: true
      volumes:
        - name: kubelet
          hostPath:
            path: /var/lib/kubelet
            type: Directory
        - name: devices
          hostPath:
            path: /dev
            type: Directory
        # Shown to mds, which admits this ServiceAccount.
        - name: mds-token
          projected:
            sources:
              - serviceAccountToken:
                  audience: rawstor-mds
                  expirationSeconds: 3600
                  path: token
        # Copied here by the operator; until then mds is called in clear text.
        - name: mds-tls
          secret:
            secretName: rawstor-mds-client-tls
            optional: true
            defaultMode: 0400
