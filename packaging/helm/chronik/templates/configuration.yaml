apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "labels" . | nindent 4 }}
  annotations:
    chronik/secure-defaults: {{ include "secureDefaults" . | quote }}
    chronik/zones: {{ include "zones.source" . }}
    {{- if include "imageIsCurrent" . }}
    chronik/replicas: {{ include "replicas" . | quote }}
    chronik/shrunk-at: {{ include "scaling.shrunkAt" . | quote }}
    {{- end }}
data:
  chronik.toml: |
    {{- with .Values.settings }}
    {{- . | trim | nindent 4 }}
    {{ end }}
    {{- range $id := untilStep 1 (include "replicas" . | add1 | int) 1 }}
    [[peers]]
    id = {{ $id }}
    kafka = "{{ $.Release.Name }}-{{ $id }}.{{ include "domain" $ }}:9092"
    raft = "{{ $.Release.Name }}-{{ $id }}.{{ include "domain" $ }}:5001"
    {{ end }}
