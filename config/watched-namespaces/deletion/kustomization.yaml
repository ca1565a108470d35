# Lets a served namespace be deleted. The policies keep an operator's Role there until its objects
# are gone, so that it can remove their finalizers. The ClusterRoles let the operators see that the
# namespace is gone and serve the others; the overlay puts the served names into resourceNames.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - oaas.yaml
  - rawstor.yaml
