# Where clients begin: any node tells them the addresses of all.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "labels" . | nindent 4 }}
spec:
  selector: {{- include "selector" . | nindent 4 }}
  ports:
    {{- range include "ports" . | fromJsonArray }}
    - {name: {{ include "port" . }}, port: {{ . }}, targetPort: {{ include "port" . }}}
    {{- end }}
    {{- with include "registry.port" . }}
    - {name: registry, port: {{ . }}, targetPort: registry}
    {{- end }}
---
# Gives each node a name of its own. Nodes have to find each other before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-nodes
  labels: {{- include "labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "selector" . | nindent 4 }}
  ports:
    {{- range include "ports" . | fromJsonArray }}
    - {name: {{ include "port" . }}, port: {{ . }}, targetPort: {{ include "port" . }}}
    {{- end }}
    - {name: raft, port: 5001, targetPort: raft}
    - {name: http, port: 10001, targetPort: http}
    {{- with include "registry.port" . }}
    - {name: registry, port: {{ . }}, targetPort: registry}
    {{- end }}
