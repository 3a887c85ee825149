package sticky

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
)

// TestRandomGroupsKeepTheRules lets members with one or more threads come and go, and topics grow, and checks
// what the package promises after each step.
func TestRandomGroupsKeepTheRules(t *testing.T) {
	for seed := range uint64(300) {
		random := rand.New(rand.NewPCG(seed, 0))
		g := Group{Standbys: random.IntN(3)}
		for i := range 1 + random.IntN(3) {
			g.Parts = append(g.Parts, Part{fmt.Sprint(i), int32(1 + random.IntN(9)), random.IntN(3) > 0})
		}
		if random.IntN(3) == 0 {
			g.Tags = []string{"zone"}
		}
		for step := range 12 {
			change(random, &g, step)
			got := Assign(g)
			check(t, &g, got)
			shuffled := g
			shuffled.Members = slices.Clone(g.Members)
			random.Shuffle(len(shuffled.Members), func(i, j int) {
				shuffled.Members[i], shuffled.Members[j] = shuffled.Members[j], shuffled.Members[i]
			})
			if again := Assign(shuffled); !same(got, again) {
				t.Errorf("the order of members matters: got %v and %v", got, again)
			}
			for i := range g.Members {
				g.Members[i].Previous = got[g.Members[i].ID]
			}
			if again := Assign(g); !same(got, again) {
				t.Errorf("nothing has changed, and yet tasks move: got %v after %v", again, got)
			}
			if t.Failed() {
				t.Fatalf("seed %d, step %d: %+v", seed, step, g)
			}
		}
	}
}

func same(a, b map[string]records.Roles) bool { return maps.EqualFunc(a, b, records.Roles.Equal) }

// change has something happen to a group.
func change(random *rand.Rand, g *Group, step int) {
	switch {
	case len(g.Members) == 0 || random.IntN(3) > 0:
		process := fmt.Sprint("p", random.IntN(5))
		g.Members = append(g.Members, Member{
			ID: fmt.Sprint("m", step), Process: process,
			Tags: map[string]string{"zone": string(process[1]&1 + 'a')},
		})
	case random.IntN(3) == 0:
		g.Parts[random.IntN(len(g.Parts))].Tasks++
	case len(g.Members) > 1:
		at := random.IntN(len(g.Members))
		g.Members = slices.Delete(g.Members, at, at+1)
	}
}

// check compares an assignment with a simple model: what it has to be, and how few moves there can be.
func check(t *testing.T, g *Group, got map[string]records.Roles) {
	t.Helper()
	active, replicas := map[records.Task]int{}, map[records.Task]int{}
	processes := map[string]map[records.Task]int{}
	total, moved := 0, 0
	var kept []int
	for _, m := range g.Members {
		if processes[m.Process] == nil {
			processes[m.Process] = map[records.Task]int{}
		}
		has := got[m.ID]
		for _, task := range has.Active {
			active[task]++
			processes[m.Process][task]++
		}
		for _, task := range has.Standby {
			replicas[task]++
			processes[m.Process][task]++
		}
		still := m.Previous.Active.Keep(func(task records.Task) bool {
			return task.Partition < tasksOf(g, task.Subtopology)
		})
		kept, moved = append(kept, len(still)), moved+len(still.Minus(has.Active))
	}
	for _, part := range g.Parts {
		want := 0
		if part.Stateful {
			want = min(g.Standbys, len(processes)-1)
		}
		for partition := range part.Tasks {
			task := records.Task{Subtopology: part.Subtopology, Partition: partition}
			if total++; active[task] != 1 || replicas[task] != want {
				t.Errorf("task %v: got %d owners and %d replicas, want 1 and %d", task, active[task], replicas[task], want)
			}
		}
	}
	for process, tasks := range processes {
		for task, count := range tasks {
			if count > 1 {
				t.Errorf("process %s has task %v %d times", process, task, count)
			}
		}
	}
	size, over := total/len(g.Members), total%len(g.Members)
	slices.SortFunc(kept, func(a, b int) int { return b - a })
	least := 0
	for rank, count := range kept {
		quota := size
		if rank < over {
			quota++
		}
		least += max(0, count-quota)
	}
	if moved != least {
		t.Errorf("got %d tasks that moved from a living member, want %d", moved, least)
	}
	checkLoads(t, g, got, size)
}

func tasksOf(g *Group, subtopology string) int32 {
	for _, part := range g.Parts {
		if part.Subtopology == subtopology {
			return part.Tasks
		}
	}
	return 0
}

// checkLoads: active tasks are even, and no copy could go to a member with two tasks less. With tags it may
// have to stay.
func checkLoads(t *testing.T, g *Group, got map[string]records.Roles, size int) {
	t.Helper()
	for _, m := range g.Members {
		if count := len(got[m.ID].Active); count < size || count > size+1 {
			t.Errorf("member %s has %d active tasks, others have %d", m.ID, count, size)
		}
		for _, other := range g.Members {
			if g.Tags != nil || len(got[m.ID].All())-len(got[other.ID].All()) < 2 {
				continue
			}
			for _, task := range got[m.ID].Standby {
				taken := slices.ContainsFunc(g.Members, func(one Member) bool {
					return one.Process == other.Process && one.ID != m.ID && got[one.ID].All().Has(task)
				})
				if !taken {
					t.Errorf("member %s could give %v to %s, which has less", m.ID, task, other.ID)
				}
			}
		}
	}
}

// TestATaskGoesToWhereItsStateIs: what a dead member had goes to the processes with the newest replicas.
func TestATaskGoesToWhereItsStateIs(t *testing.T) {
	task := func(partition int32) records.Task { return records.Task{Subtopology: "0", Partition: partition} }
	g := Group{Parts: []Part{{"0", 4, true}}, Members: []Member{
		{ID: "a", Process: "a", TaskOffsets: map[records.Task]int64{task(0): 5, task(1): 7}},
		{ID: "b", Process: "b", TaskOffsets: map[records.Task]int64{task(0): 9}},
		{ID: "c", Process: "c", Previous: records.Roles{Active: records.Tasks{task(2), task(3)}}},
	}}
	got := Assign(g)
	want := map[string]records.Roles{
		"a": {Active: records.Tasks{task(1)}}, "b": {Active: records.Tasks{task(0)}},
		"c": {Active: records.Tasks{task(2), task(3)}},
	}
	if !same(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

// TestStandbysGoToOtherZones: with a tag, the standby of each task is in another zone than the task, though
// neighbours would have had less to do.
func TestStandbysGoToOtherZones(t *testing.T) {
	g := Group{Parts: []Part{{"0", 6, true}}, Standbys: 1, Tags: []string{"zone"}}
	zones := map[string]string{"a": "x", "b": "x", "c": "x", "d": "y"}
	for id, zone := range zones {
		g.Members = append(g.Members, Member{ID: id, Process: id, Tags: map[string]string{"zone": zone}})
	}
	got := Assign(g)
	places := map[records.Task]string{}
	for id, has := range got {
		for _, task := range has.Active {
			places[task] = zones[id]
		}
	}
	for id, has := range got {
		for _, task := range has.Standby {
			if places[task] == zones[id] {
				t.Errorf("task %v and its copy are both in zone %s", task, zones[id])
			}
		}
	}
}

func TestAssignmentEndsIfTheThreadsOfAProcessDifferInTheirTags(t *testing.T) {
	for seed := range uint64(500) {
		random := rand.New(rand.NewPCG(seed, 0))
		g := Group{Parts: []Part{{"0", 1 + random.Int32N(9), true}}, Standbys: 1, Tags: []string{"zone"}}
		for i := range 4 + random.IntN(3) {
			g.Members = append(g.Members, Member{
				ID: fmt.Sprint(i), Process: fmt.Sprint(i % 3), Tags: map[string]string{"zone": fmt.Sprint(random.IntN(3))},
			})
		}
		standbys := 0
		for _, roles := range Assign(g) {
			standbys += len(roles.Standby)
		}
		if standbys != int(g.Parts[0].Tasks) {
			t.Fatalf("seed %d: got %d standby tasks, want %d", seed, standbys, g.Parts[0].Tasks)
		}
	}
}
