package history

import (
	"cmp"
	"fmt"
	"slices"
)

// Check compares the history of a closed client with the committed records of the topics, and returns the
// first difference.
func (c *Client) Check(stored map[string]Topic) error {
	for partition, finished := range c.finished {
		source, sink := stored[c.Source][partition], stored[c.Sink][partition]
		written := slices.DeleteFunc(slices.Clone(sink), func(r Record) bool { return !c.wrote(r) })
		var err error
		switch c.Role {
		case Producer:
			err = c.checkAcknowledged(finished, written)
		case Consumer:
			err = checkRead(finished, source)
		case Processor:
			err = cmp.Or(compare("processed", finished, source[:min(len(source), len(finished))]),
				compare("committed", c.output[partition], values(written)))
		}
		if err != nil {
			return fmt.Errorf("%s, partition %d: %w", c.Name, partition, err)
		}
	}
	return nil
}

func (c *Client) checkAcknowledged(acknowledged, written []Record) error {
	if !c.Idempotent {
		sent := values(acknowledged)
		written = slices.DeleteFunc(written, func(r Record) bool {
			return slices.Contains(sent, r.Value) && !slices.Contains(acknowledged, r)
		})
	}
	return compare("acknowledged", acknowledged, written)
}

// checkRead lets a consumer go back, as it does to its committed offset after a rebalance, but never skip a
// record that it has not read.
func checkRead(read, source []Record) error {
	unread := 0
	for _, r := range read {
		index, found := slices.BinarySearchFunc(source, r, byOffset)
		if !found || source[index] != r {
			return fmt.Errorf("%v was read, but is not stored as committed", r)
		}
		if index > unread {
			return fmt.Errorf("%v was skipped", source[unread])
		}
		unread = max(unread, index+1)
	}
	return nil
}

func byOffset(a, b Record) int { return cmp.Compare(a.Offset, b.Offset) }

func compare[T comparable](verb string, reported, stored []T) error {
	for i := range max(len(reported), len(stored)) {
		switch {
		case i == len(stored):
			return fmt.Errorf("%v was %s, but is not stored", reported[i], verb)
		case i == len(reported):
			return fmt.Errorf("%v is stored, but was not %s", stored[i], verb)
		case reported[i] != stored[i]:
			return fmt.Errorf("%v was %s, but the next stored record is %v", reported[i], verb, stored[i])
		}
	}
	return nil
}

func values(records []Record) (all []string) {
	for _, r := range records {
		all = append(all, r.Value)
	}
	return all
}
