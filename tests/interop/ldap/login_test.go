package ldap

import (
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/chronik-go/chronik/tests/harness/authority"
	"github.com/chronik-go/chronik/tests/harness/kafka"
)

// patient keeps a slow machine from looking like an outage.
const patient = "ca = 'CA'\ntimeout = '1m'\n"

func TestEveryKindOfClientLogsInWithItsGroups(t *testing.T) {
	s := startSlapd(t)
	c := startNode(t, s, "url = 'LDAPS'\n"+patient+searching)
	java := func(password string) (string, error) {
		file := authority.File(t, t.TempDir(), "client.properties", fmt.Appendf(nil,
			"security.protocol=SASL_SSL\nsasl.mechanism=PLAIN\nssl.truststore.type=PEM\nssl.truststore.location=%s\n"+
				"sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required "+
				"username=\"bob\" password=%q;\n", s.ca, password))
		return run(t, "", nil, "java", kafka.JVM(kafka.Classes(t), "org.apache.kafka.tools.TopicCommand",
			"--bootstrap-server", c.Address, "--command-config", file, "--list")...)
	}
	kcat := func(password string) (string, error) {
		return run(t, "", nil, "kcat", "-L", "-m", "20", "-b", c.Address, "-X", "security.protocol=SASL_SSL",
			"-X", "ssl.ca.location="+s.ca, "-X", "sasl.mechanism=PLAIN", "-X", "sasl.username=bob",
			"-X", "sasl.password="+password)
	}
	command := func(password string) (string, error) {
		return run(t, "", []string{"CHRONIK_PASSWORD=" + password}, binary,
			"topic", "list", "--server", c.Address, "--ca", s.ca, "--user", "bob")
	}
	for name, list := range map[string]func(string) (string, error){"Java": java, "kcat": kcat, "command": command} {
		if got, err := list("bob-secret"); err != nil || !strings.Contains(got, "orders") || strings.Contains(got, "salaries") {
			t.Errorf("%s: got %v, %s; want only the topic orders", name, err, got)
		}
		if got, err := list("wrong"); err == nil || !strings.Contains(got, "Invalid username or password") {
			t.Errorf("%s with a wrong password: got %v, %s", name, err, got)
		}
	}
	if status, topics := c.console("bob", "bob-secret"); status != http.StatusOK ||
		!strings.Contains(topics(), "orders") || strings.Contains(topics(), "salaries") {
		t.Errorf("the console: got %d, %s", status, topics())
	}
	if status, _ := c.console("bob", ""); status != http.StatusUnauthorized {
		t.Errorf("the console without a password: got %d", status)
	}
	c.succeeds("ann", "cluster status --wait 2m")
	if got, err := c.command("bob", "cluster status"); err == nil || !strings.Contains(got, "User:bob") {
		t.Errorf("the admin API serves a user without a permission: %v, %s", err, got)
	}
	for password, want := range map[string]int{"ann-secret": 200, "wrong": 401, "": 401} {
		if status, body := c.get(c.registry+"/subjects", "ann", password); status != want {
			t.Errorf("the registry with %q: got %d, %s; want %d", password, status, body, want)
		}
	}
}

func TestNamesAndPasswords(t *testing.T) {
	const filter = "user_filter = '(!(employeeType=guest))'\n"
	for name, settings := range map[string]string{
		"memberOf":     "url = 'LDAPS'\n" + searching,
		"group search": "url = 'STARTTLS'\ngroup_filter = '(member={dn})'\n" + searching,
		"template":     "url = 'STARTTLS'\nuser_dn = 'uid={user},ou=people,dc=example'\n",
	} {
		t.Run(name, func(t *testing.T) {
			c := startNode(t, startSlapd(t), settings+patient+filter)
			c.succeeds("root", "acl deny dana describe orders")
			c.succeeds("root", "acl allow Group:cn=admins,ou=lab read salaries")
			for user, want := range map[string]string{
				"ann": "orders salaries", "bob": "orders", " BOB ": "orders", oddName: "orders",
				"dana": "", "Dana": "", "dana ": "", // No spelling escapes the DENY.
				"lab": "salaries", // Its two groups with the cn admins make no super user.
			} {
				c.sees(user, want)
			}
			refused := [][2]string{
				{"ann", "wrong"}, {"ann", " "}, {"nobody", "nobody-secret"}, {"guest", "guest-secret"},
				{"expired", "expired-secret"}, {"grace", "grace-secret"}, {"reset", "reset-secret"},
				{"an*", "ann-secret"}, {"*", "ann-secret"}, {"ann)(uid=*", "ann-secret"}, {`\61nn`, "ann-secret"},
				{"twin,ou=lab", "twin-secret"}, {"two", "two-secret"}, {"second", "two-secret"},
				{"root", "root-secret"}, {"ROOT", "root-secret"}, {"anonymous", "ANONYMOUS-secret"},
			}
			if name != "template" { // A template reaches only one of the entries.
				refused = append(refused, [2]string{"twin", "twin-secret"})
			}
			for _, login := range refused {
				_, err := c.topics(login[0], login[1])
				if !errors.Is(err, kerr.SaslAuthenticationFailed) || !strings.Contains(err.Error(), "Invalid username or password") {
					t.Errorf("%q: got %v, want the refusal that all get", login, err)
				}
			}
			if status, _ := c.get(c.HTTP+"/admin/status", "ann", ""); status != http.StatusUnauthorized {
				t.Errorf("an empty password: got %d", status)
			}
			c.awaitLog("password policy: Password expired")
			if strings.Contains(c.Log(), "an LDAP server cannot be used") {
				t.Error("a refused login counts as an outage")
			}
		})
	}
}

func TestAServerWithoutATrustedCertificateGetsNoPassword(t *testing.T) {
	s := startSlapd(t)
	other := authority.File(t, t.TempDir(), "other.pem", authority.New(t, "Other").PEM())
	byName := strings.Replace(s.ldaps, "127.0.0.1", "localhost", 1)
	for settings, cause := range map[string]string{
		"url = 'LDAPS'\nca = '" + other + "'\n": "unknown authority",
		"url = 'STARTTLS'\n":                    "unknown authority",
		"url = '" + byName + "'\nca = 'CA'\n":   "localhost",
	} {
		c := startNode(t, s, settings+"timeout = '1m'\n"+searching)
		if status, _ := c.console("ann", "ann-secret"); status != http.StatusServiceUnavailable {
			t.Errorf("%sgot %d, want 503", settings, status)
		}
		await(t, "the status names the certificate", func() bool {
			status := strings.Join(strings.Fields(c.status()), " ")
			return strings.Contains(status, "x509") && strings.Contains(status, cause)
		})
	}
}

func TestAFrozenDirectoryStallsOnlyItsOwnLogins(t *testing.T) {
	s := startSlapd(t)
	c := startNode(t, s, "url = 'LDAPS'\nca = 'CA'\ntimeout = '20s'\n"+searching)
	c.sees("ann", "orders salaries")
	must(t, s.process.Signal(syscall.SIGSTOP))
	var stalled sync.WaitGroup
	results := make(chan error, 60)
	for n := range cap(results) {
		stalled.Go(func() {
			_, err := c.topics(fmt.Sprint("user", n), "password")
			results <- err
		})
	}
	c.awaitLog("too many logins wait for it")
	c.sees("root", "orders salaries")
	c.succeeds("root", "topic list --mechanism SCRAM-SHA-512")
	if status, _ := c.console("root", "stored-secret"); status != http.StatusOK {
		t.Errorf("a stored user at the console: got %d", status)
	}
	await(t, "the status has the outage", func() bool { return strings.Contains(c.status(), "LDAP directory") })
	stalled.Wait()
	for range cap(results) {
		if err := <-results; err == nil || errors.Is(err, kerr.SaslAuthenticationFailed) {
			t.Errorf("got %v, want a closed connection", err)
		}
	}
	await(t, "the metrics have the outage", func() bool {
		_, metrics := c.get(c.HTTP+"/metrics", "root", "stored-secret")
		return regexp.MustCompile(`chronik_cluster_problems\{.*cost="degraded".*\} 1`).MatchString(metrics)
	})
	must(t, s.process.Signal(syscall.SIGCONT))
	await(t, "bob logs in", func() bool { _, err := c.topics("bob", "bob-secret"); return err == nil })
	c.succeeds("ann", "cluster status --wait 2m")
}

func TestTheNextServerTakesOver(t *testing.T) {
	c := startNode(t, startSlapd(t), "url = 'ldaps://"+freeAddress(t)+", STARTTLS'\n"+patient+searching)
	c.sees("bob", "orders")
	c.awaitLog("an LDAP server cannot be used")
	c.succeeds("ann", "cluster status --wait 2m")
}

func TestTheServicePasswordIsReloaded(t *testing.T) {
	s := startSlapd(t)
	c := startNode(t, s, "url = 'LDAPS'\n"+patient+searching)
	s.modify("dn: cn=chronik,dc=example\nchangetype: modify\nreplace: userPassword\nuserPassword: new-secret\n")
	if status, _ := c.get(c.registry+"/subjects", "ann", "ann-secret"); status != http.StatusServiceUnavailable {
		t.Errorf("got %d, want 503, since the user's password is not the wrong one", status)
	}
	c.awaitLog("ldap.bind_dn")
	authority.File(t, c.dir, "password", []byte("new-secret"))
	must(t, c.Signal(syscall.SIGHUP))
	await(t, "bob logs in", func() bool { _, err := c.topics("bob", "bob-secret"); return err == nil })
}

func TestChangesInTheDirectoryEndAccess(t *testing.T) {
	s := startSlapd(t)
	c := startNode(t, s, "url = 'LDAPS'\n"+patient+searching)
	token, err := c.client("bob", "bob-secret").CreateDelegationToken(t.Context(), kadm.CreateDelegationToken{})
	if err != nil || token.MaxTimestamp.After(time.Now().Add(time.Hour)) {
		t.Errorf("got a delegation token until %v, %v; want it to end with the login", token.MaxTimestamp, err)
	}
	c.succeeds("root", "config set ldap.login_time 3s")
	bob, dana := c.client("bob", "bob-secret"), c.client("dana", "dana-secret")
	describe := func(client *kadm.Client) error {
		offsets, err := client.ListEndOffsets(t.Context(), "orders")
		if err != nil {
			return err
		}
		return offsets.Error()
	}
	var page func() string
	await(t, "both read the topic", func() bool {
		_, page = c.console("bob", "bob-secret")
		return strings.Contains(page(), "orders") && describe(bob) == nil && describe(dana) == nil
	})
	s.modify("dn: " + dnOf("bob") + "\nchangetype: delete\n\n" +
		"dn: cn=readers," + groups + "\nchangetype: modify\ndelete: member\nmember: " + dnOf("dana") + "\n")
	await(t, "bob is refused", func() bool { return errors.Is(describe(bob), kerr.SaslAuthenticationFailed) })
	await(t, "dana is denied", func() bool { return errors.Is(describe(dana), kerr.TopicAuthorizationFailed) })
	await(t, "the console asks for a password", func() bool { return strings.Contains(page(), `type="password"`) })
}

func TestChangesInTheClusterLetNobodyIn(t *testing.T) {
	c := startNode(t, startSlapd(t), "url = 'LDAPS'\n"+patient+searching)
	_, page := c.console("bob", "bob-secret")
	c.succeeds("root", "role add readers root")
	if _, err := c.topics("bob", "bob-secret"); err == nil || !strings.Contains(page(), `type="password"`) {
		t.Errorf("a group with the name of a stored role: got %v, or the console session goes on", err)
	}
	c.succeeds("root", "config set ldap.share_roles true --yes")
	c.sees("bob", "orders")
	if got, err := c.command("ann", "config set access.acls false"); err == nil || !strings.Contains(got, "LDAP") {
		t.Errorf("got %v, %s; want a question", err, got)
	}
	c.succeeds("root", "config set access.acls false --yes")
	if status, _ := c.console("bob", "bob-secret"); status != http.StatusServiceUnavailable {
		t.Errorf("without ACLs: got %d, want 503", status)
	}
}
