package certs

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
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
	options := pair(t, dir, true)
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

// TestTLSIsTurnedOnAndOffNodeByNode: a node of a pair becomes ready only if it has a link to the other.
func TestTLSIsTurnedOnAndOffNodeByNode(t *testing.T) {
	t.Parallel()
	dir, ca := t.TempDir(), authority.New(t, "Example")
	cert, key := ca.Issue(authority.Wish{Hosts: []string{"127.0.0.1"}}).Write(t, dir, "node")
	plain := []string{"CHRONIK_PEER_SECRET_FILE=" + authority.File(t, dir, "secret", []byte("0123456789abcdef\n"))}
	encrypted := []string{
		"CHRONIK_PEER_TLS_CERT=" + cert, "CHRONIK_PEER_TLS_KEY=" + key,
		"CHRONIK_PEER_TLS_CA=" + authority.File(t, dir, "ca.pem", ca.PEM()),
	}
	both := slices.Concat(plain, encrypted, []string{"CHRONIK_PEER_TLS_ALLOW_PLAINTEXT=true"})
	ctx, cancel := context.WithTimeout(t.Context(), 5*node.Deadline)
	defer cancel()
	options := pair(t, dir, false)
	var nodes [2]*node.Process
	for step, environ := range [][]string{plain, both, encrypted, both, plain} {
		for i := range nodes {
			if step > 0 {
				nodes[i].Kill()
			}
			options[i].Env = environ
			started, err := node.Launch(options[i])
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { started.Kill() })
			if nodes[i] = started; step == 0 && i == 0 {
				continue
			}
			if err := errors.Join(started.Await(ctx), nodes[0].Await(ctx)); err != nil {
				t.Fatalf("step %d, node %d: %v\n%s", step, i+1, err, started.Log())
			}
			response, err := http.Get("http://" + options[i].HTTP + "/admin/status")
			if err != nil {
				t.Fatal(err)
			}
			status, _ := io.ReadAll(response.Body)
			_ = response.Body.Close()
			for _, text := range []string{started.Log(), string(status)} {
				if strings.Contains(text, "allow_plaintext is set") != (step%2 == 1) {
					t.Errorf("step %d: the warning is wrong in %s", step, text)
				}
			}
		}
	}
}

// pair returns how to start two nodes of one cluster, with or without [peer_tls].
func pair(t *testing.T, dir string, encrypted bool) (options [2]node.Options) {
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
		peerTLS := ""
		if encrypted {
			peerTLS = fmt.Sprintf("peer_tls = { cert = %q, key = %q, ca = %q }",
				dir+"/"+name+".pem", dir+"/"+name+".key", dir+"/ca.pem")
		}
		config := authority.File(t, dir, name+".toml", fmt.Appendf(nil, `
			node_id = %d
			data_dir = %q
			bind = { kafka = %q, raft = %q, metrics = %q }
			limits.peer_silence = %q # A stalled machine must not close the link.
			%s
			%s`, i+1, dir+"/data-"+name, kafka[i], raft[i], http[i], node.Deadline, peerTLS, peers.String()))
		options[i] = node.Options{Binary: binary, Config: config, Address: kafka[i], HTTP: http[i]}
	}
	return options
}
