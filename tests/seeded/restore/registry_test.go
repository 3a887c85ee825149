package restore

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/cmd/commands/backup"
	"github.com/chronik-go/chronik/cmd/commands/imports"
)

// withRegistries runs a test on two clusters that share a bucket. The source has the schemas 1 and 2, and the
// registry of the target has served a read.
func withRegistries(t *testing.T, backupTopics string, test func(source, target *cluster, start func() *cluster)) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), deadline)
		defer cancel()
		defer time.Sleep(time.Minute)
		shared := newBucket(1)
		start := func() *cluster {
			c := newCluster(ctx, 1, shared.newDisk, func(s *config.Config) {
				s.Storage.ReserveBytes, s.Storage.WALFileBytes = 0, 1<<20
				s.Registry.Bind, s.Remote.URL, s.Remote.BackupTopics = config.On, mountPoint, backupTopics
			})
			c.start()
			return c
		}
		if err := catch(func() {
			source := start()
			defer source.stop()
			target := start()
			defer target.stop()
			_, err := target.registry().Subjects(ctx)
			must(err, source.register(1), source.register(2))
			time.Sleep(propagation)
			test(source, target, start)
		}); err != nil {
			t.Fatal(err)
		}
	})
}

func (c *cluster) registry() *sr.Client {
	client, err := sr.NewClient(sr.URLs(c.Nodes[0].Running().RegistryURL()), sr.HTTPClient(c.HTTPClient()))
	must(err)
	return client
}

// register registers the schema with a number, and fails unless that number is its id.
func (c *cluster) register(number int) error { return c.registerAs(number, number) }

func (c *cluster) registerAs(number, wantID int) error {
	schema := sr.Schema{Schema: fmt.Sprintf(`{"type":"fixed","name":"f","size":%d}`, number)}
	id, err := c.registry().RegisterSchema(c.ctx, fmt.Sprint("s", number), schema, -1, -1)
	if err == nil && id != wantID {
		err = fmt.Errorf("got the id %d, want %d", id, wantID)
	}
	return err
}

func TestRegistryKeepsItsIDsInARepeatedImport(t *testing.T) {
	withRegistries(t, config.Default().Remote.BackupTopics, func(source, target *cluster, _ func() *cluster) {
		command := &imports.Command{AtOnce: 1, Yes: true}
		command.Connect = func(...kgo.Opt) (*kgo.Client, error) { return source.client, nil }
		must(target.run(command, nil), target.register(2), source.register(3))
		must(target.run(command, nil), target.registerAs(4, 100_004), target.register(3), target.register(1))
	})
}

func TestRegistryKeepsItsIDsInARestore(t *testing.T) {
	withRegistries(t, config.Default().Remote.BackupTopics, func(source, target *cluster, _ func() *cluster) {
		must(source.run(&backup.Backup{}, nil))
		source.stop()
		must(target.run(&backup.Restore{From: mountPoint, Yes: true}, nil))
		must(target.registerAs(3, 10_000_003), target.register(2), target.register(1))
	})
}

func TestRegistryRefusesWritesAfterARestoreWithoutItsRecords(t *testing.T) {
	withRegistries(t, "none", func(source, target *cluster, _ func() *cluster) {
		must(source.run(&backup.Backup{}, nil))
		source.stop()
		must(target.run(&backup.Restore{From: mountPoint, Yes: true}, nil))
		if err := target.register(3); err == nil || !strings.Contains(err.Error(), "has lost") {
			failf("got %v, want a refusal", err)
		}
	})
}

func TestRegistryGivesNoIDTwiceInRepeatedRestores(t *testing.T) {
	withRegistries(t, config.Default().Remote.BackupTopics, func(source, target *cluster, start func() *cluster) {
		must(source.run(&backup.Backup{}, nil), source.register(3))
		source.stop()
		given := map[int]bool{1: true, 2: true, 3: true}
		for i, name := range []string{"", "none", "", "none"} {
			if i > 0 {
				target = start()
			}
			must(target.run(&backup.Restore{From: mountPoint, Backup: name, Yes: true}, nil))
			id, err := target.registry().RegisterSchema(target.ctx, fmt.Sprint("new", i),
				sr.Schema{Schema: fmt.Sprintf(`{"type":"fixed","name":"new","size":%d}`, i+1)}, -1, -1)
			if target.stop(); err != nil || given[id] {
				failf("restore %d: got the id %d and %v after %v", i, id, err, given)
			}
			given[id] = true
		}
	})
}

func TestRegistryGivesNoIDTwiceAfterARestoreOfItsTopic(t *testing.T) {
	withRegistries(t, config.Default().Remote.BackupTopics, func(source, _ *cluster, _ func() *cluster) {
		admin := kadm.NewClient(source.client)
		must(source.run(&backup.Backup{}, nil), source.register(3))
		_, err := admin.AlterTopicConfigs(source.ctx, []kadm.AlterConfig{{Name: "deletion.protection", Value: new("false")}}, "_schemas")
		must(err)
		_, err = admin.DeleteTopic(source.ctx, "_schemas")
		must(err, source.run(&backup.Restore{Topics: []string{"_schemas"}, Yes: true}, nil))
		refusal := fmt.Sprint(source.register(4))
		_, origin, _ := strings.Cut(refusal, "schema.registry.accept=")
		_, err = admin.AlterTopicConfigs(source.ctx, []kadm.AlterConfig{{Name: "schema.registry.accept", Value: &origin}}, "_schemas")
		must(err, source.registerAs(4, 100_003), source.register(2))
	})
}
