{{- with (.Values.secrets).values -}}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $.Release.Name }}-values
  labels: {{- include "labels" $ | nindent 4 }}
data:
  {{- range $name, $value := . }}
  {{ $name }}: {{ b64enc $value | quote }}
  {{- end }}
{{- end }}
