{{/* "true" or "false": the value secureDefaults, with auto resolved. The ConfigMap records it for the next upgrade. */}}
{{- define "chronik.secureDefaults" -}}
{{- if kindIs "bool" .Values.secureDefaults -}}
  {{- .Values.secureDefaults -}}
{{- else if include "chronik.isNew" . -}}
  true
{{- else -}}
  {{- get (include "chronik.recorded" . | fromJson) "chronik/secure-defaults" | default "false" -}}
{{- end -}}
{{- end }}

{{/* The names of the variables in the value env and in the Secrets that Helm can read, as JSON. */}}
{{- define "chronik.givenVariables" -}}
{{- $given := keys ((.Values.secrets).values | default dict) -}}
{{- with (.Values.secrets).settings -}}
  {{- $given = concat $given (keys ((lookup "v1" "Secret" $.Release.Namespace .).data | default dict)) -}}
{{- end -}}
{{- range .Values.env }}{{ $given = append $given .name }}{{ end -}}
{{- toJson $given -}}
{{- end }}

{{/* "true" if the HTTP listener has a certificate, or nothing. */}}
{{- define "chronik.hasHTTPS" -}}
{{- if or (dig "admin" "tls" "cert" "" (include "chronik.settings" . | fromJson))
  (has "CHRONIK_ADMIN_TLS_CERT" (include "chronik.givenVariables" . | fromJsonArray)) }}true{{ end -}}
{{- end }}

{{/* The secure defaults are environment variables, so that the text of settings reaches the nodes as it is written. */}}
{{- define "chronik.secureDefaults.env" -}}
{{- if eq (include "chronik.secureDefaults" .) "true" -}}
{{- $settings := include "chronik.settings" . | fromJson -}}
{{- /* A variable of the container would override that of a Secret. */ -}}
{{- $given := include "chronik.givenVariables" . | fromJsonArray -}}
{{- $defaults := list "admin.require_login" "admin.require_tls" "access.disconnect_revoked" -}}
{{- /* Without TLS a scraper cannot authenticate. */ -}}
{{- if not (include "chronik.hasHTTPS" .) -}}
  {{- $defaults = append $defaults "admin.public_metrics" -}}
{{- end -}}
{{- range $defaults -}}
{{- $key := splitList "." . -}}
{{- $variable := printf "CHRONIK_%s" (join "_" $key | upper) -}}
{{- if not (or (has $variable $given) (hasKey (get $settings (first $key) | default dict) (last $key))) }}
- name: {{ $variable }}
  value: "true"
{{- end -}}
{{- end -}}
{{- end -}}
{{- end }}

{{/*
A checksum of all Secrets that the nodes read, or nothing. More people may read pods than Secrets, so the checksum
goes through scrypt (derivePassword), which makes it slow to test guessed passwords against it.
*/}}
{{- define "chronik.secrets.checksum" -}}
{{- $secrets := .Values.secrets | default dict -}}
{{- if ne (toString $secrets.restartOnChange) "false" -}}
  {{- $contents := list $secrets.values -}}
  {{- range list $secrets.settings $secrets.files | compact -}}
    {{- $contents = append $contents (lookup "v1" "Secret" $.Release.Namespace .).data -}}
  {{- end -}}
  {{- with compact $contents -}}
    {{- derivePassword 1 "maximum" (toJson .) (include "chronik.domain" $) "checksum" | sha256sum -}}
  {{- end -}}
{{- end -}}
{{- end }}

{{/* The name of the service account if the chart creates one, or nothing. */}}
{{- define "chronik.createdAccount" -}}
{{- $account := .Values.serviceAccount | default dict -}}
{{- $needed := or $account.annotations (and (not $account.name) (eq (include "chronik.zones.source" .) "node")) -}}
{{- if kindIs "bool" $account.create | ternary $account.create $needed -}}
  {{- $account.name | default (include "chronik.fullname" .) -}}
{{- else if $account.annotations -}}
  {{- fail "serviceAccount.annotations have no effect with create: false: annotate the existing account" -}}
{{- end -}}
{{- end }}
