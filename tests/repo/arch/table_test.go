package arch

// Everything that may need a change when the program grows is in this file.

const module = "github.com/chronik-go/chronik"

// ladder holds the packages, the highest rung first. A package imports only what is below its own rung; what
// stands on one rung knows nothing of each other. A pattern that ends in /* stands for any one further part.
var ladder = [][]string{
	{"cmd/chronik-server", "examples/*"},
	{"cmd/commands/*"},
	{"cmd/commands/session"},
	{"cmd/commands/session/properties"},
	{"cmd/commands"}, // only a package comment
	{"actors/broker"},
	{"actors/console/pages"},
	{"actors/adminclient/*"},
	{"actors/adminclient/groups"},
	{"actors/adminclient/ops"},
	{"actors/adminclient/show", "actors/adminclient/nodeapi"},
	{"actors/adminclient"}, // only a package comment
	{"actors/console", "actors/ops/backup", "actors/login/tlsfiles"},
	{"actors/frontend/tunnel", "actors/console/history"},
	{"actors/console/history/internal/store"},
	{"actors/kafkaclient/consumer", "actors/kafkaclient/workers"},
	{"actors/kafkaclient/producer", "actors/kafkaclient/connection"},
	{"actors/kafkaclient"},
	{"actors/ops/backup/jobs"},
	{"actors/ops/backup/chunks"},
	{"actors/ops/backup/manifest"},
	{"actors/ops/registry/server"},
	{"actors/ops/registry/access"},
	{"actors/frontend/listener", "actors/ops/admin", "actors/config", "actors/local", "actors/ops/exporter"},
	{"actors/frontend/conn", "actors/local/pull", "actors/console/search"},
	{"actors/request/api"},
	{"actors/request/api/internal/groups"}, // a Streams heartbeat creates topics
	{"actors/request/api/internal/*"},
	{"actors/request/api/internal/common"},
	{"actors/request/share"},
	{"actors/request/produce", "actors/request/fetch", "actors/request/call"},
	{"actors/request"},
	{"actors/registry/validation"},
	{"actors/registry"},
	{"actors/registry/rest"},
	{"actors/registry/catalog"},
	{"actors/audit", "actors/login/certs", "actors/login", "actors/quota", "actors/request/telemetry"},
	{"actors/coordinator/groups", "actors/coordinator/transactions", "actors/coordinator/shares"},
	{"actors/coordinator/shares/sharepartition"},
	{"actors/coordinator/shares/window", "actors/coordinator/shares/deadletter"},
	{"actors/coordinator/groups/coordinator", "actors/coordinator/transactions/coordinator"},
	{"actors/coordinator/groups/groupactor"},
	{"actors/coordinator/groups/consumer", "actors/coordinator/groups/expressions", "actors/coordinator/groups/share"},
	{"actors/coordinator/groups/streams"},
	{"actors/coordinator/groups/classic", "actors/coordinator/groups/offsets", "actors/coordinator/groups/assignor"},
	{"actors/coordinator/groups/sticky", "actors/coordinator/groups/membership"},
	{"actors/coordinator/coordinatorkit"},
	{"actors/coordinator/groups/records", "actors/coordinator/transactions/transaction"},
	{"actors/ops/reconciler"},
	{"actors/partition/replicamanager"},
	{"actors/partition/cleaner", "actors/partition/tier", "actors/partition/remotefetch", "actors/partition/refetch"},
	{"actors/partition", "actors/metadata"},
	{"actors/partition/shares"},
	{"actors/metadata/controller", "actors/metadata/discovery"},
	{"actors/metadata/placement"},
	{"actors/metadata/image/kafkaconfig"},
	{"actors/metadata/image"},
	{
		"actors/metadata/image/features", "actors/metadata/image/acl", "actors/metadata/image/quotas",
		"actors/metadata/image/users",
	},
	{"actors/metadata/metadatapb"},
	{"actors/metadata/interbroker"},
	{"raftactor"},
	{"raftactor/group"},
	{"raftactor/catchup", "raftactor/group/internal/logtail"},
	{"raftactor/link/server"},
	{"raftactor/link"},
	{"raftactor/link/wire", "raftactor/link/secret", "raftactor/throttle"},
	{"raftactor/applier"},
	{"storage"},
	{"storage/sorter"},
	{"storage/janitor"},
	{"storage/walactor", "storage/archive"},
	{"storage/partitionlog"},
	{"storage/sharedlog"},
	{"storage/wal", "storage/datadir", "storage/bucket"},
	{"storage/vfs"},
	{"actors/kit"},
	{"actors/kit/planted"},
	{"schema/serde"},
	{"schema/formats"},
	{"schema/avro", "schema/protobuf", "schema/jsonschema"},
	{"actors/memnet", "internal/pemfile", "internal/redact", "internal/slogbridge", "internal/spelling", "internal/admintag"},
	{"protocol/batch", "internal/persistent"},
	{"protocol", "actors/eventstore", "schema"},
	{"actors"}, // only the embedded package comments
}

// helpers are packages for tests: only tests and other helpers import them, and they may import anything.
var helpers = []string{"chroniktest", "actors/coordinator/groups/grouptest", "actors/kit/kittest", "actors/registry/registrytest", "actors/request/requesttest", "tests"}

// reserved says who alone may import a library, and why.
var reserved = map[string]reservation{
	"github.com/asynkron/protoactor-go": {
		[]string{"actors/kit", "actors/eventstore", "examples"}, // the latter implements its persistence.Provider
		"so that its hazards are dealt with once and a fork touches few packages",
	},
	"github.com/alecthomas/kong": {
		[]string{"cmd"}, "so that a program that embeds the broker or its console links no command line",
	},
	"go.etcd.io/raft/v3": {
		[]string{"raftactor"}, "so that nothing else depends on how consensus is done",
	},
	"google.golang.org/grpc": {
		[]string{"raftactor/link"}, "so that nothing else depends on how nodes are connected",
	},
	"github.com/minio/minio-go/v7": {
		[]string{"storage/bucket"}, "so that nothing else depends on how S3 is spoken",
	},
}

type reservation struct {
	by  []string
	why string
}

// Limits of files and functions in lines, and of lines in characters. Tests and generated files have none:
// their tables are better wide than broken.
const (
	maxFileLines     = 600
	maxFunctionLines = 70
	maxLineLength    = 110
)

// ioFiles are the files of actor packages whose code runs on I/O goroutines, outside any actor. Only these
// files may block, and a go statement may start only the functions that they declare.
var ioFiles = []string{
	"reader.go", "writer.go", "acceptor.go", "server.go", "dialer.go", "heartbeat.go", "ticker_portable.go",
	"start.go", "metrics_export.go", "pace.go", "tunnel.go",
}

// banned is what the code of actors must not do in a turn, with what to do instead.
var banned = map[string]string{
	"time.Sleep":               "Context.After",
	"time.After":               "Context.After",
	"time.AfterFunc":           "Context.After",
	"time.NewTimer":            "Context.After",
	"time.NewTicker":           "Context.Every",
	"time.Tick":                "Context.Every",
	"time.Now":                 "Context.Now",
	"time.Since":               "Context.Now and Sub",
	"time.Until":               "Context.Now and Sub",
	"sync.Mutex":               "messages, or an atomic value that others only read",
	"sync.RWMutex":             "messages, or an atomic value that others only read",
	"sync.Cond":                "messages",
	"sync.WaitGroup":           "Terminated of the children",
	module + "/actors/kit.Ask": "Tell with a token, and Pending",
}

// allowed lists the files that do what is banned, with the reason. Files that do not need it any more are
// reported too.
var allowed = map[string]string{
	"actors/frontend/conn/memory.go":        "runs on the reader's goroutine, which may wait for memory",
	"actors/frontend/conn/throttle.go":      "holds the reader's goroutine, which may wait",
	"actors/frontend/conn/tls_transport.go": "runs below TLS, whose reader and writer share it for a moment",
	"actors/broker/cluster_changes.go":      "runs on the goroutines of the HTTP listener, which may wait",
	"actors/broker/node_progress.go":        "runs on the goroutines of the HTTP listener, which may wait",
	"actors/broker/node_removal.go":         "runs on the goroutines of the HTTP listener, which may wait",
	"actors/broker/backup.go":               "runs on the goroutines of the HTTP listener, which may wait",
	"actors/registry/store.go":              "runs on the goroutines of HTTP requests and background tasks, which may wait",
	"actors/partition/tier/throttle.go":     "runs in background tasks, which may wait",
	"actors/partition/tier/upload.go":       "runs in background tasks, which may wait",
	"storage/walactor/stall.go":             "watches from outside whether the disk answers during a turn",

	"actors/request/fetch/session_cache.go": "a table that connections share, locked for a moment: sessions outlive them",
	"actors/request/fetch/session.go":       "two connections may use a session at the same time, each for a moment",
}

// cardKeys are the lines that the card of an actor has, in its package's doc.go.
var cardKeys = []string{
	"parent", "children", "owns", "on panic", "loses", "mailbox", "blocks", "receives", "sends",
}
