package upgrade

import (
	"context"
	"errors"
	"fmt"

	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
)

// removedSetting is in the environment only at the first start. The cluster keeps it, since the default deletes more.
const removedSetting = "CHRONIK_LOG_RETENTION_TIME=90d"

// hasSettings reports whether the metadata of a general recording has settings of the cluster.
func (r recording) hasSettings() bool { return r.extended() && r.release != withoutPolicy }

func (f *filler) addSettings() error {
	err := errors.Join(f.command("config set groups.offsets_retention 30d"), f.command("config set topics.partitions 5"),
		f.command("topic set single deletion.protection=true"))
	if err != nil {
		return err
	}
	return f.until("the settings", func() error { return f.endpoint.checkSettings(f.ctx) })
}

// checkSettings fails unless a cluster applies the recorded settings, of which no configuration file names any.
func (e endpoint) checkSettings(ctx context.Context) error {
	applied, err := nodeapi.Over(e, 1).Settings(ctx)
	got := map[string]string{}
	for _, setting := range applied.Settings {
		got[setting.Key] = setting.Value + ", " + setting.Origin
	}
	for key, want := range map[string]string{
		"groups.offsets_retention": "30d, command", "topics.partitions": "5, command", "log.retention_time": "90d, inherited",
	} {
		if got[key] != want {
			err = errors.Join(err, fmt.Errorf("%s: got %q, want %q", key, got[key], want))
		}
	}
	return err
}
