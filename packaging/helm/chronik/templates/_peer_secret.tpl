{{/*
"true" if the chart generates the peer secret, or nothing. Where lookup cannot reach Kubernetes, each rendering would have
another secret, which would cut off the next pod that restarts. That is refused. Only there is a list without any fields:
Kubernetes answers with one even before the namespace exists.
*/}}
{{- define "chronik.peerSecret.isGenerated" -}}
{{- $settings := include "chronik.settings" . | fromJson -}}
{{- $given := include "chronik.givenVariables" . | fromJson -}}
{{- $requiresTLS := and (or ($settings.peer_tls).cert $given.CHRONIK_PEER_TLS_CERT)
  (not (or ($settings.peer_tls).allow_plaintext $given.CHRONIK_PEER_TLS_ALLOW_PLAINTEXT)) -}}
{{- if not (or (.Values.secrets).peer $settings.peer_secret $settings.peer_secret_file $requiresTLS
  $given.CHRONIK_PEER_SECRET $given.CHRONIK_PEER_SECRET_FILE) -}}
  {{- if not (or (lookup "v1" "ConfigMap" .Release.Namespace "kube-root-ca.crt")
    (lookup "v1" "ConfigMap" .Release.Namespace "")) -}}
    {{- fail (print "secrets.peer: the chart cannot keep a generated peer secret, because it is rendered without access to "
      "Kubernetes, as by \"helm template\" or Argo CD: set secrets.peer to the name of a Secret with the entry "
      "CHRONIK_PEER_SECRET, or give settings a peer_tls. For a cluster that runs without a secret, the entry is \"NEW none\" "
      "until all pods have restarted, and then \"NEW\"") -}}
  {{- end -}}
  true
{{- end -}}
{{- end }}

{{- define "chronik.peerSecret.name" -}}
{{ include "chronik.fullname" . }}-peers
{{- end }}

{{/*
Whether the nodes ask each other for the generated secret, or nothing if there is none.

  the running release                                  this revision   peer_secret
  does not exist                                       required        "NEW"
  has no generated secret                              optional        "NEW none"
  is optional, and some pod is of an earlier revision  optional        "NEW none"
  is optional in all pods                              required        "NEW"
  is required                                          required        "NEW"

The ConfigMap records required too, because the StatefulSet is deleted for an upgrade that changes its volumes.
*/}}
{{- define "chronik.peerSecret.stage" -}}
{{- if include "chronik.peerSecret.isGenerated" . -}}
  {{- $set := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "chronik.fullname" .) -}}
  {{- $isInAllPods := and (dig "spec" "template" "metadata" "annotations" "chronik/peer-secret" "" $set)
    (eq (dig "status" "observedGeneration" 0 $set | int) (dig "metadata" "generation" 0 $set | int))
    (eq (dig "status" "updatedReplicas" 0 $set | int) (dig "spec" "replicas" 0 $set | int)) -}}
  {{- $wasRequired := eq (get (include "chronik.recorded" . | fromJson) "chronik/peer-secret") "required" -}}
  {{- if or $isInAllPods $wasRequired (and (not $set) (include "chronik.isNew" .)) }}required{{ else }}optional{{ end -}}
{{- end -}}
{{- end }}

{{/* The value of the generated secret. Only secret.yaml may include it, since each call draws another first secret. */}}
{{- define "chronik.peerSecret.value" -}}
{{- $name := include "chronik.peerSecret.name" . -}}
{{- $stored := lookup "v1" "Secret" .Release.Namespace $name | dig "data" "CHRONIK_PEER_SECRET" "" | b64dec -}}
{{- $words := without (regexFindAll `\S+` $stored -1) "none" | join " " -}}
{{- if and (not $words) (get (include "chronik.recorded" . | fromJson) "chronik/peer-secret") }}
  {{- fail (printf "the peer secret of the running nodes is missing from the Secret %s: restore it, or %s" $name
    "name another Secret in secrets.peer and restart all pods together") }}
{{- end -}}
{{- $words | default (randAlphaNum 48) }}{{ if eq (include "chronik.peerSecret.stage" .) "optional" }} none{{ end -}}
{{- end }}
