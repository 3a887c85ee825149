# Whoever reaches the port for nodes can act as one, so only nodes and the hook do, where Kubernetes' network heeds policies.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: {{- include "selector" . | nindent 14 }}
        - podSelector:
            matchLabels: {{- include "scaling.selector" . | nindent 14 }}
      ports:
        - port: raft
    - ports:
        - port: http
        {{- range include "ports" . | fromJsonArray }}
        - port: {{ include "port" . }}
        {{- end }}
        {{- with include "registry.port" . }}
        - port: {{ . }}
        {{- end }}
