package commands

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Each way to say where the cluster is and who asks reaches the node.
func TestEveryWayToSayWhere(t *testing.T) {
	t.Parallel()
	folder := t.TempDir()
	write := func(name, text string) string {
		path := filepath.Join(folder, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	secret := write("password.txt", "\ufeff"+password+"\r\n")
	profiles := write("profiles.toml", "\ufeffuse = 'here'\r\n[profile.here]\r\nserver = ['"+safe+"']\r\n"+
		"user = 'admin'\r\npassword_file = 'password.txt'\r\n[profile.open]\r\nserver = ['"+open+"']\r\n")
	none := func(arguments ...string) *call {
		return chronik(t, append([]string{"topic", "list"}, arguments...)...).with("CHRONIK_SERVER=")
	}
	for name, c := range map[string]*call{
		"a server":          none("--server", open),
		"a variable":        none().with("CHRONIK_SERVER=" + open),
		"a configuration":   none("-c", config),
		"its variable":      none().with("CHRONIK_CONFIG=" + config),
		"its own logins":    none("-c", config, "--user", admin, "--password-file", secret),
		"the usual profile": none().with("CHRONIK_PROFILES=" + profiles),
		"another profile":   none("--profile", "Open").with("CHRONIK_PROFILES=" + profiles),
		"PLAIN":             none("-s", safe, "-u", admin, "--mechanism", "plain").with("CHRONIK_PASSWORD=" + password),
		"SCRAM":             none("-s", safe, "-u", admin).with("CHRONIK_PASSWORD=" + password),
	} {
		if got := c.run(t); got.status != 0 || !strings.HasPrefix(got.out, "TOPIC") {
			t.Errorf("%s: got %d, %s%s", name, got.status, got.out, got.errors)
		}
	}
	typed := none("-s", safe, "-u", admin).atTerminal(t, 80)
	typed.sees("Password of admin: ")
	typed.types(password + "\r")
	if status, shown := typed.ends(); status != 0 || strings.Contains(shown, password) {
		t.Errorf("a typed password: got %d, %q", status, shown)
	}
}

// What cannot work says what is wrong and what to do.
func TestWhereThatCannotWork(t *testing.T) {
	t.Parallel()
	list := func(arguments ...string) *call {
		return chronik(t, append([]string{"topic", "list"}, arguments...)...).with("CHRONIK_SERVER=")
	}
	list("-s", nowhere).fails(t, 1, "nothing listens at "+nowhere, "--server")
	list("-s", safe, "-u", admin).with("CHRONIK_PASSWORD=wrong").fails(t, 1, `does not let "admin" in`)
	list("-s", safe).fails(t, 1, "closed the connection at once", "--user")
	list("-s", open, "-u", admin).fails(t, 2, "CHRONIK_PASSWORD")
	list("-s", open, "-u", admin).with("CHRONIK_PASSWORD="+password).fails(t, 1, "has no logins")
	list("-s", open, "-c", config).fails(t, 2, "give one of them")
	list("--profile", "there").fails(t, 2, `no profile "there"`)
	list("-s", open, "--tls").fails(t, 1, "does not speak TLS")
	list("-s", "a b").fails(t, 2, "is not HOST:PORT")
}

// A user may have a password for one mechanism only, and not for the one that is tried first.
func TestAUserWithOnePasswordLogsIn(t *testing.T) {
	t.Parallel()
	for _, mechanism := range []string{"SCRAM-SHA-256", "SCRAM-SHA-512"} {
		name := "only-" + mechanism
		chronik(t, "user", "set", name, "--only", mechanism).reads("secret").succeeds(t)
		chronik(t, "topic", "list").as(name, "secret").succeeds(t)
	}
}

// A listener may have one way to log in only, and not the one that is tried first.
func TestAListenerWithOneWayToLogIn(t *testing.T) {
	t.Parallel()
	list := func(secret string, more ...string) *call {
		return chronik(t, append([]string{"topic", "list", "-s", narrow, "-u", admin}, more...)...).with("CHRONIK_PASSWORD=" + secret)
	}
	list(password).succeeds(t)
	list("wrong").fails(t, 1, `does not let "admin" in`)
	list(password, "--mechanism", "SCRAM-SHA-512").fails(t, 1, "does not take this way to log in (SCRAM-SHA-512)")
}
