{{/* What the pods of the nodes and of the hook have in common. */}}
{{- define "pod.common" -}}
automountServiceAccountToken: false
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault
{{- range $key := list "nodeSelector" "tolerations" "priorityClassName" }}
{{- with index $.Values $key }}
{{ dict $key . | toYaml }}
{{- end }}
{{- end }}
{{- with (.Values.image).pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ . }}
  {{- end }}
{{- end }}
{{- end }}

{{/* What all containers have in common. */}}
{{- define "container.common" -}}
image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default (.Chart.AppVersion | replace "+" "-") }}"
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]
{{- end }}

{{/* The names of the Secrets with settings, as JSON. */}}
{{- define "settingsSecrets" -}}
{{- list (.Values.secrets).settings (and (.Values.secrets).values (print .Release.Name "-values")) | compact | toJson -}}
{{- end }}

{{/* "true" if the image is known to have "cluster live" and "cluster can-stop", which came with 0.4.0, or nothing. */}}
{{- define "imageHasProbes" -}}
{{- $tag := .Values.image.tag | default "" | toString -}}
{{- $ownImage := has $tag (list "" (.Chart.AppVersion | replace "+" "-")) -}}
{{- if or $ownImage (regexMatch `^v?(0\.([4-9]|[1-9][0-9]+)|[1-9][0-9]?\.[0-9]+)\b` $tag) }}true{{ end -}}
{{- end }}
