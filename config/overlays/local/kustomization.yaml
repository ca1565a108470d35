# One throw-away cluster: everything but the CRDs, the gateway also on a node port.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../namespaces
  - ../../aggregated-roles
  - ../../operators/oaas
  - ../../operators/rawstor
  - ../../mds
  - ../../gateway
  - environment.yaml
  - gateway-node-port.yaml
# Here each image has the tag of its own content, so that none follows from another.
patches:
  - target:
      kind: Deployment
      name: oaas-operator
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/args/-
        value: --odgm-image=oaas-operator.local/odgm:dev
      - op: add
        path: /spec/template/spec/containers/0/args/-
        value: --runner-image=oaas-operator.local/runner:dev
      - op: add
        path: /spec/template/spec/containers/0/args/-
        value: --allowed-pod-settings=*
  - target:
      kind: Deployment
      name: rawstor-operator
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/args/-
        value: --ost-image=oaas-operator.local/ost:dev
  - target:
      kind: Deployment
      name: gateway
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/args/-
        value: --sockets
