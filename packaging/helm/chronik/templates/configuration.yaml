{{- if include "chronik.enabled" . -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "chronik.fullname" . }}
  labels: {{- include "chronik.labels" . | nindent 4 }}
  annotations:
    {{- with include "chronik.peerSecret.stage" . }}
    chronik/peer-secret: {{ . }}
    {{- end }}
    chronik/zones: {{ include "chronik.zones.source" . }}
    chronik/replicas: {{ include "chronik.replicas" . | quote }}
    chronik/shrunk-at: {{ include "chronik.scaling.shrunkAt" . | quote }}
data:
  chronik.toml: |
    {{- with .Values.settings }}
    {{- . | trim | nindent 4 }}
    {{ end }}
    {{- range $id := untilStep 1 (include "chronik.replicas" . | add1 | int) 1 }}
    [[peers]]
    id = {{ $id }}
    kafka = "{{ include "chronik.fullname" $ }}-{{ $id }}.{{ include "chronik.domain" $ }}:9092"
    raft = "{{ include "chronik.fullname" $ }}-{{ $id }}.{{ include "chronik.domain" $ }}:5001"
    {{ end }}
{{- end }}
