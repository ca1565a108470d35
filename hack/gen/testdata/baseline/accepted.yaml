# Changes of crds/ since the last release that break users and are intended: a list of
# {crd, path, change, reason}. `npm run unit -- hack/gen/baseline` prints what is missing.
- crd: classruntimes.oaas.io
  path: v1alpha1.spec
  change: RuleAdded
  reason: storage.provider Memory was refused by the operator before, so nobody is served with it
- crd: odgmcollections.oaas.io
  path: v1alpha1.spec
  change: RuleAdded
  reason: the rule that storage.size only grows, with an exception; the new one allows more
- crd: rawstorvolumes.rawstor.io
  path: v1alpha1.spec
  change: RuleAdded
  reason: chunkSize means Whole if unset; volumes were refused by the operator before
- crd: classruntimes.oaas.io
  path: v1alpha1.spec.functions[].provision
  change: RuleAdded
  reason: the rule that one provision is set, with one more to choose from; the new one allows more
- crd: opackages.oaas.io
  path: v1alpha1.spec.functions[].provision
  change: RuleAdded
  reason: the rule that one provision is set, with one more to choose from; the new one allows more
- crd: odgmcollections.oaas.io
  path: v1alpha1.spec.routes[]
  change: RuleAdded
  reason: the rule that a route has a url, with more that may stand in its place; the new one allows more
