package arch

// Everything that may need a change when the program grows is in this file.

const module = "github.com/chronik-go/chronik"

// layers lists the groups of packages, the highest first. A group is a folder with everything below it, and it
// imports only the groups after it. The compiler forbids cycles within a group.
var layers = []string{
	"cmd", "examples", "internal/chaos",
	"actors/broker", "actors/eventstore",
	"actors/console", "internal/adminclient", "actors/ops",
	"actors/kafkaclient", "actors/local", "actors/frontend",
	"actors/request",
	"actors/coordinator", "actors/registry",
	"actors/login", "actors/quota", "actors/audit",
	"actors/partition", "actors/metadata", "actors/config",
	"raftactor", "storage",
	"actors/kit", "actors/memnet",
	"internal", "protocol", "internal/bufferpool", "internal/liveness",
}

// maxFolders limits the folders directly inside a folder, so that its listing shows the design.
var maxFolders = map[string]int{"actors": 20, "tests": 10}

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
	"github.com/jcmturner/gokrb5/v8":    {[]string{"cmd"}, serverOnly},
	"github.com/go-ldap/ldap/v3":        {[]string{"cmd"}, serverOnly},
	"filippo.io/age":                    {[]string{"cmd"}, serverOnly},
	"github.com/Azure/azure-sdk-for-go": {[]string{"cmd"}, serverOnly},
	"github.com/coreos/go-systemd/v22": {
		[]string{"cmd/chronik-server"}, "so that a program that embeds the broker speaks to systemd itself",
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

const serverOnly = "so that a program that embeds the broker does not link it"

type reservation struct {
	by  []string
	why string
}

// Limits of files and functions in lines, of lines in characters, and of types. Tests and generated files have none:
// their tables are better wide than broken.
const (
	maxFileLines     = 600
	maxMethods       = 80
	maxFields        = 30
	maxFunctionLines = 70
	maxLineLength    = 110
)

// largeTypes are the types above maxMethods or maxFields, each with the reason why it is not split.
var largeTypes = map[string]string{
	"actors/metadata/image.Image":               "it is one immutable value, and its methods are independent queries",
	"actors/partition.Replica":                  "its fields are values that its actors publish independently, without a lock",
	"actors/config.Config":                      "its fields are the keys of the file, and programs set them",
	"actors/request.Env":                        "its fields are independent sources of the request handlers",
	"storage/partitionlog.Compaction":           "its fields are the state of one pass",
	"storage/partitionlog.files":                "its parts would need a pointer back to it for their I/O",
	"actors/ops/admin.Status":                   "its fields are the keys of a JSON document",
	"actors/ops/admin.Options":                  "its fields are independent sources of the routes",
	"cmd/chronik-server.commandLine":            "its fields are the commands",
	"cmd/commands/chaos.Command":                "its fields are the flags",
	"actors/console/pages.pageRequest":          "its methods are independent pages, which share no state",
	"actors/broker/internal/report.Reporter":    "its methods are independent sections of the status",
	"actors/ops/backup/jobs.restore":            "its methods are the steps of one job, on few fields",
	"actors/coordinator/groups/groupactor.core": "its methods pass the requests of four protocols on, with few fields",
	"actors/kit.cell":                           "one exists for each actor, and its fields are ordered for the message path",
	"storage/sorter.sorter":                     "its pass, its sweep and its policy all work on the same list of files",
}

// ioFiles are the files of actor packages whose code runs on I/O goroutines, outside any actor. Only these
// files may block, and a go statement may start only the functions that they declare.
var ioFiles = []string{
	"reader.go", "writer.go", "acceptor.go", "server.go", "dialer.go", "heartbeat.go", "ticker_portable.go",
	"start.go", "metrics_export.go", "pace.go", "tunnel.go", "publisher.go", "bulk.go",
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

	module + "/internal/backoff.Sleep": "Context.After",
}

// allowed lists the files that do what is banned, with the reason. Files that do not need it any more are
// reported too.
var allowed = map[string]string{
	"actors/frontend/conn/connection_order.go": "has a table that all connections share, each for a moment",
	"actors/frontend/listener/sockets.go":      "has counts that all listeners share, each for a moment",

	"actors/frontend/conn/memory.go":        "runs on the reader's goroutine, which may wait for memory",
	"actors/frontend/conn/throttle.go":      "holds the reader's goroutine, which may wait",
	"actors/frontend/conn/tls_transport.go": "runs below TLS, whose reader and writer share it for a moment",
	"actors/registry/store.go":              "runs on the goroutines of HTTP requests and background tasks, which may wait",
	"actors/broker/mirrors.go":              "runs on the goroutines of HTTP requests, which may wait",
	"actors/ops/admin/mirrors.go":           "runs on the goroutines of HTTP requests, which may wait",
	"actors/partition/tier/throttle.go":     "runs in background tasks, which may wait",
	"actors/partition/tier/upload.go":       "runs in background tasks, which may wait",
	"storage/walactor/stall.go":             "watches from outside whether the disk answers during a turn",

	"actors/metadata/interbroker/sequence.go":         "outlives the actor, whose fenced predecessor may still use it for a moment",
	"actors/coordinator/groups/groupactor/metrics.go": "a table that scrapes copy, locked for a moment",

	"actors/request/fetch/session_cache.go": "a table that connections share, locked for a moment: sessions outlive them",
	"actors/request/fetch/session.go":       "two connections may use a session at the same time, each for a moment",
}

// cardKeys are the lines that the card of an actor has, in its package's doc.go.
var cardKeys = []string{
	"parent", "children", "owns", "on panic", "loses", "mailbox", "blocks", "receives", "sends",
}
