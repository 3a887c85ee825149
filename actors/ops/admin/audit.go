package admin

import "fmt"

// AuditText is what the audit log says of a change, besides its caller and its outcome.
type AuditText struct {
	Action    string   // It keeps its released spelling when a type or a command is renamed.
	Resources []string // such as "BROKER:4"
	BeginsJob bool     // A success means only that the job is under way.
}

func audited(action string, resources ...string) AuditText {
	return AuditText{Action: action, Resources: resources}
}

func brokerResource(id int32) string { return fmt.Sprintf("BROKER:%d", id) }

// resources puts a prefix such as "TOPIC:" before each name.
func resources(prefix string, names []string) (prefixed []string) {
	for _, name := range names {
		prefixed = append(prefixed, prefix+name)
	}
	return prefixed
}
