# The rights that `oaas invoke --cluster` and `oaas object --cluster` need to reach the gateway.
# It has no binding: an administrator binds it to the users who may call classes.
# A class with rules also needs a token. The right to request one (create on serviceaccounts/token)
# belongs in the class's namespace: here it would hand out the tokens of the operator.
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
