# Changes of crds/ since the last release that break users and are intended: a list of
# {crd, path, change, reason}. `npm run unit -- hack/gen/baseline` prints what is missing.
[]
