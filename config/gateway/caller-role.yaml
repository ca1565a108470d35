# The rights that `oaas invoke --cluster` and `oaas object --cluster` need to reach the gateway.
# It has no binding: an administrator binds it to the users who may call objects of every namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: oaas-caller
rules:
  - apiGroups: [""]
    resources: [pods]
    verbs: [list]
  - apiGroups: [""]
    resources: [pods/portforward]
    verbs: [get, create]
