package rest

// getRoot answers the request with which clients test their connection.
func (q *request) getRoot() (any, error) { return struct{}{}, nil }

func (q *request) getClusterID() (any, error) {
	clusters := map[string]string{"schema-registry-cluster": "schema-registry"}
	if q.ClusterID != nil {
		clusters["kafka-cluster"] = q.ClusterID()
	}
	return map[string]any{"id": "", "scope": map[string]any{"path": []string{}, "clusters": clusters}}, nil
}
