{{- if include "chronik.enabled" . -}}
# Machines are emptied one after the other.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "chronik.fullname" . }}
  labels: {{- include "chronik.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "chronik.selector" . | nindent 6 }}
{{- end }}
