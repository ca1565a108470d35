# Changes of crds/ since the last release that break users and are intended: a list of
# {crd, path, change, reason}. `npm run unit -- hack/gen/baseline` prints what is missing.
- crd: osttargets.rawstor.io
  path: v1alpha1
  change: RuleAdded
  reason: The rules of the spec have moved here, and apply only once something is allocated.
- crd: rawstorvolumes.rawstor.io
  path: v1alpha1
  change: RuleAdded
  reason: The rules of the spec have moved here, and apply only once something is allocated.
- crd: s3buckets.rawstor.io
  path: v1alpha1
  change: RuleAdded
  reason: The rules of the spec have moved here, and apply only once something is allocated.
- crd: s3stores.rawstor.io
  path: v1alpha1
  change: RuleAdded
  reason: The rules of the spec have moved here, and apply only once something is allocated.
- crd: rawstorvolumes.rawstor.io
  path: v1alpha1.spec
  change: RuleAdded
  reason: Millibytes are always a typo. An object that has them already stays valid.
- crd: osttargets.rawstor.io
  path: v1alpha1.spec
  change: RuleAdded
  reason: Millibytes are always a typo. An object that has them already stays valid.
- crd: classruntimes.oaas.io
  path: v1alpha1.spec.functions[].provision.code
  change: RuleAdded
  reason: The rule only gains the new field `image`, so every valid object stays valid.
- crd: opackages.oaas.io
  path: v1alpha1.spec.classes[].code
  change: RuleAdded
  reason: The rule only gains the new field `image`, so every valid object stays valid.
- crd: opackages.oaas.io
  path: v1alpha1.spec.functions[].provision.code
  change: RuleAdded
  reason: The rule only gains the new field `image`, so every valid object stays valid.
- crd: classruntimes.oaas.io
  path: v1alpha1.spec.resolvedClass.triggers[].source
  change: RuleAdded
  reason: The rules only escape the field `function`, as Kubernetes 1.31 demands.
- crd: classruntimes.oaas.io
  path: v1alpha1.spec
  change: RuleAdded
  reason: The rules refuse only specs that never worked or have edition 2, and tolerate stored ones.
- crd: odgmcollections.oaas.io
  path: v1alpha1.spec.resolvedClass.triggers[].source
  change: RuleAdded
  reason: The rules only escape the field `function`, as Kubernetes 1.31 demands.
- crd: odgmcollections.oaas.io
  path: v1alpha1.spec
  change: RuleAdded
  reason: The rules refuse only specs that never worked or have edition 2, and tolerate stored ones.
- crd: opackages.oaas.io
  path: v1alpha1.spec.classes[].triggers[].source
  change: RuleAdded
  reason: The rules only escape the field `function`, as Kubernetes 1.31 demands.
- crd: opackages.oaas.io
  path: v1alpha1.spec
  change: RuleAdded
  reason: The rules refuse only specs that never worked or have edition 2, and tolerate stored ones.
