package capacity

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

const (
	// nearRatio is the usage from which a limit is near, and reachedRatio that from which it is reached.
	nearRatio, reachedRatio = 0.9, 0.99
	// nearMemoryRatio is lower, because the garbage collector needs more and more CPU time from there on.
	nearMemoryRatio = 0.75
	namedUsers      = 3
)

// Share is what one user has of a resource.
type Share struct {
	Resource Resource
	User     string
	Amount
}

// String returns a text such as `5000 replicas of topic "orders"`.
func (s Share) String() string {
	return fmt.Sprintf("%d %s of %s %q", s.Count, s.Resource, resources[s.Resource].user, s.User)
}

// NearLimit is a limit that is nearly or wholly used up.
type NearLimit struct {
	Setting string
	Limit   string // its value, with the unit
	Ratio   float64
	Refuses bool    // Some requests fail.
	Largest []Share // the largest first
}

// String returns a text such as `93 % of limits.connections (100), most of all for ...`.
func (n NearLimit) String() string {
	var users []string
	for _, share := range n.Largest {
		users = append(users, share.String())
	}
	return fmt.Sprintf("%.0f %% of %s (%s), most of all for %s", 100*n.Ratio, n.Setting, n.Limit,
		strings.Join(users, ", "))
}

// NearLimits returns the limits that are near. Only for those does it look at the users.
func (a *Account) NearLimits() (near []NearLimit) {
	var maxCounts [NumResources]int
	for r := range a.usages {
		if maxCount := a.usages[r].maxCount; maxCount != nil {
			maxCounts[r] = maxCount()
		}
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if ratio := float64(a.total.Load()) / float64(a.memory); ratio >= nearMemoryRatio {
		limit := fmt.Sprintf("%d MiB", a.memory>>20)
		largest := a.largest(0, NumResources, byBytes)
		near = append(near, NearLimit{MemorySetting, limit, ratio, ratio >= reachedRatio, largest})
	}
	for r := range NumResources {
		u := &a.usages[r]
		if ratio := float64(u.Count) / float64(maxCounts[r]); maxCounts[r] > 0 && ratio >= nearRatio {
			refuses := ratio >= reachedRatio && r != FetchSessions
			largest := a.largest(r, r+1, byCount)
			near = append(near, NearLimit{u.setting, fmt.Sprint(maxCounts[r]), ratio, refuses, largest})
		}
	}
	return near
}

// largest returns the largest users of the resources in [from, to). The caller holds the lock.
func (a *Account) largest(from, to Resource, size func(Amount) int64) []Share {
	largest := make([]Share, 0, namedUsers)
	for r := from; r < to; r++ {
		for user, amount := range a.usages[r].users {
			largest = keepLargest(largest, Share{r, user, amount}, size)
		}
	}
	return largest
}

func byBytes(a Amount) int64 { return a.Bytes }
func byCount(a Amount) int64 { return a.Count }

// keepLargest inserts a share into a sorted list that never exceeds its capacity.
func keepLargest(list []Share, share Share, size func(Amount) int64) []Share {
	at := len(list)
	for at > 0 && cmp.Or(cmp.Compare(size(list[at-1].Amount), size(share.Amount)),
		strings.Compare(share.User, list[at-1].User)) < 0 {
		at--
	}
	if at == cap(list) || share.Amount == (Amount{}) {
		return list
	}
	return slices.Insert(list[:min(len(list), cap(list)-1)], at, share)
}
