package archive

import (
	"errors"
	"reflect"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/storage/bucket"
)

const firstID, secondID, thirdID = "firstAAAAAAAAAAAAAAAAA", "secondAAAAAAAAAAAAAAAA", "thirdAAAAAAAAAAAAAAAAA"

func put(t *testing.T, b bucket.Bucket, name, text string) {
	t.Helper()
	must(t, b.Within("").Remove(t.Context(), name))
	must(t, b.Within("").Put(t.Context(), name, bucket.BodyOf([]byte(text))))
}

func TestTheOwnerOfAnUnfinishedRestoreIsNotForgotten(t *testing.T) {
	ctx, b := t.Context(), newBucket(t)
	_, err := prefixOf(b, firstID).Acquire(ctx)
	must(t, err)
	put(t, b, firstID+"/backups/1-00000001", "")
	second := prefixOf(b, secondID)
	restoring, err := second.TakeOver(ctx)
	must(t, err)
	put(t, b, firstID+"/backups/2-choice.txt", "")

	must(t, b.Within("").Remove(ctx, ownerName(2)))
	if got, err := second.Confirm(ctx); got != restoring || err != nil {
		t.Errorf("the owner: got %+v, %v, want %+v", got, err, restoring)
	}
	if _, err := prefixOf(b, firstID).Confirm(ctx); !errors.Is(err, ErrForeign) {
		t.Errorf("the former owner after the repair: got %v, want ErrForeign", err)
	}
	must(t, b.Within("").Remove(ctx, ownerName(2)))
	if got, err := prefixOf(b, thirdID).TakeOver(ctx); got.Owner != 3 || err != nil {
		t.Errorf("the next owner: got %+v, %v, want the number 3", got, err)
	}
}

func TestAPrefixWithoutOwnersIsNotClaimed(t *testing.T) {
	for objects, want := range map[string]string{
		firstID + "/backups/1-00000001":                           "belongs to another cluster, " + firstID,
		firstID + "/topics/t/0/segment":                           "belongs to another cluster, " + firstID,
		firstID + "/backups/2-00000005":                           "belongs to another cluster, " + unknownCluster,
		firstID + "/backups/1-00000001 " + secondID + "/topics/t": "the folders of several clusters",
		"owners/0000000001":                                       "is damaged",
		"database/backups/1-00000001 nested/owners/0000000001":    "",
	} {
		b := newBucket(t)
		for object := range strings.FieldsSeq(objects) {
			put(t, b, object, "")
		}
		_, err := prefixOf(b, thirdID).Acquire(t.Context())
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", objects, err, want)
		}
	}
}

func TestALateUploadDoesNotHideThatThePrefixWasEmptied(t *testing.T) {
	b := newBucket(t)
	put(t, b, firstID+"/topics/t/0/segment", "")
	prefix := NewPrefix(b, func() string { return firstID }, func() bool { return true })
	if _, err := prefix.Acquire(t.Context()); !errors.Is(err, ErrEmpty) {
		t.Errorf("got %v, want ErrEmpty", err)
	}
}

func TestAnEmptyFolderIsNotClaimedWhileAnotherNodeSeesTheOwner(t *testing.T) {
	prefix := prefixOf(newBucket(t), firstID)
	prefix.OwnedElsewhere(func() bool { return true })
	if _, err := prefix.Acquire(t.Context()); !errors.Is(err, ErrEmpty) {
		t.Errorf("got %v, want ErrEmpty", err)
	}
}

func TestEitherObjectOfASegmentListMayBeLost(t *testing.T) {
	const objects = "0-10-1-5 10-20-1-5 20-30-1-5 abandoned/1/0/20-30-1-5 20-25-1-5 " +
		"adopted/2/10/0-10-1-5 15-18-2-5"
	ctx, ownership := t.Context(), Ownership{Root: "c", Owner: 3, Settled: true}
	for _, objects := range []string{objects, objects[:strings.Index(objects, " adopted")]} {
		b := bucketWith(t, objects)
		want, err := Inspect(ctx, b, ownership, origin, Baseline{})
		must(t, err)
		inventory, err := ReadInventory(ctx, b, ownership, origin)
		must(t, err)
		if len(inventory.Lists) != 2*strings.Count(objects, " a") {
			t.Fatalf("got the lists %v, want two objects for each", inventory.Lists)
		}
		for _, list := range inventory.Lists {
			name, intact := list.Name(inventory.Folder), string(list.encode())
			for harm, apply := range map[string]func(){
				"missing": func() { must(t, b.Remove(ctx, name)) },
				"empty":   func() { put(t, b, name, "") },
				"damaged": func() { put(t, b, name, strings.Replace(intact, "0", "1", 1)) },
			} {
				apply()
				if got, err := Inspect(ctx, b, ownership, origin, Baseline{}); err != nil || !reflect.DeepEqual(got, want) {
					t.Errorf("%s is %s: got %v, %v, want %v", name, harm, got, err, want)
				}
				put(t, b, name, intact)
			}
		}
	}
}
