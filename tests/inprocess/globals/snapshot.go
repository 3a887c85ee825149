package globals

import (
	"crypto/rand"
	"expvar"
	"flag"
	"fmt"
	"log"
	"log/slog"
	"mime"
	"net"
	"net/http"
	"os"
	"os/signal"
	"reflect"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"slices"
	"strings"
	"syscall"
	"time"

	_ "github.com/asynkron/protoactor-go/actor" // A host has the global state of protoactor anyway.
	cmap "github.com/orcaman/concurrent-map"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"
	"google.golang.org/grpc/encoding"
	_ "google.golang.org/grpc/encoding/proto" // the codec that a host's own gRPC services use
	"google.golang.org/grpc/resolver"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
)

// Snapshot is the global state of a process, with one line for each fact.
type Snapshot []string

func (s *Snapshot) add(format string, values ...any) { *s = append(*s, fmt.Sprintf(format, values...)) }

// Take returns the state that must not change at any time.
func Take() (s Snapshot) {
	s.addRoutes(reflect.ValueOf(http.DefaultServeMux), map[uintptr]bool{})
	s.addRegistries()
	s.addDefaults()
	s.addLimits()
	slices.Sort(s)
	return slices.Compact(s)
}

// TakeAtRest adds the goroutines and the open files, which only a running node may have.
func TakeAtRest() Snapshot {
	s := Take()
	stacks := make([]byte, 1<<22)
	for line := range strings.Lines(string(stacks[:runtime.Stack(stacks, true)])) {
		if creator, is := strings.CutPrefix(line, "created by "); is {
			s.add("goroutine of %s", strings.Fields(creator)[0])
		}
	}
	descriptors, _ := os.ReadDir("/proc/self/fd") // Only Linux lists them.
	for _, descriptor := range descriptors {
		target, err := os.Readlink("/proc/self/fd/" + descriptor.Name())
		if err == nil && !strings.HasPrefix(target, "anon_inode:") && !strings.HasPrefix(target, "pipe:") {
			s.add("open file %s", target) // The others are the runtime's poller and the standard streams.
		}
	}
	return s
}

// addRoutes finds the patterns in a ServeMux, which has no method that lists them.
func (s *Snapshot) addRoutes(v reflect.Value, seen map[uintptr]bool) {
	switch v.Kind() {
	case reflect.Pointer:
		if !v.IsNil() && !seen[v.Pointer()] {
			seen[v.Pointer()] = true
			s.addRoutes(v.Elem(), seen)
		}
	case reflect.Struct:
		if v.Type().Name() == "pattern" {
			s.add("route %s", v.FieldByName("str").String())
		}
		for i := range v.NumField() {
			s.addRoutes(v.Field(i), seen)
		}
	case reflect.Slice, reflect.Map:
		for _, element := range v.Seq2() {
			s.addRoutes(element, seen)
		}
	}
}

func (s *Snapshot) addRegistries() {
	families, err := prometheus.DefaultGatherer.Gather()
	s.add("error of the default Prometheus registry: %v", err)
	for _, family := range families {
		s.add("metric %s", family.GetName())
	}
	flag.VisitAll(func(f *flag.Flag) { s.add("flag %s", f.Name) })
	expvar.Do(func(v expvar.KeyValue) { s.add("expvar %s", v.Key) })
	protoregistry.GlobalFiles.RangeFiles(func(f protoreflect.FileDescriptor) bool {
		if !strings.Contains(f.Path(), "/") {
			s.add("protobuf file %s", f.Path())
		}
		if !strings.Contains(string(f.Package()), ".") && !strings.HasPrefix(f.Path(), "google/protobuf/") {
			s.add("protobuf package %q", f.Package())
		}
		return true
	})
	for _, name := range []string{"proto", "chronik", "gzip"} {
		s.add("gRPC encoding %s: %T, %T", name, encoding.GetCodecV2(name), encoding.GetCompressor(name))
	}
	s.add("gRPC scheme %s", resolver.GetDefaultScheme())
	for _, extension := range []string{".css", ".html", ".ico", ".js", ".json", ".proto", ".svg", ".woff2"} {
		s.add("media type of %s: %s", extension, mime.TypeByExtension(extension))
	}
}

func (s *Snapshot) addDefaults() {
	s.add("log: %T, %q, %d; slog: %T", log.Writer(), log.Prefix(), log.Flags(), slog.Default().Handler())
	s.add("zerolog: %v", []any{
		zerolog.GlobalLevel(), zerolog.TimeFieldFormat, zerolog.DurationFieldUnit, zerolog.DurationFieldInteger,
		zerolog.TimestampFieldName, zerolog.LevelFieldName, zerolog.MessageFieldName, zerolog.ErrorFieldName,
		zerolog.DefaultContextLogger == nil, zerolog.ErrorHandler == nil, zerolog.ErrorStackMarshaler == nil,
	})
	s.add("HTTP client: %+v, %T", *http.DefaultClient, http.DefaultTransport)
	if t, is := http.DefaultTransport.(*http.Transport); is {
		s.add("HTTP transport: %v", []any{
			t.Proxy == nil, t.MaxIdleConns, t.MaxIdleConnsPerHost, t.IdleConnTimeout, t.ResponseHeaderTimeout,
			t.DisableCompression, t.TLSClientConfig != nil && t.TLSClientConfig.InsecureSkipVerify,
		})
	}
	s.add("resolver: %t, %t", net.DefaultResolver.PreferGo, net.DefaultResolver.Dial == nil)
	s.add("random source %T, time zone %v", rand.Reader, time.Local)
	s.add("shards of protoactor's registries: %d", cmap.SHARD_COUNT)
	for _, variable := range os.Environ() {
		s.add("environment %s", variable)
	}
	dir, err := os.Getwd()
	s.add("working directory %s, %v", dir, err)
	for _, dir := range []string{dir, os.TempDir()} {
		entries, err := os.ReadDir(dir)
		s.add("files in %s: %v, %v", dir, entries, err)
	}
}

func (s *Snapshot) addLimits() {
	for _, resource := range []int{syscall.RLIMIT_NOFILE, syscall.RLIMIT_AS, syscall.RLIMIT_CORE} {
		var limit syscall.Rlimit
		err := syscall.Getrlimit(resource, &limit)
		s.add("limit %d: %v, %v", resource, limit, err)
	}
	status, _ := os.ReadFile("/proc/self/status") // Only Linux shows the umask without changing it.
	for line := range strings.Lines(string(status)) {
		if name, _, _ := strings.Cut(line, ":"); slices.Contains([]string{"Umask", "SigIgn", "SigCgt"}, name) {
			s.add("%s", strings.TrimSpace(line))
		}
	}
	s.add("SIGPIPE is ignored: %t", signal.Ignored(syscall.SIGPIPE))
	percent := []metrics.Sample{{Name: "/gc/gogc:percent"}}
	metrics.Read(percent)
	s.add("GOMAXPROCS %d, GOGC %d, GOMEMLIMIT %d", runtime.GOMAXPROCS(0), percent[0].Value.Uint64(),
		debug.SetMemoryLimit(-1))
	s.add("mutex profile rate %d", runtime.SetMutexProfileFraction(-1))
}
