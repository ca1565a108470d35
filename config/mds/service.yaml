# The one address that a client of volumes needs.
apiVersion: v1
kind: Service
metadata:
  name: rawstor-mds
  labels:
    app.kubernetes.io/name: rawstor-mds
spec:
  selector:
    app.kubernetes.io/name: rawstor-mds
  ports:
    - name: grpc
      port: 7778
      targetPort: grpc
