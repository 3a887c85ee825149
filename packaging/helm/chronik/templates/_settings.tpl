{{/*
The settings as JSON. What cannot work on Kubernetes is refused here, before a node is stopped for it. What else is
wrong with them, the first node that gets them says, and the others go on as they were.
*/}}
{{- define "chronik.settings" -}}
{{- $settings := .Values.settings | default "" | fromToml -}}
{{- with $settings.Error }}{{ fail (printf "settings: %s" .) }}{{ end -}}
{{- $bind := $settings.bind | default dict -}}
{{- $ours := dict "peers" $settings.peers "node_id" $settings.node_id "data_dir" $settings.data_dir
  "data_dirs" $settings.data_dirs "bind.raft" $bind.raft "bind.metrics" $bind.metrics "kubernetes" $settings.kubernetes -}}
{{- range $key, $value := $ours -}}
  {{- if $value }}{{ fail (printf "settings: %s comes from the chart: leave it out" $key) }}{{ end -}}
{{- end -}}
{{- if not (has (regexFind ":[0-9]+$" ($bind.kafka | default "")) (list "" ":9092")) }}
  {{- fail "settings: the port of bind.kafka is 9092: give [[listeners]] others" }}
{{- end -}}
{{- $nodes := include "chronik.replicas" . | int -}}
{{- $copies := dict "replication_factor" $settings.replication_factor
  "groups.offsets_replication_factor" (dig "groups" "offsets_replication_factor" 0 $settings)
  "transactions.state_replication_factor" (dig "transactions" "state_replication_factor" 0 $settings) -}}
{{- range $key, $value := $copies -}}
  {{- if gt (int $value) $nodes }}{{ fail (printf "settings: %s is %v, but replicas is %d" $key $value $nodes) }}{{ end -}}
{{- end -}}
{{- $advertised := list (dig "advertise" "kafka" "" $settings) -}}
{{- range $settings.listeners }}{{ $advertised = append $advertised .advertise }}{{ end -}}
{{- if and (gt $nodes 1) (compact $advertised) }}
  {{- fail "settings: with advertise clients are told one address for all nodes: leave it out, and use the value external for clients outside" }}
{{- end -}}
{{- $hasFiles := or (.Values.secrets).files (regexMatch `"mountPath":"/secrets[/"]` (toJson .Values.extraVolumeMounts)) -}}
{{- if and (contains "\"/secrets/" (toJson $settings)) (not $hasFiles) }}
  {{- fail "settings name files in /secrets: secrets.files has to name the Secret with them" }}
{{- end -}}
{{- toJson $settings -}}
{{- end }}

{{/* The ports for clients, as JSON: 9092, unless there are only [[listeners]], and those of these. */}}
{{- define "chronik.ports" -}}
{{- $settings := include "chronik.settings" . | fromJson -}}
{{- $first := dig "bind" "kafka" (empty $settings.listeners | ternary ":9092" "off") $settings -}}
{{- $ports := list -}}
{{- range prepend ($settings.listeners | default list) (dict "bind" $first) -}}
  {{- if not (regexMatch `^(off$|127\.|localhost|\[::1\])` .bind) -}}
    {{- $ports = append $ports (regexFind ":[0-9]+$" .bind | trimPrefix ":" | default "9092" | int) -}}
  {{- end -}}
{{- end -}}
{{- if not $ports }}{{ fail "settings: no client reaches a listener that is for the pod itself" }}{{ end -}}
{{- uniq $ports | toJson -}}
{{- end }}

{{/* Kubernetes wants a name for each port. */}}
{{- define "chronik.port" -}}
{{ eq (int .) 9092 | ternary "kafka" (printf "kafka-%d" (int .)) }}
{{- end }}

{{/* The port at which other pods reach the schema registry, or nothing. */}}
{{- define "chronik.registry.port" -}}
{{- $enabled := (.Values.registry).enabled | default false -}}
{{- $bind := dig "registry" "bind" "" (include "chronik.settings" . | fromJson) | default (ternary ":8081" "off" $enabled) -}}
{{- if not (regexMatch `^(off$|127\.|localhost|\[::1\])` ($bind | trim | lower)) -}}
  {{- regexFind ":[0-9]+$" (trim $bind) | trimPrefix ":" | default "8081" -}}
{{- else if $enabled -}}
  {{- fail (printf "settings: registry.bind is %s, which no client reaches, but registry.enabled is true" $bind) -}}
{{- end -}}
{{- end }}
