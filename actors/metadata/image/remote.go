package image

// RemoteFormat is the format (features.Format) that tiered storage came with. Older brokers know neither the
// commands of partitions about remote segments nor topics that are created with their id.
const RemoteFormat = 5
