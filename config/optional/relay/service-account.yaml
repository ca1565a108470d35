# Has no rights: the relay never talks to the Kubernetes API.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: relay
  labels:
    app.kubernetes.io/name: relay
automountServiceAccountToken: false
