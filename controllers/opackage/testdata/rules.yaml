# A package with rules, and every setting for its callers.
apiVersion: oaas.io/v1alpha1
kind: OPackage
metadata:
  name: bank
  namespace: default
spec:
  origins: ["https://bank.example.com"]
  apiKeys:
    - name: billing
      sha256: 9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08
  rateLimit:
    perSecond: 50
    burst: 100
  audit: All
  classes:
    - name: Account
      allow:
        call: caller.id == object.id
        read: caller.namespace == object.namespace
        write: caller.id == "key:billing"
      functions:
        - name: refund
          allow: caller.id == "key:billing"
        - name: rate
          stateless: true
  functions:
    - name: refund
      provision:
        deployment:
          image: registry.example.com/refund:1
    - name: rate
      provision:
        staticUrl: http://rates.example.com:8080
  deployments:
    - name: account
      class: Account
      deletionPolicy: Delete
