package broker

import "testing"

func TestDescriptorsAreLeftForTheLog(t *testing.T) {
	for _, one := range []struct{ limit, configured, connections, segments int }{
		{1 << 20, 20_000, 20_000, 4096},
		{24_608, 20_000, 20_000, 4096}, // as many as it takes
		{20_000, 20_000, 15_392, 4096},
		{4096, 20_000, 2688, 896},
		{4096, 100, 100, 3484},
		{1024, 20_000, 576, 192},
	} {
		connections, segments := divideDescriptors(one.limit, one.configured, maxOpenFiles)
		if connections != one.connections || segments != one.segments {
			t.Errorf("%d descriptors for %d connections: got %d and %d segments, want %d and %d", one.limit,
				one.configured, connections, segments, one.connections, one.segments)
		}
	}
}
