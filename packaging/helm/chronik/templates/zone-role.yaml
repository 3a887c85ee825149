{{- if and (include "chronik.enabled" .) (eq (include "chronik.zones.source" .) "node") -}}
{{- $name := printf "chronik:%s:%s" .Release.Namespace (include "chronik.fullname" .) -}}
# The init container gets the Node of its pod. If that has no zone, it lists one Node that has.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}
  labels: {{- include "chronik.labels" . | nindent 4 }}
rules:
  - {apiGroups: [""], resources: [nodes], verbs: [get, list]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $name }}
  labels: {{- include "chronik.labels" . | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ quote $name }}}
subjects:
  - kind: ServiceAccount
    name: {{ include "chronik.createdAccount" . | default (.Values.serviceAccount).name | default "default" | quote }}
    namespace: {{ quote .Release.Namespace }}
{{- end }}
