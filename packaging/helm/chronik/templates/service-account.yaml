{{- with include "createdAccount" . -}}
# The identity that a cloud role is bound to. The cloud mounts a token of its own; nodes need none for Kubernetes.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ quote . }}
  labels: {{- include "labels" $ | nindent 4 }}
  {{- with $.Values.serviceAccount.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
automountServiceAccountToken: false
{{- end }}
