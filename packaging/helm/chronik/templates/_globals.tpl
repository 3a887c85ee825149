{{/*
The value global as JSON, or an empty object without useGlobals. A parent may have set it for its other dependencies,
and that must not change the image or the volumes of a running cluster.
*/}}
{{- define "chronik.globals" -}}
{{- and .Values.useGlobals .Values.global | default dict | toJson -}}
{{- end }}

{{/* The value image.repository, with global.imageRegistry in place of its registry. */}}
{{- define "chronik.repository" -}}
{{- with (include "chronik.globals" . | fromJson).imageRegistry -}}
  {{- trimSuffix "/" . }}/{{ regexReplaceAll `^(localhost|[^/]*[.:][^/]*)/` $.Values.image.repository "" -}}
{{- else -}}
  {{- .Values.image.repository -}}
{{- end -}}
{{- end }}

{{/* The names of the Secrets for the registry, as JSON. An entry of global.imagePullSecrets is NAME or {name: NAME}. */}}
{{- define "chronik.pullSecrets" -}}
{{- $names := (.Values.image).pullSecrets | default list -}}
{{- range (include "chronik.globals" . | fromJson).imagePullSecrets -}}
  {{- if kindIs "map" . }}{{ $names = append $names .name }}{{ else }}{{ $names = append $names . }}{{ end -}}
{{- end -}}
{{- uniq $names | toJson -}}
{{- end }}

{{/* The storage class of the volumes, or nothing. */}}
{{- define "chronik.storageClass" -}}
{{- $globals := include "chronik.globals" . | fromJson -}}
{{- coalesce (.Values.storage).class $globals.storageClass $globals.defaultStorageClass | default "" -}}
{{- end }}
