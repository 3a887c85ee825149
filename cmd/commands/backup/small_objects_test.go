package backup

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/ops/backup/jobs"
	"github.com/chronik-go/chronik/tests/harness/encrypted"
)

// smallObjects has a pattern for each kind of object that holds no records.
var smallObjects = []string{
	`^/owners/\d+$`, `^/owners/\d+\.settled$`, `/backups/\d+-\d+$`, `/backups/\d+-choice\.txt$`,
	`/backups/\d+-choice-`, `/backups/\d+-report\.json$`, `\.list$`, `/verifications/`, `/nodes/`,
}

func init() {
	if encrypted.KeyFile() != "" {
		smallObjects = append(smallObjects, `^/age-keyring/`)
	}
}

var harms = map[string]func(c *cluster, path string){
	"missing": func(c *cluster, path string) { c.must(os.Remove(path)) },
	"empty":   func(c *cluster, path string) { c.must(os.Truncate(path, 0)) },
	"damaged": (*cluster).flip,
}

// withHarm calls test for each harm to a file, and puts the file back afterwards.
func (c *cluster) withHarm(path string, test func(harm string)) {
	intact, err := os.ReadFile(path)
	c.must(err)
	for harm, apply := range harms {
		c.t.Logf("%s is %s", path, harm)
		apply(c, path)
		test(harm)
		c.must(os.WriteFile(path, intact, 0o600))
	}
}

// ownerNumber returns a cluster that is the first or the second owner of its bucket. Its last two backups
// have the same records.
func ownerNumber(t *testing.T, bucket string, number int) *cluster {
	c := start(t, bucket, 1)
	c.create("orders", 1, tiered)
	c.create("state", 1, compacted)
	c.upload("orders", 0, 0, 10)
	c.write("state", 0, 0, 10)
	c.commit("billing", "state", 0, 4)
	if c.backup(); number == 2 {
		c.Kill()
		c = start(t, bucket, 1)
		c.restore()
	}
	c.backup()
	result[jobs.Report](c, &Backup{Action: "verify"})
	return c
}

func TestARestoreNeedsNoSingleSmallObject(t *testing.T) {
	t.Parallel()
	found := map[string]bool{}
	for number := 1; number <= 2; number++ {
		bucket := t.TempDir()
		var files []string
		synctest.Test(t, func(t *testing.T) { files = ownerNumber(t, bucket, number).files("") })
		for _, file := range files {
			name := strings.TrimPrefix(file, bucket)
			kind := slices.IndexFunc(smallObjects, func(p string) bool { return regexp.MustCompile(p).MatchString(name) })
			if extension := filepath.Ext(name); extension == ".log" || extension == ".index" {
				continue
			} else if kind < 0 {
				t.Fatalf("%s is of no kind in smallObjects", name)
			}
			if found[smallObjects[kind]] = true; number == 1 && kind > 0 || number == 2 && strings.Contains(name, "/1-0") {
				continue // The second owner has that kind too.
			}
			for harm, apply := range harms {
				if strings.Contains(name, "/age-keyring/node-") && harm != "missing" { // It is empty.
					continue
				}
				t.Run(filepath.Base(name)+" "+harm, func(t *testing.T) {
					virtual(t, func(t *testing.T) {
						c := &cluster{t: t, bucket: t.TempDir()}
						c.must(os.CopyFS(c.bucket, os.DirFS(bucket)))
						apply(c, c.bucket+name)
						flags := Restore{TakeOver: strings.Contains(name, "/nodes/owner-2/") && harm == "missing"}
						if filepath.Base(name) == "2-00000003" && harm != "missing" { // It is the newest backup.
							flags.Backup = "2-00000002"
						}
						restoresWhole(t, c.bucket, flags)
					})
				})
			}
		}
	}
	if len(found) != len(smallObjects) {
		t.Errorf("the buckets had only the kinds %v", found)
	}
}

func restoresWhole(t *testing.T, bucket string, flags Restore) {
	c := start(t, bucket, 1)
	files := c.files("")
	if c.fails(&Backup{}, "belongs to another cluster"); !slices.Equal(c.files(""), files) {
		t.Errorf("got the files %v before the restore, want %v", c.files(""), files)
	}
	flags.From, flags.Yes = bucket, true
	result[jobs.Report](c, &flags)
	c.reads("orders", 0, 0, 10)
	c.reads("state", 0, 0, 10)
	c.isAt("billing", "state", 0, 4)
	c.backup()
}

func TestTheOwnerRepairsItsObjects(t *testing.T) {
	for number, objects := range map[int][]string{1: {"0000000001"}, 2: {"0000000002", "0000000002.settled", ""}} {
		t.Run(objects[0], func(t *testing.T) {
			virtual(t, func(t *testing.T) {
				c := ownerNumber(t, t.TempDir(), number)
				owner := filepath.Join(c.bucket, "owners", objects[0])
				intact, err := os.ReadFile(owner)
				c.must(err)
				isRepaired := func(path string) {
					c.backup()
					_, missing := os.Stat(path)
					if got, err := os.ReadFile(owner); string(got) != string(intact) || missing != nil {
						t.Errorf("got %q, %v, %v, want %q", got, err, missing, intact)
					}
					time.Sleep(4 * time.Second)
					c.isHealthy(1)
				}
				for _, object := range objects {
					if path := filepath.Join(c.bucket, "owners", object); object != "" {
						c.withHarm(path, func(string) { isRepaired(path) })
					}
				}
				c.Kill()
				c.must(os.RemoveAll(filepath.Dir(owner)))
				c.Restart()
				isRepaired(owner)
			})
		})
	}
}

func TestARestoreGoesOnWithItsBackupWithoutAnObjectOfItsChoice(t *testing.T) {
	virtual(t, func(t *testing.T) {
		next := start(t, twoChunks(t).bucket, 1)
		join := kmsg.NewPtrJoinGroupRequest()
		join.Group, join.ProtocolType, join.InstanceID = "billing", "consumer", kmsg.StringPtr("early")
		join.SessionTimeoutMillis, join.RebalanceTimeoutMillis = 120_000, 120_000
		join.Protocols = []kmsg.JoinGroupRequestProtocol{{Name: "range"}}
		joined, err := join.RequestWith(next.ctx, next.client)
		next.must(err)
		next.must(kerr.ErrorForCode(joined.ErrorCode))
		next.fails(&Restore{From: next.bucket, TakeOver: true, Yes: true}, "it has members already")
		for _, path := range next.files("-choice") {
			next.withHarm(path, func(string) {
				next.fails(&Restore{From: next.bucket, Backup: "1-1", Yes: true}, "was begun with --backup 1-00000002")
			})
		}
		left, err := next.admin.LeaveGroup(next.ctx, kadm.LeaveGroup("billing").InstanceIDs("early"))
		next.must(err, left.Error())
		next.flip(next.files("-choice.txt")[0])
		has(t, next.restore(), "state", 0, "0 to 20")
	})
}
