{{/* The number of nodes. Neither value has a default in values.yaml, where it would hide the other one. */}}
{{- define "chronik.replicas" -}}
{{- .Values.replicas | default .Values.nodes | default 3 | int -}}
{{- end }}

{{/* The annotations in which the running release has recorded its choices, as JSON. */}}
{{- define "chronik.recorded" -}}
{{- lookup "v1" "ConfigMap" .Release.Namespace (include "chronik.fullname" .) | dig "metadata" "annotations" dict | toJson -}}
{{- end }}

{{/*
"true" in an installation, and in an upgrade that adds the chart to its parent, or nothing. Every namespace has the
ConfigMap kube-root-ca.crt, so it tells a missing cluster from a lookup that cannot reach Kubernetes.
*/}}
{{- define "chronik.isNew" -}}
{{- if or .Release.IsInstall (and (not (lookup "v1" "ConfigMap" .Release.Namespace (include "chronik.fullname" .)))
  (lookup "v1" "ConfigMap" .Release.Namespace "kube-root-ca.crt")
  (not (lookup "apps/v1" "StatefulSet" .Release.Namespace (include "chronik.fullname" .)))) }}true{{ end -}}
{{- end }}

{{/*
The events at which the scaling hook runs. Helm renders nothing for a rollback, so the hook always runs then. An
upgrade skips it if the number stays, unless a remaining Job or an unready pod may stem from an interrupted scaling.
*/}}
{{- define "chronik.scaling.events" -}}
{{- $set := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "chronik.fullname" .) -}}
{{- $replicas := include "chronik.replicas" . -}}
{{- $needed := ne (dig "spec" "replicas" 0 $set | toString) $replicas -}}
{{- with get (include "chronik.recorded" . | fromJson) "chronik/replicas" -}}
  {{- $needed = or (ne . $replicas) (ne (dig "status" "readyReplicas" 0 $set | toString) $replicas)
    (lookup "batch/v1" "Job" $.Release.Namespace (print (include "chronik.fullname" $) "-scale")) -}}
{{- end -}}
pre-rollback{{ if $needed }},pre-upgrade{{ end }}
{{- end }}

{{/*
The last revision that has scaled down to one or two nodes, or nothing. It restarts the nodes, which have derived their
default replication factors from a longer [[peers]].
*/}}
{{- define "chronik.scaling.shrunkAt" -}}
{{- $recorded := include "chronik.recorded" . | fromJson -}}
{{- $shrinks := lt (include "chronik.replicas" . | int) (min 3 (get $recorded "chronik/replicas" | int)) -}}
{{- $shrinks | ternary .Release.Revision (get $recorded "chronik/shrunk-at") -}}
{{- end }}

{{/* The labels of the hook's pod. Both differ from those of the nodes, so that no Service or anti-affinity selects it. */}}
{{- define "chronik.scaling.selector" -}}
app.kubernetes.io/name: {{ include "chronik.name" . }}-scale
app.kubernetes.io/instance: {{ .Release.Name }}-scale
{{- end }}
