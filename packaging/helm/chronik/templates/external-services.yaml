{{- $listener := include "external.listener" . | fromJson -}}
{{- range include "external.nodes" . | fromJsonArray }}
---
# Kafka clients connect to the leader of each partition, so each node needs an address of its own.
apiVersion: v1
kind: Service
metadata:
  name: {{ $.Release.Name }}-{{ .id }}-ext
  labels: {{- include "labels" $ | nindent 4 }}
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
    {{- include "selector" $ | nindent 4 }}
    statefulset.kubernetes.io/pod-name: {{ $.Release.Name }}-{{ .id }}
  ports:
    - name: kafka
      port: {{ .port }}
      targetPort: {{ include "port" $listener.port }}
      {{- if eq $.Values.external.type "NodePort" }}
      nodePort: {{ .port }}
      {{- end }}
{{- end }}
