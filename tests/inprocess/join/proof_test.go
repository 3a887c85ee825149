package join

import (
	"testing"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/tests/harness/authority"
)

func TestAnotherSecretIsNoProof(t *testing.T) {
	inWorld(t, func(w *world) {
		one, two, three := w.first(), w.node(2, "node-1"), w.node(3, "node-1")
		two.PeerSecret, three.PeerSecret = "the-secret-of-other-nodes", ""
		serve(one)
		two.start().waits("has another peer_secret")
		three.start().waits("peer_secret")
		one.sees(1)
	})
}

func TestANodeWithoutProofWaitsForAddNode(t *testing.T) {
	for _, secret := range []string{"", "the-secret-of-the-nodes none"} {
		inWorld(t, func(w *world) {
			one, two := w.first(), w.node(2, "node-1")
			one.PeerSecret, two.PeerSecret = secret, ""
			serve(one)
			two.start().waits("cluster add-node 2 --raft node-2:5001")
			two.waits("the API key was not sent")
			one.sees(1)
			one.change("add-node", admin.AddNode{ID: 2, Raft: "node-2:5001"})
			serve(two)
			one.sees(2)
		})
	}
}

func TestAnAdminLoginIsProof(t *testing.T) {
	inWorld(t, func(w *world) {
		ca, dir, one := authority.New(w, "ca"), w.TempDir(), w.first()
		two, three, four := w.node(2, "https://node-1:10000"), w.node(3, "node-1"), w.node(4, "node-1")
		for _, n := range w.nodes {
			n.PeerSecret, n.JoinLogin.CA = "", authority.File(w, dir, "ca.pem", ca.PEM())
			n.Access.ACLs, n.Access.FirstUser = true, "ann:the-password-of-ann"
		}
		encrypt := func(n *node) {
			n.Admin.TLS.Cert, n.Admin.TLS.Key = ca.Issue(authority.Wish{Hosts: []string{n.Hostname}}).Write(w, dir, n.Hostname)
		}
		encrypt(one)
		encrypt(two)
		three.Admin.APIKey, four.Admin.APIKey = "the-key-of-somebody-else", "the-key-of-somebody-else"
		three.JoinLogin.User, three.JoinLogin.Password = "ann", "mistyped"
		serve(one, two)
		three.start().waits("the user name or the password is wrong")
		four.start().waits("does not match admin.api_key")
		stop(three)
		encrypt(three)
		three.JoinLogin.Password = "the-password-of-ann"
		serve(three)
	})
}

func TestCertificatesAsProof(t *testing.T) {
	inWorld(t, func(w *world) {
		ca, dir := authority.New(w, "ca"), w.TempDir()
		trusted := authority.File(w, dir, "ca.pem", ca.PEM())
		certify := func(n *node, hosts ...string) *node {
			cert, key := ca.Issue(authority.Wish{Hosts: hosts}).Write(w, dir, n.Hostname)
			n.PeerSecret, n.PeerTLS = "", config.PeerTLS{Cert: cert, Key: key, CA: trusted, JoinHosts: "*-2, Node-6"}
			return n
		}
		one, two := certify(w.first(), "node-1"), certify(w.node(2, "node-1"), "node-2")
		serve(one, two, certify(w.node(3, "node-1"), "node-1", "node-3"))
		four := certify(w.node(4, "node-2"), "node-4").start()
		four.waits("is not in peer_tls.join_hosts")
		certify(w.node(6, "node-2"), "application").start().waits("does not name its host node-6")
		one.sees(3)
		one.change("add-node", admin.AddNode{ID: 4, Raft: "node-4:5001"})
		serve(four)
		one.sees(4)
		serve(two.wipe())
		two.sees(4)
	})
}
