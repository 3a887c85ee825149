package login

import "context"

// CheckKeys returns why OpenOAuth could not use the place of an issuer's keys, which is empty for discovery.
// It asks nobody on the network, since a node starts while the provider is down.
func CheckKeys(place, ca string) error {
	read, remote, err := sourceOf(place, nil)
	switch {
	case err != nil:
	case remote || place == "":
		_, err = newClient(ca)
	default:
		_, err = read(context.Background())
	}
	return err
}
