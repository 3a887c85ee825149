{{/*
The value zones.source, with auto resolved. An upgrade keeps what the release has, because "node" needs a ClusterRole
and may change the service account of the pods.
*/}}
{{- define "chronik.zones.source" -}}
{{- $source := (.Values.zones).source | default "auto" -}}
{{- $hasRack := or (include "chronik.settings" . | fromJson).rack (contains "\"CHRONIK_RACK\"" (toJson .Values)) -}}
{{- if ne $source "auto" -}}
  {{- $source -}}
{{- else if $hasRack -}}
  none
{{- else if include "chronik.isNew" . -}}
  node
{{- else -}}
  {{- get (include "chronik.recorded" . | fromJson) "chronik/zones" | default "none" -}}
{{- end -}}
{{- end }}

{{- define "chronik.zones.label" -}}
{{- (.Values.zones).label | default "topology.kubernetes.io/zone" -}}
{{- end }}

{{/*
The value affinity as JSON, with a preference for the zones that have the fewest nodes. A second topology spread
constraint would not do: the scheduler ignores all constraints for a machine that lacks one of their labels.
*/}}
{{- define "chronik.zones.affinity" -}}
{{- $affinity := .Values.affinity | default dict | deepCopy -}}
{{- if not (or .Values.topologySpreadConstraints $affinity.podAntiAffinity) -}}
  {{- $term := dict "topologyKey" (include "chronik.zones.label" .) "labelSelector" (dict "matchLabels" (include "chronik.selector" . | fromYaml)) -}}
  {{- $_ := set $affinity "podAntiAffinity"
    (dict "preferredDuringSchedulingIgnoredDuringExecution" (list (dict "weight" 100 "podAffinityTerm" $term))) -}}
{{- end -}}
{{- toJson $affinity -}}
{{- end }}
