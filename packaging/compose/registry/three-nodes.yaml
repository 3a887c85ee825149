# Adds the schema registry to the file of the same name in the parent directory.
#
#     docker compose -f three-nodes.yaml -f registry/three-nodes.yaml up --wait
#
# Nodes 1 to 3 serve it at ports 8081 to 8083: http://localhost:8081 on this machine, http://node-1:8081 in containers.
services:
  node-1:
    ports: ["127.0.0.1:8081:8081"]
    environment:
      CHRONIK_REGISTRY_BIND: 0.0.0.0:8081

  node-2:
    ports: ["127.0.0.1:8082:8082"]
    environment:
      CHRONIK_REGISTRY_BIND: 0.0.0.0:8082

  node-3:
    ports: ["127.0.0.1:8083:8083"]
    environment:
      CHRONIK_REGISTRY_BIND: 0.0.0.0:8083
