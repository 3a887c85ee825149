{{- if include "chronik.enabled" . -}}
{{- $extra := include "chronik.scaling.volumes" . | fromJson -}}
# Announces new nodes, or drains and removes the last ones, before Helm changes the StatefulSet. The Job has the
# configuration of the running release. That is optional, since Argo CD runs the hook before an installation too.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "chronik.fullname" . }}-scale
  labels: {{- include "chronik.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: {{ include "chronik.scaling.events" . }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  template:
    metadata:
      labels: {{- merge (include "chronik.scaling.selector" . | fromYaml) (.Values.podLabels | default dict) | toYaml | nindent 8 }}
      {{- with .Values.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      restartPolicy: Never
      {{- with and (not (include "chronik.createdAccount" .)) (.Values.serviceAccount).name }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      {{- include "chronik.pod.common" . | nindent 6 }}
      {{- with (.Values.affinity).nodeAffinity }}
      affinity:
        nodeAffinity: {{- toYaml . | nindent 10 }}
      {{- end }}
      containers:
        - name: scale
          {{- include "chronik.container.common" . | nindent 10 }}
          args: [kubernetes, scale, {{ include "chronik.replicas" . | quote }}]
          terminationMessagePolicy: FallbackToLogsOnError
          env:
            - {name: CHRONIK_CONFIG, value: /etc/chronik/chronik.toml}
            - {name: CHRONIK_NODE_ID, value: "1"}
            {{- with (.Values.secrets).peer }}
            - name: CHRONIK_PEER_SECRET
              valueFrom:
                secretKeyRef: {name: {{ quote . }}, key: CHRONIK_PEER_SECRET, optional: true}
            {{- end }}
            {{- with .Values.env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- with include "chronik.settingsSecrets" . | fromJsonArray }}
          envFrom:
            {{- range . }}
            - secretRef: {name: {{ quote . }}, optional: true}
            {{- end }}
          {{- end }}
          resources:
            requests: {cpu: 50m, memory: 64Mi}
            limits: {cpu: 500m, memory: 256Mi}
          volumeMounts:
            - {name: configuration, mountPath: /etc/chronik}
            {{- if (.Values.secrets).files }}
            - {name: secrets, mountPath: /secrets, readOnly: true}
            {{- end }}
            {{- with $extra.mounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - name: configuration
          configMap: {name: {{ quote (include "chronik.fullname" .) }}, optional: true}
        {{- with (.Values.secrets).files }}
        - name: secrets
          secret: {secretName: {{ quote . }}, defaultMode: 0440, optional: true}
        {{- end }}
        {{- range $extra.volumes }}
        - {{ toJson . }}
        {{- end }}
{{- end }}
