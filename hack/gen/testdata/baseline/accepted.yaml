# Changes of crds/ since the last release that break users and are intended: a list of
# {crd, path, change, reason}. `npm run unit -- hack/gen/baseline` prints what is missing.
- crd: s3stores.rawstor.io
  path: v1alpha1.spec.index
  change: RuleAdded
  reason: >-
    No valid object breaks these rules. One relaxes the released rule, and the others apply only
    to the new fields restore.from and restore.journal.
