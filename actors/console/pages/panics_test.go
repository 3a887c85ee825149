package pages

import (
	"strings"
	"testing"

	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/chronik-go/chronik/actors/console"
	"github.com/chronik-go/chronik/actors/console/search"
	"github.com/chronik-go/chronik/actors/kit"
)

func TestAPanicInASearchIsLoggedAndShown(t *testing.T) {
	var log strings.Builder
	host := &console.Host{NodeID: 1, Log: zerolog.New(&log), Actor: kit.AddressFor("console", func(any) { panic("a bug") })}
	v := &pageRequest{site: &site{host: host}, ctx: t.Context()}
	topic := kadm.TopicDetail{Partitions: kadm.PartitionDetails{0: {Leader: 1}}}
	found, _, err := v.find(search.Query{Parts: []search.Part{{}}, Most: 1}, topic)
	if err != nil || len(found.Parts) != 1 || len(v.notes) != 1 || !strings.Contains(log.String(), "a bug") {
		t.Errorf("got %+v, %v, the notes %q and the log %q", found, err, v.notes, &log)
	}
}
