package kerberos

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/tests/harness/node"
)

// realm is a running KDC for EXAMPLE.TEST, and for PARTNER.TEST, whose users it trusts.
type realm struct {
	t   *testing.T
	dir string
}

const krb5Conf = `[libdefaults]
 default_realm = EXAMPLE.TEST
 dns_lookup_kdc = false
 dns_lookup_realm = false
 dns_canonicalize_hostname = false
 rdns = false
 qualify_shortname = ""
 udp_preference_limit = 1
[realms]
 EXAMPLE.TEST = {
  kdc = %[1]s
 }
 PARTNER.TEST = {
  kdc = %[1]s
 }
[domain_realm]
 localhost = EXAMPLE.TEST
`

const kdcRealm = ` %[1]s = {
  database_name = %[2]s/%[1]s.db
  key_stash_file = %[2]s/%[1]s.stash
  kdc_listen = %[4]s
  kdc_tcp_listen = %[3]s
  default_principal_flags = +preauth
  supported_enctypes = aes256-sha2:normal aes256-cts:normal aes128-sha2:normal aes128-cts:normal
 }
`

func startRealm(t *testing.T) *realm {
	r, address := &realm{t, t.TempDir()}, freeAddress(t)
	r.write("krb5.conf", fmt.Sprintf(krb5Conf, address))
	// The clients use TCP. The UDP port of the same number is taken, since it is what reserves the address.
	udp, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	profile := "[logging]\n default = FILE:" + r.path("kdc.log") + "\n[realms]\n"
	for _, name := range []string{"EXAMPLE.TEST", "PARTNER.TEST"} {
		profile += fmt.Sprintf(kdcRealm, name, r.dir, address, udp.LocalAddr())
		r.write("kdc.conf", profile)
		r.must("", "kdb5_util", "-r", name, "create", "-s", "-P", "master")
		r.must("", "kadmin.local", "-r", name, "addprinc", "-pw", "trust", "krbtgt/EXAMPLE.TEST@PARTNER.TEST")
	}
	kdc := r.command(t.Context(), "krb5kdc", "-n", "-r", "EXAMPLE.TEST", "-r", "PARTNER.TEST")
	if err := errors.Join(udp.Close(), kdc.Start()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = kdc.Wait() }) // The end of the test's context has killed it.
	await(t, "the KDC", func() bool {
		log := string(r.read("kdc.log"))
		if strings.Contains(log, "Error setting up network") {
			t.Fatal(log)
		}
		return strings.Contains(log, "commencing operation")
	})
	return r
}

func freeAddress(t *testing.T) string {
	address, err := node.FreeAddress()
	if err != nil {
		t.Fatal(err)
	}
	return address
}

func await(t *testing.T, what string, isThere func() bool) {
	t.Helper()
	for end := time.Now().Add(node.Deadline); !isThere(); time.Sleep(50 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("waited in vain for %s", what)
		}
	}
}

func (r *realm) path(name string) string { return filepath.Join(r.dir, name) }

func (r *realm) write(name, text string) string {
	if err := os.WriteFile(r.path(name), []byte(text), 0o600); err != nil {
		r.t.Fatal(err)
	}
	return r.path(name)
}

func (r *realm) read(name string) []byte {
	text, err := os.ReadFile(r.path(name))
	if err != nil {
		r.t.Fatal(err)
	}
	return text
}

func (r *realm) command(ctx context.Context, line ...string) *exec.Cmd {
	command := exec.CommandContext(ctx, line[0], line[1:]...)
	command.Dir, command.Env = r.dir, []string{
		"PATH=" + os.Getenv("PATH"), "HOME=" + r.dir, "KRB5_CONFIG=" + r.path("krb5.conf"),
		"KRB5_KDC_PROFILE=" + r.path("kdc.conf"), "KRB5CCNAME=FILE:" + r.path("cache"),
	}
	return command
}

func (r *realm) run(input string, line ...string) (string, error) {
	ctx, cancel := context.WithTimeout(r.t.Context(), node.Deadline)
	defer cancel()
	command := r.command(ctx, line...)
	command.Stdin = strings.NewReader(input)
	output, err := command.CombinedOutput()
	return string(output), err
}

// must runs a program that has to succeed, and to print want.
func (r *realm) must(want string, line ...string) {
	r.t.Helper()
	if output, err := r.run("", line...); err != nil || !strings.Contains(output, want) {
		r.t.Fatalf("%q: got %v, want %q:\n%s", line, err, want, output)
	}
}

// mustFail runs a program that has to fail, and to print want.
func (r *realm) mustFail(want string, line ...string) {
	r.t.Helper()
	if output, err := r.run("refused\n", line...); err == nil || !strings.Contains(output, want) {
		r.t.Errorf("%q: got %v, want a failure with %q:\n%s", line, err, want, output)
	}
}

// add creates a principal, and writes its keys to FILE.keytab.
func (r *realm) add(file, principal string, options ...string) {
	_, name, _ := strings.Cut(principal, "@")
	r.must("", append(append([]string{"kadmin.local", "-r", name, "addprinc", "-randkey"}, options...), principal)...)
	r.must("", "kadmin.local", "-r", name, "ktadd", "-k", file+".keytab", principal)
}

// kinit replaces the content of the ticket cache.
func (r *realm) kinit(file, principal string, options ...string) {
	r.must("", append(append([]string{"kinit", "-k", "-t", file + ".keytab"}, options...), principal)...)
}
