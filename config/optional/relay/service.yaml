# The one address that other clusters reach: `peerAddress` of this cluster's Environments.
apiVersion: v1
kind: Service
metadata:
  name: relay
  labels:
    app.kubernetes.io/name: relay
spec:
  type: LoadBalancer
  selector:
    app.kubernetes.io/name: relay
  ports:
    - name: tls-peer
      port: 8444
      targetPort: peer
