package report

import (
	"fmt"
	"slices"
	"sync"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
)

// pendingLosses has the reports of loss that come with no change of the metadata, until it stores them. Their
// cause is on the disk, so a restart finds them again.
type pendingLosses struct {
	mu            sync.Mutex
	seen, pending []string
}

// ReportLostReplica reports, once in each process, that an operator has given up the data of a replica.
func (r *Reporter) ReportLostReplica(replica string) {
	r.losses.add(fmt.Sprintf("node %d has given up its records of %s, as a file *.lost allows", r.Node, replica))
}

// ReportSkip implements group.ReportSkip for the metadata, which cannot store a report before its own skip.
func (r *Reporter) ReportSkip(name string, givenUp bool) {
	if givenUp {
		r.losses.add(fmt.Sprintf("node %d has given up recent records of %s that no replica had", r.Node, name))
	} else {
		r.losses.add("recent changes of the metadata may be lost, because a majority of its replicas were salvaged")
	}
}

func (p *pendingLosses) add(text string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !slices.Contains(p.seen, text) {
		p.seen, p.pending = append(p.seen, text), append(p.pending, text)
	}
}

func (p *pendingLosses) unstored() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.pending)
}

// store submits the pending reports. The next round repeats those that fail.
func (p *pendingLosses) store(i *image.Image, actor kit.Address) {
	if !i.Reads(image.PolicyFormat) {
		return
	}
	stored, _ := image.Losses(i)
	for _, text := range p.unstored() {
		if slices.ContainsFunc(stored, func(loss image.Loss) bool { return loss.Text == text }) {
			p.remove(text)
			continue
		}
		replyTo := kit.AddressFor("losses", func(message any) {
			if submitted, is := message.(metadata.Submitted); is && submitted.Err == nil {
				p.remove(text)
			}
		})
		actor.Tell(metadata.Submit{Request: controller.ReportLoss(text), Timeout: roundEvery, ReplyTo: replyTo})
	}
}

func (p *pendingLosses) remove(text string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.pending = slices.DeleteFunc(p.pending, func(pending string) bool { return pending == text })
}
