# Operators that serve the namespace shop and no other. For more, copy the folder shop, list it here
# and add its name to the last two patches. Rights in all namespaces are taken out; what is left
# cluster-wide is for cluster-scoped kinds: Environment, OstTarget, nodes, volumes.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../production
  - ../../watched-namespaces/events
  - shop
patches:
  - patch: |
      $patch: delete
      apiVersion: rbac.authorization.k8s.io/v1
      kind: ClusterRole
      metadata:
        name: oaas-operator
  - patch: |
      $patch: delete
      apiVersion: rbac.authorization.k8s.io/v1
      kind: ClusterRoleBinding
      metadata:
        name: oaas-operator
  - patch: |
      $patch: delete
      apiVersion: rbac.authorization.k8s.io/v1
      kind: ClusterRole
      metadata:
        name: rawstor-operator
  - patch: |
      $patch: delete
      apiVersion: rbac.authorization.k8s.io/v1
      kind: ClusterRoleBinding
      metadata:
        name: rawstor-operator
  - target:
      kind: Deployment
      labelSelector: app.kubernetes.io/component=operator
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/args/-
        value: --watch-namespaces=shop
  - target:
      kind: ClusterRole
      name: (oaas|rawstor)-operator-namespaces
    patch: |
      - op: replace
        path: /rules/0/resourceNames
        value: [shop]
