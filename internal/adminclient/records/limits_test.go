package records

import (
	"errors"
	"fmt"
	"hash/crc32"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

func TestRoundedNumbersAreRestored(t *testing.T) {
	const long, next, rounded = "1234567890123456789", "1234567890123456790", "1234567890123456800"
	spell := strings.NewReplacer("L", long, "N", next, "R", rounded).Replace
	for _, c := range [][3]string{
		{`{"a":L,"b":1}`, `{"b":2, "a": R }`, `{"b":2, "a": L }`},
		{`L`, `1.2345678901234568e+18`, `L`},
		{`[L,N]`, `[R,R]`, `[L,N]`},
		{`[1,L]`, `[R]`, `[L]`},
		{`[L]`, `[N]`, `[N]`},
		{`[L,R]`, `[R,R]`, `[L,R]`},
		{`[1.50,"L"]`, `[1.5,"R"]`, `[1.5,"R"]`},
		{`{"a":[L,N]}`, `{"b":R}`, ``},
	} {
		got, err := restoreRounded([]byte(spell(c[0])), []byte(spell(c[1])))
		if string(got) != spell(c[2]) || (err != nil) != (c[2] == "") {
			t.Errorf("%q: got %s, %v", c, got, err)
		}
	}
}

func TestAMergeOfManyKeysIsRefusedOnlyIfOneMaySplit(t *testing.T) {
	written := make(map[uint64]int32, maxWrittenKeys)
	for i := range uint64(maxWrittenKeys) {
		written[i] = 0
	}
	byCRC := func(key []byte) int32 { return int32(crc32.ChecksumIEEE(key) % 4) }
	for name, c := range map[string]struct {
		count     int
		choose    func([]byte) int32
		isRefused bool
	}{
		"placed anew": {2, func([]byte) int32 { return 1 }, false},
		"kept by key": {4, byCRC, false},
		"kept anyhow": {4, func([]byte) int32 { return 1 }, true},
	} {
		to := &target{topic: "all", partitions: 4}
		to.keys = newTopicKeys(nil, to, nil, nil)
		to.keys.origins = map[string]int{"from-0": c.count, "from-1": c.count}
		p := placement{to: to, note: t.Logf, written: written}
		var err error
		for i := 0; i < 100 && err == nil; i++ {
			key := fmt.Append(nil, "key-", i)
			err = p.choose(&kgo.Record{Key: key, Value: key, Partition: c.choose(key)}, fmt.Sprint("from-", i%2))
		}
		if (err != nil) != c.isRefused {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestAnUnclosedQuoteIsFoundEarly(t *testing.T) {
	input := strings.NewReader("a,b\n1,\"" + strings.Repeat(strings.Repeat("x", 1023)+"\n", 10<<10))
	to := &target{maxMessageBytes: defaultMaxMessageBytes, compressor: new(fitter)}
	_, _, err := (&Write{Input: input, CSV: new(CSV)}).parser(to, t.Logf, false)()
	if !errors.Is(err, errTooLong) || input.Len() == 0 {
		t.Errorf("got %v with %d bytes left, want an error before the end", err, input.Len())
	}
}
