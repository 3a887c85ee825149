{{- if and (include "chronik.enabled" .) (.Values.serviceMonitor).enabled -}}
{{- $monitor := .Values.serviceMonitor -}}
{{- $name := include "chronik.fullname" . -}}
{{- $common := pick $monitor "interval" "scrapeTimeout" "basicAuth" "authorization" "tlsConfig" | deepCopy -}}
{{- if or $common.tlsConfig (include "chronik.hasHTTPS" .) -}}
  {{- /* Prometheus connects to the IP address of a pod, which no certificate names. All nodes have the same one. */ -}}
  {{- $server := dict "serverName" (printf "%s-1.%s" $name (include "chronik.domain" .)) -}}
  {{- $_ := set $common "tlsConfig" (merge ($common.tlsConfig | default dict) $server) -}}
  {{- $_ = set $common "scheme" "https" -}}
{{- end -}}
# The two jobs of packaging/monitoring/prometheus.yml. Of the Services, only the headless one has the port http.
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ $name }}
  labels: {{- merge (include "chronik.labels" . | fromYaml) ($monitor.labels | default dict) | toYaml | nindent 4 }}
spec:
  selector:
    matchLabels: {{- include "chronik.selector" . | nindent 6 }}
  endpoints:
    {{- range $job, $path := dict "chronik" "/metrics" "chronik-kafka" "/metrics/kafka" }}
    - port: http
      path: {{ $path }}
      {{- range $key, $value := $common }}
      {{- with $value }}
      {{ $key }}: {{ toJson . }}
      {{- end }}
      {{- end }}
      relabelings:
        - {action: replace, targetLabel: job, replacement: {{ $job }}}
        # The address of a pod changes at each restart.
        - {action: replace, targetLabel: instance, sourceLabels: [namespace, pod], separator: /}
        {{- with $monitor.relabelings }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- $rules := $monitor.metricRelabelings | default list }}
      {{- if eq $job "chronik-kafka" }}
      # No two nodes report the same series, and one continues when another node leads its partition.
      {{- $cluster := dict "action" "replace" "targetLabel" "instance" "replacement" (print $.Release.Namespace "/" $name) }}
      {{- $rules = concat (list $cluster (dict "action" "labeldrop" "regex" "pod")) $rules }}
      {{- end }}
      {{- with $rules }}
      metricRelabelings: {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- end }}
{{- end }}
