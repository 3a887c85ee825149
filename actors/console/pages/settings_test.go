package pages_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/tests/interop/console/stage"
)

func TestAShorterRetentionIsCountedOnAllNodes(t *testing.T) {
	withoutLogins(t, func(t *testing.T, c *cluster) {
		_, err := c.admin.CreateTopic(c.ctx, 3, 1, nil, "orders")
		c.must(err)
		_, err = c.admin.CreateTopic(c.ctx, 3, 1, map[string]*string{"retention.ms": new("-1"), "cleanup.policy": new("delete")}, "kept")
		c.must(err)
		for partition := range int32(3) {
			old := time.Now().Add(-48 * time.Hour)
			c.produce(&kgo.Record{Topic: "orders", Partition: partition, Timestamp: old}, &kgo.Record{Topic: "kept", Partition: partition, Timestamp: old})
		}
		c.produce(&kgo.Record{Topic: "orders"})
		b, fields := c.browse(1), []string{"do", "set", "key", "log.retention_time", "value", "1h"}
		post := func(want string, fields ...string) {
			t.Helper()
			if _, text := b.post("/settings", fields...); !strings.Contains(text, want) {
				t.Fatalf("got %s, want %q", text, want)
			}
		}
		post("This deletes at most 3 records on all replicas (3 of orders).", fields...)
		post("This deletes at most 7 records", "do", "set", "key", "log.retention.bytes", "value", "0")
		post("Backups then have the records of fewer topics", "do", "set", "key", "remote.backup_topics", "value", "none")
		post("Nothing was changed", "again", formOf(fields...).Encode())
		post("log.retention.ms=3600000", "again", formOf(fields...).Encode(), "word", "log.retention_time")
		post("log.retention.ms=604800000", "again", formOf("do", "unset", "key", "log.retention_time").Encode())
		c.kill(3)
		post("1 partition cannot be counted", "do", "set", "key", "log.retention_time", "value", "6d")
	})
}

func TestSettingsWarnOfALockoutAndNeedTheirPermission(t *testing.T) {
	withLogins(t, func(t *testing.T, c *cluster) {
		fields := []string{"do", "set", "key", "access.super_users", "value", "User:dora"}
		if status, text := c.looker(1, "dora").post("/settings", fields...); status != http.StatusForbidden {
			t.Errorf("got %d %s", status, text)
		}
		if _, text := c.browse(1).as(stage.Admin, stage.Password).post("/settings", fields...); !strings.Contains(text, "This locks out all present super users") {
			t.Errorf("got %s", text)
		}
	})
}
