package kerberos

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jcmturner/gofork/encoding/asn1"
	"github.com/jcmturner/gokrb5/v8/asn1tools"
	"github.com/jcmturner/gokrb5/v8/crypto"
	"github.com/jcmturner/gokrb5/v8/gssapi"
	"github.com/jcmturner/gokrb5/v8/iana/asnAppTag"
	"github.com/jcmturner/gokrb5/v8/iana/chksumtype"
	"github.com/jcmturner/gokrb5/v8/iana/etypeID"
	"github.com/jcmturner/gokrb5/v8/iana/flags"
	"github.com/jcmturner/gokrb5/v8/iana/keyusage"
	"github.com/jcmturner/gokrb5/v8/keytab"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/spnego"
	"github.com/jcmturner/gokrb5/v8/types"
	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/login"
)

const realm, service = "EXAMPLE.TEST", "kafka/127.0.0.1"

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// keyOf returns the same key for the same arguments.
func keyOf(keyType int32, version int) types.EncryptionKey {
	length := 16
	if rank := slices.Index(aesTypes, keyType); rank == 0 || rank == 1 {
		length = 32
	}
	return types.EncryptionKey{KeyType: keyType, KeyValue: fmt.Appendf(nil, "hush%0*d", length-4, version)}
}

// writeKeytab gives each principal one version of the AES keys, and an RC4 key.
func writeKeytab(t testing.TB, path string, version int, principals ...string) string {
	keys := keytab.New()
	for _, principal := range principals {
		for _, keyType := range append(slices.Clone(aesTypes), etypeID.RC4_HMAC) {
			if err := keys.AddEntry(principal, realm, "", time.Now(), uint8(version), etypeID.RC4_HMAC); err != nil {
				t.Fatal(err)
			}
			keys.Entries[len(keys.Entries)-1].Key = keyOf(keyType, version) // Deriving AES keys would take long.
		}
	}
	return write(t, path, must(keys.Marshal()))
}

func write(t testing.TB, path string, text []byte) string {
	if err := os.WriteFile(path, text, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func settingsWithKeytab(t testing.TB, principals ...string) config.Kerberos {
	settings := config.Default().Kerberos
	settings.Keytab = writeKeytab(t, filepath.Join(t.TempDir(), "keytab"), 1, principals...)
	return settings
}

// start returns the authenticator of a node that has run for a second of virtual time.
func start(t testing.TB, settings config.Kerberos) (*login.Authenticator, login.Kerberos) {
	kerberos := must(open(settings, func(string) error { return nil }, zerolog.Nop()))
	t.Cleanup(kerberos.Close)
	time.Sleep(time.Second)
	return login.New(login.Options{Mechanisms: []string{login.GSSAPI}, Kerberos: kerberos}), kerberos
}

// attempt is what a KDC and a client put into a login.
type attempt struct {
	service    string
	serviceKey types.EncryptionKey
	version    int
	ticket     messages.EncTicketPart
	proof      types.Authenticator
	layer      byte
	rotation   int
}

func newAttempt(user string, keyType int32, isMutual bool) *attempt {
	name, now := types.NewPrincipalName(1, user), time.Now().UTC()
	a := &attempt{service: service, serviceKey: keyOf(keyType, 1), version: 1, layer: noSecurityLayer}
	a.ticket = messages.EncTicketPart{
		Flags: types.NewKrbFlags(), Key: keyOf(keyType, 77), CRealm: realm, CName: name, AuthTime: now,
		EndTime: now.Add(time.Hour),
	}
	a.proof = must(types.NewAuthenticator(realm, name))
	a.proof.Cksum = types.Checksum{CksumType: chksumtype.GSSAPI, Checksum: []byte{0: 16, 23: 0}}
	if isMutual {
		a.proof.Cksum.Checksum[contextFlagsOffset] = gssapi.ContextFlagMutual
	}
	return a
}

func (a *attempt) sealedTicket() messages.Ticket {
	part := mustMarshal(asnAppTag.EncTicketPart, a.ticket)
	sealed := must(crypto.GetEncryptedData(part, a.serviceKey, keyusage.KDC_REP_TICKET, a.version))
	return messages.Ticket{TktVNO: 5, Realm: realm, SName: types.NewPrincipalName(1, a.service), EncPart: sealed}
}

func (a *attempt) firstMessage() []byte {
	request := must(messages.NewAPReq(a.sealedTicket(), a.ticket.Key, a.proof))
	mechanism := must(asn1.Marshal(gssapi.OIDKRB5.OID()))
	return asn1tools.AddASNAppTag(slices.Concat(mechanism, []byte{1, 0}, must(request.Marshal())), 0)
}

// logIn plays the client, and returns the messages that it has sent.
func (a *attempt) logIn(t *testing.T, to *login.Authenticator) (who *login.Identity, sent [][]byte, err error) {
	x, key := must(to.Begin(login.GSSAPI)), a.ticket.Key
	if a.proof.SubKey.KeyType != 0 {
		key = a.proof.SubKey
	}
	send := func(message []byte) (reply []byte) {
		sent = append(sent, message)
		reply, who, err = x.Step(t.Context(), message)
		return reply
	}
	reply := send(a.firstMessage())
	if err != nil {
		return nil, sent, err
	}
	if token := new(spnego.KRB5Token); token.Unmarshal(reply) == nil {
		var part messages.EncAPRepPart
		plain := must(crypto.DecryptEncPart(token.APRep.EncPart, a.ticket.Key, keyusage.AP_REP_ENCPART))
		if part.Unmarshal(plain) != nil || part.Cusec != a.proof.Cusec || part.CTime.Unix() != a.proof.CTime.Unix() {
			t.Errorf("the AP-REP %+v does not repeat the time of the authenticator", part)
		}
		key, reply = part.Subkey, send(nil)
	}
	var offer gssapi.WrapToken
	if offer.Unmarshal(reply, true) != nil || !must(offer.Verify(key, keyusage.GSSAPI_ACCEPTOR_SEAL)) || who != nil {
		t.Fatalf("got %x and %v, want an offer of layers", reply, who)
	}
	choice := must(must(gssapi.NewInitiatorWrapToken([]byte{a.layer, 0, 0, 0, 'r', 'o', 'o', 't'}, key)).Marshal())
	cut := len(choice) - a.rotation
	choice[7] = byte(a.rotation)
	send(slices.Concat(choice[:gssapi.HdrLen], choice[cut:], choice[gssapi.HdrLen:cut]))
	return who, sent, err
}

func expectRefusal(t *testing.T, err error, cause string, isBusy bool) {
	t.Helper()
	refusal, is := errors.AsType[*login.Error](err)
	if !is || !strings.Contains(refusal.Cause, cause) || refusal.Busy != isBusy || strings.Contains(refusal.Answer, cause) {
		t.Errorf("got %#v, want the cause %q in the log alone", err, cause)
	}
}

func TestATicketLogsItsOwnerInUntilItEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		node, _ := start(t, settingsWithKeytab(t, service))
		for i, keyType := range slices.Repeat(aesTypes, 3) {
			a := newAttempt("ann", keyType, i >= 8)
			if i >= 4 {
				a.proof.SubKey, a.rotation = keyOf(keyType, 78), 12
			}
			who, sent, err := a.logIn(t, node)
			end := a.ticket.EndTime.Truncate(time.Second).Add(5 * time.Minute)
			if err != nil || who.Principal != "User:ann" || !who.Until.Equal(end) || len(sent) != 2+i/8 {
				t.Errorf("attempt %d: got %+v after %d messages, %#v", i, who, len(sent), err)
			}
		}
	})
}

func TestWrongLoginsAreRefusedWithTheirCause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		node, _ := start(t, settingsWithKeytab(t, service, "host/127.0.0.1"))
		now, rc4 := time.Now().UTC(), keyOf(etypeID.RC4_HMAC, 1)
		for cause, change := range map[string]func(*attempt){
			"key version 1":      func(a *attempt) { a.serviceKey = keyOf(aesTypes[1], 2) },
			"host/127.0.0.1":     func(a *attempt) { a.service = "host/127.0.0.1" },
			"encryption type 23": func(a *attempt) { a.serviceKey = rc4 },
			"session key is no":  func(a *attempt) { a.ticket.Key = rc4 },
			"is no AES key":      func(a *attempt) { a.proof.SubKey = rc4 },
			"has expired":        func(a *attempt) { a.ticket.EndTime = now.Add(-5 * time.Minute) },
			"not yet valid":      func(a *attempt) { a.ticket.StartTime = now.Add(6 * time.Minute) },
			"is not yet":         func(a *attempt) { types.SetFlag(&a.ticket.Flags, flags.Invalid) },
			"has not checked":    func(a *attempt) { a.ticket.Transited.Contents = []byte("OTHER.TEST") },
			"anonymous":          func(a *attempt) { a.ticket.CName = types.NewPrincipalName(1, "WELLKNOWN/ANONYMOUS") },
			"matches no rule":    func(a *attempt) { a.ticket.CRealm = "OTHER.TEST" },
			"somebody else":      func(a *attempt) { a.proof.CName = types.NewPrincipalName(1, "root") },
			"clock differs":      func(a *attempt) { a.proof.CTime = now.Add(6 * time.Minute) },
			"not for GSSAPI":     func(a *attempt) { a.proof.Cksum.Checksum = []byte{16} },
			"security layer":     func(a *attempt) { a.layer = 4 },
		} {
			a := newAttempt("ann", aesTypes[1], false)
			change(a)
			_, _, err := a.logIn(t, node)
			expectRefusal(t, err, cause, false)
		}
	})
}

func TestARecordedLoginIsRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		settings := settingsWithKeytab(t, service)
		node, _ := start(t, settings)
		replay := func(to *login.Authenticator, sent [][]byte) (err error) {
			x := must(to.Begin(login.GSSAPI))
			for _, message := range sent {
				_, _, err = x.Step(t.Context(), message)
			}
			return err
		}
		_, plain, _ := newAttempt("ann", aesTypes[0], false).logIn(t, node)
		_, mutual, _ := newAttempt("ann", aesTypes[0], true).logIn(t, node)
		expectRefusal(t, replay(node, plain), "this is a replay", false)
		expectRefusal(t, replay(node, mutual), "this is a replay", false)
		restarted, _ := start(t, settings)
		expectRefusal(t, replay(restarted, plain), "older than the node's replay cache", true)
		expectRefusal(t, replay(restarted, mutual), "not made with the key of this exchange", false)
	})
}

func TestTheReplayCacheIsBoundedAndForgetsNothingTooEarly(t *testing.T) {
	begun := time.Unix(1e9, 0)
	c := newReplayCache(time.Minute, begun)
	add := func(id any, principal string, made, now time.Duration, want error) {
		t.Helper()
		if err := c.add(fmt.Append(nil, id), principal, begun.Add(made), begun.Add(now), false); !errors.Is(err, want) {
			t.Fatalf("%v at %s: got %v, want %v", id, now, err, want)
		}
	}
	for id := range maxLoginsOfPrincipal {
		if err := c.add(fmt.Append(nil, id), "ann", begun.Add(time.Second), begun, false); err != nil {
			t.Fatal(err)
		}
	}
	add("more", "ann", time.Second, 0, login.ErrTryAgain)
	add("ahead", "bob", 3*time.Minute, 2*time.Minute, nil)
	add("more", "ann", 2*time.Minute, 2*time.Minute+1, nil)
	add("ahead", "bob", 3*time.Minute, 4*time.Minute, errReplay)
	add("later", "bob", 5*time.Minute, 5*time.Minute, nil)
	add("ahead", "bob", 3*time.Minute, 3*time.Minute, login.ErrTryAgain) // The clock was set back.
	if held := len(c.current.seen) + len(c.previous.seen); held != 2 {
		t.Errorf("the cache holds %d authenticators, want 2", held)
	}
}

func TestAChangedKeytabIsUsedUnlessItIsBroken(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		settings := settingsWithKeytab(t, service)
		node, kerberos := start(t, settings)
		accepts := func(version int) bool {
			a := newAttempt("ann", aesTypes[0], true)
			a.serviceKey, a.version = keyOf(aesTypes[0], version), version
			who, _, _ := a.logIn(t, node)
			return who != nil
		}
		whole := must(os.ReadFile(writeKeytab(t, settings.Keytab, 2, service)))
		if !accepts(2) || accepts(1) {
			t.Error("the rotated keytab is not in use")
		}
		write(t, settings.Keytab, whole[:len(whole)-9])
		time.Sleep(idlePollInterval)
		if err := kerberos.Refused(); err == nil || strings.Contains(err.Error(), "hush") || !accepts(2) {
			t.Errorf("got %v, want the earlier keys, and an error without them", err)
		}
		writeKeytab(t, settings.Keytab, 3, service)
		if err := kerberos.Reload(); err != nil || !accepts(3) {
			t.Errorf("the repaired keytab is not in use: %v", err)
		}
	})
}

func TestOnlyTheKeysOfThisNodeAreUsed(t *testing.T) {
	settings := settingsWithKeytab(t, service, "kafka/other")
	for hosts, want := range map[string]string{
		"": "name the hosts of this node", "127.0.0.1, third": "no AES key of kafka/third", "127.0.0.1": "4 keys",
	} {
		settings.Hosts = hosts
		keys, err := readServiceKeys(&settings)
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprint(len(keys.keytab.Entries), " keys")
		}
		if !strings.Contains(got, want) {
			t.Errorf("hosts %q: got %s, want %s", hosts, got, want)
		}
	}
}

func FuzzMessages(f *testing.F) {
	kerberos := must(open(settingsWithKeytab(f, service), nil, zerolog.Nop()))
	f.Cleanup(kerberos.Close)
	valid := newAttempt("ann", aesTypes[1], true).firstMessage()
	short := must(messages.NewAPReq(newAttempt("ann", aesTypes[1], true).sealedTicket(), keyOf(aesTypes[1], 1), types.Authenticator{}))
	short.Ticket.EncPart.Cipher = []byte{1} // The library panics on it.
	f.Add(asn1tools.AddASNAppTag(slices.Concat(must(asn1.Marshal(gssapi.OIDKRB5.OID())), []byte{1, 0}, must(short.Marshal())), 0))
	for _, seed := range [][]byte{nil, valid, valid[:40], {5, 4, 0, 0xff, 0, 12, 0xff, 0xff, 40: 0}} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, message []byte) {
		last := &exchange{key: keyOf(aesTypes[1], 1)}
		last.next = last.finish
		for _, x := range []login.KerberosExchange{kerberos.Begin(), last} {
			if _, done, _ := x.Step(message); done {
				t.Errorf("%x logs in", message)
			}
		}
	})
}
