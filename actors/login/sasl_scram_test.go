package login

import (
	"context"
	"encoding/base64"
	"math/big"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/sasl"
	franz "github.com/twmb/franz-go/pkg/sasl/scram"
	"github.com/xdg-go/scram"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/users"
)

// talk lets a client of franz-go log in and returns how the exchange ended.
func talk(t testing.TB, b *Authenticator, client sasl.Mechanism) (*Identity, error) {
	t.Helper()
	session, message, err := client.Authenticate(t.Context(), "broker")
	if err != nil {
		t.Fatal(err)
	}
	exchange := begin(t, b, client.Name())
	for {
		reply, who, err := exchange.Step(t.Context(), message)
		if err != nil {
			return nil, err
		}
		done, next, err := session.Challenge(reply)
		if err != nil {
			t.Fatalf("the client does not take the answer %q: %v", reply, err)
		}
		if done != (who != nil) {
			t.Fatalf("the client is done: %t, the server has %v", done, who)
		}
		if done {
			return who, nil
		}
		message = next
	}
}

func scramClients(user, password string, token bool) []sasl.Mechanism {
	auth := franz.Auth{User: user, Pass: password, IsToken: token}
	return []sasl.Mechanism{auth.AsSha256Mechanism(), auth.AsSha512Mechanism()}
}

func TestScramLetsInWhoKnowsThePassword(t *testing.T) {
	here := newTown()
	for user, password := range map[string]string{
		"ann": "secret", "o=neill, \"b\" ü": "pa,ss=wörd \U0001F511",
	} {
		here.add(t, user, password)
		for _, client := range scramClients(user, password, false) {
			who, err := talk(t, here.authenticator(), client)
			if err != nil {
				t.Fatalf("%s as %q: %v", client.Name(), user, err)
			}
			if *who != (Identity{Principal: "User:" + user}) {
				t.Errorf("%s as %q: got %+v", client.Name(), user, *who)
			}
		}
	}
}

func TestScramHidesWhichUsersExist(t *testing.T) {
	here := newTown()
	here.add(t, "ann", "secret")
	authenticator := here.authenticator()
	for i, known := range scramClients("ann", "wrong-word", false) {
		who, err := talk(t, authenticator, known)
		wrong := refused(t, who, err, "wrong-word", "secret")
		who, err = talk(t, authenticator, scramClients("nobody", "wrong-word", false)[i])
		unknown := refused(t, who, err, "wrong-word")
		if wrong.Answer != unknown.Answer {
			t.Errorf("a wrong password is answered %q, an unknown user %q", wrong.Answer, unknown.Answer)
		}
		if wrong.User != "ann" || unknown.User != "nobody" {
			t.Errorf("the users are %q and %q", wrong.User, unknown.User)
		}
		if !strings.Contains(wrong.Cause, `"ann"`) || !strings.Contains(unknown.Cause, `"nobody"`) {
			t.Errorf("the log does not learn who it was: %q, %q", wrong.Cause, unknown.Cause)
		}
	}
	first := func(user string) (salt, rest string) {
		reply, _, err := begin(t, authenticator, ScramSHA256).Step(t.Context(), []byte("n,,n="+user+",r=nonce"))
		if err != nil {
			t.Fatal(err)
		}
		_, after, _ := strings.Cut(string(reply), ",s=")
		salt, rest, _ = strings.Cut(after, ",")
		return salt, rest
	}
	salt, rest := first("nobody")
	if again, _ := first("nobody"); again != salt {
		t.Errorf("an unknown user has the salt %s, then %s", salt, again)
	}
	if other, _ := first("somebody"); other == salt {
		t.Error("two unknown users have the same salt")
	}
	known, knownRest := first("ann")
	if knownRest != rest {
		t.Errorf("a known user gets %s, an unknown one %s", knownRest, rest)
	}
	// Salts have no leading zeros, so two of the same kind may differ in length.
	for _, encoded := range []string{known, salt} {
		text, _ := base64.StdEncoding.DecodeString(encoded)
		number, ok := new(big.Int).SetString(string(text), 36)
		if !ok || number.BitLen() > 130 || number.BitLen() < 80 {
			t.Errorf("got the salt %q, want 130 random bits in base 36", text)
		}
	}
}

func TestScramWithDelegationTokens(t *testing.T) {
	here := newTown()
	until := time.Now().Add(time.Hour).Truncate(time.Millisecond)
	here.addToken(t, "id-1", "aG1hYw==", "User:ann", until)
	token := here.tokens["id-1"]
	token.Groups = acl.NewGroups("temps")
	here.tokens["id-1"] = token
	here.add(t, "id-2", "password")
	who, err := talk(t, here.authenticator(), scramClients("id-1", "aG1hYw==", true)[0])
	if err != nil {
		t.Fatal(err)
	}
	if *who != (Identity{Principal: "User:ann", Groups: token.Groups, Until: until, Token: true}) {
		t.Errorf("got %+v", *who)
	}
	for name, client := range map[string]sasl.Mechanism{
		"a token as a user":        scramClients("id-1", "aG1hYw==", false)[0],
		"a user as a token":        scramClients("id-2", "password", true)[0],
		"a token with a wrong key": scramClients("id-1", "aG1h", true)[0],
	} {
		if who, err := talk(t, here.authenticator(), client); err == nil {
			t.Errorf("%s is let in: %+v", name, who)
		}
	}
	without := New(Options{Mechanisms: Known(), Find: here.find})
	if who, err := talk(t, without, scramClients("id-1", "aG1hYw==", true)[0]); err == nil {
		t.Errorf("an authenticator without tokens lets %+v in", who)
	}
}

// The exchange of RFC 7677, section 3.
func TestScramAnswersAsTheStandardSays(t *testing.T) {
	client, err := scram.SHA256.NewClientUnprepped("user", "pencil", "")
	if err != nil {
		t.Fatal(err)
	}
	const nonce = "rOprNGfwEbeRWgbNEkqO"
	conversation := client.WithNonceGenerator(func() string { return nonce }).NewConversation()
	here := newTown()
	here.add(t, "user", "pencil")
	exchange := begin(t, here.authenticator(), ScramSHA256)
	message, err := conversation.Step("")
	if message != "n,,n=user,r="+nonce || err != nil {
		t.Fatalf("got %q, %v", message, err)
	}
	for !conversation.Done() {
		reply, _, err := exchange.Step(t.Context(), []byte(message))
		if err != nil {
			t.Fatal(err)
		}
		if message, err = conversation.Step(string(reply)); err != nil {
			t.Fatal(err)
		}
	}
	if !conversation.Valid() {
		t.Error("the server did not prove that it knows the user")
	}
}

func TestScramRefusesBrokenMessages(t *testing.T) {
	here := newTown()
	here.add(t, "ann", "secret")
	for name, message := range map[string]string{
		"nothing":            "",
		"text":               "let me in",
		"no nonce":           "n,,n=ann",
		"channel binding":    "p=tls-unique,,n=ann,r=x",
		"a reserved field":   "n,,m=x,n=ann,r=x",
		"a bad escape":       "n,,n=an=n,r=x",
		"another user's":     "n,a=bob,n=ann,r=x",
		"a long one":         "n,,n=ann,r=" + strings.Repeat("x", maxMessageBytes),
		"a long broken name": "n,,x=" + strings.Repeat("x", maxMessageBytes/2),
	} {
		exchange := begin(t, here.authenticator(), ScramSHA256)
		_, who, err := exchange.Step(t.Context(), []byte(message))
		if refusal := refused(t, who, err); len(refusal.Cause) > 500 {
			t.Errorf("%s: the cause has %d bytes", name, len(refusal.Cause))
		}
		_, who, err = exchange.Step(t.Context(), []byte("n,,n=ann,r=x"))
		refused(t, who, err)
	}
}

func TestReauthenticationCapsALogin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		here := newTown()
		here.add(t, "ann", "secret", users.SHA256)
		soon := time.Now().Add(time.Second)
		here.addToken(t, "id-1", "aG1hYw==", "User:ann", soon)
		authenticator := New(Options{Mechanisms: Known(), Find: here.find, Token: here.token, Reauthenticate: func() time.Duration { return time.Minute }})
		before := time.Now()
		who, err := talk(t, authenticator, scramClients("ann", "secret", false)[0])
		if err != nil || who.Until.Before(before.Add(time.Minute)) || who.Until.After(time.Now().Add(time.Minute)) {
			t.Errorf("got %+v, %v, want an end in a minute", who, err)
		}
		who, err = talk(t, authenticator, scramClients("id-1", "aG1hYw==", true)[0])
		if err != nil || !who.Until.Equal(soon) {
			t.Errorf("got %+v, %v, want the token's end", who, err)
		}
	})
}

func BenchmarkScram(b *testing.B) {
	here := newTown()
	here.add(b, "ann", "secret", users.SHA256)
	authenticator := here.authenticator()
	client, err := scram.SHA256.NewClientUnprepped("ann", "secret", "")
	if err != nil {
		b.Fatal(err)
	}
	b.ReportAllocs()
	for b.Loop() {
		conversation := client.NewConversation() // which remembers its keys
		exchange := begin(b, authenticator, ScramSHA256)
		message, _ := conversation.Step("")
		for !conversation.Done() {
			reply, _, err := exchange.Step(context.Background(), []byte(message))
			if err != nil {
				b.Fatal(err)
			}
			message, _ = conversation.Step(string(reply))
		}
	}
}
