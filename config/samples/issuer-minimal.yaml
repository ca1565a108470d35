# Users of this provider may call classes in the namespace prod, as far as the rules allow it.
apiVersion: oaas.io/v1alpha1
kind: Issuer
metadata:
  name: sample-minimal
spec:
  url: https://id.example.com
  audiences: [shop]
  namespaces: [prod]
