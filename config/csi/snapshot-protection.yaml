# A deleted map stays until its last snapshot goes. Its CRD must stay too: while a CRD is being
# deleted, no new map can be made, so no snapshot could be restored.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: rawstor-snapshot-protection
spec:
  # The policy cannot be evaluated while the API server does not know the kind of its parameters.
  failurePolicy: Ignore
  paramKind:
    apiVersion: rawstor.io/v1alpha1
    kind: RawstorMap
  # The defaults are written out: this field is atomic, and Argo CD would see them as a difference.
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
      - apiGroups: [apiextensions.k8s.io]
        apiVersions: ["*"]
        resources: [customresourcedefinitions]
        resourceNames: [rawstormaps.rawstor.io]
        operations: [DELETE]
        scope: "*"
  validations:
    - expression: "!has(params.spec.snapshots)"
      messageExpression: >-
        'RawstorMap ' + params.metadata.name +
        ' holds snapshots. To delete their data, delete their VolumeSnapshots, and try again'
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: rawstor-snapshot-protection
spec:
  policyName: rawstor-snapshot-protection
  validationActions: [Deny]
  # The policy is evaluated once for each RawstorMap.
  paramRef:
    selector: {}
    parameterNotFoundAction: Allow
