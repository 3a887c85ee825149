package admin

import "net/http"

// NodeConfig is what GET /admin/config shows: the settings that a node applies.
type NodeConfig struct {
	NodeID   int32     `json:"node_id"`
	Settings []Setting `json:"settings"`
}

// Setting is one key of the configuration file, or one entry of a list such as [[listeners]].
type Setting struct {
	Key     string `json:"key"`
	Value   string `json:"value"`   // "(set)" or empty for a secret
	Default string `json:"default"` // a description, if the default depends on other settings
	Help    string `json:"help"`
	Changed bool   `json:"changed"` // the value differs from that of a node without configuration
}

func describeConfig(o *Options, w http.ResponseWriter, _ *http.Request) {
	writeJSON(w, http.StatusOK, o.Config())
}
