# RBAC cannot limit the operator to the Secrets of S3Keys, and the answer to a patch contains the
# Secret. This policy refuses it every patch of another Secret outside Rawstor's own namespaces.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: rawstor-s3-key-secrets
spec:
  failurePolicy: Fail
  # The defaults are written out: this field is atomic, and Argo CD would see them as a difference.
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        resources: [secrets]
        operations: [UPDATE]
        scope: "*"
  matchConditions:
    - name: operator-outside-its-namespaces
      expression: >-
        request.userInfo.username == 'system:serviceaccount:rawstor-system:rawstor-operator' &&
        !(request.namespace in ['rawstor-system', 'rawstor-csi', 'rawstor-s3'])
  validations:
    - expression: >-
        has(oldObject.metadata.ownerReferences) &&
        oldObject.metadata.ownerReferences.exists(owner, owner.kind == 'S3Key')
      message: the rawstor operator may change only the Secrets of S3Keys
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: rawstor-s3-key-secrets
spec:
  policyName: rawstor-s3-key-secrets
  validationActions: [Deny]
