package certs

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/tests/harness/authority"
	"github.com/chronik-go/chronik/tests/harness/node"
)

// TestLinksTakeRenewedCertificates: two nodes get certificates of another authority while they run. Then one of them
// starts again, with nothing but the new files, and the other, which has run all the time, lets it in.
func TestLinksTakeRenewedCertificates(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	renew := func() {
		ca := authority.New(t, "Example")
		for id := range 2 {
			ca.Issue(authority.Wish{Hosts: []string{"127.0.0.1"}}).Write(t, dir, fmt.Sprint("node-", id+1))
		}
		authority.File(t, dir, "ca.pem", ca.PEM())
	}
	renew()
	taken := make(chan struct{}, 16)
	options := pair(t, dir)
	options[0].OnLine = func(message string) {
		if strings.HasPrefix(message, "new connections use the changed certificate files") {
			taken <- struct{}{}
		}
	}
	ctx, cancel := context.WithTimeout(t.Context(), node.Deadline)
	defer cancel()
	var nodes [2]*node.Process
	for i := range nodes {
		var err error
		if nodes[i], err = node.Launch(options[i]); err != nil {
			t.Fatal(err)
		}
		defer func() { nodes[i].Kill() }()
	}
	for _, one := range nodes {
		if err := one.Await(ctx); err != nil {
			t.Fatal(err)
		}
	}
	before := len(nodes[0].Log())
	renew()
	select {
	case <-taken:
	case <-ctx.Done():
		t.Fatalf("the new files are not taken:\n%s", nodes[0].Log())
	}
	if log := nodes[0].Log(); strings.Contains(log[before:], "link is down") {
		t.Errorf("the link was closed:\n%s", log)
	}
	nodes[1].Kill()
	again, err := node.Start(ctx, options[1])
	if err != nil {
		t.Fatalf("with the new files: %v\n%s", err, nodes[0].Log())
	}
	nodes[1] = again
}

// pair returns how to start two nodes of one cluster with [peer_tls].
func pair(t *testing.T, dir string) (options [2]node.Options) {
	t.Helper()
	var peers strings.Builder
	var kafka, raft, http [2]string
	for i := range options {
		for _, address := range []*string{&kafka[i], &raft[i], &http[i]} {
			var err error
			if *address, err = node.FreeAddress(); err != nil {
				t.Fatal(err)
			}
		}
		fmt.Fprintf(&peers, "[[peers]]\nid = %d\nkafka = %q\nraft = %q\n", i+1, kafka[i], raft[i])
	}
	for i := range options {
		name := fmt.Sprint("node-", i+1)
		config := authority.File(t, dir, name+".toml", fmt.Appendf(nil, `
			node_id = %d
			data_dir = %q
			bind = { kafka = %q, raft = %q, metrics = %q }
			limits.peer_silence = %q # A stalled machine must not close the link.
			peer_tls = { cert = %q, key = %q, ca = %q }
			%s`, i+1, dir+"/data-"+name, kafka[i], raft[i], http[i], node.Deadline,
			dir+"/"+name+".pem", dir+"/"+name+".key", dir+"/ca.pem", peers.String()))
		options[i] = node.Options{Binary: binary, Config: config, Address: kafka[i], HTTP: http[i]}
	}
	return options
}
