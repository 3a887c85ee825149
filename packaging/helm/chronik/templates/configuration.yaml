apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "labels" . | nindent 4 }}
  annotations:
    chronik/secure-defaults: {{ include "secureDefaults" . | quote }}
data:
  chronik.toml: |
    {{- with .Values.settings }}
    {{- . | trim | nindent 4 }}
    {{ end }}
    {{- range $id := untilStep 1 (add1 .Values.nodes | int) 1 }}
    [[peers]]
    id = {{ $id }}
    kafka = "{{ $.Release.Name }}-{{ $id }}.{{ include "domain" $ }}:9092"
    raft = "{{ $.Release.Name }}-{{ $id }}.{{ include "domain" $ }}:5001"
    {{ end }}
