{{- if kindIs "bool" .Values.requireRules }}
apiVersion: oaas.io/v1alpha1
kind: Environment
metadata:
  name: default
  labels:
    app.kubernetes.io/part-of: oaas-operator
    app.kubernetes.io/managed-by: {{ .Release.Service }}
  annotations:
    helm.sh/resource-policy: keep
    {{- /*
    Helm cannot create an object in the same step as its CRD. While the CRD is missing, a hook creates
    the Environment, with the annotations by which the next upgrade adopts it.
    */}}
    {{- if not (.Capabilities.APIVersions.Has "oaas.io/v1alpha1") }}
    helm.sh/hook: post-install
    meta.helm.sh/release-name: {{ .Release.Name | quote }}
    meta.helm.sh/release-namespace: {{ .Release.Namespace | quote }}
    {{- end }}
spec:
  requireRules: {{ .Values.requireRules }}
{{- end }}
