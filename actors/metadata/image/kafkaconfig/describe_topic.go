package kafkaconfig

// DescribeTopic returns the configs of a topic as clients see them.
//
// Tools such as Terraform, Ansible and Strimzi compare the entries of SourceTopic with their declaration, and
// remove the others. So a value that the topic stores without a client's request has SourceStatic, which
// they all ignore. Leaving it out is no option, because mirrors and imports of older versions read it.
func (l Layers) DescribeTopic() []Entry {
	var entries []Entry
	for _, definition := range Topic.All() {
		entry := l.ResolveTopic(definition)
		if definition.Hidden && entry.Source == SourceDefault || definition.Name == ProtectionKept ||
			definition.Name == DefaultReplication {
			continue
		}
		if definition.State || definition.Name == DeletionProtection && isTrue(l.Topic[ProtectionKept]) {
			entry.Source, entry.Candidates = SourceStatic, nil
		}
		entries = append(entries, entry)
	}
	return entries
}

// IsStoredOnTopic reports whether a config that DescribeTopic has listed with this source is stored on the
// topic, rather than inherited.
func IsStoredOnTopic(name string, source Source) bool {
	definition := Topic.Lookup(name)
	mayBeRelabeled := definition != nil && definition.State || name == DeletionProtection
	return source == SourceTopic || source == SourceStatic && mayBeRelabeled
}
