{{- if include "chronik.enabled" . -}}
# Where clients begin: any node tells them the addresses of all.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "chronik.fullname" . }}
  labels: {{- include "chronik.labels" . | nindent 4 }}
spec:
  selector: {{- include "chronik.selector" . | nindent 4 }}
  ports:
    {{- range include "chronik.ports" . | fromJsonArray }}
    - {name: {{ include "chronik.port" . }}, port: {{ . }}, targetPort: {{ include "chronik.port" . }}}
    {{- end }}
    {{- with include "chronik.registry.port" . }}
    - {name: registry, port: {{ . }}, targetPort: registry}
    {{- end }}
---
# Gives each node a name of its own. Nodes have to find each other before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "chronik.fullname" . }}-nodes
  labels: {{- include "chronik.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "chronik.selector" . | nindent 4 }}
  ports:
    {{- range include "chronik.ports" . | fromJsonArray }}
    - {name: {{ include "chronik.port" . }}, port: {{ . }}, targetPort: {{ include "chronik.port" . }}}
    {{- end }}
    - {name: raft, port: 5001, targetPort: raft}
    - {name: http, port: 10001, targetPort: http}
    {{- with include "chronik.registry.port" . }}
    - {name: registry, port: {{ . }}, targetPort: registry}
    {{- end }}
{{- end }}
