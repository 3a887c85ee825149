package archive

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/chronik-go/chronik/storage/bucket"
)

// The objects in owners/ are small and are not written again, so a clean-up or a lifecycle rule takes them
// first. What they say can be inferred from the rest of the prefix, also if an earlier release wrote it:
//
//	root     the one top folder that is named like a cluster and has backups or topics
//	owner    the highest number in the names in owners/ and in the folder of the backups
//	cluster  the root for the first owner; else what this process has read before, what the .settled object
//	         says, or what the owner's newest backup says
//	settled  the owner has written a backup, which it does only after its restore

// unknownCluster stands for an owner whose id is lost. It is foreign to every cluster.
const unknownCluster = "(unknown)"

// foundOwner is an Ownership with the state of its objects.
type foundOwner struct {
	Ownership
	intact   bool // The owner object is as it was written.
	damaged  bool // The owner object is there, and cannot be used.
	unmarked bool // The owner is settled, and its .settled object is missing.
	fenced   bool // The prefix has the fence of an encrypted bucket.
}

// IdentifyBackupsBy sets the function that returns the id of the cluster that wrote a backup, or "" if the
// backup cannot be read. It must be called before p is used.
func (p *Prefix) IdentifyBackupsBy(writerOf func(context.Context, bucket.Bucket, string) string) {
	p.writerOf = writerOf
}

// infer completes what readOwner has found. It sends no request if nothing is in doubt.
func (p *Prefix) infer(ctx context.Context, found foundOwner) (_ foundOwner, err error) {
	var owned Ownership
	if last := p.owned.Load(); last != nil {
		owned = *last
	}
	if found.intact && found.Settled && found.Owner >= owned.Owner {
		return found, nil
	}
	b, listed := p.bucket.Within(""), found.Owner
	if !found.intact {
		if found.Root, err = p.findRoot(ctx, b, found); err != nil {
			return found, err
		}
	}
	traces, err := readTraces(ctx, b, found.Root)
	if err != nil {
		return found, err
	}
	if newest := max(traces.owner, 1); newest > listed {
		found = foundOwner{Ownership: Ownership{Root: found.Root, Owner: newest, Settled: newest == 1}}
	}
	backup := traces.backups[found.Owner]
	wasOwn := owned.Root == found.Root && owned.Owner == found.Owner
	if !found.Settled && backup != "" {
		found.Settled, found.unmarked = true, true
	}
	switch {
	case found.intact:
	case found.Owner == 1:
		found.Cluster = found.Root
	case wasOwn:
		found.Cluster = owned.Cluster
	default:
		found.Cluster, err = p.identify(ctx, b, found.Owner, backup)
	}
	// An upload that was under way while the prefix was emptied must not hide the loss of all the others.
	if listed == 0 && traces.owner == 0 && found.Cluster == p.cluster() && p.inUse() {
		return found, p.errEmpty()
	}
	return found, err
}

func (p *Prefix) errEmpty() error { return fmt.Errorf("%s %w", p.bucket, ErrEmpty) }

// findRoot returns the folder that has the backups and the topics. Errors: ErrEmpty, and those of the bucket.
func (p *Prefix) findRoot(ctx context.Context, b bucket.Bucket, found foundOwner) (string, error) {
	names, err := b.Folders(ctx, "")
	if err != nil {
		return "", err
	}
	var roots []string
	for _, name := range slices.DeleteFunc(names, func(name string) bool { return !isClusterID(name) }) {
		folders, err := b.Folders(ctx, name)
		if err != nil {
			return "", err
		}
		if slices.Contains(folders, folderBackups) || slices.Contains(folders, folderTopics) {
			roots = append(roots, name)
		}
	}
	switch {
	case len(roots) == 1:
		return roots[0], nil
	case len(roots) > 1:
		return "", fmt.Errorf("%s has no intact object in %s/, and the folders of several clusters: %s; move all "+
			"but one elsewhere", p.bucket, folderOwners, strings.Join(roots, ", "))
	case found.damaged:
		return "", fmt.Errorf("%s in %s is damaged, and the prefix has neither backups nor topics; remove it",
			ownerName(found.Owner), p.bucket)
	}
	return "", p.errEmpty()
}

func isClusterID(text string) bool {
	_, err := idEncoding.DecodeString(text)
	return len(text) == idLength && err == nil
}

// traces is what the names in the folder of the backups tell about the owners. Each begins with the number
// of the owner that wrote the object.
type traces struct {
	owner   uint32            // the highest number; 0 if there is none
	backups map[uint32]string // the newest backup of each owner
}

func readTraces(ctx context.Context, b bucket.Bucket, root string) (traces, error) {
	folder, found := Ownership{Root: root}.Backups(), traces{backups: map[uint32]string{}}
	objects, err := b.List(ctx, folder)
	for _, object := range objects {
		before, rest, _ := strings.Cut(path.Base(object.Name), "-")
		owner, err := strconv.ParseUint(before, 10, 31)
		if err != nil || path.Dir(object.Name) != folder {
			continue
		}
		if _, err := strconv.ParseUint(rest, 10, 63); err == nil && len(rest) >= sequenceDigits {
			found.backups[uint32(owner)] = object.Name
		} else if !strings.HasPrefix(rest, "choice") && rest != "report.json" {
			continue
		}
		found.owner = max(found.owner, uint32(owner))
	}
	return found, err
}

// sequenceDigits is the least length of the sequence number in the name of a backup.
const sequenceDigits = 8

// identify returns the id of an owner whose object is lost. backup is the newest that it wrote, or "".
func (p *Prefix) identify(ctx context.Context, b bucket.Bucket, owner uint32, backup string) (string, error) {
	text, err := b.Read(ctx, ownerName(owner)+suffixSettled, maxOwnerBytes)
	if err != nil && !errors.Is(err, bucket.ErrMissing) && !errors.Is(err, bucket.ErrArchived) {
		return "", err
	}
	cluster := strings.TrimSuffix(string(text), "\n")
	if !isClusterID(cluster) && backup != "" && p.writerOf != nil {
		cluster = p.writerOf(ctx, b, backup)
	}
	if !isClusterID(cluster) {
		return unknownCluster, nil
	}
	return cluster, nil
}

// repair writes the lost objects of this cluster again. Several nodes may do so at once, since all write the
// same. After a crash between the two steps, the object is missing, and is inferred as before.
func (p *Prefix) repair(ctx context.Context, found foundOwner) error {
	b, name := p.bucket.Within(found.Root), ownerName(found.Owner)
	if found.unmarked {
		if err := putIfAbsent(ctx, b, name+suffixSettled, found.Cluster+"\n"); err != nil {
			return err
		}
	}
	if found.intact {
		return nil
	}
	if found.damaged {
		if err := b.Remove(ctx, name); err != nil {
			return err
		}
	}
	if err := putIfAbsent(ctx, b, name, formatOwner(found.Ownership)); err != nil {
		return err
	}
	found.intact = true
	p.noteOwner(found)
	return nil
}
