{{- if include "chronik.enabled" . -}}
{{- $listener := include "chronik.external.listener" . | fromJson -}}
{{- range include "chronik.external.nodes" . | fromJsonArray }}
---
# Kafka clients connect to the leader of each partition, so each node needs an address of its own.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "chronik.fullname" $ }}-{{ .id }}-ext
  labels: {{- include "chronik.labels" $ | nindent 4 }}
  {{- with .annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ $.Values.external.type }}
  externalTrafficPolicy: {{ .policy }}
  # A node leads some partitions while it still catches up with others.
  publishNotReadyAddresses: true
  {{- with $.Values.external.class }}
  loadBalancerClass: {{ quote . }}
  {{- end }}
  {{- with $.Values.external.sourceRanges }}
  loadBalancerSourceRanges: {{- toYaml . | nindent 4 }}
  {{- end }}
  selector:
    {{- include "chronik.selector" $ | nindent 4 }}
    statefulset.kubernetes.io/pod-name: {{ include "chronik.fullname" $ }}-{{ .id }}
  ports:
    - name: kafka
      port: {{ .port }}
      targetPort: {{ include "chronik.port" $listener.port }}
      {{- if eq $.Values.external.type "NodePort" }}
      nodePort: {{ .port }}
      {{- end }}
{{- end }}
{{- end }}
