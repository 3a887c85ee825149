package session

import (
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/internal/adminclient/ops"
)

// profile writes a file of profiles and returns an environment that names it.
func profile(t *testing.T, text string) []string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "profiles.toml")
	if err := os.WriteFile(path, []byte("use = 'here'\n[profile.here]\n"+text), 0o600); err != nil {
		t.Fatal(err)
	}
	return []string{"CHRONIK_PROFILES=" + path}
}

// Who names another user than the profile does is not given the password of that one.
func TestAProfileKeepsThePasswordForItsUser(t *testing.T) {
	environ := profile(t, "server = ['a:1']\nuser = 'ann'\npassword = 'of ann'\n")
	ann, bob := "ann", "bob"
	for _, test := range []struct {
		flag    *string
		more    string
		user    string
		keeps   bool
		comment string
	}{
		{nil, "", "ann", true, "nobody else"},
		{&ann, "CHRONIK_USER=bob", "ann", true, "the same user"},
		{&bob, "", "bob", false, "a flag"},
		{nil, "CHRONIK_USER=bob", "bob", false, "a variable"},
	} {
		got, err := findTarget(&Flags{User: test.flag}, append(environ, test.more))
		if err != nil {
			t.Fatal(err)
		}
		if got.User != test.user || (got.Password == "of ann") != test.keeps {
			t.Errorf("%s: got user %q, password %q", test.comment, got.User, got.Password)
		}
	}
}

// A profile names one server as people write it, or several.
func TestAProfileNamesServersWithAndWithoutBrackets(t *testing.T) {
	for text, want := range map[string]string{
		"'a:1'": "a:1", "'a:1, b'": "a:1 b:9092", "['a:1', 'b:2']": "a:1 b:2",
	} {
		got, err := findTarget(&Flags{}, profile(t, "server = "+text+"\n"))
		if err != nil || strings.Join(got.Server, " ") != want {
			t.Errorf("%s: got %+v and %v, want %s", text, got, err, want)
		}
	}
}

// Files for a login that does not happen are a mistake, not a silent anonymous connection.
func TestFilesWithoutUseAreRefused(t *testing.T) {
	file := "x"
	s := New(World{}, &Flags{Server: []string{"127.0.0.1:1"}, PasswordFile: &file})
	if _, err := s.Client(); !ops.IsMisuse(err) || !strings.Contains(err.Error(), "--user") {
		t.Errorf("a password without a user: got %v", err)
	}
	s = New(World{}, &Flags{Server: []string{"127.0.0.1:1"}, Key: &file})
	if _, err := s.Client(); !ops.IsMisuse(err) || !strings.Contains(err.Error(), "--cert") {
		t.Errorf("a key without a certificate: got %v", err)
	}
}

// Only an address that the cluster has given is explained by what the cluster gives, not one that was typed or
// that of an HTTP listener.
func TestWhoseAddressCannotBeReached(t *testing.T) {
	const hint = "the address the cluster gives"
	lookup := &net.DNSError{Err: "no such host", Name: "kafka.exampel", IsNotFound: true}
	dial := fmt.Errorf("unable to dial: %w", &net.OpError{Op: "dial", Net: "tcp", Err: lookup})
	if got := ops.Explain(dial).Error(); !strings.Contains(got, hint) {
		t.Errorf("an address from the cluster: got %s", got)
	}
	typed := target{Profile: Profile{Server: servers{"kafka.exampel:9092"}}}
	got := ops.Explain(typed.explainConnectError(dial)).Error()
	if strings.Contains(got, hint) || !strings.Contains(got, "no such host") || !strings.Contains(got, "--server") {
		t.Errorf("an address that was typed: got %s", got)
	}
	call := fmt.Errorf("node 1 does not answer: %w", &url.Error{Op: "Get", URL: "http://127.0.0.1:10001", Err: dial})
	if got := ops.Explain(call); !errors.Is(got, call) || strings.Contains(got.Error(), hint) {
		t.Errorf("an HTTP listener: got %v", got)
	}
}

// With --json nobody has seen what a question is about, so there is none.
func TestProgramsAreNotAsked(t *testing.T) {
	s := New(World{Stdin: strings.NewReader("y\n")}, &Flags{JSON: true})
	if err := s.Confirm(false, "Delete?"); !ops.IsMisuse(err) || !strings.Contains(err.Error(), "--json") {
		t.Errorf("got %v", err)
	}
	if err := s.Confirm(true, "Delete?"); err != nil {
		t.Errorf("with --yes: got %v", err)
	}
}

// A wrong path to something large costs neither time nor memory.
func TestALargeFileIsNotRead(t *testing.T) {
	path := filepath.Join(t.TempDir(), "disk.img")
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Truncate(path, 1<<30); err != nil { // it takes no space on the disk
		t.Fatal(err)
	}
	if _, _, err := ReadSettings(path, nil); !ops.IsMisuse(err) || !strings.Contains(err.Error(), "cannot be the right file") {
		t.Errorf("got %v", err)
	}
}

// A password is what was typed, wherever it was typed: only the end of its line goes, and the mark of a file.
func TestPasswordsStayAsTheyAre(t *testing.T) {
	user, file := "ann", filepath.Join(t.TempDir(), "password.txt")
	for _, password := range []string{` two blanks `, `"in quotes"`, `'x'`, "tab\t", `„ü“`, `=`} {
		for _, pair := range []string{"CHRONIK_PASSWORD=" + password, "\ufeffCHRONIK_PASSWORD=" + password + "\r"} {
			got, err := findTarget(&Flags{Server: []string{"a"}, User: &user}, []string{pair})
			if err != nil || got.Password != password {
				t.Errorf("%q: got %q, %v", pair, got.Password, err)
			}
		}
		if err := os.WriteFile(file, []byte("\ufeff"+password+"\r\nmore"), 0o600); err != nil {
			t.Fatal(err)
		}
		s := New(World{}, &Flags{Server: []string{"a"}, User: &user, PasswordFile: &file})
		if _, err := s.where(); err != nil {
			t.Fatal(err)
		}
		if err := s.findPassword(); err != nil || s.target.Password != password {
			t.Errorf("a file with %q: got %q, %v", password, s.target.Password, err)
		}
		got, err := findTarget(&Flags{}, profile(t, fmt.Sprintf("server = 'a'\nuser = 'ann'\npassword = %q\n", password)))
		if err != nil || got.Password != password {
			t.Errorf("a profile with %q: got %q, %v", password, got.Password, err)
		}
	}
}
