package pages

import (
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/chronik-go/chronik/actors/admin/client/groups"
)

func addGroupsPage() {
	add(page{
		name: "groups", path: "/groups", title: "Groups", place: 4, every: 3 * time.Second, show: showGroups,
	})
}

// groupLine is what group list prints about a group that pages of topics do not show.
type groupLine struct {
	groupRow
	Topics  int  `json:"topics"`
	AtLeast bool `json:"lag_seconds_at_least"`
}

// Mood is the colour of the state: members that are about to get partitions read nothing meanwhile.
func (g groupRow) Mood() string {
	switch g.State {
	case "Stable":
		return "good"
	case "Empty", "":
		return ""
	}
	return "odd"
}

type groupsShown struct {
	List   list[string]
	Groups []groupLine
}

// listAges is how many partitions a list reads a record of, to find out how old it is: those first that are
// furthest behind in their group.
const listAges = 4 * rowsOfPage

// showGroups lists all names, which is cheap, and asks for the rest of those that are shown.
func showGroups(v *pageRequest) (any, error) {
	names, err := v.groupNames()
	if err != nil {
		return nil, err
	}
	shown := &groupsShown{List: listOf(v, names, func(name string) string { return name })}
	if len(shown.List.Rows) == 0 {
		return shown, nil
	}
	return shown, v.run(&groups.List{Group: shown.List.Rows, Ages: listAges}, &shown.Groups)
}

// groupNames returns the groups that the person may see, as far as nodes answer.
func (v *pageRequest) groupNames() ([]string, error) {
	admin, err := v.admin()
	if err != nil {
		return nil, err
	}
	found, err := admin.ListGroups(v.ctx)
	if failed, some := errors.AsType[*kadm.ShardErrors](err); err != nil && (!some || failed.AllFailed) {
		return nil, err
	}
	return found.Groups(), nil // the command says which node is missing
}
