{{/*
The names of all templates begin with "chronik.", since a chart shares them with its parent and the other dependencies.
*/}}

{{/* "true", unless the value enabled is false. Without a condition in the parent's Chart.yaml, Helm does not read it. */}}
{{- define "chronik.enabled" -}}
{{- if ne (toString .Values.enabled) "false" }}true{{ end -}}
{{- end }}

{{/*
The name of the objects, or how it begins. By default it lacks the name of the chart, unlike in other charts: the
volumes and the addresses of existing nodes depend on it.
*/}}
{{- define "chronik.fullname" -}}
{{- if .Values.fullnameOverride -}}
  {{- .Values.fullnameOverride -}}
{{- else if contains (.Values.nameOverride | default "") .Release.Name -}}
  {{- .Release.Name -}}
{{- else -}}
  {{- .Release.Name }}-{{ .Values.nameOverride -}}
{{- end -}}
{{- end }}

{{/*
The label app.kubernetes.io/name. The alias of a dependency tells the clusters of one release apart. It does not count
with the default names, because Kubernetes refuses to change the selector of an existing StatefulSet.
*/}}
{{- define "chronik.name" -}}
{{- .Values.nameOverride | default (eq (include "chronik.fullname" .) .Release.Name | ternary "chronik" .Chart.Name) -}}
{{- end }}

{{/* Refuses a name with which no pod could be created, or which would replace a running cluster by an empty one. */}}
{{- define "chronik.checkName" -}}
{{- $name := include "chronik.fullname" . -}}
{{- if ne $name .Release.Name -}}
  {{- if gt (len $name) 52 }}
    {{- fail (printf "the name %s has more than 52 characters: set a shorter fullnameOverride" $name) }}
  {{- end -}}
  {{- $labels := lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name | dig "metadata" "labels" dict -}}
  {{- if and (eq .Chart.Name "chronik") (eq (get $labels "app.kubernetes.io/name") "chronik")
    (eq (get $labels "app.kubernetes.io/instance") .Release.Name) }}
    {{- fail (printf "the cluster %s would be replaced by an empty one, %s: leave out nameOverride and fullnameOverride" .Release.Name $name) }}
  {{- end -}}
{{- end -}}
{{- end }}

{{/* What all objects of a release have in common. */}}
{{- define "chronik.labels" -}}
{{ include "chronik.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | replace "+" "_" | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{/* What finds the pods of a release. */}}
{{- define "chronik.selector" -}}
app.kubernetes.io/name: {{ include "chronik.name" . }}
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{/* The domain of the nodes: node 1 is chronik-1.chronik-nodes.NAMESPACE.svc, for clients in all namespaces. */}}
{{- define "chronik.domain" -}}
{{ include "chronik.fullname" . }}-nodes.{{ .Release.Namespace }}.svc
{{- end }}
