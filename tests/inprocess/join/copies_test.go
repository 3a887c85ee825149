package join

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/tests/harness/authority"
)

// hasProblem waits until the node is ready, and has a problem that contains text.
func (n *node) hasProblem(text string) {
	n.w.Helper()
	n.w.until(n.Hostname+" says "+text, func() error {
		s, err := n.status()
		if err == nil && (!s.Ready || !strings.Contains(fmt.Sprint(s.Problems), text)) {
			err = fmt.Errorf("ready %v, problems %q", s.Ready, s.Problems)
		}
		return err
	})
}

// warns checks whether a warning of the node contains text.
func (n *node) warns(text string, want bool) {
	n.w.Helper()
	if s, err := n.status(); err != nil || strings.Contains(fmt.Sprint(s.Warnings), text) != want {
		n.w.Errorf("%s has the warnings %q (%v); want %q among them: %t", n.Hostname, s.Warnings, err, text, want)
	}
}

func TestAFirstNodeThatHasBegunASecondClusterSaysSo(t *testing.T) {
	for _, proof := range []string{"secret", "certificates"} {
		t.Run(proof, func(t *testing.T) {
			inWorld(t, func(w *world) {
				one, two, three := w.first(), w.node(2, "node-1"), w.node(3, "node-1")
				if proof == "certificates" {
					ca, dir := authority.New(w, "ca"), w.TempDir()
					trusted := authority.File(w, dir, "ca.pem", ca.PEM())
					for _, n := range w.nodes {
						cert, key := ca.Issue(authority.Wish{Hosts: []string{n.Hostname}}).Write(w, dir, n.Hostname)
						n.PeerSecret, n.PeerTLS = "", config.PeerTLS{Cert: cert, Key: key, CA: trusted, JoinHosts: "node-*"}
					}
				}
				serve(one, two, three)
				one.sees(3)
				stop(one, two, three)
				serve(one.wipe())
				one.sees(1)
				serve(two, three)
				one.hasProblem("calls node 1 as its member")
				stop(two, three)
				one.sees(1)
			})
		})
	}
}

func TestAnOriginalNamesTheCloneThatHasItsPlace(t *testing.T) {
	inWorld(t, func(w *world) {
		const warning = "two processes have run as node 3: the one at new-3:5001 has its place"
		one, two, three := w.grown()
		stop(three)
		serve(three.clone("node-1"))
		one.sees(3)
		one.warns("two processes", false)
		three.Join = ""
		three.fails("node 3 is running at new-3:5001")
		// The original stops at the first refusal, and only the node that has refused it knows of that.
		if status, _ := two.status(); !strings.Contains(fmt.Sprint(status.Warnings), warning) {
			one.warns(warning, true)
		}
		one.sees(3)
	})
}

func TestASnapshotThatHasServedAloneSaysSoAtEveryStart(t *testing.T) {
	inWorld(t, func(w *world) {
		const report = "node 1 has served clients on an older copy"
		one, two, three := w.first(), w.node(2, "node-1"), w.node(3, "node-1")
		serve(one)
		one.creates("orders", 1, "1")
		one.warns("has never had other members", false)
		snapshot := one.Disk.DurableClone()
		serve(two, three)
		one.sees(3)
		stop(one, two, three)
		one.Disk, one.Join = snapshot, "node-2"
		serve(one)
		one.warns("has never had other members", true)
		one.appends(1)
		serve(two, three)
		w.until("the snapshot is refused", func() error {
			if err := one.Failure(); err == nil || !strings.Contains(err.Error(), report) {
				return fmt.Errorf("got %v", err)
			}
			return nil
		})
		stop(one)
		time.Sleep(5 * time.Second)
		one.fails(report)
		one.Join = ""
		one.fails(report)

		one.Bind.Raft, one.Advertise.Raft = "", ""
		serve(one)
		one.hasProblem(report)
		one.appends(2)
	})
}

// recopy stops some nodes, and replaces their files with copies.
func recopy(nodes ...*node) {
	stop(nodes...)
	for _, n := range nodes {
		n.Disk.Recopy()
	}
}

func TestFilesThatWereMovedAreNoProblem(t *testing.T) {
	inWorld(t, func(w *world) {
		const warning = "has started from copied files"
		one, two, three := w.initialVoters()
		one.sees(3)
		stop(three)
		for _, n := range []*node{one, two} { // Each confirms the other, although the third node is down.
			recopy(n)
			serve(n)
			time.Sleep(5 * time.Second)
			if s, err := n.status(); err != nil || strings.Contains(fmt.Sprint(s.Problems, s.Warnings), "copied files") {
				w.Errorf("got %q and %q (%v)", s.Problems, s.Warnings, err)
			}
		}
		serve(three)
		one.sees(3)

		recopy(one, two, three)
		serve(one, two)
		one.hasProblem("runs on copied files, and the nodes [3] may have newer ones")
		serve(three)
		time.Sleep(5 * time.Second)
		for _, n := range w.nodes {
			n.sees(3)
			n.warns(warning, true)
		}
		stop(one)
		serve(one)
		one.sees(3)
		one.warns(warning, false)
	})
}

func TestAMajorityOfCopiesReportsWhatNobodyCanConfirm(t *testing.T) {
	const report = "has started from copied files, and the nodes [3] are gone"
	for name, test := range map[string]func(one, two, three *node){
		"the third is removed": func(one, _, _ *node) {
			one.change("remove-node", admin.RemoveNode{ID: 3, FewerReplicas: true})
			one.hasProblem(report)
		},
		"the third gets a new disk": func(one, _, three *node) {
			serve(three.wipe())
			one.hasProblem(report)
		},
		"a fourth joins, and the third is removed": func(one, two, _ *node) {
			serve(one.w.node(4, "node-1"))
			time.Sleep(5 * time.Second)
			stop(one, two) // Both start knowing the fourth, whose word must confirm neither.
			serve(one, two)
			time.Sleep(5 * time.Second)
			one.change("remove-node", admin.RemoveNode{ID: 3, FewerReplicas: true})
			one.hasProblem(report) // The first copy that reports it may confirm the other.
		},
		"the third returns": func(one, _, three *node) {
			three.start()
			one.w.until("the copy is refused", func() error {
				if err := one.Failure(); err == nil || !strings.Contains(err.Error(), "has served clients on an older") {
					return fmt.Errorf("got %v", err)
				}
				return nil
			})
		},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				one, two, three := w.initialVoters()
				one.sees(3)
				stop(one, two, three)
				first, second := one.Disk.DurableClone(), two.Disk.DurableClone()
				serve(one, two, three)
				one.creates("orders", 3, "2")
				stop(one, two, three)
				one.Disk, two.Disk = first, second
				recopy(one, two)
				for range 2 {
					stop(one, two)
					serve(one, two)
					one.hasProblem("runs on copied files")
				}
				test(one, two, three)
			})
		})
	}
}
