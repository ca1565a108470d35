# mds releases the objects of a map as soon as the map has a deletionTimestamp, and a deletion cannot
# be undone. A finalizer is therefore too late: the request itself is refused.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: rawstor-map-protection
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: v1
    kind: PersistentVolume
  # The defaults are written out: this field is atomic, and Argo CD would see them as a difference.
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
      - apiGroups: [rawstor.io]
        apiVersions: ["*"]
        resources: [rawstormaps]
        operations: [DELETE]
        scope: "*"
      # Kubernetes deletes the objects of a deleted CRD without admission.
      - apiGroups: [apiextensions.k8s.io]
        apiVersions: ["*"]
        resources: [customresourcedefinitions]
        resourceNames: [rawstormaps.rawstor.io]
        operations: [DELETE]
        scope: "*"
  matchConditions:
    # DeleteVolume deletes the map of stripe 0, and the operator then deletes the other stripes.
    - name: not-rawstor
      expression: >-
        !(request.userInfo.username in [
        'system:serviceaccount:rawstor-csi:csi-controller',
        'system:serviceaccount:rawstor-system:rawstor-operator'])
  validations:
    - expression: >-
        params.spec.?csi.?driver.orValue('') != 'csi.rawstor.io' ||
        (request.resource.resource == 'rawstormaps' &&
        params.spec.csi.?volumeAttributes.?volumeId.orValue('') !=
        oldObject.spec.?stripe.?volumeId.orValue(oldObject.metadata.name))
      messageExpression: >-
        (request.resource.resource == 'rawstormaps' ? 'this map' : 'a map of this CRD') +
        ' holds the data of PersistentVolume ' + params.metadata.name +
        '. To delete the data, delete its claim; if the PersistentVolume stays, delete it too, and try again'
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: rawstor-map-protection
spec:
  policyName: rawstor-map-protection
  validationActions: [Deny]
  # The policy is evaluated once for each PersistentVolume.
  paramRef:
    selector: {}
    parameterNotFoundAction: Allow
