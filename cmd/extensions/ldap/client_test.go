package ldap

import (
	"context"
	"errors"
	"io"
	"net"
	"slices"
	"strings"
	"testing"

	"github.com/go-ldap/ldap/v3"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/login"
)

func settings() config.LDAP {
	return config.LDAP{
		BindDN: "cn=chronik", BindPassword: "hush", UserBase: "dc=example", UserAttribute: "uid",
		GroupBase: "ou=groups,dc=example",
	}
}

func TestMistakesNameTheirSetting(t *testing.T) {
	for key, value := range map[string]string{
		"bind_password": "", "ca": t.TempDir() + "/none.pem", "user_base": "example", "user_dn": "{user}@example",
		"user_attribute": "uid=*)(cn", "user_filter": "a=b", "group_base": "groups", "group_filter": "(member={dn}",
	} {
		c := config.Config{LDAP: settings()}
		if err := c.Set("ldap."+key, value); err != nil {
			t.Fatal(err)
		}
		if _, err := login.NewDirectoryClient(c.LDAP); err == nil || !strings.HasPrefix(err.Error(), "ldap."+key+": ") {
			t.Errorf("%s = %q: got %v", key, value, err)
		}
	}
}

func TestNoTwoGroupsAreTheSameRole(t *testing.T) {
	directory, err := newClient(settings())
	if err != nil {
		t.Fatal(err)
	}
	rolesOf := func(attribute string, groups ...string) ([]string, error) {
		return directory.(*client).groupsOf(nil, ldap.NewEntry("", map[string][]string{attribute: groups}), "ann")
	}
	got, err := rolesOf("memberof",
		"CN=Kafka Admins,OU=Groups,DC=example", "cn=admins,ou=lab,ou=groups,dc=example",
		`cn=cn=admins\,ou=lab,ou=groups,dc=example`, "ou=admins,ou=groups,dc=example",
		"cn=admins+ou=lab,ou=groups,dc=example", "cn=admins,ou=people,dc=example", "ou=groups,dc=example")
	want := []string{"Kafka Admins", "cn=admins,ou=lab", `cn=cn=admins\,ou=lab`, "ou=admins", "cn=admins+ou=lab"}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
	if _, err := rolesOf("memberOf;range=0-1499", "cn=a,ou=groups,dc=example"); !errors.Is(err, errTooManyGroups) {
		t.Errorf("a part of the groups: got %v", err)
	}
}

func TestAServerWithoutTLSGetsNoPassword(t *testing.T) {
	// An ExtendedResponse to message 1, with the result protocolError.
	const refusal = "\x30\x0c\x02\x01\x01\x78\x07\x0a\x01\x02\x04\x00\x04\x00"
	for _, test := range []struct{ scheme, answer string }{{"ldap", refusal}, {"ldaps", refusal}, {"ldap", ""}, {"ldaps", ""}} {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		defer listener.Close()
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		received := make(chan []byte, 1)
		go func() {
			defer close(received)
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			defer conn.Close()
			_, _ = conn.Read(make([]byte, 1))
			if _, _ = io.WriteString(conn, test.answer); test.answer == "" {
				cancel() // The client must not wait for a silent server beyond its context.
			}
			rest, _ := io.ReadAll(conn)
			received <- rest
		}()
		directory, _ := newClient(settings())
		_, err = directory.LogIn(ctx, test.scheme+"://"+listener.Addr().String(), "ann", "hush")
		_, rejected := errors.AsType[login.Rejection](err)
		if sent := <-received; err == nil || rejected || strings.Contains(string(sent), "hush") {
			t.Errorf("%q: got %v, and the server has received %q", test, err, sent)
		}
	}
}
