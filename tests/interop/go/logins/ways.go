package logins

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// Topic has one partition; every client writes a record to it and reads it back, for each of its ways in.
const Topic = "interop-logins"

const patience = 3 * time.Minute

// Way is how a client comes in.
type Way struct {
	Mechanism string // "": by its certificate
	Address   string
	TLS       *tls.Config
}

// client writes a record to Topic, reads it back and returns it.
type client struct {
	mechanisms []string
	roundTrip  func(ctx context.Context, way Way, value string) (string, error)
}

var clients = map[string]client{
	"franz":   {[]string{"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER"}, franz},
	"sarama":  {[]string{"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER"}, overSarama},
	"kafkago": {[]string{"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"}, kafkago},
}

// Run tries all ways that a client has, and reports each by name. Where the node is comes from the environment.
func Run(name string, check func(what string, err error) bool) {
	dir, one := os.Getenv("LOGIN_DIR"), clients[name]
	for _, mechanism := range append(one.mechanisms, "") {
		way, err := wayOf(dir, mechanism)
		if err == nil {
			err = one.try(way, name)
		}
		if mechanism == "" {
			mechanism = "certificate"
		}
		check(mechanism, err)
	}
}

func wayOf(dir, mechanism string) (Way, error) {
	way := Way{Mechanism: mechanism, Address: os.Getenv("LOGIN_ADDRESS"), TLS: &tls.Config{RootCAs: x509.NewCertPool()}}
	authority, err := os.ReadFile(filepath.Join(dir, "ca.pem"))
	if err != nil {
		return way, err
	}
	way.TLS.RootCAs.AppendCertsFromPEM(authority)
	if mechanism == "" {
		way.Address = os.Getenv("CERTIFICATE_ADDRESS")
		pair, err := tls.LoadX509KeyPair(filepath.Join(dir, "client.pem"), filepath.Join(dir, "client.key"))
		way.TLS.Certificates = []tls.Certificate{pair}
		return way, err
	}
	return way, nil
}

func (c client) try(way Way, name string) error {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	want := name + " " + way.Mechanism
	got, err := c.roundTrip(ctx, way, want)
	if err == nil && got != want {
		err = fmt.Errorf("read %q, want %q", got, want)
	}
	return err
}

// fetchToken asks the issuer.
func fetchToken(ctx context.Context) (string, error) {
	body := strings.NewReader("grant_type=client_credentials")
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, os.Getenv("TOKENS"), body)
	if err != nil {
		return "", err
	}
	request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	request.SetBasicAuth(User, Password)
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	var answer struct {
		Token string `json:"access_token"`
	}
	return answer.Token, json.NewDecoder(response.Body).Decode(&answer)
}
