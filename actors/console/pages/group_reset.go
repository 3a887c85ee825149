package pages

import (
	"cmp"
	"errors"
	"fmt"
	"hash/fnv"
	"strconv"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/admin/client/groups"
	"github.com/chronik-go/chronik/actors/admin/client/ops"
	"github.com/chronik-go/chronik/actors/admin/client/show"
)

// moveRow is what group seek prints about a partition before it moves the group.
type moveRow struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Now       *int64 `json:"now"`
	Then      int64  `json:"then"`
	Skipped   int64  `json:"skipped"`
	Repeated  int64  `json:"repeated"`
}

// maxMoves bounds the partitions that are listed before a group is moved.
const maxMoves = 200

// errPreview stops an operation at its confirmation, after it has printed its plan.
var errPreview = errors.New("this was only to be shown")

// preview runs an operation up to its confirmation, and decodes its plan. Nothing is changed.
func (v *pageRequest) preview(one ops.Operation, into any) error {
	err := v.runConfirmed(one, into, func(string) error { return errPreview })
	if errors.Is(err, errPreview) {
		return nil
	}
	return cmp.Or(err, errors.New("BUG: the command did not ask"))
}

// seek is the command that the form stands for.
func (v *pageRequest) seek() (*groups.Seek, error) {
	typed := func(field string) string { return strings.TrimSpace(v.form.Get(field)) }
	one := &groups.Seek{Group: v.value("group"), Topic: strings.Fields(v.form.Get("topics"))}
	switch to := v.form.Get("to"); to {
	case "start", "end":
		one.To = to
	case "time":
		at, err := typedTime(typed("time"), typed("zone"))
		if err != nil {
			return nil, err
		}
		one.To = at.Format(time.RFC3339)
	case "offset":
		offset, err := strconv.ParseUint(typed("offset"), 10, 63)
		if err != nil {
			return nil, misuse("%q is no offset: write a number from 0 on", typed("offset"))
		}
		one.To = strconv.FormatUint(offset, 10)
	case "records":
		by, err := strconv.ParseInt(typed("records"), 10, 64)
		if err != nil {
			return nil, misuse("%q is no number of records: write 100 to skip so many, -100 to read them again",
				typed("records"))
		}
		one.To = fmt.Sprintf("%+d", by)
	case "like":
		if one.Like = v.form.Get("like"); one.Like == "" {
			return nil, misuse("Name the group whose positions this one gets.")
		}
	default:
		return nil, misuse("Choose where the group goes.")
	}
	return one, nil
}

// typedTime parses the value of a datetime-local input. The argument zone is the browser's UTC offset at that
// time in minutes, which the page's script adds.
func typedTime(text, zone string) (time.Time, error) {
	minutes, _ := strconv.Atoi(zone) // without the script it is UTC, and the page says so
	for _, layout := range []string{"2006-01-02T15:04", "2006-01-02T15:04:05", "2006-01-02T15:04:05.999"} {
		if at, err := time.ParseInLocation(layout, text, time.FixedZone("", minutes*60)); err == nil {
			return at.UTC(), nil
		}
	}
	return time.Time{}, misuse("%q is no date with a time of day, such as 2026-12-24T10:30", text)
}

func planMove(v *pageRequest) (*plan, error) {
	one, err := v.seek()
	if err != nil {
		return nil, err
	}
	var moves []moveRow
	if err := v.preview(one, &moves); err != nil {
		return nil, withoutFlags(err)
	}
	p := &plan{
		Title: "Move group " + one.Group + "?", Button: "Move",
		Head: []string{"Topic", "Partition", "Now", "Then", "Skipped", "Repeated"}, Texts: 1,
	}
	skipped, repeated, moved, seen := 0, 0, 0, fnv.New64a()
	for _, m := range moves {
		fmt.Fprintln(seen, m.Topic, m.Partition, number(m.Now, whole))
		skipped, repeated = skipped+int(m.Skipped), repeated+int(m.Repeated)
		if m.Now == nil || *m.Now != m.Then {
			moved++
		}
		if len(p.Rows) < maxMoves {
			p.Rows = append(p.Rows, []string{
				m.Topic, strconv.Itoa(int(m.Partition)), number(m.Now, whole), whole(float64(m.Then)),
				number(m.Skipped, whole), number(m.Repeated, whole),
			})
		}
	}
	p.Seen = strconv.FormatUint(seen.Sum64(), 36)
	if moved == 0 {
		return nil, misuse("The group is there already.")
	}
	if skipped > 0 {
		p.Sentences = append(p.Sentences,
			plural(skipped, "record", "records")+" will be skipped: the group does not read them.")
	}
	if repeated > 0 {
		p.Sentences = append(p.Sentences, plural(repeated, "record", "records")+" will be read again.")
	}
	if rest := len(moves) - len(p.Rows); rest > 0 {
		p.Sentences = append(p.Sentences,
			plural(rest, "more partition is", "more partitions are")+" not listed here.")
	}
	return p, nil
}

func whole(n float64) string { return show.Count(int64(n)) }

// withoutFlags takes the flags of a command line out of its error: pages have none.
func withoutFlags(err error) error {
	text := strings.NewReplacer(
		"--topic gives it one", "name a topic to give it one", "--topic: ", "", "--to: ", "",
	).Replace(err.Error())
	if text == err.Error() {
		return err
	}
	return ops.Misuse("%s", text)
}

func moveGroup(v *pageRequest) (flash, to string, err error) {
	one, err := v.seek()
	if err != nil {
		return "", "", err
	}
	one.Yes = true
	if err := v.run(one, nil); err != nil {
		return "", "", withoutFlags(err)
	}
	return "Group " + one.Group + " was moved.", "", nil
}

// planGroupDeletion says what is forgotten.
func planGroupDeletion(v *pageRequest) (*plan, error) {
	g, err := v.group()
	if err != nil {
		return nil, err
	}
	var losses []struct {
		Topic     string `json:"topic"`
		Positions int    `json:"positions"`
	}
	if err := v.preview(&groups.Delete{Group: []string{g.Name}}, &losses); err != nil {
		return nil, err
	}
	p := &plan{
		Title: "Delete group " + g.Name + "?", Button: "Delete", Head: []string{"Topic", "Positions"}, Texts: 1,
	}
	for _, one := range losses {
		if one.Positions > 0 {
			p.Rows = append(p.Rows, []string{one.Topic, whole(float64(one.Positions))})
		}
	}
	p.Sentences = []string{"It has no position to lose."}
	if len(p.Rows) > 0 {
		p.Sentences = []string{"Its positions are forgotten: clients that read with it again begin where " +
			"they are told to begin without one, mostly at the end."}
	}
	return p, nil
}

// deleteGroup names the group to the cluster and not to a command, which could take the name for a pattern.
func deleteGroup(v *pageRequest) (flash, to string, err error) {
	admin, err := v.admin()
	if err != nil {
		return "", "", err
	}
	name := v.value("group")
	answer, err := admin.DeleteGroup(v.ctx, name)
	if err := cmp.Or(err, answer.Err); err != nil {
		return "", "", fmt.Errorf("group %s: %w", name, ops.Explain(err))
	}
	return "Group " + name + " was deleted.", "/groups", nil
}
