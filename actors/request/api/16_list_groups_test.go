package api

import (
	"fmt"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/coordinatorkit"
	"github.com/chronik-go/chronik/actors/coordinator/groups/coordinator"
	"github.com/chronik-go/chronik/actors/coordinator/groups/groupactor"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/request/api/internal/groups"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
)

// coordinatorsOf returns what so many coordinators say of their groups.
func coordinatorsOf(count, groups int) []coordinator.Listed {
	parts := make([]coordinator.Listed, count)
	for i := range groups {
		at := &parts[i%count]
		at.Token = uint64(i%count) + 2
		at.Groups = append(at.Groups, &groupactor.Summary{
			Group: fmt.Sprintf("application-%06d", i), State: "Empty", Type: "classic",
		})
	}
	return parts
}

// list has coordinators answer one after the other.
func list(h *host, parts []coordinator.Listed) *kmsg.ListGroupsResponse {
	l := groups.ListGroups(h.env, h.client, &protocol.Request{Body: kmsg.NewPtrListGroupsRequest()})
	nobody := kit.AddressFor("nobody", func(any) {})
	l.Answer(&call.Questions{}, coordinatorkit.Listed{Coordinators: slices.Repeat([]kit.Address{nobody}, len(parts))})
	for _, one := range parts {
		l.Answer(nil, one)
	}
	return l.Response().(*kmsg.ListGroupsResponse)
}

// Groups are listed as their coordinators have them, whoever answers first, and are not sorted together: that
// took most of the time of a large list.
func TestGroupsAreListedByCoordinator(t *testing.T) {
	parts := coordinatorsOf(2, 5)
	slices.Reverse(parts)
	var got []int
	for _, one := range list(newHost(t), parts).Groups {
		var number int
		if _, err := fmt.Sscanf(one.Group, "application-%d", &number); err != nil {
			t.Fatal(err)
		}
		got = append(got, number)
	}
	if want := []int{0, 2, 4, 1, 3}; !slices.Equal(got, want) {
		t.Errorf("got groups %v, want %v", got, want)
	}
}

func BenchmarkListGroups(b *testing.B) {
	h := newHost(&testing.T{})
	for _, groups := range []int{1000, 10_000} {
		b.Run(fmt.Sprint(groups), func(b *testing.B) {
			parts := coordinatorsOf(50, groups)
			for b.Loop() {
				response := list(h, parts)
				response.SetVersion(5)
				response.AppendTo(nil)
			}
		})
	}
}
