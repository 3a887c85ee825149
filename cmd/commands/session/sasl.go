package session

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/textfile"
)

// mechanism reports whether the session logs in, and returns the mechanism if one was chosen.
func (s *Session) mechanism() (wanted string, logsIn bool, err error) {
	t := s.target
	if t.usesKerberos() {
		if s.flags.PasswordFile != nil {
			return "", false, ops.Misuse("--password-file has no use with GSSAPI: run kinit, or name a keytab")
		}
		return config.GSSAPI, true, nil
	}
	wanted = t.wantedMechanism()
	logsIn = t.User != "" || wanted == config.OAuthBearer
	switch {
	case !logsIn && t.file.SASL:
		return "", false, ops.Misuse("security.protocol asks for a login, but there is no user: " +
			"set sasl.jaas.config or sasl.username, or name the --user")
	case !logsIn && t.Mechanism != "":
		return "", false, ops.Misuse("--mechanism is a way to log in, and nobody does: name the --user")
	case !logsIn && s.flags.PasswordFile != nil:
		return "", false, ops.Misuse("--password-file is for a login, and nobody logs in: name the --user")
	case wanted != "" && !slices.Contains(mechanisms, wanted):
		return "", false, ops.Misuse("--mechanism: %q is none of %s", t.Mechanism, strings.Join(mechanisms, ", "))
	}
	return wanted, logsIn, nil
}

func (t *target) wantedMechanism() string { return strings.ToUpper(strings.TrimSpace(t.Mechanism)) }

// saslMechanisms returns the SASL mechanisms to try, in order, or none if the session does not authenticate.
func (s *Session) saslMechanisms() ([]sasl.Mechanism, error) {
	t := s.target
	wanted, logsIn, err := s.mechanism()
	if !logsIn {
		return nil, err
	}
	if wanted == config.GSSAPI {
		return s.kerberos()
	}
	if err := s.findPassword(); err != nil {
		return nil, err
	}
	scrams := scram.Auth{User: t.User, Pass: t.Password}
	scrams.IsToken = t.file.DelegationToken && t.User == t.file.User
	switch wanted {
	case config.OAuthBearer:
		return []sasl.Mechanism{oauth.Oauth(func(ctx context.Context) (oauth.Auth, error) {
			token, err := t.token(ctx)
			return oauth.Auth{Token: token}, err
		})}, nil
	case config.Plain:
		return []sasl.Mechanism{plain.Auth{User: t.User, Pass: t.Password}.AsMechanism()}, nil
	case config.ScramSHA256:
		return []sasl.Mechanism{scrams.AsSha256Mechanism()}, nil
	case config.ScramSHA512:
		return []sasl.Mechanism{scrams.AsSha512Mechanism()}, nil
	}
	all := []sasl.Mechanism{scrams.AsSha512Mechanism(), scrams.AsSha256Mechanism()}
	if t.TLS || t.listener != nil && t.listener.Encrypted() { // PLAIN without TLS needs --mechanism
		all = append(all, plain.Auth{User: t.User, Pass: t.Password}.AsMechanism())
	}
	return all, nil
}

// LoginOf returns the mechanism with which the session's clients have logged in as a user. It is empty if
// they have not, or if that is not known.
func (s *Session) LoginOf(user string) string {
	if len(s.candidates) == 0 || s.target.User != user || !config.IsPasswordMechanism(s.candidates[0].Name()) {
		return ""
	}
	return s.candidates[0].Name()
}

// findPassword reads the password where it is, or asks for it.
func (s *Session) findPassword() error {
	t := s.target
	if t.Password != "" {
		return nil
	}
	if t.PasswordFile != "" {
		return readSecret("password", t.PasswordFile, &t.Password)
	}
	if t.file.OAuth != nil && strings.EqualFold(t.Mechanism, config.OAuthBearer) {
		return nil
	}
	password, err := s.AskSecret(fmt.Sprintf("Password of %s: ", t.User))
	t.Password = password
	return err
}

// readSecret stores the first line of a file in secret, unless path is empty. Errors begin with kind.
func readSecret(kind, path string, secret *string) error {
	if path == "" {
		return nil
	}
	text, err := readText(path)
	if err != nil {
		return ops.Misuse("%s: %v", kind, err)
	}
	if *secret = FirstLine(string(text)); *secret == "" {
		return ops.Misuse("%s: the first line of %s is empty", kind, path)
	}
	return nil
}

// secretVariable returns a password from the environment as it is: blanks and quotes around it belong to it,
// as they do where it is typed. Only what Windows adds to files with variables goes.
func secretVariable(environ []string, name string) string {
	for _, pair := range environ {
		key, value, found := strings.Cut(textfile.TrimMark(pair), "=")
		if found && key == name {
			return FirstLine(textfile.TrimMark(value))
		}
	}
	return ""
}

// FirstLine returns the first line of text, without a carriage return.
func FirstLine(text string) string {
	first, _, _ := strings.Cut(text, "\n")
	return strings.TrimSuffix(first, "\r")
}
