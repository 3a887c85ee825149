{{- if include "chronik.enabled" . -}}
# Whoever reaches the port for nodes can act as one, so only nodes and the hook do, where Kubernetes' network heeds policies.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "chronik.fullname" . }}
  labels: {{- include "chronik.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "chronik.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: {{- include "chronik.selector" . | nindent 14 }}
        - podSelector:
            matchLabels: {{- include "chronik.scaling.selector" . | nindent 14 }}
      ports:
        - port: raft
    - ports:
        - port: http
        {{- range include "chronik.ports" . | fromJsonArray }}
        - port: {{ include "chronik.port" . }}
        {{- end }}
        {{- with include "chronik.registry.port" . }}
        - port: {{ . }}
        {{- end }}
{{- end }}
