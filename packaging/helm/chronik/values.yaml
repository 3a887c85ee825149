# How to install, secure and scale: https://github.com/chronik-go/chronik/blob/main/docs/operate/kubernetes.md

# The switch for "condition: chronik.enabled" in a parent's Chart.yaml. With false, the chart has no objects.
# enabled: true

# The objects have the name of the release. With nameOverride it is RELEASE-NAME, and fullnameOverride replaces all of it.
# Choose before the installation: with another name, the nodes get new and empty volumes.
nameOverride: ""
fullnameOverride: ""

# Whether global.imageRegistry, global.imagePullSecrets and global.storageClass or global.defaultStorageClass apply.
useGlobals: false

# How many nodes: one, or three and more. A majority (quorum) has to run for the cluster to work.
# The default is 3. "helm upgrade" adds nodes, or drains and removes the last ones. Without it, the value nodes counts.
# replicas: 3

zones:
  # Where each node finds its zone, which becomes its rack:
  #   node  in the Node object of its machine. The chart creates a ClusterRole that reads Nodes.
  #   pod   in the label of its pod, which needs Kubernetes 1.35 and no role.
  #   none  nowhere.
  #   auto  is node in a new installation, and an upgrade keeps what the release has. With Argo CD, choose another one.
  source: auto
  label: topology.kubernetes.io/zone

image:
  # Where your cluster can pull it from. "make dist" builds it, for a registry of your own.
  repository: chronik
  # The version of the chart if it is empty. Another tag has to be of the same release.
  tag: ""
  # Names of Secrets with the credentials for the registry.
  pullSecrets: []

storage:
  # Of each node. Kubernetes refuses an upgrade with another size. If the class lets volumes grow, change the
  # PersistentVolumeClaims, then the size here, and before the upgrade: kubectl delete statefulset NAME --cascade=orphan
  size: 20Gi
  # Kubernetes' default class if it is empty. Local disks are fastest, and nodes replace what a lost one had.
  class: ""
  # Volumes of each node, all of that size and class: /data, /data-2 and so on (docs/operate/disks.md). Another number
  # needs the same "kubectl delete statefulset". Drain a volume on all nodes before you lower it.
  disks: 1

# Half of the memory is for the system's page cache, which serves consumers.
resources:
  requests:
    cpu: 500m
    memory: 1Gi
  limits:
    memory: 2Gi

# Settings as in chronik.toml, all but the nodes and their addresses: docs/reference/settings.md. The Services get the ports
# of [[listeners]]. With logins and without admin.tls, choose how metrics are scraped: docs/reference/helm-chart.md#logins.
# settings: |
#   [log]
#   retention_time = "3d"
settings: ""

registry:
  # Serves the schema registry at port 8081 of the Services. Its TLS and limits go into [registry] in settings.
  enabled: false

secrets:
  # Name of a Secret whose entries are settings, such as CHRONIK_ACCESS_FIRST_USER and CHRONIK_ADMIN_API_KEY.
  settings: ""
  # Name of a Secret whose entries are files, such as tls.crt. They are in /secrets, for settings to name. With
  # admin.tls.clients = "required" the certificate of admin.tls has to be one for clients, too: probes show it.
  files: ""
  # Name of a Secret with the entry CHRONIK_PEER_SECRET; it may be that of secrets.settings. If it is empty, and the nodes
  # have neither peer_tls nor peer_secret, the chart generates a secret. That does not work with "helm template" or Argo CD.
  peer: ""
  # Secret settings for a Secret that the chart creates, such as CHRONIK_ADMIN_API_KEY: "...". They take precedence over
  # those of secrets.settings. Helm stores them with the release.
  values: {}
  # Whether "helm upgrade" restarts the nodes if one of these Secrets has changed.
  restartOnChange: true

# Access for clients outside of Kubernetes, through one Service for each node. {id} stands for the node's number.
external:
  # LoadBalancer or NodePort. Empty: there is no access from outside.
  type: ""
  # The name of the entry of [[listeners]] in settings that these clients use.
  listener: external
  # The host that clients are told, such as "kafka-{id}.example.com". With NodePort, empty means the IP address of the
  # machine that runs the pod.
  host: ""
  # With NodePort: the port of node 1. Node 2 has the next one, and so on.
  firstNodePort: 30001
  # Annotations of each Service, such as external-dns.alpha.kubernetes.io/hostname: "kafka-{id}.example.com".
  annotations: {}
  # With LoadBalancer: its loadBalancerClass, and the networks that may connect.
  class: ""
  sourceRanges: []
  # Local keeps the addresses of clients, which ACLs, quotas and the audit log use. Empty means Local, except for a
  # NodePort with a host, which may name another machine than the pod's and therefore needs Cluster.
  trafficPolicy: ""
  # The host, port and annotations of single nodes, such as "2": {host: 192.0.2.7}.
  nodes: {}
  # Allows a listener without authentication, or one that takes PLAIN or OAUTHBEARER without TLS.
  allowInsecure: false

serviceAccount:
  # Whether the chart creates the account. With auto it does if there are annotations, or if zones come from Nodes and
  # there is no name.
  create: auto
  # Empty: the name of the other objects if the account is created, and otherwise the default account of the namespace.
  name: ""
  # Such as eks.amazonaws.com/role-arn. A node uses the role for its bucket if settings has remote.role = true.
  # azure.workload.identity/client-id needs azure.workload.identity/use: "true" in podLabels instead.
  annotations: {}

# More environment variables, as in a container. A value may contain $(CHRONIK_NODE_ID).
env: []

# More volumes, as in a pod, and their mounts in the container of a node. The scaling hook gets all but claims.
extraVolumes: []
extraVolumeMounts: []

# Keys that replace those of the pods' security context, which are runAsNonRoot, runAsUser, runAsGroup and fsGroup 65532,
# fsGroupChangePolicy and seccompProfile. "" removes a key, as OpenShift needs it for the three ids.
podSecurityContext: {}
# The same for the containers, which have a read-only root file system, no capabilities and no privilege escalation.
securityContext: {}

# A ServiceMonitor for the Prometheus Operator, which scrapes /metrics and /metrics/kafka of each node.
serviceMonitor:
  enabled: false
  # Those by which your Prometheus selects monitors, such as release: kube-prometheus-stack.
  labels: {}
  # The rest is as in an endpoint of a ServiceMonitor. With admin.tls, give tlsConfig the CA, and basicAuth a user.
  interval: ""
  scrapeTimeout: ""
  tlsConfig: {}
  basicAuth: {}
  authorization: {}
  relabelings: []
  metricRelabelings: []

# Annotations of the StatefulSet, and annotations and labels of its pods.
annotations: {}
podAnnotations: {}
podLabels: {}

# Scheduling, as in a pod. Without topologySpreadConstraints the nodes prefer different machines, and also
# different zones unless affinity has a podAntiAffinity.
nodeSelector: {}
tolerations: []
affinity: {}
topologySpreadConstraints: []
priorityClassName: ""

# How long a deleted pod keeps serving while another node is down or behind, for example during a rollout.
stopWaitSeconds: 3600
