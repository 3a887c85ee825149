package kerberos

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/chronik-go/chronik/tests/harness/node"
)

var (
	program string
	classes = os.Getenv("CHRONIK_CLASSPATH")
)

func TestMain(m *testing.M) {
	if classes == "" {
		fmt.Println("make kerberos runs this test, which needs a KDC, kcat, Java and Maven")
		os.Exit(0)
	}
	os.Exit(node.Main(&program, m.Run))
}

const (
	service = "kafka/localhost@EXAMPLE.TEST"
	refusal = "invalid credentials with SASL mechanism GSSAPI"

	nodeConfig = `data_dir = %q
log_level = "debug"
bind.metrics = %q
listeners = [{name = "in", bind = %q, advertise = "localhost", sasl = ["GSSAPI"]}]
[access]
acls = true
super_users = "User:root"
reauthenticate = "10s"
[kerberos]
keytab = %q
principal_rules = 'RULE:[2:$1-$2@$0](app-.*@EXAMPLE\.TEST)s/@.*///L,DEFAULT'
`
)

// site is a node whose only listener has GSSAPI, and on which ann and app/Billing may use the topic orders.
type site struct {
	*realm
	*node.Process
	options node.Options
	server  string
}

func startSite(t *testing.T) *site {
	r := startRealm(t)
	r.add("node", service)
	for _, user := range []string{"root", "ann", "bob"} {
		r.add(user, user+"@EXAMPLE.TEST")
	}
	r.add("app", "app/Billing@EXAMPLE.TEST")
	s := r.startNode("first", "")
	s.asRoot("", "topic create orders --partitions 1")
	for _, user := range []string{"ann", "app-billing"} {
		s.asRoot("", "acl allow "+user+" write orders")
		s.asRoot("", "acl allow "+user+" read orders --group readers-*")
	}
	return s
}

func (r *realm) startNode(name, more string) *site {
	address, admin := freeAddress(r.t), freeAddress(r.t)
	file := r.write(name+".toml", fmt.Sprintf(nodeConfig, r.path(name), admin, address, r.path("node.keytab"))+more)
	s := &site{realm: r, server: strings.Replace(address, "127.0.0.1", "localhost", 1)}
	s.options = node.Options{Binary: program, Config: file, Address: address, HTTP: admin}
	s.start()
	r.t.Cleanup(func() {
		if err := s.Stop(node.Deadline); err != nil || r.t.Failed() {
			r.t.Errorf("%v, after this log:\n%s", err, s.Log())
		}
	})
	return s
}

func (s *site) start() {
	process, err := node.Start(s.t.Context(), s.options)
	if err != nil {
		s.t.Fatal(err)
	}
	s.Process = process
}

func (s *site) awaitLog(text string) {
	s.t.Helper()
	await(s.t, "the log to have "+text, func() bool { return strings.Contains(s.Log(), text) })
}

// withKeytab returns the properties of a Java client.
func (s *site) withKeytab(file, principal string) string {
	return s.withJAAS(fmt.Sprintf("useKeyTab=true storeKey=true keyTab=%q principal=%q", s.path(file+".keytab"), principal))
}

func (s *site) withJAAS(options string) string {
	return "bootstrap.servers=" + s.server + "\nsecurity.protocol=SASL_PLAINTEXT\nsasl.kerberos.service.name=kafka\n" +
		"sasl.jaas.config=com.sun.security.auth.module.Krb5LoginModule required " + options + ";\n"
}

func (s *site) asRoot(want, line string) {
	s.t.Helper()
	s.must(want, s.chronik(line+" -F "+s.write("root.properties", s.withKeytab("root", "root")))...)
}

func (s *site) chronik(line string) []string {
	return append([]string{program}, strings.Fields(line)...)
}

func (s *site) java(properties string, arguments ...string) []string {
	return append([]string{
		"java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Djava.security.krb5.conf=" + s.path("krb5.conf"),
		"-cp", classes, "Client", properties,
	}, arguments...)
}

// kcat uses the ticket cache.
func (s *site) kcat(line string) []string {
	return strings.Fields("kcat -b " + s.server + " -m 120 -X security.protocol=SASL_PLAINTEXT " +
		"-X broker.address.family=v4 -X sasl.kerberos.min.time.before.relogin=0 " + line)
}

func TestClientsProduceAndConsumeUnderACLs(t *testing.T) {
	s := startSite(t)
	s.must("read first", s.java(s.withKeytab("ann", "ann"), "orders", "first", "again")...)
	mutual := s.withKeytab("app", "app/Billing") + "javax.security.sasl.server.authentication=true"
	s.must("read second", s.java(mutual, "orders", "second")...)
	s.mustFail("AuthorizationException", s.java(s.withKeytab("bob", "bob"), "orders", "third")...)
	s.kinit("ann", "ann")
	s.must("read fourth", s.java(s.withJAAS("useTicketCache=true"), "orders", "fourth")...)
	s.must("", s.kcat("-P -t orders "+s.write("value", "fifth"))...)
	s.must("second\nfourth\nfifth\n", s.kcat("-C -t orders -e -q")...)
	s.kinit("bob", "bob")
	s.mustFail("authorization failed", s.kcat("-C -t orders -e")...)

	response, err := http.Get("http://" + s.HTTP + "/admin/status")
	if err != nil || response.Body.Close() != nil || response.StatusCode != http.StatusUnauthorized {
		t.Errorf("the admin API answers a stranger with %v, %v", response, err)
	}
}

func TestCommandsAndMirrorsLogIn(t *testing.T) {
	s := startSite(t)
	s.kinit("ann", "ann")
	s.must("", s.kcat("-P -t orders "+s.write("value", "copied"))...)
	s.must("orders", s.chronik("topic list --mechanism gssapi -s "+s.server)...)
	s.must("orders", s.chronik("topic list --mechanism GSSAPI -c first.toml")...)
	s.must("", s.chronik("profile add work --mechanism GSSAPI -s "+s.server)...)
	s.must("orders", s.chronik("topic list --profile work")...)
	s.mustFail("has the tickets of ann@EXAMPLE.TEST", s.chronik("topic list --profile work --user bob")...)
	s.mustFail("take no Kerberos tickets", s.chronik("cluster status --mechanism GSSAPI -c first.toml")...)
	s.write("kcat.conf", "security.protocol=SASL_PLAINTEXT\nsasl.mechanisms=GSSAPI\nsasl.kerberos.keytab=root.keytab\n"+
		"sasl.kerberos.principal=root@EXAMPLE.TEST\nbootstrap.servers="+s.server)
	s.must("app-billing", s.chronik("acl list -F kcat.conf")...)

	imported := s.startNode("imported", "")
	imported.asRoot("", "import --from-command-config kcat.conf --yes")
	imported.asRoot("copied", "consume orders --from-beginning -n 1")

	credentials := s.write("mirror.toml", "[kdc]\nhosts = ['localhost']\nmechanism = 'GSSAPI'\nkeytab = 'root.keytab'\nkrb5_conf = 'krb5.conf'")
	standby := s.startNode("standby", fmt.Sprintf("[admin]\napi_key = 'the-key-of-the-standby'\n[mirror]\ncredentials_file = %q", credentials))
	s.kinit("root", "root")
	s.must("", s.chronik("mirror add east --mechanism GSSAPI -c standby.toml --credentials kdc --from "+s.server)...)
	s.must("", s.chronik("mirror status --mechanism GSSAPI -c standby.toml --wait 150s")...)
	standby.asRoot("copied", "consume orders --from-beginning -n 1")
}

func TestWrongAndExpiredCredentialsAreRefused(t *testing.T) {
	s := startSite(t)
	s.add("foreign", "ann@PARTNER.TEST")
	s.kinit("foreign", "ann@PARTNER.TEST")
	s.mustFail(refusal, s.kcat("-P -t orders")...)
	s.mustFail(refusal, s.java(s.withKeytab("foreign", "ann@PARTNER.TEST"), "orders", "foreign")...)
	s.awaitLog("matches no rule")

	s.add("other", "other/localhost@EXAMPLE.TEST")
	s.write("other.properties", s.withKeytab("ann", "ann")+"sasl.kerberos.service.name=other")
	s.mustFail("does not accept the Kerberos ticket", s.chronik("topic list -F other.properties")...)
	s.must("", "kadmin.local", "cpw", "-randkey", "bob")
	s.mustFail("no Kerberos ticket", s.chronik("topic list -F "+s.write("bob.properties", s.withKeytab("bob", "bob")))...)

	// A client does not send a ticket that has expired, so the cache is told a later end than the ticket has.
	strict := s.startNode("strict", "clock_skew = '1s'")
	s.add("brief", "brief@EXAMPLE.TEST", "-maxlife", "1s")
	begun := time.Now().Unix()
	s.kinit("brief", "brief", "-S", service)
	cache, now := s.read("cache"), time.Now().Unix()
	for issued := uint32(begun) - 1; issued <= uint32(now); issued++ {
		times := func(end uint32) []byte {
			return binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(nil, issued), end)
		}
		cache = bytes.ReplaceAll(cache, times(issued+1), times(issued+3600))
	}
	s.write("cache", string(cache))
	time.Sleep(time.Until(time.Unix(now+3, 0)))
	s.mustFail(refusal, strict.kcat("-P -t orders")...)
	strict.awaitLog("its ticket has expired")
}

// record returns what a program sends in its first connection to the address that it is given.
func (s *site) record(run func(server string)) []byte {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		s.t.Fatal(err)
	}
	defer listener.Close()
	recorded := make(chan []byte, 1)
	go func() {
		for first := recorded; ; first = make(chan []byte, 1) {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			go s.relay(client, first)
		}
	}()
	run(strings.Replace(listener.Addr().String(), "127.0.0.1", "localhost", 1))
	return <-recorded
}

// relay ignores errors, which only mean that a side has closed.
func (s *site) relay(client net.Conn, recorded chan<- []byte) {
	var sent bytes.Buffer
	defer client.Close()
	if server, err := net.Dial("tcp", s.Address); err == nil {
		defer server.Close()
		go func() { _, _ = io.Copy(client, server) }()
		_, _ = io.Copy(server, io.TeeReader(client, &sent))
	}
	recorded <- sent.Bytes()
}

// replay sends recorded bytes, and waits until the node has closed the connection for a cause.
func (s *site) replay(recorded []byte, cause string) {
	s.t.Helper()
	socket, err := net.Dial("tcp", s.Address)
	if err != nil {
		s.t.Fatal(err)
	}
	defer socket.Close()
	if _, err := socket.Write(recorded); err != nil {
		s.t.Fatal(err)
	}
	s.awaitLog(cause)
}

func TestRecordedLoginsAreRefused(t *testing.T) {
	s := startSite(t)
	s.kinit("ann", "ann")
	ofJava := s.record(func(server string) {
		s.must("read once", s.java(s.withKeytab("ann", "ann")+"bootstrap.servers="+server, "orders", "once")...)
	})
	ofKcat := s.record(func(server string) { s.must("orders", s.kcat("-L -b "+server)...) })
	s.replay(ofJava, "this is a replay")
	if err := s.Stop(node.Deadline); err != nil {
		t.Fatal(err)
	}
	s.start()
	s.replay(ofJava, "older than the node's replay cache")
	s.replay(ofKcat, "was not made with the key of this exchange")
}

func TestARotatedKeytabIsTakenWithoutARestart(t *testing.T) {
	s := startSite(t)
	for _, keyType := range []string{"aes128-cts", "aes256-cts", "aes128-sha2", "aes256-sha2"} {
		s.must("", "kadmin.local", "ktadd", "-k", "next.keytab", "-e", keyType+":normal", service)
		s.must("", "kadmin.local", "setstr", service, "session_enctypes", keyType)
		s.kinit("ann", "ann")
		s.mustFail(refusal, s.kcat("-P -t orders")...)
		reloads := strings.Count(s.Log(), "use the changed keytab")
		s.must("", "mv", "next.keytab", "node.keytab")
		await(t, "the new keytab", func() bool { return strings.Count(s.Log(), "use the changed keytab") > reloads })
		s.must("orders", s.kcat("-L")...)
		s.asRoot("orders", "topic list")
	}
	s.write("node.keytab", "broken")
	s.mustFail("is no keytab", s.chronik("config check first.toml")...)
	if err := s.Signal(syscall.SIGHUP); err != nil {
		t.Fatal(err)
	}
	s.awaitLog("a file cannot be reloaded")
	s.must("read last", s.java(s.withKeytab("ann", "ann"), "orders", "last")...)
}
