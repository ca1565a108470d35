# What the Applications may do: this system and its packages, from one repository.
apiVersion: argoproj.io/v1alpha1
kind: AppProject
metadata:
  name: oaas
  namespace: argocd
  annotations:
    # Before the Applications, which belong to it.
    argocd.argoproj.io/sync-wave: "-1"
spec:
  description: OaaS operators and packages
  sourceRepos:
    - https://git.example.com/platform/oaas.git
  destinations:
    - server: "*"
      namespace: "*"
  clusterResourceWhitelist:
    - { group: "", kind: Namespace }
    - { group: admissionregistration.k8s.io, kind: ValidatingAdmissionPolicy }
    - { group: admissionregistration.k8s.io, kind: ValidatingAdmissionPolicyBinding }
    - { group: apiextensions.k8s.io, kind: CustomResourceDefinition }
    - { group: rbac.authorization.k8s.io, kind: ClusterRole }
    - { group: rbac.authorization.k8s.io, kind: ClusterRoleBinding }
    - { group: storage.k8s.io, kind: CSIDriver }
    - { group: storage.k8s.io, kind: StorageClass }
    - { group: oaas.io, kind: Environment }
    - { group: oaas.io, kind: Issuer }
    - { group: rawstor.io, kind: OstTarget }
    - { group: rawstor.io, kind: S3Store }
