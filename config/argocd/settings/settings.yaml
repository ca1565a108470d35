# The repository with the release folder as `release` and with packages in `packages`. This is the
# one place to change: it is written into all Applications.
apiVersion: v1
kind: ConfigMap
metadata:
  name: settings
  annotations:
    config.kubernetes.io/local-config: "true"
data:
  repository: https://git.example.com/platform/oaas.git
  revision: main
