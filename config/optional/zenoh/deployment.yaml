# One router for this cluster. Routers of different clusters are not connected to each other,
# because the data pods forward between sites.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: zenoh
  labels:
    app.kubernetes.io/name: zenoh
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: zenoh
  # Two routers behind one Service would be two networks, so there is never a second pod.
  strategy:
    type: Recreate
  template:
    metadata:
      labels:
        app.kubernetes.io/name: zenoh
    spec:
      serviceAccountName: zenoh
      automountServiceAccountToken: false
      enableServiceLinks: false
      # The router keeps no state.
      terminationGracePeriodSeconds: 5
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: zenoh
          image: docker.io/eclipse/zenoh:1.10.2
          imagePullPolicy: IfNotPresent
          args:
            - --no-multicast-scouting
          ports:
            - name: zenoh
              containerPort: 7447
          livenessProbe:
            tcpSocket:
              port: zenoh
            failureThreshold: 6
          readinessProbe:
            tcpSocket:
              port: zenoh
          resources:
            requests:
              cpu: 10m
              memory: 32Mi
            limits:
              memory: 256Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
