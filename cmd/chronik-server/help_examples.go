package main

// examples has the command lines that end the help of a command, by its path. Every group needs some.
var examples = map[string][]string{
	"": {
		"start --bind 127.0.0.1",
		"topic create orders --partitions 3",
		"read orders --last 10 --follow",
	},
	"start": {
		"start --bind 127.0.0.1 --registry",
		"start --config /etc/chronik/chronik.toml",
	},
	"dev": {"dev", "dev --nodes 1 --port 9092 --registry"},
	"chaos": {
		"chaos --feed orders --expect invoices -- python billing.py",
		"chaos --feed orders --result ./ids --exactly-once -- ./bill",
		"chaos --sent ./confirmed --expect orders -- java -jar shop.jar",
	},
	"config": {
		"config check chronik.toml --production",
		"config set log.retention_time 30d",
		"config from-kafka server.properties",
	},
	"topic": {
		"topic create orders --partitions 3 retention.ms=2w",
		"topic set 'orders-*' retention.ms=30d",
		"topic trim orders --before 30d --dry-run",
	},
	"read": {"read orders --last 10 --follow", "read orders --from 2h --to 1h --json"},
	"write": {
		"write orders --key-separator :",
		"write customers customers.csv --csv --key-column id",
	},
	"copy": {"copy orders orders-archive", "copy orders-dead orders --from 2h --group replay"},
	"schema": {
		"schema add orders-value order.avsc",
		"schema check orders-value order-v2.avsc",
		"schema compatibility orders-value --set BACKWARD_TRANSITIVE",
	},
	"group": {
		"group list",
		"group show billing",
		"group seek billing --to 2h --topic orders",
	},
	"queue": {"queue create jobs --group workers --ordered", "queue show", "queue replay jobs"},
	"transaction": {
		"transaction list",
		"transaction show job-7",
		"transaction abort job-7",
	},
	"client": {"client list --node 2", "client kill --of ann"},
	"user": {
		"user set ann",
		"user set billing --new-password-file billing.password",
		"user delete ann",
	},
	"acl": {
		"acl allow ann read orders --group billing",
		"acl deny '*' write orders --host 10.8.0.0/16",
		"acl explain ann read orders",
	},
	"role": {
		"role add payments ann bob",
		"acl allow Group:payments read 'orders-*' --group billing",
	},
	"tenant": {
		"tenant set teama --prefix teama- --storage 50GiB",
		"tenant set teama --admin ann --member Group:payments",
		"tenant set teama --bound retention.ms=1h..7d",
		"tenant set teama --produce-rate 10MB --storage unlimited",
		"tenant show teama",
	},
	"quota": {"quota set user=ann --write 10MB", "quota delete user=ann"},
	"init": {
		"init node-1.example node-2.example node-3.example",
		"init --in-place localhost localhost localhost",
		"init --from node-1.toml node-2.toml node-3.toml",
	},
	"cert": {
		"cert ca",
		"cert node node-1.example node-2.example node-3.example",
		"cert client ann --days 90",
		"cert revoke ann",
		"cert replace-ca add",
	},
	"cluster": {
		"cluster status",
		"cluster events --since 12h",
		"cluster add-node 4 --raft node-4.example:5001",
	},
	"disk": {"disk list", "disk drain 1 /mnt/disk2", "disk move 1 clicks-0 /mnt/disk3"},
	"storage": {
		"storage scrub --wait",
		"storage verify --config /etc/chronik/chronik.toml",
	},
	"kubernetes": {
		"kubernetes zone data/.zone --label topology.kubernetes.io/zone",
		"kubernetes scale 5",
	},
	"backup": {"backup list", "backup verify"},
	"encryption": {
		"encryption new-key /etc/chronik/bucket.key",
		"encryption show --config /etc/chronik/chronik.toml",
		"encryption retire-key 5f0c2a9be1d47c38",
	},
	"restore": {
		"restore --from /mnt/backups/production --dry-run",
		"restore --topic orders --as orders-before",
	},
	"mirror": {
		"mirror add east --from node-1.example:9092",
		"mirror status",
		"mirror promote east --dry-run",
	},
	"import": {"import --from old.example:9092 --server new.example:9092"},
	"debug":  {"debug bundle --config /etc/chronik/chronik.toml"},
	"fault": {
		"fault add 'broker/raft/group-*/applier' --do stall --for 5s",
		"fault request add drop-response Produce --topic orders",
		"fault list",
	},
	"fault request": {
		"fault request add drop-response Produce --name lost-ack",
		"fault request check lost-ack",
	},
	"profile": {
		"profile add production -s a.example:9094 -u ann --ca ca.pem",
		"profile use production",
	},
}
