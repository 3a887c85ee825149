package pages

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"strconv"
	"strings"
	"time"

	"github.com/chronik-go/chronik/internal/adminclient/groups"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/show"
)

// maxMoves bounds the partitions that are listed before a group is moved.
const maxMoves = 200

// seek is the command that the form stands for.
func (v *pageRequest) seek() (*groups.Seek, error) {
	typed := func(field string) string { return strings.TrimSpace(v.form.Get(field)) }
	seek := &groups.Seek{Group: v.value("group"), Topic: topicSelections(typed("topics"))}
	switch to := v.form.Get("to"); to {
	case "start", "end":
		seek.To = to
	case "time":
		now, err := nowIn(typed("zone"), time.UTC)
		if err != nil {
			return nil, err
		}
		at, err := ops.ParseTime(typed("time"), now)
		if err != nil {
			return nil, err
		}
		seek.To = at.Format(time.RFC3339Nano)
	case "offset":
		offset, err := ops.ParseNumber(typed("offset"))
		if err != nil || offset < 0 {
			return nil, misuse("%q is no offset: write a number from 0 on", typed("offset"))
		}
		seek.To = strconv.FormatInt(offset, 10)
	case "records":
		by, err := ops.ParseNumber(typed("records"))
		if err != nil {
			return nil, misuse("%q is no number of records: write 100 to skip so many, -100 to read them again",
				typed("records"))
		}
		seek.To = fmt.Sprintf("%+d", by)
	case "like":
		if seek.Like = v.form.Get("like"); seek.Like == "" {
			return nil, misuse("Name the group whose offsets to copy.")
		}
	default:
		return nil, misuse("Choose what to reset the offsets to.")
	}
	return seek, nil
}

// topicSelections splits a list such as "orders:0-3 refunds". It also takes an assignment as the page prints
// it, "orders 0-3,7; refunds 1", so a topic whose name is a number needs a semicolon before it.
func topicSelections(text string) (selections []string) {
	for part := range strings.SplitSeq(text, ";") {
		words := strings.Fields(part)
		if len(words) == 2 && !strings.Contains(words[0], ":") && strings.Trim(words[1], "0123456789,-") == "" {
			words = []string{words[0] + ":" + words[1]}
		}
		selections = append(selections, words...)
	}
	return selections
}

func planMove(v *pageRequest) (*plan, error) {
	seek, err := v.seek()
	if err != nil {
		return nil, err
	}
	moves, err := resultOf(v, seek.Plan)
	if err != nil {
		return nil, withoutFlags(err)
	}
	p := &plan{
		Title: "Reset the offsets of group " + seek.Group + "?", Button: "Reset offsets",
		Head: []string{
			"Topic", "Partition", "Current offset", "New offset", "Offsets skipped", "Offsets repeated",
		},
		Texts: 1,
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
		return nil, misuse("The group already has these offsets.")
	}
	if skipped > 0 {
		p.Sentences = append(p.Sentences,
			"At most "+show.Counted(skipped, "record", "records")+" will be skipped: the group does not read them.")
	}
	if repeated > 0 {
		p.Sentences = append(p.Sentences,
			"At most "+show.Counted(repeated, "record", "records")+" will be read again.")
	}
	if rest := len(moves) - len(p.Rows); rest > 0 {
		p.Sentences = append(p.Sentences,
			show.Counted(rest, "more partition is", "more partitions are")+" not listed here.")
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
	seek, err := v.seek()
	if err != nil {
		return "", "", err
	}
	seek.Yes = true
	if err := v.run(seek); err != nil {
		return "", "", withoutFlags(err)
	}
	return "The offsets of group " + seek.Group + " were reset.", "", nil
}

// planGroupDeletion says what is forgotten.
func planGroupDeletion(v *pageRequest) (*plan, error) {
	g, err := v.group()
	if err != nil {
		return nil, err
	}
	losses, err := resultOf(v, (&groups.Delete{Group: []string{g.Name}}).Plan)
	if err != nil {
		return nil, err
	}
	p := &plan{
		Title: "Delete group " + g.Name + "?", Button: "Delete",
		Head: []string{"Topic", "Committed offsets"}, Texts: 1,
	}
	for _, loss := range losses {
		if loss.Positions > 0 {
			p.Rows = append(p.Rows, []string{loss.Topic, whole(float64(loss.Positions))})
		}
	}
	p.Sentences = []string{"It has no committed offsets."}
	if len(p.Rows) > 0 {
		p.Sentences = []string{"Its committed offsets are deleted. Consumers that join it again start where " +
			"their auto.offset.reset says, by default at the latest offset."}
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
