{{/* What the pods of the nodes and of the hook have in common. */}}
{{- define "chronik.pod.common" -}}
automountServiceAccountToken: false
enableServiceLinks: false
{{- $defaults := dict "runAsNonRoot" true "runAsUser" 65532 "runAsGroup" 65532 "fsGroup" 65532
  "fsGroupChangePolicy" "OnRootMismatch" "seccompProfile" (dict "type" "RuntimeDefault") }}
securityContext: {{- include "chronik.securityContext" (list $defaults .Values.podSecurityContext) | nindent 2 }}
{{- range $key := list "nodeSelector" "tolerations" "priorityClassName" }}
{{- with index $.Values $key }}
{{ dict $key . | toYaml }}
{{- end }}
{{- end }}
{{- with include "chronik.pullSecrets" . | fromJsonArray }}
imagePullSecrets:
  {{- range . }}
  - name: {{ . }}
  {{- end }}
{{- end }}
{{- end }}

{{/* What all containers have in common. */}}
{{- define "chronik.container.common" -}}
image: "{{ include "chronik.repository" . }}:{{ .Values.image.tag | default (.Chart.AppVersion | replace "+" "-") }}"
{{- $defaults := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) }}
securityContext: {{- include "chronik.securityContext" (list $defaults .Values.securityContext) | nindent 2 }}
{{- end }}

{{/*
Takes a list of the defaults and of a value, whose keys replace them. Null and "" remove a key. The defaults are not in
values.yaml, because "helm upgrade --reuse-values" would lose them.
*/}}
{{- define "chronik.securityContext" -}}
{{- $context := first . -}}
{{- range $key, $value := last . -}}
  {{- if or (kindIs "invalid" $value) (eq (toString $value) "") -}}
    {{- $_ := unset $context $key -}}
  {{- else if and (kindIs "map" $value) (hasKey $context $key) -}}
    {{- range $inner, $setting := $value }}{{ $_ := set (get $context $key) $inner $setting }}{{ end -}}
  {{- else -}}
    {{- $_ := set $context $key $value -}}
  {{- end -}}
{{- end -}}
{{- toYaml $context -}}
{{- end }}

{{/*
The extra volumes and mounts of the hook as JSON, which needs the files that the settings name. A claim may be bound to
the machine of a node, and a Secret or a ConfigMap may not exist before an installation.
*/}}
{{- define "chronik.scaling.volumes" -}}
{{- $volumes := dict -}}
{{- range .Values.extraVolumes | default list | deepCopy -}}
  {{- with .secret | default .configMap }}{{ $_ := set . "optional" true }}{{ end -}}
  {{- if not (or .persistentVolumeClaim .ephemeral) }}{{ $_ := set $volumes .name . }}{{ end -}}
{{- end -}}
{{- $mounts := list -}}
{{- range .Values.extraVolumeMounts -}}
  {{- if hasKey $volumes .name }}{{ $mounts = append $mounts . }}{{ end -}}
{{- end -}}
{{- dict "volumes" $volumes "mounts" $mounts | toJson -}}
{{- end }}

{{/*
The names of the Secrets with settings, as JSON. The generated peer secret is first, so that it yields to one in a Secret
that did not exist yet when the chart was rendered.
*/}}
{{- define "chronik.settingsSecrets" -}}
{{- list (and (include "chronik.peerSecret.isGenerated" .) (include "chronik.peerSecret.name" .)) (.Values.secrets).settings
  (and (.Values.secrets).values (print (include "chronik.fullname" .) "-values")) | compact | toJson -}}
{{- end }}
