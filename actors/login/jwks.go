package login

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"

	"github.com/go-jose/go-jose/v4"

	"github.com/chronik-go/chronik/internal/redact"
)

// maxDroppedKeys bounds the dropped keys of one JWKS that are kept and logged.
const maxDroppedKeys = 100

// algorithms lists the accepted signature algorithms. All are asymmetric, because whoever can verify a
// symmetric signature can also forge one.
var algorithms = []jose.SignatureAlgorithm{
	jose.RS256, jose.RS384, jose.RS512, jose.PS256, jose.PS384, jose.PS512,
	jose.ES256, jose.ES384, jose.ES512, jose.EdDSA,
}

// keyTypes has the type of key for each of the algorithms, by the first two letters of its name.
var keyTypes = map[string]string{"RS": "RSA", "PS": "RSA", "ES": "EC", "Ed": "OKP"}

// keySet is the content of a JWKS.
type keySet struct {
	usable  []signingKey
	dropped []droppedKey
}

// droppedKey is an entry of a JWKS that cannot verify signatures.
type droppedKey struct {
	position int // in the JWKS, from 1
	id       string
	reason   string
	expected bool // The entry is not meant for signatures.
}

// candidates returns the keys that may have signed a token with the given key id, which can be empty, and one
// of the algorithms. As in jose4j, the algorithm that a key declares only chooses among several keys.
func (s keySet) candidates(id, algorithm string) []signingKey {
	var keys []signingKey
	for _, key := range s.usable {
		if (id == "" || key.id == id) && key.keyType == keyTypes[algorithm[:2]] {
			keys = append(keys, key)
		}
	}
	if len(keys) == 1 {
		return keys
	}
	return slices.DeleteFunc(keys, func(key signingKey) bool {
		return key.algorithm != "" && key.algorithm != algorithm
	})
}

// parseKeys reads a JWKS; remote says that a URL serves it. A set without a usable key is an error, and the
// result then still lists the dropped keys.
func parseKeys(data []byte, remote bool) (keySet, error) {
	var all struct {
		Keys []json.RawMessage `json:"keys"`
	}
	var keys keySet
	if err := json.Unmarshal(data, &all); err != nil { // The error could quote a secret.
		return keys, errors.New("the content is no JSON Web Key Set")
	}
	for i, entry := range all.Keys {
		key, err := parseKey(entry, remote)
		if err == nil {
			keys.usable = append(keys.usable, key)
		} else if len(keys.dropped) < maxDroppedKeys {
			dropped := droppedKey{i + 1, key.id, err.Error(), errors.Is(err, errNotForSignatures)}
			keys.dropped = append(keys.dropped, dropped)
		}
	}
	switch {
	case len(keys.usable) > 0:
		return keys, nil
	case len(keys.dropped) == 0:
		return keys, errors.New("the JWKS has no keys")
	}
	first := keys.dropped[0]
	return keys, fmt.Errorf("all keys of the JWKS are dropped, %s because %s", quoted(first.id), first.reason)
}

// keySource reads the present keys of an issuer.
type keySource func(context.Context) (keySet, error)

// sourceOf returns how to read the JWKS in a file or at a URL, and whether that needs the network.
func sourceOf(location string, client *http.Client) (read keySource, remote bool, err error) {
	if parseHTTPURL(location) != nil {
		return func(ctx context.Context) (keySet, error) { return fetchKeys(ctx, client, location) }, true, nil
	}
	if isHTTP(location) {
		return nil, false, errors.New("the URL cannot be read; in a name or password % is written as %25, " +
			"/ as %2F and @ as %40")
	}
	name := strings.TrimPrefix(location, "file://") // as Kafka writes it
	return func(context.Context) (keySet, error) { return readKeys(name) }, false, nil
}

// isHTTP reports whether a JWKS location is meant as an http or https URL, be it well-formed or not.
func isHTTP(location string) bool {
	location = strings.ToLower(location)
	return strings.HasPrefix(location, "http:") || strings.HasPrefix(location, "https:")
}

func readKeys(name string) (keySet, error) {
	file, err := os.Open(name)
	if err != nil { // The name may be a mistyped URL.
		return keySet{}, fmt.Errorf("open %s: %w", redact.URL(name), errors.Unwrap(err))
	}
	defer file.Close()
	data, err := readDocument(file)
	if err != nil {
		return keySet{}, fmt.Errorf("read %s: %w", name, err)
	}
	keys, err := parseKeys(data, false)
	if err != nil {
		return keys, fmt.Errorf("%s: %w", name, err)
	}
	return keys, nil
}

func fetchKeys(ctx context.Context, client *http.Client, address string) (keySet, error) {
	data, err := fetchJSON(ctx, client, address, "")
	if err != nil {
		return keySet{}, err
	}
	return parseKeys(data, true)
}
