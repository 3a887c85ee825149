package login

import "context"

// CheckKeys returns the error that OpenOAuth would return for a JWKS location and a CA file. An empty
// location means discovery. CheckKeys makes no network request, since a node can start while the provider is
// down.
func CheckKeys(location, ca string) error {
	read, remote, err := sourceOf(location, nil)
	switch {
	case err != nil:
	case remote || location == "":
		_, err = newClient(ca)
	default:
		_, err = read(context.Background())
	}
	return err
}
