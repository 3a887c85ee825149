{{/*
The variables in the Secrets that Helm can read and in the value env, as a JSON object. A later source overrides an earlier
one, as in the container. A variable with valueFrom has the value "unknown".
*/}}
{{- define "chronik.givenVariables" -}}
{{- $given := dict -}}
{{- with (.Values.secrets).settings -}}
  {{- range $name, $value := (lookup "v1" "Secret" $.Release.Namespace .).data }}{{ $_ := set $given $name (b64dec $value) }}{{ end -}}
{{- end -}}
{{- range $name, $value := (.Values.secrets).values }}{{ $_ := set $given $name $value }}{{ end -}}
{{- range .Values.env }}{{ $_ := set $given .name (hasKey . "valueFrom" | ternary "unknown" .value) }}{{ end -}}
{{- toJson $given -}}
{{- end }}

{{/* Takes a list of the context, a table and a key. Returns "true" or "false", or nothing if no value names that switch. */}}
{{- define "chronik.switch" -}}
{{- $context := index . 0 }}{{ $table := index . 1 }}{{ $key := index . 2 -}}
{{- $variable := get (include "chronik.givenVariables" $context | fromJson) (printf "CHRONIK_%s_%s" $table $key | upper) -}}
{{- with $variable | default (include "chronik.settings" $context | fromJson | dig $table $key "" | toString) -}}
  {{- not (has (trim . | lower) (list "false" "off" "no" "0")) -}}
{{- end -}}
{{- end }}

{{/* "true" if the HTTP listener has a certificate, or nothing. */}}
{{- define "chronik.hasHTTPS" -}}
{{- if or (dig "admin" "tls" "cert" "" (include "chronik.settings" . | fromJson))
  (include "chronik.givenVariables" . | fromJson).CHRONIK_ADMIN_TLS_CERT }}true{{ end -}}
{{- end }}

{{/* "true" if the cluster has authentication or ACLs, or nothing. It follows Config.HasLogins of actors/config. */}}
{{- define "chronik.hasLogins" -}}
{{- $settings := include "chronik.settings" . | fromJson -}}
{{- $signs := list (eq (include "chronik.switch" (list . "access" "acls")) "true") ($settings.oauth).client_id -}}
{{- range $settings.issuers }}{{ $signs = append $signs .client_id }}{{ end -}}
{{- range $settings.listeners }}{{ $signs = concat $signs (list .sasl (eq (dig "tls" "clients" "" . | lower) "required")) }}{{ end -}}
{{- range $name, $value := include "chronik.givenVariables" . | fromJson -}}
  {{- $variable := print $name "=" (upper (default "" $value)) -}}
  {{- $signs = append $signs
    (regexMatch `^CHRONIK_(LISTENERS_\w+_(SASL=.|TLS_CLIENTS=REQUIRED)|(OAUTH|ISSUERS_\w+)_CLIENT_ID=.)` $variable) -}}
{{- end -}}
{{- if compact $signs }}true{{ end -}}
{{- end }}

{{/*
Refuses secureDefaults: false, and a cluster whose metrics of topics and groups would be out of reach unnoticed: they need a
login, which the nodes do not take over plain HTTP.
*/}}
{{- define "chronik.checkSecurity" -}}
{{- if eq (toString .Values.secureDefaults) "false" }}
  {{- fail (print "secureDefaults: false has no effect: remove it or set it to true, and put into settings those that you need of "
    "admin.require_login = false, admin.require_tls = false and access.disconnect_revoked = false") }}
{{- end -}}
{{- $monitor := .Values.serviceMonitor | default dict -}}
{{- if and (include "chronik.hasLogins" .) (not (include "chronik.hasHTTPS" .)) (not $monitor.tlsConfig)
  (ne (include "chronik.switch" (list . "admin" "require_login")) "false")
  (ne (include "chronik.switch" (list . "admin" "require_tls")) "false") -}}
  {{- $public := include "chronik.switch" (list . "admin" "public_metrics") -}}
  {{- if or (not $public) (and (eq $public "false") $monitor.enabled) }}
    {{- fail (print "settings: with logins and without HTTPS, Prometheus cannot read the metrics of topics and groups. Choose one: "
      "admin.tls, and a user for Prometheus; admin.require_tls = false, which sends passwords in clear text; "
      "admin.public_metrics = true, which shows the names of topics and groups to every pod; "
      "or admin.public_metrics = false and no serviceMonitor, to do without these metrics") }}
  {{- end -}}
{{- end -}}
{{- end }}

{{/*
A checksum of the Secrets that the values name, or nothing. More people may read pods than Secrets, so the checksum
goes through scrypt (derivePassword), which makes it slow to test guessed passwords against it.
*/}}
{{- define "chronik.secrets.checksum" -}}
{{- $secrets := .Values.secrets | default dict -}}
{{- if ne (toString $secrets.restartOnChange) "false" -}}
  {{- $contents := list $secrets.values -}}
  {{- range list $secrets.settings $secrets.files $secrets.peer | compact -}}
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
