{{- with and (include "chronik.enabled" .) (include "chronik.createdAccount" .) -}}
# The identity that a cloud role and the role for zones are bound to. The container of the node gets no API token.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ quote . }}
  labels: {{- include "chronik.labels" $ | nindent 4 }}
  {{- with ($.Values.serviceAccount).annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
automountServiceAccountToken: false
{{- end }}
