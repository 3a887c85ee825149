package ldap

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/chronik-go/chronik/tests/harness/authority"
	"github.com/chronik-go/chronik/tests/harness/node"
)

// Like Active Directory, this server takes a DN with an empty password for an anonymous bind. It refuses
// passwords without TLS, and shows groups to the service account alone.
const slapdConfig = `include /etc/ldap/schema/core.schema
include /etc/ldap/schema/cosine.schema
include /etc/ldap/schema/inetorgperson.schema
modulepath /usr/lib/ldap
moduleload back_mdb
moduleload memberof
moduleload ppolicy
TLSCertificateFile %[2]s
TLSCertificateKeyFile %[3]s
allow bind_anon_dn
security simple_bind=128
database mdb
directory %[1]s
dbnosync
suffix dc=example
rootdn cn=root,dc=example
rootpw root-secret
overlay memberof
overlay ppolicy
access to attrs=userPassword by anonymous auth
access to dn.subtree=ou=groups,dc=example by dn=cn=chronik,dc=example read
access to * by users read by anonymous auth
`

const (
	people = "ou=people,dc=example"
	groups = "ou=groups,dc=example"
	// oddName has the characters that filters and DNs give a meaning to.
	oddName, oddDN = `o(d)d*,+\x`, `uid=o(d)d*\,\+\\x,` + people
)

func unit(name, parent string) string {
	return fmt.Sprintf("dn: ou=%s,%s\nobjectClass: organizationalUnit\n\n", name, parent)
}

// person returns an entry whose password is its name with "-secret".
func person(name, dn string, more ...string) string {
	return fmt.Sprintf("dn: %s\nobjectClass: inetOrgPerson\nuid: %s\ncn: x\nsn: x\nuserPassword: %[2]s-secret\n%s\n",
		dn, name, strings.Join(append(more, ""), "\n"))
}

func dnOf(name string) string { return "uid=" + name + "," + people }

func group(dn string, members ...string) string {
	return "dn: " + dn + "\nobjectClass: groupOfNames\nmember: " + strings.Join(members, "\nmember: ") + "\n\n"
}

func policy(name, rules string) string {
	return "dn: cn=" + name + ",dc=example\nobjectClass: device\nobjectClass: pwdPolicy\n" +
		"pwdAttribute: userPassword\n" + rules + "\n\n"
}

func entries() string {
	text := "dn: dc=example\nobjectClass: domain\n\n" +
		"dn: cn=chronik,dc=example\nobjectClass: person\nsn: x\nuserPassword: service-secret\n\n" +
		unit("people", "dc=example") + unit("lab", people) + unit("groups", "dc=example") + unit("lab", groups) +
		policy("expired", "pwdMaxAge: 60") + policy("grace", "pwdMaxAge: 60\npwdGraceAuthNLimit: 100") +
		policy("reset", "pwdMustChange: TRUE")
	for _, name := range []string{"ann", "bob", "dana", "lab", "root", "twin", "ANONYMOUS"} {
		text += person(name, dnOf(name))
	}
	const old = "pwdChangedTime: 20200101000000Z"
	for name, state := range map[string]string{"expired": old, "grace": old, "reset": "pwdReset: TRUE"} {
		text += person(name, dnOf(name), "pwdPolicySubentry: cn="+name+",dc=example", state)
	}
	return text + person("twin", "uid=twin,ou=lab,"+people) + person("two", dnOf("two"), "uid: second") +
		person(oddName, oddDN) + person("guest", dnOf("guest"), "employeeType: guest") +
		group("cn=admins,"+groups, dnOf("ann")) + group("cn=readers,"+groups, dnOf("bob"), dnOf("dana"), oddDN) +
		group("cn=admins,ou=lab,"+groups, dnOf("lab")) + group("cn=admins,ou=lab,"+people, dnOf("lab"))
}

// slapd is an OpenLDAP server with a folder and ports of its own.
type slapd struct {
	t               *testing.T
	ldaps, startTLS string // URLs
	ca, cert, key   string // The node has the same certificate.
	issuer          *authority.Authority
	process         *os.Process
}

func startSlapd(t *testing.T) *slapd {
	dir, secure, plain := t.TempDir(), freeAddress(t), freeAddress(t)
	s := &slapd{t: t, ldaps: "ldaps://" + secure, startTLS: "ldap://" + plain, issuer: authority.New(t, "Example")}
	s.ca = authority.File(t, dir, "ca.pem", s.issuer.PEM())
	s.cert, s.key = s.issuer.Issue(authority.Wish{Hosts: []string{"127.0.0.1"}}).Write(t, dir, "server")
	settings := authority.File(t, dir, "slapd.conf", fmt.Appendf(nil, slapdConfig, dir, s.cert, s.key))
	command := exec.Command(slapdProgram, "-f", settings, "-d", "none", "-h", s.ldaps+" "+s.startTLS)
	command.Stderr, command.SysProcAttr = t.Output(), &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	must(t, command.Start())
	s.process = command.Process
	t.Cleanup(func() {
		_ = s.process.Kill() // It fails only if slapd has ended.
		_ = command.Wait()   // The signal is its error.
	})
	await(t, "slapd listens", func() bool {
		conn, err := net.DialTimeout("tcp", secure, node.Deadline)
		return err == nil && conn.Close() == nil
	})
	s.modify(entries())
	return s
}

// modify applies LDIF as the directory's administrator.
func (s *slapd) modify(ldif string) {
	s.t.Helper()
	output, err := run(s.t, ldif, []string{"LDAPTLS_CACERT=" + s.ca},
		"ldapmodify", "-a", "-x", "-e", "relax", "-H", s.ldaps, "-D", "cn=root,dc=example", "-w", "root-secret")
	if err != nil {
		s.t.Fatalf("ldapmodify: %v\n%s", err, output)
	}
}

func run(t *testing.T, input string, environ []string, program string, arguments ...string) (string, error) {
	ctx, cancel := context.WithTimeout(t.Context(), node.Deadline)
	defer cancel()
	command := exec.CommandContext(ctx, program, arguments...)
	command.Stdin, command.Env = strings.NewReader(input), append(os.Environ(), environ...)
	output, err := command.CombinedOutput()
	return string(output), err
}

func freeAddress(t *testing.T) string {
	address, err := node.FreeAddress()
	must(t, err)
	return address
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func await(t *testing.T, what string, holds func() bool) {
	t.Helper()
	for end := time.Now().Add(node.Deadline); !holds(); time.Sleep(50 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("waited in vain until %s", what)
		}
	}
}
