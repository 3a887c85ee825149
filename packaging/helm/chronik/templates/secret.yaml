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
