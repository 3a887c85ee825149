package records

import (
	"cmp"
	"slices"
	"strings"
)

// Task is a unit of work of a Kafka Streams application: one partition of a subtopology.
type Task struct {
	Subtopology string
	Partition   int32
}

// Compare orders tasks by subtopology and partition.
func (t Task) Compare(other Task) int {
	return cmp.Or(strings.Compare(t.Subtopology, other.Subtopology), cmp.Compare(t.Partition, other.Partition))
}

// Tasks is a set of tasks: in order, without repetition. A value is never changed; the operations make new
// ones and may share memory.
type Tasks []Task

// TasksOf returns the set of the tasks in a list, whatever their order. It takes the list over.
func TasksOf(list []Task) Tasks {
	slices.SortFunc(list, Task.Compare)
	return slices.Compact(list)
}

// Has reports whether a task is in the set.
func (s Tasks) Has(t Task) bool {
	_, found := slices.BinarySearchFunc(s, t, Task.Compare)
	return found
}

// Equal reports whether two sets hold the same.
func (s Tasks) Equal(other Tasks) bool { return slices.Equal(s, other) }

// Keep returns the tasks for which keep returns true.
func (s Tasks) Keep(keep func(Task) bool) Tasks {
	var kept Tasks
	for _, t := range s {
		if keep(t) {
			kept = append(kept, t)
		}
	}
	return kept
}

// And returns the tasks in both sets.
func (s Tasks) And(other Tasks) Tasks { return s.Keep(other.Has) }

// Minus returns the tasks that are not in the other set.
func (s Tasks) Minus(other Tasks) Tasks { return s.Keep(func(t Task) bool { return !other.Has(t) }) }

// Plus returns the tasks in at least one of the sets.
func (s Tasks) Plus(other Tasks) Tasks {
	if len(other) == 0 {
		return s
	}
	return TasksOf(slices.Concat(s, other))
}

// BySubtopology returns the tasks of each subtopology, none of them empty.
func (s Tasks) BySubtopology() []Tasks {
	var parts []Tasks
	for from := 0; from < len(s); {
		to := from + 1
		for to < len(s) && s[to].Subtopology == s[from].Subtopology {
			to++
		}
		parts = append(parts, s[from:to])
		from = to
	}
	return parts
}

// Roles groups a member's tasks by role. The member processes its active tasks, replicates the state of its
// standby tasks, and restores the state of its warm-up tasks in order to take them over.
type Roles struct{ Active, Standby, Warmup Tasks }

// Equal reports whether both have the same tasks in the same roles.
func (r Roles) Equal(other Roles) bool {
	return r.Active.Equal(other.Active) && r.Standby.Equal(other.Standby) && r.Warmup.Equal(other.Warmup)
}

// Empty reports whether there are no tasks.
func (r Roles) Empty() bool { return len(r.Active)+len(r.Standby)+len(r.Warmup) == 0 }

// And returns the tasks that both have in the same role.
func (r Roles) And(other Roles) Roles {
	return Roles{r.Active.And(other.Active), r.Standby.And(other.Standby), r.Warmup.And(other.Warmup)}
}

// Minus returns the tasks that the other has not in the same role.
func (r Roles) Minus(other Roles) Roles {
	return Roles{r.Active.Minus(other.Active), r.Standby.Minus(other.Standby), r.Warmup.Minus(other.Warmup)}
}

// Plus returns the tasks of both.
func (r Roles) Plus(other Roles) Roles {
	return Roles{r.Active.Plus(other.Active), r.Standby.Plus(other.Standby), r.Warmup.Plus(other.Warmup)}
}

// Replicas returns the standby and warm-up tasks.
func (r Roles) Replicas() Tasks { return r.Standby.Plus(r.Warmup) }

// All returns the tasks of all roles.
func (r Roles) All() Tasks { return r.Active.Plus(r.Replicas()) }
