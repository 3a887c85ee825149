package archive

import (
	"context"

	"github.com/chronik-go/chronik/storage/bucket"
)

// TopicFolder is a topic as the names in a bucket tell it.
type TopicFolder struct {
	Name       string // ends in a tilde if it was too long for a folder and is cut
	ID         [16]byte
	Partitions int32 // one more than the highest that has a folder
}

// TopicNames returns the topics that have a folder, without their Partitions, for one request to the bucket.
func TopicNames(ctx context.Context, b bucket.Bucket, ownership Ownership) ([]TopicFolder, error) {
	names, err := b.Folders(ctx, topicsIn(ownership.Root))
	if err != nil {
		return nil, err
	}
	var topics []TopicFolder
	for _, name := range names {
		if topic, id, ok := parseTopicFolder(name); ok {
			topics = append(topics, TopicFolder{Name: topic, ID: id})
		}
	}
	return topics, nil
}
