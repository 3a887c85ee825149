# Three nodes on one machine, to try a cluster: it outlives the loss of any one of them, but not of the machine.
#
#     docker load < dist/chronik-VERSION-image-amd64.tar
#     docker compose -f three-nodes.yaml up --wait
#     docker compose -f three-nodes.yaml exec node-1 chronik cluster status
#
# Clients on this machine connect to localhost:9092, those in containers beside it to node-1:19092.
name: chronik-three

x-node: &node
  image: chronik:latest
  restart: unless-stopped
  stop_grace_period: 30s # longer than limits.drain_time
  configs:
    - source: settings
      target: /etc/chronik/chronik.toml

services:
  node-1:
    <<: *node
    ports: ["127.0.0.1:9092:9092"]
    volumes: ["data-1:/data"]
    environment:
      CHRONIK_CONFIG: /etc/chronik/chronik.toml
      CHRONIK_NODE_ID: 1
      CHRONIK_ADVERTISE: localhost:9092

  node-2:
    <<: *node
    ports: ["127.0.0.1:9093:9092"]
    volumes: ["data-2:/data"]
    environment:
      CHRONIK_CONFIG: /etc/chronik/chronik.toml
      CHRONIK_NODE_ID: 2
      CHRONIK_ADVERTISE: localhost:9093

  node-3:
    <<: *node
    ports: ["127.0.0.1:9094:9092"]
    volumes: ["data-3:/data"]
    environment:
      CHRONIK_CONFIG: /etc/chronik/chronik.toml
      CHRONIK_NODE_ID: 3
      CHRONIK_ADVERTISE: localhost:9094

volumes:
  data-1:
  data-2:
  data-3:

configs:
  settings:
    content: |
      # Port 5001 is not published, but with "none" any container in this network can act as a node. To prevent
      # that, put CHRONIK_PEER_SECRET into a file .env beside this one. "openssl rand -hex 32" makes a secret.
      peer_secret = "${CHRONIK_PEER_SECRET:-none}"

      [bind]
      kafka = "0.0.0.0:9092"

      # Told to clients as the host of their node below, with this port.
      [[listeners]]
      name = "containers"
      bind = "0.0.0.0:19092"

      [[peers]]
      id = 1
      kafka = "node-1:9092"
      raft = "node-1:5001"

      [[peers]]
      id = 2
      kafka = "node-2:9092"
      raft = "node-2:5001"

      [[peers]]
      id = 3
      kafka = "node-3:9092"
      raft = "node-3:5001"
