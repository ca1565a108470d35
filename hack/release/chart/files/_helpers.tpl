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
