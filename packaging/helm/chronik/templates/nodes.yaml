{{- if include "chronik.enabled" . -}}
{{- include "chronik.checkName" . -}}
{{- include "chronik.checkSecurity" . -}}
{{- $zones := include "chronik.zones.source" . -}}
{{- $stopWait := .Values.stopWaitSeconds | default 3600 | int -}}
{{- $furtherDisks := list -}}
{{- range untilStep 2 (add1 (.Values.storage.disks | default 1) | int) 1 -}}
{{- $furtherDisks = append $furtherDisks (printf "data-%d" .) -}}
{{- end -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "chronik.fullname" . }}
  labels: {{- include "chronik.labels" . | nindent 4 }}
  {{- with .Values.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  replicas: {{ include "chronik.replicas" . }}
  serviceName: {{ include "chronik.fullname" . }}-nodes
  # Nodes start together, since a new cluster needs them all. With this policy a rollout may wait only for the
  # pods that it has updated, and delete one while a pod with a lower number is down. The preStop hook covers that.
  podManagementPolicy: Parallel
  ordinals:
    start: 1
  selector:
    matchLabels: {{- include "chronik.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- merge (include "chronik.labels" . | fromYaml) (.Values.podLabels | default dict) | toYaml | nindent 8 }}
      annotations:
        # Other settings restart the nodes. Other [[peers]] do not, since nodes learn of each other from the metadata.
        checksum/configuration: {{ print (.Values.settings | default "" | trim) (include "chronik.scaling.shrunkAt" .) | sha256sum | quote }}
        {{- with include "chronik.secrets.checksum" . }}
        checksum/secrets: {{ quote . }}
        {{- end }}
        {{- with include "chronik.peerSecret.stage" . }}
        chronik/peer-secret: {{ . }}
        {{- end }}
        {{- with (.Values.serviceAccount).annotations }}
        # A pod gets its cloud role when it is created.
        checksum/service-account: {{ toJson . | sha256sum | quote }}
        {{- end }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      {{- with include "chronik.createdAccount" . | default (.Values.serviceAccount).name }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      {{- include "chronik.pod.common" . | nindent 6 }}
      # Time for preStop and limits.drain_time.
      terminationGracePeriodSeconds: {{ add $stopWait 60 }}
      {{- with include "chronik.zones.affinity" . | fromJson }}
      affinity: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.topologySpreadConstraints }}
      topologySpreadConstraints: {{- toYaml . | nindent 8 }}
      {{- else }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "chronik.selector" . | nindent 14 }}
      {{- end }}
      {{- if ne $zones "none" }}
      initContainers:
        - name: zone
          {{- include "chronik.container.common" . | nindent 10 }}
          args:
            - kubernetes
            - zone
            - /data/.zone
            - --label={{ include "chronik.zones.label" . }}
            - {{ eq $zones "node" | ternary "--machine=$(MACHINE)" "--zone=$(ZONE)" }}
          terminationMessagePolicy: FallbackToLogsOnError
          env:
            - name: MACHINE
              valueFrom:
                fieldRef:
                  fieldPath: spec.nodeName
            - name: ZONE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['{{ include "chronik.zones.label" . }}']
          # The same resources cost nothing, and keep the pod's class of service.
          resources: {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            # With an emptyDir for the file, "kubectl drain" would refuse to evict the pod.
            - {name: data, mountPath: /data}
            {{- if eq $zones "node" }}
            - {name: api-token, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
            {{- end }}
      {{- end }}
      containers:
        - name: chronik
          {{- include "chronik.container.common" . | nindent 10 }}
          args: [start]
          env:
            - name: CHRONIK_CONFIG
              value: /etc/chronik/chronik.toml
            - name: CHRONIK_NODE_ID
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['apps.kubernetes.io/pod-index']
            {{- with $furtherDisks }}
            - name: CHRONIK_DATA_DIRS
              value: /{{ join ",/" . }}
            {{- end }}
            - name: CHRONIK_BIND_METRICS
              value: 0.0.0.0:10001
            - name: CHRONIK_BIND_RAFT
              value: 0.0.0.0:5001
            {{- if and (.Values.registry).enabled (not (dig "registry" "bind" "" (include "chronik.settings" . | fromJson))) }}
            - name: CHRONIK_REGISTRY_BIND
              value: 0.0.0.0:8081
            {{- end }}
            - name: CHRONIK_KUBERNETES_POD_ADDRESS
              value: "{{ include "chronik.fullname" . }}-{id}.{{ include "chronik.domain" . }}:5001"
            {{- if ne $zones "none" }}
            - name: CHRONIK_KUBERNETES_ZONE_FILE
              value: /data/.zone
            {{- end }}
            {{- $reconciler := (include "chronik.settings" . | fromJson).reconciler | default dict }}
            {{- if not (or (hasKey $reconciler "maintenance_on_stop") (contains "_MAINTENANCE_ON_STOP\"" (toJson .Values))) }}
            # A stop does what "cluster maintenance on" does, until the node is back and has caught up.
            - name: CHRONIK_RECONCILER_MAINTENANCE_ON_STOP
              value: "true"
            {{- end }}
            {{- with (.Values.secrets).peer }}
            - name: CHRONIK_PEER_SECRET
              valueFrom:
                secretKeyRef: {name: {{ quote . }}, key: CHRONIK_PEER_SECRET}
            {{- end }}
            {{- with include "chronik.external.env" . }}
            {{- trim . | nindent 12 }}
            {{- end }}
            {{- with .Values.env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- with include "chronik.settingsSecrets" . | fromJsonArray }}
          envFrom:
            {{- range . }}
            - secretRef:
                name: {{ . }}
            {{- end }}
          {{- end }}
          ports:
            {{- range include "chronik.ports" . | fromJsonArray }}
            - {name: {{ include "chronik.port" . }}, containerPort: {{ . }}}
            {{- end }}
            - {name: raft, containerPort: 5001}
            - {name: http, containerPort: 10001}
            {{- with include "chronik.registry.port" . }}
            - {name: registry, containerPort: {{ . }}}
            {{- end }}
          # A command asks /healthz, since the HTTP listener may want a certificate, of which Kubernetes has none.
          # After a crash a node reads its log before it listens. That may take long on a slow disk.
          startupProbe:
            exec:
              command: [/usr/bin/chronik-server, cluster, live]
            periodSeconds: 2
            timeoutSeconds: 10
            failureThreshold: 1800
            terminationGracePeriodSeconds: 30
          # Two minutes of failures restart a node, so a pause of one minute does not.
          livenessProbe:
            exec:
              command: [/usr/bin/chronik-server, cluster, live]
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 12
            terminationGracePeriodSeconds: 30
          # Whether clients are served, and the replicas have caught up, so that the next one can be stopped. The command
          # knows how the listener wants to be asked. A node whose disk is full serves consumers, so it stays.
          readinessProbe:
            exec:
              command: [/usr/bin/chronik-server, cluster, ready, --copies]
            periodSeconds: 5
            timeoutSeconds: 5
          lifecycle:
            preStop:
              exec:
                # Other replicas may be out of sync when this node is stopped: another machine may have failed.
                command: [/usr/bin/chronik-server, cluster, can-stop, --wait, {{ $stopWait }}s, --delay, 5s]
          resources: {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /data}
            {{- range $furtherDisks }}
            - {name: {{ . }}, mountPath: /{{ . }}}
            {{- end }}
            # A subPath is not updated in a running container. Otherwise the probes of all nodes would read new
            # settings, such as admin.tls, before their nodes are restarted, and would fail at the same time.
            - {name: configuration, mountPath: /etc/chronik/chronik.toml, subPath: chronik.toml}
            {{- if (.Values.secrets).files }}
            - {name: secrets, mountPath: /secrets, readOnly: true}
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - name: configuration
          configMap:
            name: {{ include "chronik.fullname" . }}
        {{- with (.Values.secrets).files }}
        - name: secrets
          secret:
            secretName: {{ . }}
            defaultMode: 0440
        {{- end }}
        {{- if eq $zones "node" }}
        - name: api-token
          projected:
            sources:
              - serviceAccountToken: {path: token, expirationSeconds: 600}
              - configMap: {name: kube-root-ca.crt}
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumeClaimTemplates:
    {{- range prepend $furtherDisks "data" }}
    - metadata:
        name: {{ . }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with include "chronik.storageClass" $ }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests:
            storage: {{ $.Values.storage.size }}
    {{- end }}
{{- end }}
