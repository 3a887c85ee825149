package admintag

import "github.com/twmb/franz-go/pkg/kmsg"

// registryTag is a tagged field of a response that has an Endpoint. It holds the URL at which the node's
// schema registry is bound.
const registryTag = tag + 1

// AddRegistry adds the URL of the schema registry to the tagged fields of a response, unless it is empty.
func AddRegistry(tags *kmsg.Tags, url string) {
	if url != "" {
		tags.Set(registryTag, []byte(url))
	}
}

// FindRegistry returns the URL of the schema registry in the tagged fields of a response, or "".
func FindRegistry(tags *kmsg.Tags) (url string) {
	tags.Each(func(number uint32, value []byte) {
		if number == registryTag {
			url = string(value)
		}
	})
	return url
}
