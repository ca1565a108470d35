# The Application of the Applications, which gives them their order.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - root.yaml
components:
  - ../settings
