package jobs

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
	"github.com/chronik-go/chronik/storage/bucket"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// The backup that a restore has begun with is stored twice next to the backups, so that either object may be
// lost: in the name of <owner>-choice-<backup>, and as the text of <owner>-choice.txt, which earlier releases
// read and write.

// maxChoiceBytes bounds the text.
const maxChoiceBytes = 64

func (r *restore) choicePrefix() string {
	return fmt.Sprintf("%s/%d-choice", r.ownership.Backups(), r.ownership.Owner)
}

// readChoice returns the name of the backup that the restore has begun with, or "" if that is not known.
func (r *restore) readChoice(ctx context.Context) (string, error) {
	b, choice := r.Store.prefix.Bucket(), ""
	objects, err := b.List(ctx, r.ownership.Backups())
	if err != nil {
		return "", err
	}
	for _, object := range objects {
		if name, is := strings.CutPrefix(object.Name, r.choicePrefix()+"-"); is && isChoice(name) {
			return name, nil
		}
		if object.Name == r.choicePrefix()+".txt" && object.Bytes <= maxChoiceBytes {
			text, err := b.Read(ctx, object.Name, maxChoiceBytes)
			if err != nil && !errors.Is(err, partitionlog.ErrChanged) {
				return "", err
			}
			choice = strings.TrimSpace(string(text))
		}
	}
	if !isChoice(choice) {
		return "", nil
	}
	return choice, nil
}

func isChoice(text string) bool {
	name, is := manifest.ParseName(text)
	return is && name.String() == text || text == None
}

// recordChoice stores the name of the backup before the first topic is created.
func (r *restore) recordChoice(ctx context.Context) error {
	name, b := None, r.Store.prefix.Bucket()
	if r.report.Backup != nil {
		name = r.report.Backup.Name
	}
	for { // A restore that begins anew may take another backup.
		earlier, err := r.readChoice(ctx)
		if err != nil {
			return err
		}
		if earlier == "" || earlier == name {
			break
		}
		err = errors.Join(b.Remove(ctx, r.choicePrefix()+".txt"), b.Remove(ctx, r.choicePrefix()+"-"+earlier))
		if err != nil {
			return err
		}
	}
	for _, object := range []string{r.choicePrefix() + "-" + name, r.choicePrefix() + ".txt"} {
		err := b.Put(ctx, object, bucket.BodyOf([]byte(name+"\n")))
		if err != nil && !errors.Is(err, bucket.ErrExists) {
			return err
		}
	}
	return nil
}
