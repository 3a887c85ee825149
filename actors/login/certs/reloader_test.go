package certs_test

import (
	"bytes"
	"crypto/tls"
	"crypto/x509/pkix"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/login/certs"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/tests/harness/authority"
)

// server is the wish for a server's certificate.
var server = authority.Wish{Subject: pkix.Name{CommonName: "server"}, Hosts: []string{"server.example"}}

// roundTrip makes one connection, sends a few bytes there and back, and returns the error of the client.
func roundTrip(t *testing.T, reloader *certs.Reloader, client *tls.Config) (*tls.Conn, error) {
	t.Helper()
	return roundTripWith(t, reloader.Server(), client)
}

// roundTripWith is greet for any server.
func roundTripWith(t *testing.T, server, client *tls.Config) (*tls.Conn, error) {
	t.Helper()
	network := memnet.New() // with buffers: over a net.Pipe both sides may write at once, for ever
	listener, err := network.Listen(t.Context(), "tcp", "server.example:9094")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = listener.Close() }()
	near, err := network.DialContext(t.Context(), "tcp", "server.example:9094")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = near.Close() })
	far, err := listener.Accept()
	if err != nil {
		t.Fatal(err)
	}
	go func() {
		conn := tls.Server(far, server)
		_, _ = io.Copy(conn, conn) // until the client has gone or was refused
		_ = conn.Close()
	}()
	if client.ServerName == "" {
		client.ServerName = "server.example"
	}
	conn := tls.Client(near, client)
	return conn, echo(conn)
}

// echo sends a few bytes there and back. With TLS 1.3 a client hears only then that it was refused.
func echo(conn *tls.Conn) error {
	if _, err := conn.Write([]byte("ping")); err != nil {
		return err
	}
	_, err := io.ReadFull(conn, make([]byte, 4))
	return err
}

func open(t *testing.T, files certs.Files, log io.Writer) *certs.Reloader {
	t.Helper()
	return openWith(t, files, certs.Options{Listener: "outside", Log: zerolog.New(log)})
}

func openWith(t *testing.T, files certs.Files, options certs.Options) *certs.Reloader {
	t.Helper()
	reloader, err := certs.Open(files, options)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(reloader.Close)
	return reloader
}

// TestExchangedCertificatesDisturbNobody: 200 times the authority, the certificate and the key change, in this order,
// while clients connect all the time, between the files too. Time is virtual.
func TestExchangedCertificatesDisturbNobody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, ca := t.TempDir(), authority.New(t, "Example")
		cert, key := ca.Issue(server).Write(t, dir, "server")
		var log lines
		reloader := open(t, certs.Files{Cert: cert, Key: key}, &log)
		client := func() *tls.Config { return &tls.Config{RootCAs: ca.Pool()} }
		first, err := roundTrip(t, reloader, client())
		if err != nil {
			t.Fatal(err)
		}
		seen := map[string]bool{}
		connect := func() {
			conn, err := roundTrip(t, reloader, client())
			if err != nil {
				t.Fatal(err)
			}
			seen[conn.ConnectionState().PeerCertificates[0].SerialNumber.String()] = true
			_ = conn.Close()
		}
		const exchanges = 200
		for range exchanges {
			next := ca.Issue(server)
			authority.File(t, dir, "server.pem", next.Cert)
			connect()
			authority.File(t, dir, "server.key", next.Key)
			connect()
			time.Sleep(time.Second)
			connect()
		}
		if len(seen) < exchanges*9/10 { // a client may come while the files are being read for another one
			t.Errorf("clients saw %d certificates of %d", len(seen), exchanges)
		}
		if err := echo(first); err != nil {
			t.Errorf("the connection from before the exchanges: %v", err)
		}
	})
}

func TestABrokenPairLeavesTheOldOneInUseAndIsReportedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, ca := t.TempDir(), authority.New(t, "Example")
		good := ca.Issue(server)
		cert, key := good.Write(t, dir, "server")
		var log lines
		reloader := open(t, certs.Files{Cert: cert, Key: key}, &log)
		expired := server
		expired.Begin, expired.End = time.Now().Add(-time.Hour), time.Now().Add(-time.Minute)
		for what, text := range map[string][]byte{
			"does not belong to the certificate": ca.Issue(server).Cert,
			"has expired":                        ca.Issue(authority.Wish{Hosts: server.Hosts, Begin: expired.Begin, End: expired.End, Key: good.Signer}).Cert,
			"damaged or incomplete":              good.Cert[:len(good.Cert)/2],
			"it is empty":                        nil,
		} {
			synctest.Wait() // The keeper's timer fires at this instant, and must not see a half-written file.
			log.Reset()
			authority.File(t, dir, "server.pem", text)
			time.Sleep(time.Minute) // nobody connects, and it is noticed all the same
			if lines := log.String(); strings.Count(lines, "\n") != 1 || !strings.Contains(lines, what) {
				t.Errorf("got these lines, want one with %q:\n%s", what, lines)
			}
			conn, err := roundTrip(t, reloader, &tls.Config{RootCAs: ca.Pool()})
			if err != nil {
				t.Errorf("%s: %v", what, err)
			}
			_ = conn.Close()
		}
		log.Reset() // first: the keeper may look at this very moment
		if err := os.Remove(cert); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)
		if lines := log.String(); strings.Count(lines, "\n") != 1 || !strings.Contains(lines, "does not exist") {
			t.Errorf("the file is gone, and the log says:\n%s", lines)
		}
	})
}

// TestTheEndOfACertificateIsAnnounced uses one that lives for six hours: the line comes in the last hour.
func TestTheEndOfACertificateIsAnnounced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		request := server
		request.Begin, request.End = time.Now(), time.Now().Add(6*time.Hour)
		pair := authority.New(t, "Example").Issue(request)
		cert, key := pair.Write(t, t.TempDir(), "server")
		var log lines
		registry := prometheus.NewRegistry()
		reloader, err := certs.Open(certs.Files{Cert: cert, Key: key}, certs.Options{
			Listener: "outside", Log: zerolog.New(&log), Metrics: certs.NewMetrics(registry),
		})
		if err != nil {
			t.Fatal(err)
		}
		if got := ends(t, registry); !slices.Equal(got, []float64{float64(request.End.Unix())}) {
			t.Errorf("the metric says %v, want %d", got, request.End.Unix())
		}
		for _, step := range []struct {
			after time.Duration
			want  string
		}{
			{4 * time.Hour, ""}, {90 * time.Minute, "expires soon"}, {20 * time.Minute, ""},
			{20 * time.Minute, "has expired"}, {time.Hour, ""},
		} {
			log.Reset()
			time.Sleep(step.after)
			if lines := log.String(); !strings.Contains(lines, step.want) || (step.want == "") != (lines == "") {
				t.Errorf("%s later: got %q, want %q", step.after, lines, step.want)
			}
		}
		reloader.Close()
		if got := ends(t, registry); len(got) > 0 {
			t.Errorf("got the metric of a listener that is gone: %v", got)
		}
	})
}

// ends returns when the certificates of all listeners end, as scrapers see it.
func ends(t *testing.T, registry *prometheus.Registry) []float64 {
	t.Helper()
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	var values []float64
	for _, family := range families {
		if family.GetName() != "chronik_certificate_end_timestamp_seconds" {
			continue
		}
		for _, metric := range family.GetMetric() {
			values = append(values, metric.GetGauge().GetValue())
		}
	}
	return values
}

func TestClientCertificates(t *testing.T) {
	dir, ca, otherCA := t.TempDir(), authority.New(t, "Example"), authority.New(t, "Elsewhere")
	cert, key := ca.Issue(server).Write(t, dir, "server")
	authorities := authority.File(t, dir, "ca.pem", ca.PEM())
	ann := authority.Wish{Subject: pkix.Name{CommonName: "ann"}}
	old := authority.Wish{Subject: ann.Subject, End: time.Now().Add(-time.Minute)}
	clients := map[string][]tls.Certificate{
		"none": nil, "ours": {ca.Issue(ann).TLS(t)}, "another authority's": {otherCA.Issue(ann).TLS(t)},
		"expired": {ca.Issue(old).TLS(t)},
	}
	for _, mode := range []struct {
		clients string
		lets    []string
	}{
		{"none", []string{"none", "ours", "another authority's", "expired"}},
		{"requested", []string{"none", "ours"}},
		{"required", []string{"ours"}},
	} {
		reloader := open(t, certs.Files{Cert: cert, Key: key, CA: authorities, Clients: mode.clients}, io.Discard)
		for name, presented := range clients {
			for _, version := range []uint16{tls.VersionTLS12, tls.VersionTLS13} {
				config := &tls.Config{
					RootCAs: ca.Pool(), MinVersion: version, MaxVersion: version,
					// Shown even when it is of an authority that the server does not name.
					GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
						if presented == nil {
							return &tls.Certificate{}, nil
						}
						return &presented[0], nil
					},
				}
				_, err := roundTrip(t, reloader, config)
				if got, want := err == nil, strings.Contains(strings.Join(mode.lets, ";")+";", name+";"); got != want {
					t.Errorf("clients = %s, certificate %s, %s: got %v, want it let in: %t",
						mode.clients, name, tls.VersionName(version), err, want)
				}
			}
		}
	}
}

func TestOldVersionsOfTLSAreRefused(t *testing.T) {
	ca := authority.New(t, "Example")
	cert, key := ca.Issue(server).Write(t, t.TempDir(), "server")
	reloader := open(t, certs.Files{Cert: cert, Key: key}, io.Discard)
	old := &tls.Config{RootCAs: ca.Pool(), MinVersion: tls.VersionTLS10, MaxVersion: tls.VersionTLS11}
	if _, err := roundTrip(t, reloader, old); err == nil {
		t.Error("TLS 1.1 was accepted")
	}
}

func TestChangedAuthoritiesCountForNewConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, ca, next := t.TempDir(), authority.New(t, "Example"), authority.New(t, "Next")
		cert, key := ca.Issue(server).Write(t, dir, "server")
		authorities := authority.File(t, dir, "ca.pem", ca.PEM())
		reloader := open(t, certs.Files{Cert: cert, Key: key, CA: authorities, Clients: "required"}, io.Discard)
		config := &tls.Config{
			RootCAs: ca.Pool(), Certificates: []tls.Certificate{ca.Issue(authority.Wish{}).TLS(t)},
			ClientSessionCache: tls.NewLRUClientSessionCache(0),
		}
		if _, err := roundTrip(t, reloader, config); err != nil {
			t.Fatal(err)
		}
		authority.File(t, dir, "ca.pem", next.PEM())
		time.Sleep(2 * time.Second)
		if _, err := roundTrip(t, reloader, config); err == nil {
			t.Error("a client of an authority that was struck out got in")
		}
	})
}

// TestFilesAsPeopleSaveThem has one good pair in many forms.
func TestFilesAsPeopleSaveThem(t *testing.T) {
	root := authority.New(t, "Root")
	between := root.Below("Between")
	pair := between.Issue(server)
	join := func(parts ...[]byte) []byte { return bytes.Join(parts, nil) }
	all := join(pair.Cert, between.PEM())
	indented := bytes.ReplaceAll(all, []byte("\n"), []byte("\n    "))
	wide := []byte{0xff, 0xfe}
	for _, one := range all {
		wide = append(wide, one, 0)
	}
	for name, files := range map[string][2][]byte{
		"in order":                 {all, pair.Key},
		"the other way round":      {join(root.PEM(), between.PEM(), pair.Cert), pair.Key},
		"everything in one file":   {join(pair.Key, between.PEM(), pair.Cert), nil},
		"with marks and CRLF":      {join([]byte("\ufeff"), bytes.ReplaceAll(all, []byte("\n"), []byte("\r\n"))), bytes.ReplaceAll(pair.Key, []byte("\n"), []byte("\r\n"))},
		"UTF-16 of PowerShell":     {wide, pair.Key},
		"indented as in YAML":      {indented, pair.Key},
		"with text around":         {join([]byte("Bag Attributes\n    friendlyName: x\nsubject=/CN=server\n"), all, []byte("\n\n")), pair.Key},
		"without a newline at end": {bytes.TrimSpace(all), bytes.TrimSpace(pair.Key)},
	} {
		dir := t.TempDir()
		use := certs.Files{Cert: authority.File(t, dir, "server.pem", files[0])}
		if files[1] != nil {
			use.Key = authority.File(t, dir, "server.key", files[1])
		}
		reloader, err := certs.Open(use, certs.Options{})
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if _, err := roundTrip(t, reloader, &tls.Config{RootCAs: root.Pool()}); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		reloader.Close()
	}
}

func TestErrorsAtTheStartHelp(t *testing.T) {
	dir, ca := t.TempDir(), authority.New(t, "Example")
	pair := ca.Issue(server)
	cert, key := pair.Write(t, dir, "server")
	file := func(name, text string) string { return authority.File(t, dir, name, []byte(text)) }
	_, otherKey := ca.Issue(server).Write(t, dir, "other")
	locked := "-----BEGIN RSA PRIVATE KEY-----\nProc-Type: 4,ENCRYPTED\nDEK-Info: AES-256-CBC,00\n\nAAAA\n-----END RSA PRIVATE KEY-----\n"
	for _, one := range []struct {
		files certs.Files
		want  string
	}{
		{certs.Files{Key: key}, "cert is missing"},
		{certs.Files{Cert: filepath.Join(dir, "nothing.pem"), Key: key}, "nothing.pem does not exist"},
		{certs.Files{Cert: dir, Key: key}, "is a folder"},
		{certs.Files{Cert: "/dev/null", Key: key}, "is not an ordinary file"},
		{certs.Files{Cert: file("empty.pem", "\n"), Key: key}, "empty.pem is not a PEM file: it is empty"},
		{certs.Files{Cert: file("notes.pem", "todo"), Key: key}, "there is no line like -----BEGIN CERTIFICATE-----"},
		{certs.Files{Cert: file("keystore.jks", "\xfe\xed\xfe\xed\x00"), Key: key}, "Java keystore"},
		{certs.Files{Cert: file("keystore.p12", "\x30\x82\x0a\x00\x02\x01\x03\x30"), Key: key}, "PKCS #12"},
		{certs.Files{Cert: file("server.der", "\x30\x82\x0a\x00\x30\x82\x01\x30"), Key: key}, "binary (DER)"},
		{certs.Files{Cert: file("half.pem", string(pair.Cert[:200])), Key: key}, "half.pem is damaged or incomplete"},
		{certs.Files{Cert: key, Key: cert}, "are the two files swapped?"},
		{certs.Files{Cert: cert}, "server.pem has a certificate but no key"},
		{certs.Files{Cert: cert, Key: otherKey}, "other.key does not belong to the certificate in"},
		{certs.Files{Cert: cert, Key: file("locked.key", locked)}, "locked.key is encrypted; write it without a password"},
		{certs.Files{Cert: cert, Key: file("saved.key", strings.ReplaceAll(locked, "\n", "\r\n"))}, "saved.key is encrypted"},
		{certs.Files{Cert: cert, Key: key, Clients: "required"}, "ca has to name the file"},
		{certs.Files{Cert: cert, Key: key, Clients: "yes"}, "it can be none, requested or required"},
		{certs.Files{Cert: cert, Key: key, CA: key, Clients: "required"}, "server.key has a key but no certificate"},
	} {
		_, err := certs.Open(one.files, certs.Options{})
		if err == nil || !strings.Contains(err.Error(), one.want) {
			t.Errorf("got %v, want %s", err, one.want)
		}
		if err != nil && strings.Contains(err.Error(), "AAAA") {
			t.Errorf("the error has a key in it: %v", err)
		}
	}
	if os.Getuid() != 0 { // who may read everything
		if err := os.Chmod(key, 0); err != nil {
			t.Fatal(err)
		}
		_, err := certs.Open(certs.Files{Cert: cert, Key: key}, certs.Options{})
		if err == nil || !strings.Contains(err.Error(), "may not be read by the user") {
			t.Errorf("got %v", err)
		}
	}
}

// lines is a log that a test reads while the keeper writes.
type lines struct {
	mu   sync.Mutex
	text bytes.Buffer
}

// Write implements io.Writer.
func (l *lines) Write(line []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(line)
}

// String returns what was written since the last Reset.
func (l *lines) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

// Reset forgets it.
func (l *lines) Reset() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.text.Reset()
}
