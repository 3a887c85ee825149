package session

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"golang.org/x/oauth2"

	"github.com/chronik-go/chronik/cmd/commands/session/properties"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/tlspolicy"
)

// ReadProperties reads a properties file of Kafka's clients or brokers.
func ReadProperties(path string) (*properties.File, error) {
	text, err := readText(path)
	if err != nil {
		return nil, ops.Misuse("properties file: %v", err)
	}
	file, err := properties.Parse(text)
	if err != nil {
		return nil, ops.Misuse("%s: %v", path, err)
	}
	return file, nil
}

func readCommandConfig(path string) (properties.Client, error) {
	file, err := ReadProperties(path)
	if err != nil {
		return properties.Client{}, err
	}
	client, err := file.Client()
	if err != nil {
		return client, ops.Misuse("%s: %v", path, err)
	}
	return client, nil
}

// useCommandConfig lays the file of --command-config over the profile. The file cannot turn TLS off.
func (t *target) useCommandConfig(file properties.Client) {
	if file.SASL {
		t.User, t.Password, t.PasswordFile, t.Mechanism = file.User, file.Password, "", file.Mechanism
	} else {
		file.DelegationToken, file.OAuth = t.file.DelegationToken, t.file.OAuth
		file.Mechanism, file.Kerberos = t.file.Mechanism, t.file.Kerberos
	}
	if file.TLS != nil {
		t.TLS, t.CA, t.Cert, t.Key = true, "", "", ""
	} else {
		file.TLS = t.file.TLS
	}
	t.file = file
}

// inheritCommandConfig fills in what a profile leaves to its command_config.
func (t *target) inheritCommandConfig() (err error) {
	if t.CommandConfig == "" {
		return nil
	}
	if t.file, err = readCommandConfig(t.CommandConfig); err != nil {
		return err
	}
	if len(t.Server) == 0 {
		t.Server = t.file.Servers
	}
	t.User, t.Mechanism = cmp.Or(t.User, t.file.User), cmp.Or(t.Mechanism, t.file.Mechanism)
	if t.User == t.file.User && t.PasswordFile == "" {
		t.Password = cmp.Or(t.Password, t.file.Password)
	}
	t.TLS = t.TLS || t.file.TLS != nil
	return nil
}

// token returns the OAuth token: the password, or else one from the provider that a properties file names.
func (t *target) token(ctx context.Context) (string, error) {
	if t.Password != "" || t.file.OAuth == nil {
		return strings.TrimSpace(t.Password), nil
	}
	ctx, cancel := context.WithTimeout(ctx, retryTimeout)
	defer cancel()
	// A redirect could take the client secret to another host.
	stay := func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	client := &http.Client{Transport: tlspolicy.Transport(), CheckRedirect: stay}
	ctx = context.WithValue(ctx, oauth2.HTTPClient, client)
	token, err := t.file.OAuth.Token(ctx)
	if refused, is := errors.AsType[*oauth2.RetrieveError](err); is { // The body may repeat the secret.
		return "", fmt.Errorf("the OAuth provider gives no token: %s %s", refused.Response.Status,
			refused.ErrorCode)
	}
	if err != nil {
		return "", fmt.Errorf("the OAuth provider gives no token: %v", err)
	}
	return token.AccessToken, nil
}
