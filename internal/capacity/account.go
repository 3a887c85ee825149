package capacity

import (
	"iter"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/protocol"
)

// MemorySetting names the memory of an account in errors and problems.
const MemorySetting = "limits.state_memory"

// Unlimited is the memory of an account that only counts.
const Unlimited = math.MaxInt64

// smallUserPart is the divisor of the memory that gives the most that a small user has of a resource.
const smallUserPart = 256

// growthPart is the divisor of the memory that gives how far existing things may grow beyond it.
const growthPart = 16

// Account is the account of one node. It is safe for concurrent use. A nil Account admits everything.
type Account struct {
	node   int32
	memory int64

	mu     sync.Mutex
	total  atomic.Int64 // bytes of all resources; IsOverdrawn reads it without the lock
	usages [NumResources]usage
}

type usage struct {
	Amount
	users      map[string]Amount // lacks most of the small users of an observed resource
	smallBytes int64             // of the small users together
	refused    int64
	log        zerolog.Logger // sampled

	setting  string
	maxCount func() int // nil unless the setting limits the count
}

// NewAccount returns an empty account with so many bytes of memory. It logs refusals, since most responses of
// the Kafka protocol have no room for their cause.
func NewAccount(node int32, memory int64, log zerolog.Logger) *Account {
	a := &Account{node: node, memory: memory}
	for r := range a.usages {
		sampled := log.Sample(&zerolog.BurstSampler{Burst: 1, Period: time.Minute})
		a.usages[r] = usage{users: map[string]Amount{}, log: sampled}
	}
	return a
}

// WatchCount makes NearLimits cover a setting that limits the count of a resource. The owner of the resource
// enforces it. WatchCount must be called before the account is shared.
func (a *Account) WatchCount(r Resource, setting string, maxCount func() int) {
	a.usages[r].setting, a.usages[r].maxCount = setting, maxCount
}

// Admit returns nil if a user may take so many more bytes of a resource. Their owner then adds them to its
// Ledger. A resource without one has them added here, until Observe counts it again.
func (a *Account) Admit(r Resource, user string, bytes int64) *protocol.Error {
	return a.admit(r, user, bytes, false)
}

// AdmitGrowth is Admit for more of something that exists, such as a member of a group. That may exceed the
// memory a little, so that it goes on working after new things have used the memory up.
func (a *Account) AdmitGrowth(r Resource, user string, bytes int64) *protocol.Error {
	return a.admit(r, user, bytes, true)
}

func (a *Account) admit(r Resource, user string, bytes int64, isGrowth bool) *protocol.Error {
	if a == nil || a.memory == Unlimited {
		return nil
	}
	a.mu.Lock()
	if a.hasRoom(r, user, bytes) || isGrowth && a.total.Load()+bytes-a.memory <= a.memory/growthPart {
		if resources[r].isObserved {
			a.add(holder{r, user}, Amount{1, bytes})
		}
		a.mu.Unlock()
		return nil
	}
	a.mu.Unlock()
	return a.refuse(r, user,
		"Broker %d has no memory for more %s: its %s of %d MiB is used up.", a.node, r, MemorySetting, a.memory>>20)
}

// HasRoom reports whether Admit would succeed. It neither counts nor logs a refusal.
func (a *Account) HasRoom(r Resource, user string, bytes int64) bool {
	if a == nil || a.memory == Unlimited {
		return true
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.hasRoom(r, user, bytes)
}

// IsOverdrawn reports whether what exists has used up half of its room for growth. Owners that can hold their
// state in less memory, at a cost in time, do so then.
func (a *Account) IsOverdrawn() bool {
	return a != nil && a.total.Load()-a.memory > a.memory/growthPart/2
}

// IsFuller reports whether more than a part of the memory, between 0 and 1, is in use. It takes no lock.
func (a *Account) IsFuller(part float64) bool {
	return a != nil && float64(a.total.Load()) > part*float64(a.memory)
}

func (a *Account) hasRoom(r Resource, user string, bytes int64) bool {
	u := &a.usages[r]
	reserved := u.Bytes
	if a.isSmall(u.users[user].Bytes + bytes) {
		reserved = u.smallBytes
	}
	return a.total.Load()+bytes <= a.memory || reserved+bytes <= a.reserve(r)
}

func (a *Account) isSmall(bytes int64) bool { return bytes <= a.memory/smallUserPart }

func (a *Account) reserve(r Resource) int64 { return a.memory / resources[r].reserve }

// MaxReplicas returns how many replicas the node can hold beside its other resources, or 0 if there is no
// limit. The controller admits replicas, by this figure of each node.
func (a *Account) MaxReplicas() int {
	if a == nil || a.memory == Unlimited {
		return 0
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	others := a.total.Load() - a.usages[Replicas].Bytes
	return int(max(max(a.memory-others, a.reserve(Replicas))/ReplicaBytes, 1))
}

// AdmitReplicas returns nil if a node whose MaxReplicas is most may go from held to wanted replicas. A small
// topic, such as one for dead letters, may use the reserve beyond that. The account is that of the
// controller, which logs and counts a refusal.
func (a *Account) AdmitReplicas(node int32, most, held, wanted int) error {
	isSmall := wanted-held <= most/smallUserPart
	if most == 0 || wanted <= most || isSmall && wanted <= most+most/int(resources[Replicas].reserve) {
		return nil
	}
	return a.refuse(Replicas, "", "Broker %d would have %d replicas, and its %s is meant for %d. "+
		"Delete topics, or give the broker more memory.", node, wanted, MemorySetting, most)
}

// refuse counts and logs a refusal, and returns it.
func (a *Account) refuse(r Resource, user, format string, values ...any) *protocol.Error {
	refusal, u := protocol.Errorf(resources[r].code, format, values...), &a.usages[r]
	a.mu.Lock()
	u.refused++
	a.mu.Unlock()
	u.log.Warn().Str("user", user).Str("cause", refusal.Message).Msg("refused a client for lack of capacity")
	return refusal
}

// Observe replaces the usage of a resource that is counted periodically, and has no Ledger. Each user may
// occur only once.
func (a *Account) Observe(r Resource, users iter.Seq2[string, Amount]) {
	kept, largestSmall := []Share(nil), make([]Share, 0, namedUsers)
	sum, smallBytes := Amount{}, int64(0)
	for user, amount := range users {
		if sum = sum.Plus(amount); a.isSmall(amount.Bytes) {
			largestSmall = keepLargest(largestSmall, Share{r, user, amount}, byCount)
			smallBytes += amount.Bytes
		} else {
			kept = append(kept, Share{r, user, amount})
		}
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	u := &a.usages[r]
	a.total.Add(sum.Bytes - u.Bytes)
	u.Amount, u.smallBytes = sum, smallBytes
	clear(u.users)
	for _, share := range append(largestSmall, kept...) {
		u.users[share.User] = share.Amount
	}
}

// add changes the amount of a user. The caller holds the lock.
func (a *Account) add(of holder, change Amount) {
	u := &a.usages[of.resource]
	before := u.users[of.user].Bytes
	if a.isSmall(before) {
		u.smallBytes -= before
	}
	if after := before + change.Bytes; a.isSmall(after) {
		u.smallBytes += after
	}
	a.total.Add(change.Bytes)
	u.Amount = u.Plus(change)
	addTo(u.users, of.user, change)
}

func addTo[K comparable](amounts map[K]Amount, key K, change Amount) {
	if sum := amounts[key].Plus(change); sum == (Amount{}) {
		delete(amounts, key)
	} else {
		amounts[key] = sum
	}
}
