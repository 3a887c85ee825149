{{- with and (include "chronik.enabled" .) (.Values.secrets).values -}}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "chronik.fullname" $ }}-values
  labels: {{- include "chronik.labels" $ | nindent 4 }}
data:
  {{- range $name, $value := . }}
  {{ $name }}: {{ b64enc $value | quote }}
  {{- end }}
{{- end }}
{{- if and (include "chronik.enabled" .) (include "chronik.peerSecret.isGenerated" .) }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "chronik.peerSecret.name" . }}
  labels: {{- include "chronik.labels" . | nindent 4 }}
  annotations:
    # Pods that a rollout has not replaced yet need it to restart a container, also when the new revision has none.
    helm.sh/resource-policy: keep
data:
  CHRONIK_PEER_SECRET: {{ include "chronik.peerSecret.value" . | b64enc | quote }}
{{- end }}
