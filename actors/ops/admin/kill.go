package admin

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
)

// KillClients selects the connections that POST /admin/clients/kill closes on one node. A connection has to
// match every field that is set, and at least one field has to be set.
type KillClients struct {
	User     string `json:"user,omitempty"` // ann or User:ann
	ClientID string `json:"client_id,omitempty"`
	Address  string `json:"address,omitempty"` // an IP address, with or without a port
}

// Check returns what is wrong with the selection, or nil.
func (k KillClients) Check() error {
	if k == (KillClients{}) {
		return errors.New("name a user, a client id or an address")
	}
	if kind, _, found := strings.Cut(k.User, ":"); found && strings.EqualFold(kind+":", acl.GroupPrefix) {
		return fmt.Errorf("%q is a role, and connections are selected by user: role list shows its members", k.User)
	}
	if k.Address != "" && !parseAddress(k.Address).IsValid() {
		return fmt.Errorf("%q is not an IP address, with or without a port", k.Address)
	}
	return nil
}

// Matches reports whether the connection is selected.
func (k KillClients) Matches(c Client) bool {
	switch {
	case k.User != "" && c.User != k.User && c.User != "User:"+k.User:
		return false
	case k.ClientID != "" && c.ClientID != k.ClientID:
		return false
	case k.Address == "":
		return true
	}
	want, got := parseAddress(k.Address), parseAddress(c.Address)
	return want.Addr() == got.Addr() && (want.Port() == 0 || want.Port() == got.Port())
}

func (k KillClients) audit() AuditText {
	selected := slices.DeleteFunc([]string{"USER:" + k.User, "CLIENT:" + k.ClientID, "HOST:" + k.Address},
		func(resource string) bool { _, name, _ := strings.Cut(resource, ":"); return name == "" })
	return audited("KillClients", selected...)
}

// parseAddress returns an address in one spelling, with port 0 if it has no port. The result is invalid if
// the text is no address.
func parseAddress(text string) netip.AddrPort {
	address, err := netip.ParseAddrPort(text)
	if err != nil {
		host, _ := netip.ParseAddr(text) // After an error, host is invalid.
		address = netip.AddrPortFrom(host, 0)
	}
	return netip.AddrPortFrom(address.Addr().Unmap().WithZone(""), address.Port())
}

// killClients answers with the selected connections, once they are closed.
func killClients(o *Options, w http.ResponseWriter, r *http.Request) {
	var selection KillClients
	if !read(w, r, &selection) {
		return
	}
	if err := selection.Check(); err != nil {
		writeJSON(w, http.StatusBadRequest, Changed{Message: err.Error()})
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), changeTimeout)
	defer cancel()
	closed, err := o.Kill(ctx, selection)
	o.Audit(auditCaller(r), selection.audit(), err)
	if err != nil {
		writeJSON(w, http.StatusGatewayTimeout, Changed{Message: err.Error()})
		return
	}
	writeClients(w, o.Status().NodeID, closed)
}
