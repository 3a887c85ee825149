#!/usr/bin/env bash
# chart.sh DIST: checks the Helm chart, and runs the program with the configurations and environments that it renders.
# It needs root, for a network of its own in which the chart's ports are free.
set -euo pipefail
[ $$ = 1 ] || exec unshare --net --mount --pid --fork --kill-child --mount-proc "$0" "$@"
chart=$(realpath "$1"/*-chart.tgz)
guide=$(realpath "$(dirname "$0")/../../docs/operate/kubernetes.md")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
tar --extract --gzip --file "$(echo "$1"/chronik-*-linux-*.tar.gz)" --directory "$work" --strip-components 1
tar --extract --gzip --file "$chart" --directory "$work" --strip-components 1 chronik/values-production.yaml
cd "$work"

helm lint --quiet --strict "$chart" --set secrets.peer=orders-peers

# All names lead to one address of this network. It is no loopback address, so its requests count as another pod's.
machine=192.0.2.1
ip link set lo up
ip address add $machine/32 dev lo
printf '127.0.0.1 localhost\n%s orders-1.orders-nodes.shop.svc kafka-1.example.com\n' $machine >hosts
mount --bind hosts /etc/hosts

# render [FLAG...] writes release.yaml, and from it the configuration and the variables that have literal values.
render() {
  helm template orders "$chart" --namespace shop "$@" >release.yaml
  sed -n "/^  chronik.toml: |/,/^---/{s#/secrets/#$work/#g; s/^    //p}" release.yaml >chronik.toml
  grep -q 'raft = "orders-1.orders-nodes.shop.svc:5001"' chronik.toml
  mapfile -t variables < <(sed -n '/- name: CHRONIK_/{N; s/.*name: \(.*\)\n *value: /\1=/p}' release.yaml |
    sed "s/\"//g; s/\$(HOST_IP)/$machine/g; s#=/data/#=data/#")
  pod=(env --ignore-environment "${variables[@]}" CHRONIK_CONFIG=chronik.toml CHRONIK_NODE_ID=1
    CHRONIK_ACCESS_FIRST_USER=admin:password CHRONIK_STORAGE_WAL_FILE_BYTES=4MiB)
  if grep -q 'key: CHRONIK_PEER_SECRET' release.yaml; then pod+=(CHRONIK_PEER_SECRET=the-secret-of-the-nodes); fi
}

# says TEXT COMMAND...: the output of the command has to contain the text.
says() {
  local output
  output=$("${@:2}" 2>&1) || :
  [[ $output == *"$1"* ]] || { printf '%s\ngot: %s\nwant: %s\n' "${*:2}" "$output" "$1"; return 1; }
}

# start runs node 1 with its init container, its probes and its preStop hook, and the scaling hook.
start() {
  mkdir data
  ./chronik kubernetes zone data/.zone --label=zone --zone=a
  "${pod[@]}" ./chronik start 2>log &
  node=$!
  "${pod[@]}" ./chronik cluster ready --copies --wait 60s || { cat log; return 1; }
  sed -n 's#.*command: \[/usr/bin/chronik-server, \(.*\)\]#\1#p' release.yaml | tr -d , | xargs -L 1 "${pod[@]}" ./chronik
  says "ready for 1 pods" "${pod[@]}" ./chronik kubernetes scale 1
}
stop() { kill "$node"; wait "$node"; rm -r data; }
status() { curl --silent --noproxy '*' --max-time 60 --output /dev/null --write-out '%{http_code}' "$@"; }

says secrets.peer helm template orders "$chart"
render --set secrets.peer=orders-peers
"${pod[@]}" ./chronik config check

echo "-- logins without TLS, and NodePorts"
listeners='
[[listeners]]
name = "internal"
bind = ":9092"
sasl = ["SCRAM-SHA-512"]
[[listeners]]
name = "external"
bind = ":9094"
sasl = ["SCRAM-SHA-512"]'
logins=(--set 'external.type=NodePort,secrets.peer=orders-peers'
  --set-string "settings=admin.public_metrics = false$listeners")
render "${logins[@]}" --set nodes=5
says "advertise = \"$machine:30005\"" "${pod[@]}" CHRONIK_NODE_ID=5 ./chronik config show
render "${logins[@]}" --set nodes=1
start
says 200 status $machine:10001/metrics
says 403 status $machine:10001/metrics/kafka
says 403 status $machine:10001/login
says 403 status --user admin:password $machine:10001/admin/log
says 401 status localhost:10001/admin/log
says 200 status --user admin:password localhost:10001/admin/log
stop

echo "-- public metrics"
render "${logins[@]}" --set nodes=1 --set-string "settings=admin.public_metrics = true$listeners"
start
says 200 status $machine:10001/metrics/kafka
says 403 status $machine:10001/login
stop

echo "-- the certificate and the values of the guide"
sed -n '/^openssl req/,/^$/p' "$guide" | bash -e 2>/dev/null
sed -n '/^replicas: /,/^```/p' "$guide" | sed '$d' >values.yaml
render --values values.yaml
"${pod[@]}" "$(<settings.env)" ./chronik config check --production
render --values values.yaml --set replicas=1
start
says healthy "${pod[@]}" CHRONIK_PASSWORD=password ./chronik cluster status --user admin --wait 60s
stop

echo "-- the example for production"
issue() { openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -days 90 "$@" 2>/dev/null; }
issue -subj /CN=ca -keyout ca.key -out ca.crt
issue -subj /CN=orders -keyout tls.key -out tls.crt -CA ca.crt -CAkey ca.key -addext basicConstraints=CA:FALSE \
  -addext extendedKeyUsage=serverAuth,clientAuth \
  -addext 'subjectAltName=DNS:*.orders-nodes.shop.svc,DNS:orders.shop.svc,DNS:*.example.com'
render --values values-production.yaml
says 'advertise = "kafka-3.example.com:9094"' "${pod[@]}" CHRONIK_NODE_ID=3 ./chronik config show
"${pod[@]}" CHRONIK_ACCESS_FIRST_USER=admin:a-password-that-is-long ./chronik config check --production
sed -i '/^  \[remote\]/,$d' values-production.yaml # There is no bucket and no OpenID provider here.
render --values values-production.yaml --set nodes=1
start
client() { CHRONIK_PASSWORD=password ./chronik "$@" --server kafka-1.example.com:9094 --ca ca.crt --user admin; }
client topic create greetings
echo hello | client write greetings
says hello client read greetings
says ://kafka-1.example.com:9094 client config show --node 1
says 401 status --cacert ca.crt https://orders-1.orders-nodes.shop.svc:10001/metrics/kafka
says 200 status --cacert ca.crt --user admin:password https://orders-1.orders-nodes.shop.svc:10001/metrics/kafka
stop
