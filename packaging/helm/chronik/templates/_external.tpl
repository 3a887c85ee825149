{{/* The entry of [[listeners]] for clients outside of Kubernetes, as JSON with its port. Empty without external.type. */}}
{{- define "chronik.external.listener" -}}
{{- $listener := dict -}}
{{- if (.Values.external).type -}}
  {{- $name := .Values.external.listener | default "external" -}}
  {{- range (include "chronik.settings" . | fromJson).listeners -}}
    {{- if eq (toString .name) $name }}{{ $listener = . }}{{ end -}}
  {{- end -}}
  {{- if not $listener }}{{ fail (printf "external.listener: settings has no [[listeners]] with the name %q" $name) }}{{ end -}}
  {{- if not (regexMatch `^(0\.0\.0\.0|\[::\])?:[0-9]+$` (toString $listener.bind)) }}
    {{- fail (printf "external.listener: %s has to listen on all addresses, as with bind = \":9094\"" $name) }}
  {{- end -}}
  {{- if lt (include "chronik.ports" . | fromJsonArray | len) 2 }}
    {{- fail "external: clients inside of Kubernetes need a listener too: add one, or keep the open one with bind.kafka = \":9092\"" }}
  {{- end -}}
  {{- if not .Values.external.allowInsecure -}}
    {{- if not (or $listener.sasl (eq (dig "tls" "clients" "" $listener | lower) "required")) }}
      {{- fail (printf "external.listener: %s has no authentication: give it sasl, or set external.allowInsecure" $name) }}
    {{- end -}}
    {{- if and (regexMatch "(?i)plain|oauthbearer" (toJson $listener.sasl)) (not ($listener.tls).cert) }}
      {{- fail (printf "external.listener: %s takes credentials in clear text: give it tls, or set external.allowInsecure" $name) }}
    {{- end -}}
  {{- end -}}
  {{- $_ := set $listener "port" (regexFind "[0-9]+$" $listener.bind | atoi) -}}
{{- end -}}
{{- toJson $listener -}}
{{- end }}

{{/* The entries of external.possibleNodes for the nodes that exist. */}}
{{- define "chronik.external.nodes" -}}
{{- $all := include "chronik.external.possibleNodes" . | fromJsonArray -}}
{{- slice $all 0 (min (len $all) (include "chronik.replicas" .)) | toJson -}}
{{- end }}

{{/*
A JSON list with the id, address, port, traffic policy and annotations of each node's Service. It includes the nodes that
may be added later, so that the environment of the pods does not depend on their number.
*/}}
{{- define "chronik.external.possibleNodes" -}}
{{- $nodes := list -}}
{{- with $listener := include "chronik.external.listener" . | fromJson -}}
  {{- $external := $.Values.external -}}
  {{- $isNodePort := eq $external.type "NodePort" -}}
  {{- if and $isNodePort (or $external.sourceRanges $external.class) }}
    {{- fail "external: sourceRanges and class work only with a LoadBalancer" }}
  {{- end -}}
  {{- $taken := dict -}}
  {{- range $index := until 100 -}}
    {{- $exists := lt $index (include "chronik.replicas" $ | int) -}}
    {{- $id := add1 $index | toString -}}
    {{- $own := get ($external.nodes | default dict) $id | default dict -}}
    {{- $host := $own.host | default $external.host | default "" | replace "{id}" $id -}}
    {{- if not (or $host $isNodePort) }}
      {{- if not $exists }}{{ break }}{{ end -}}
      {{- fail (printf "external.host: node %s needs the name or address of its load balancer, such as kafka-{id}.example.com" $id) }}
    {{- end -}}
    {{- $port := $own.port | default ($isNodePort | ternary (add ($external.firstNodePort | default 30001) $index) $listener.port) | int -}}
    {{- $address := printf (regexMatch "^$|:" $host | ternary "[%s]:%d" "%s:%d") ($host | default "$(HOST_IP)") $port -}}
    {{- $key := $isNodePort | ternary (printf "port %d" $port) (lower $address) -}}
    {{- with and $exists (get $taken $key) }}{{ fail (printf "external: nodes %s and %s both have %s: each needs its own" . $id $key) }}{{ end -}}
    {{- $_ := set $taken $key $id -}}
    {{- $policy := $external.trafficPolicy | default (and $isNodePort (ne $host "") | ternary "Cluster" "Local") -}}
    {{- $annotations := merge dict ($own.annotations | default dict) ($external.annotations | default dict) -}}
    {{- $nodes = append $nodes (dict "id" $id "address" $address "port" $port "policy" $policy
      "annotations" (toJson $annotations | replace "{id}" $id | fromJson)) -}}
  {{- end -}}
{{- end -}}
{{- toJson $nodes -}}
{{- end }}

{{/* The environment variables from which each node takes its own address. */}}
{{- define "chronik.external.env" -}}
{{- with include "chronik.external.listener" . | fromJson -}}
{{- $addresses := list -}}
{{- range include "chronik.external.possibleNodes" $ | fromJsonArray }}{{ $addresses = append $addresses (printf "%s=%s" .id .address) }}{{ end }}
- name: HOST_IP
  valueFrom:
    fieldRef:
      fieldPath: status.hostIP
- name: CHRONIK_LISTENERS_{{ regexReplaceAll "[.-]" .name "_" | upper }}_ADVERTISE
  value: {{ join "," $addresses | quote }}
{{- end -}}
{{- end }}
