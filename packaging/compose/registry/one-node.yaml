# Adds the schema registry to the file of the same name in the parent directory.
#
#     docker compose -f one-node.yaml -f registry/one-node.yaml up --wait
#
# Its URL is http://localhost:8081 on this machine, and http://chronik:8081 in other containers.
services:
  chronik:
    ports: ["127.0.0.1:8081:8081"]
    environment:
      CHRONIK_REGISTRY_BIND: 0.0.0.0:8081
