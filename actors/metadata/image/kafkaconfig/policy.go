package kafkaconfig

// configured returns the value that configuration files give a config. The policy of the cluster has an entry
// for each config of cluster scope, which is empty for the default, and replaces this broker's own value.
func (l Layers) configured(name string) (value string, set bool) {
	if l.image != nil {
		if value, shared := l.image.Policy()[name]; shared {
			return value, value != ""
		}
	}
	value, set = l.Static[name]
	return value, set
}
