# What the operators write about objects, cut down to conditions, and the health that follows.
- name: a package whose pods start
  health: Progressing
  object:
    apiVersion: oaas.io/v1alpha1
    kind: OPackage
    metadata:
      name: quickstart
      generation: 1
    status:
      observedGeneration: 1
      conditions:
        - type: Ready
          status: "False"
          reason: WaitingForPods
          message: "counter in default: function echo: 0 of 2 pods are ready; 2 more not ready; the collection
            has not reported yet"
        - type: Deployed
          status: "False"
          reason: WaitingForPods
          message: "counter in default: function echo: 0 of 2 pods are ready; 2 more not ready; the collection
            has not reported yet"
        - type: Planned
          status: "True"
          reason: Succeeded
          message: 1 deployment planned
        - type: Valid
          status: "True"
          reason: Succeeded
          message: the package is consistent
        - type: Reconciling
          status: "True"
          reason: WaitingForPods
          message: "counter in default: function echo: 0 of 2 pods are ready; 2 more not ready; the collection
            has not reported yet"
- name: a runtime whose pods start
  health: Progressing
  object:
    apiVersion: oaas.io/v1alpha1
    kind: ClassRuntime
    metadata:
      name: quickstart-counter-default-5524205e
      generation: 1
    status:
      observedGeneration: 1
      conditions:
        - type: Ready
          status: "False"
          reason: WaitingForPods
          message: "function echo: 0 of 2 pods are ready; 2 more not ready; the collection has not reported
            yet"
        - type: DataReady
          status: "False"
          reason: WaitingForData
          message: the collection has not reported yet
        - type: FunctionsReady
          status: "False"
          reason: WaitingForPods
          message: "function echo: 0 of 2 pods are ready; 2 more not ready"
        - type: NfrMet
          status: Unknown
          reason: NoData
          message: measurements are not served yet
        - type: NfrObserved
          status: Unknown
          reason: NoData
          message: measurements are not served yet
        - type: Reconciling
          status: "True"
          reason: WaitingForPods
          message: "function echo: 0 of 2 pods are ready; 2 more not ready; the collection has not reported
            yet"
- name: a package that runs
  health: Healthy
  object:
    apiVersion: oaas.io/v1alpha1
    kind: OPackage
    metadata:
      name: quickstart
      generation: 1
    status:
      observedGeneration: 1
      conditions:
        - type: Ready
          status: "True"
          reason: Available
          message: 1 deployment as wanted
        - type: Deployed
          status: "True"
          reason: Available
          message: 1 deployment as wanted
        - type: Planned
          status: "True"
          reason: Succeeded
          message: 1 deployment planned
        - type: Valid
          status: "True"
          reason: Succeeded
          message: the package is consistent
- name: a runtime that runs
  health: Healthy
  object:
    apiVersion: oaas.io/v1alpha1
    kind: ClassRuntime
    metadata:
      name: quickstart-counter-default-5524205e
      generation: 1
    status:
      observedGeneration: 1
      conditions:
        - type: Ready
          status: "True"
          reason: Available
          message: functions and data are served
        - type: DataReady
          status: "True"
          reason: Available
          message: 4 of 4 partitions serve
        - type: FunctionsReady
          status: "True"
          reason: Available
          message: 3 of 3 functions served
        - type: NfrMet
          status: Unknown
          reason: NoData
          message: measurements are not served yet
        - type: NfrObserved
          status: Unknown
          reason: NoData
          message: measurements are not served yet
- name: a package that waits for another one
  health: Progressing
  object:
    apiVersion: oaas.io/v1alpha1
    kind: OPackage
    metadata:
      name: waits
      generation: 1
    status:
      observedGeneration: 1
      conditions:
        - type: Ready
          status: "False"
          reason: WaitingForDependency
          message: "spec.dependencies: waiting for absent"
        - type: Deployed
          status: "False"
          reason: Pending
          message: "counter in default: not created yet"
        - type: Planned
          status: "True"
          reason: Succeeded
          message: 1 deployment planned
        - type: Valid
          status: Unknown
          reason: WaitingForDependency
          message: "spec.dependencies: waiting for absent"
- name: a package that is refused
  health: Degraded
  object:
    apiVersion: oaas.io/v1alpha1
    kind: OPackage
    metadata:
      name: refused
      generation: 1
    status:
      observedGeneration: 1
      conditions:
        - type: Ready
          status: "False"
          reason: Invalid
          message: "spec.classes[0].functions[0].name: there is no function echo in spec.functions;
            spec.classes[0].functions[1].name: there is no function random in spec.functions;
            spec.classes[0].functions[2].name: there is no function counter in spec.functions"
        - type: Deployed
          status: "False"
          reason: Pending
          message: "counter in default: not created yet"
        - type: Planned
          status: "False"
          reason: Invalid
          message: "spec.classes[0].functions[0].name: there is no function echo in spec.functions;
            spec.classes[0].functions[1].name: there is no function random in spec.functions;
            spec.classes[0].functions[2].name: there is no function counter in spec.functions"
        - type: Valid
          status: "False"
          reason: Invalid
          message: "spec.classes[0].functions[0].name: there is no function echo in spec.functions;
            spec.classes[0].functions[1].name: there is no function random in spec.functions;
            spec.classes[0].functions[2].name: there is no function counter in spec.functions"
        - type: Stalled
          status: "True"
          reason: Invalid
          message: "spec.classes[0].functions[0].name: there is no function echo in spec.functions;
            spec.classes[0].functions[1].name: there is no function random in spec.functions;
            spec.classes[0].functions[2].name: there is no function counter in spec.functions"
- name: an environment without nodes
  health: Degraded
  object:
    apiVersion: oaas.io/v1alpha1
    kind: Environment
    metadata:
      name: default
      generation: 1
    status:
      observedGeneration: 1
      conditions:
        - type: Ready
          status: "False"
          reason: NotFound
          message: no node has the labels of spec.nodeSelector
        - type: OperatorReady
          status: "True"
          reason: Available
          message: version test is running
        - type: Reachable
          status: "True"
          reason: Available
          message: this cluster
- name: a package that was edited just now
  health: Progressing
  object:
    apiVersion: oaas.io/v1alpha1
    kind: OPackage
    metadata:
      name: quickstart
      generation: 2
    status:
      observedGeneration: 1
      conditions:
        - type: Ready
          status: "True"
          reason: Available
          message: 1 deployment as wanted
        - type: Deployed
          status: "True"
          reason: Available
          message: 1 deployment as wanted
        - type: Planned
          status: "True"
          reason: Succeeded
          message: 1 deployment planned
        - type: Valid
          status: "True"
          reason: Succeeded
          message: the package is consistent
- name: a package that no operator has seen
  health: Progressing
  object:
    apiVersion: oaas.io/v1alpha1
    kind: OPackage
    metadata:
      name: quickstart
      generation: 1
- name: a package whose image is missing
  health: Degraded
  object:
    apiVersion: oaas.io/v1alpha1
    kind: OPackage
    metadata:
      name: broken
      generation: 1
    status:
      observedGeneration: 1
      conditions:
        - type: Ready
          status: "False"
          reason: ImagePullFailed
          message: 'c in default: function f: image registry.example/oaas/none:1: Back-off pulling image
            "registry.example/oaas/none:1": ErrImagePull: rpc error: code = NotFound desc = failed
            to pull and unpack image "registry.example/oaas/none:1": failed to resolve reference
            "registry.example/oaas/none:1": registry.example/oaas/none:1: not found'
        - type: Deployed
          status: "False"
          reason: ImagePullFailed
          message: 'c in default: function f: image registry.example/oaas/none:1: Back-off pulling image
            "registry.example/oaas/none:1": ErrImagePull: rpc error: code = NotFound desc = failed
            to pull and unpack image "registry.example/oaas/none:1": failed to resolve reference
            "registry.example/oaas/none:1": registry.example/oaas/none:1: not found'
        - type: Planned
          status: "True"
          reason: Succeeded
          message: 1 deployment planned
        - type: Valid
          status: "True"
          reason: Succeeded
          message: the package is consistent
        - type: Stalled
          status: "True"
          reason: ImagePullFailed
          message: 'c in default: function f: image registry.example/oaas/none:1: Back-off pulling image
            "registry.example/oaas/none:1": ErrImagePull: rpc error: code = NotFound desc = failed
            to pull and unpack image "registry.example/oaas/none:1": failed to resolve reference
            "registry.example/oaas/none:1": registry.example/oaas/none:1: not found'
- name: a collection that serves
  health: Healthy
  object:
    apiVersion: oaas.io/v1alpha1
    kind: OdgmCollection
    metadata:
      name: quickstart-counter-default-5524205e-f3d641e1
      generation: 1
    status:
      observedGeneration: 1
      conditions:
        - type: Ready
          status: "True"
          reason: Available
          message: 4 of 4 partitions serve
        - type: DataReady
          status: "True"
          reason: Available
          message: 4 of 4 partitions serve
        - type: FullyReplicated
          status: "True"
          reason: Available
          message: every partition has its one replica
        - type: Rebalancing
          status: "False"
          reason: Succeeded
          message: nothing moves
- name: a target that serves
  health: Healthy
  object:
    apiVersion: rawstor.io/v1alpha1
    kind: OstTarget
    metadata:
      name: node-1-disk-1
      generation: 1
    status:
      observedGeneration: 1
      conditions:
        - type: Ready
          status: "True"
          reason: Available
          message: serving
        - type: DiskHealthy
          status: "True"
          reason: Available
          message: no errors
        - type: Drained
          status: "True"
          reason: Observed
          message: 0 objects are on it
        - type: Registered
          status: "True"
          reason: Succeeded
          message: incarnation 9cc7d8b1-b1f0-457b-ab61-f9e53f8ec745
- name: a volume without room
  health: Progressing
  object:
    apiVersion: rawstor.io/v1alpha1
    kind: RawstorVolume
    metadata:
      name: waits
      generation: 1
    status:
      observedGeneration: 1
      conditions:
        - type: Ready
          status: "False"
          reason: Unschedulable
          message: 2 hosts with 100Gi free wanted, there is none; node-1-disk-1 has 476.7Mi left
        - type: Allocated
          status: "False"
          reason: Unschedulable
          message: 2 hosts with 100Gi free wanted, there is none; node-1-disk-1 has 476.7Mi left
        - type: Redundant
          status: "False"
          reason: Pending
          message: it is not allocated yet
        - type: Reconciling
          status: "True"
          reason: Unschedulable
          message: 2 hosts with 100Gi free wanted, there is none; node-1-disk-1 has 476.7Mi left
- name: an environment with nodes
  health: Healthy
  object:
    apiVersion: oaas.io/v1alpha1
    kind: Environment
    metadata:
      name: default
      generation: 1
    status:
      observedGeneration: 1
      conditions:
        - type: Ready
          status: "True"
          reason: Available
          message: 2 of 2 nodes are ready
        - type: OperatorReady
          status: "True"
          reason: Available
          message: version 0.2.0 is running
        - type: Reachable
          status: "True"
          reason: Available
          message: this cluster
