package shard

import "github.com/chronik-go/chronik/storage/scrubber"

// ShareScrubRate divides the scrub rate of each disk among its shards.
func (s *Set) ShareScrubRate() {
	for _, disk := range s.Disks() {
		for _, shard := range disk.Shards {
			if shard.Failure() == nil {
				shard.Scrubber.ShareRate(len(disk.Shards))
			}
		}
	}
}

// Scrub has all working shards begin a pass. Any goroutine may call it.
func (s *Set) Scrub() { scrubber.RequestAll(s.scrubbers()) }

// ScrubStatus describes the scrubbers of all working shards as one. Any goroutine may call it.
func (s *Set) ScrubStatus() scrubber.Status {
	var all []scrubber.Status
	for _, scrub := range s.scrubbers() {
		all = append(all, scrub.Status())
	}
	return scrubber.Combine(all)
}

func (s *Set) scrubbers() (all []*scrubber.Scrubber) {
	for _, shard := range s.Working() {
		all = append(all, shard.Scrubber)
	}
	return all
}
