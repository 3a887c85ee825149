package search

// Order merges the hits of all parts by timestamp, keeping the order within each part, and returns the first
// most of them. It removes the other hits from their parts and extends those ranges again, so that the next
// step finds them.
func Order(parts []Part, most int, newest bool) []Hit {
	var ordered []Hit
	taken := make([]int, len(parts))
	for len(ordered) < most {
		best := -1
		for i := range parts {
			if taken[i] == len(parts[i].Hits) {
				continue
			}
			if best < 0 || before(&parts[i].Hits[taken[i]], &parts[best].Hits[taken[best]], newest) {
				best = i
			}
		}
		if best < 0 {
			break
		}
		ordered = append(ordered, parts[best].Hits[taken[best]])
		taken[best]++
	}
	for i := range parts {
		one := &parts[i]
		if taken[i] == len(one.Hits) {
			continue
		}
		if next := one.Hits[taken[i]].Offset; newest {
			one.Until = next + 1
		} else {
			one.From = next
		}
		one.Unevaluated, one.Hits = one.Hits[taken[i]].Unevaluated, one.Hits[:taken[i]]
	}
	return ordered
}

func before(a, b *Hit, newest bool) bool {
	if newest {
		return a.Time > b.Time
	}
	return a.Time < b.Time
}
