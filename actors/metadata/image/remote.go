package image

// RemoteFormat is the format (features.Format) that tiered storage came with. Older brokers know neither the
// commands of partitions about remote segments nor topics that are created with their id.
const RemoteFormat = 5

// RecordBackupFormat is the format (features.Format) that backups of records came with. Older brokers cannot
// be asked to save or load records, and would serve a topic whose restore is not complete.
const RecordBackupFormat = 6
