{{/* The image of a program: its reference in image.references, else REGISTRY/NAME:TAG. */}}
{{- define "oaas-operator.image" -}}
{{- $root := index . 0 -}}
{{- $name := index . 1 -}}
{{- $image := $root.Values.image -}}
{{- get $image.references $name | default (printf "%s/%s:%s" (trimSuffix "/" $image.registry) $name $image.tag) -}}
{{- end -}}

{{/* Names of the pull secrets with commas between them, as the operators' flag wants them. */}}
{{- define "oaas-operator.pullSecrets" -}}
{{- $names := list -}}
{{- range .Values.imagePullSecrets -}}{{- $names = append $names .name -}}{{- end -}}
{{- join "," $names -}}
{{- end -}}

{{/* "true" on OpenShift, otherwise empty. The value `openshift` decides; if it is null, the cluster's APIs do. */}}
{{- define "oaas-operator.openshift" -}}
{{- $found := .Capabilities.APIVersions.Has "security.openshift.io/v1" -}}
{{- if ternary .Values.openshift $found (kindIs "bool" .Values.openshift) -}}true{{- end -}}
{{- end -}}

{{/* "true" if the VolumeSnapshotClass is wanted, otherwise empty. If its value is null, the cluster's APIs decide. */}}
{{- define "oaas-operator.snapshotClass" -}}
{{- $found := .Capabilities.APIVersions.Has "snapshot.storage.k8s.io/v1" -}}
{{- $create := (.Values.csi.snapshotClass).create -}}
{{- if ternary $create $found (kindIs "bool" $create) -}}true{{- end -}}
{{- end -}}

{{/*
A pod's security context as JSON, from (list ROOT MANIFEST'S USER'S). OpenShift assigns the ids itself and
refuses others. A field of the user's replaces the manifest's, and null removes it.
*/}}
{{- define "oaas-operator.podSecurity" -}}
{{- $context := index . 1 -}}
{{- if include "oaas-operator.openshift" (index . 0) -}}
{{- $context = omit $context "runAsUser" "runAsGroup" "fsGroup" -}}
{{- end -}}
{{- range $key, $value := index . 2 -}}
{{- if kindIs "invalid" $value -}}{{- $_ := unset $context $key -}}{{- else -}}{{- $_ := set $context $key $value -}}{{- end -}}
{{- end -}}
{{- toJson $context -}}
{{- end -}}
