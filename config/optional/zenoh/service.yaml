apiVersion: v1
kind: Service
metadata:
  name: zenoh
  labels:
    app.kubernetes.io/name: zenoh
spec:
  selector:
    app.kubernetes.io/name: zenoh
  ports:
    - name: zenoh
      port: 7447
      targetPort: zenoh
