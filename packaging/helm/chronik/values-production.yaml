# An example for production on Amazon EKS. docs/operate/kubernetes.md has the steps, and docs/reference/helm-chart.md
# says what the two Secrets contain.
zones: {source: node}
image:
  repository: registry.example/chronik
storage: {size: 500Gi, class: gp3}
resources:
  requests: {cpu: "2", memory: 8Gi}
  limits: {memory: 8Gi}

secrets: {settings: orders-settings, files: orders-tls}

external:
  type: LoadBalancer
  host: kafka-{id}.example.com
  sourceRanges: [192.0.2.0/24]
  annotations:
    external-dns.alpha.kubernetes.io/hostname: kafka-{id}.example.com

serviceAccount:
  annotations:
    eks.amazonaws.com/role-arn: arn:aws:iam::123456789012:role/chronik-orders

tolerations:
  - {key: dedicated, value: chronik, effect: NoSchedule}
affinity:
  podAntiAffinity:
    requiredDuringSchedulingIgnoredDuringExecution:
      - topologyKey: kubernetes.io/hostname
        labelSelector:
          matchLabels: {app.kubernetes.io/name: chronik, app.kubernetes.io/instance: orders}
topologySpreadConstraints:
  - topologyKey: topology.kubernetes.io/zone
    maxSkew: 1
    whenUnsatisfiable: DoNotSchedule
    labelSelector:
      matchLabels: {app.kubernetes.io/name: chronik, app.kubernetes.io/instance: orders}

settings: |
  access.acls = true
  audit.topic = true
  topics.auto_create = false
  admin.tls = { cert = "/secrets/tls.crt", key = "/secrets/tls.key" }
  peer_tls = { cert = "/secrets/tls.crt", key = "/secrets/tls.key", ca = "/secrets/ca.crt" }

  [[listeners]]
  name = "internal"
  bind = ":9092"
  tls = { cert = "/secrets/tls.crt", key = "/secrets/tls.key" }
  sasl = ["SCRAM-SHA-512"]

  [[listeners]]
  name = "external"
  bind = ":9094"
  tls = { cert = "/secrets/tls.crt", key = "/secrets/tls.key" }
  sasl = ["SCRAM-SHA-512"]

  [remote]
  url = "s3://example-chronik/orders"
  role = true

  [oauth]
  issuer = "https://login.example.com/realms/staff"
  groups_claim = "groups"
  name = "staff"
  client_id = "chronik-console"
