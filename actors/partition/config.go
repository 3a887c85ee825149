package partition

import (
	"strconv"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/raftactor/link/wire"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// Config has the effective configs of a topic for one replica. It is immutable.
type Config struct {
	Log                  partitionlog.Config
	MaxMessageBytes      int // max.message.bytes, capped at what the links can replicate
	TimestampType        batch.TimestampType
	TimestampBeforeMaxMs int64
	TimestampAfterMaxMs  int64
	Compression          string      // compression.type
	CompressionLevel     int         // see batch.Options; 0 is the codec's default
	Compact              bool        // records need keys
	MinInsyncReplicas    int         // for acks=all
	MinInsyncGrown       bool        // see kafkaconfig.Effective
	Tiered               bool        // remote.storage.enable
	Restored             string      // the backup that a tiered topic was restored from; "": it was not
	RestorePending       bool        // a restore is still loading records from a backup
	Copy                 *image.Copy // nil unless an import or a mirror is concerned with the topic
	SchemaValidation     kafkaconfig.SchemaValidation
	Queue                *kafkaconfig.Queue // nil unless the topic is a work queue
}

// ConfigOf resolves the effective configuration of a topic from its config layers.
func ConfigOf(layers kafkaconfig.Layers) *Config {
	effective := kafkaconfig.EffectiveTopic(layers)
	c := &Config{
		Log:                  effective.Log,
		MaxMessageBytes:      min(int(effective.MaxMessageBytes), wire.MaxBody),
		TimestampType:        batch.CreateTime,
		TimestampBeforeMaxMs: effective.TimestampBeforeMax,
		TimestampAfterMaxMs:  effective.TimestampAfterMax,
		Compression:          layers.TopicValue(kafkaconfig.CompressionType),
		Compact:              effective.Compact,
		MinInsyncReplicas:    int(effective.MinInsyncReplicas),
		MinInsyncGrown:       effective.MinInsyncGrown,
		Tiered:               effective.Tiered,
		Restored:             effective.Restored,
		RestorePending:       effective.RestorePending,
		Copy:                 effective.Copy,
		SchemaValidation:     kafkaconfig.SchemaValidationOf(layers.Topic),
		Queue:                kafkaconfig.QueueOf(layers.Topic),
	}
	if name := levelOf[c.Compression]; name != "" {
		c.CompressionLevel, _ = strconv.Atoi(layers.TopicValue(name)) // checked when it was set
	}
	if c.Copy.Is(image.Importing) { // The source has accepted the batches, perhaps under an earlier config.
		c.MaxMessageBytes, c.Compact = wire.MaxBody, false
	}
	if effective.LogAppendTime {
		c.TimestampType = batch.LogAppendTime
	}
	return c
}

// levelOf names the config with the level of a codec. Snappy has none.
var levelOf = map[string]string{
	"gzip": kafkaconfig.GzipLevel, "lz4": kafkaconfig.LZ4Level, "zstd": kafkaconfig.ZstdLevel,
}

// Codec returns the codec that every batch of the topic must have, or false when producers choose.
func (c *Config) Codec() (batch.Codec, bool) {
	switch c.Compression {
	case "uncompressed":
		return batch.NoCompression, true
	case "gzip":
		return batch.Gzip, true
	case "snappy":
		return batch.Snappy, true
	case "lz4":
		return batch.LZ4, true
	case "zstd":
		return batch.Zstd, true
	}
	return batch.NoCompression, false
}
