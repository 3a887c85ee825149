package datadir

import (
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/chronik-go/chronik/storage/vfs"
)

// addressesName is the file with the Raft addresses of the cluster's nodes:
//
//	version=1                of this format
//	metadata.version=42      of the metadata image that the addresses are from
//	node.4=node-4:5001
const (
	addressesName    = "peers.addresses"
	addressesVersion = "1"
)

// Addresses are the Raft addresses of a cluster's nodes, by node id, in one version of the metadata.
type Addresses struct {
	Version uint64           `json:"version"`
	Nodes   map[int32]string `json:"nodes"`
}

// Addresses reads what SetAddresses has stored. The result is empty if nothing was stored, and after an
// error.
func (d *Dir) Addresses() (Addresses, error) {
	d.addressesMu.Lock()
	defer d.addressesMu.Unlock()
	values, err := d.folder.read(addressesName)
	if err != nil {
		if second, secondErr := d.folder.read(addressesName + copySuffix); secondErr == nil {
			values, err = second, nil
		}
	}
	if vfs.IsNotExist(err) {
		return Addresses{}, nil
	}
	var stored Addresses
	if err == nil {
		stored, err = parseAddresses(values)
	}
	if err != nil {
		return Addresses{}, fmt.Errorf("read %s: %w", d.Path(addressesName), err)
	}
	d.addresses = stored.encode()
	return stored, nil
}

func parseAddresses(values map[string]string) (stored Addresses, err error) {
	if values["version"] != addressesVersion {
		return stored, fmt.Errorf("got version %q, want %s", values["version"], addressesVersion)
	}
	stored.Nodes = make(map[int32]string)
	for key, address := range values {
		id, isNode := strings.CutPrefix(key, "node.")
		if !isNode {
			continue
		}
		node, err := parseNodeID(id)
		if err != nil || !isAddress(address) {
			return stored, fmt.Errorf("%s=%s is not a node id and its address", key, address)
		}
		stored.Nodes[node] = address
	}
	stored.Version, err = strconv.ParseUint(values["metadata.version"], 10, 64)
	return stored, err
}

func isAddress(text string) bool {
	_, _, err := net.SplitHostPort(text)
	return err == nil && !strings.ContainsAny(text, "\r\n")
}

// SetAddresses durably replaces the stored addresses. It omits those that are not HOST:PORT, which nobody
// could dial.
func (d *Dir) SetAddresses(known Addresses) error {
	d.addressesMu.Lock()
	defer d.addressesMu.Unlock()
	text := known.encode()
	d.addresses = text
	if err := d.folder.writeProperties(addressesName+copySuffix, text); err != nil {
		return err
	}
	return d.folder.writeProperties(addressesName, text)
}

func (a Addresses) encode() []byte {
	text := fmt.Appendf(nil, "version=%s\nmetadata.version=%d\n", addressesVersion, a.Version)
	for _, node := range slices.Sorted(maps.Keys(a.Nodes)) {
		if address := a.Nodes[node]; isAddress(address) {
			text = fmt.Appendf(text, "node.%d=%s\n", node, address)
		}
	}
	return text
}
