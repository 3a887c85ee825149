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

func (q *request) getServerVersion() (any, error) {
	return map[string]string{"version": q.Version, "commitId": q.Commit}, nil
}

// getDeployment answers as an installation of Confluent's registry does that is not part of a hosted service.
func (q *request) getDeployment() (any, error) { return map[string][]string{"attributes": {}}, nil }
