package released

import "encoding/json"

// registryPrefix begins a request that goes to the schema registry, and the subject of its route.
const registryPrefix = "registry "

// playRegistry uses every command and route of the schema registry.
func playRegistry(s *scenario) {
	s.start("A", `registry.bind = "$REGISTRY"`)
	s.situation = "with a registry"
	playSchemaCommands(s)
	s.call("GET /admin/status", "", settled...)
	s.scrape("/metrics", awaitedMetrics(s.t, "registry")...)
	s.situation = ""
	playRegistryRoutes(s)
}

func playSchemaCommands(s *scenario) {
	for file, fields := range map[string]string{
		"first": "", "second": `{"name":"count","type":"int","default":1}`, "wrong": `{"name":"size","type":"int"}`,
	} {
		writeFile(s.t, s.expand("$DIR/"+file+".avsc"), []byte(`{"type":"record","name":"Item","fields":[`+fields+`]}`))
	}
	writeFile(s.t, s.expand("$DIR/list.avsc"), []byte(`{"type":"array","items":"Item"}`))
	s.run("schema add items-value $DIR/first.avsc --json")
	s.run("schema check items-value $DIR/second.avsc --json")
	s.run("schema check items-value $DIR/wrong.avsc --json")
	s.run("schema add items-value $DIR/second.avsc")
	s.run("schema add list $DIR/list.avsc --reference Item=items-value:1")
	s.run("schema list --json")
	s.run("schema show list --json")
	s.run("schema show --id 1 --json")
	s.run("schema show missing")
	s.run("schema diff items-value --json")
	s.run("schema compatibility items-value --set FULL --json")
	s.run("schema compatibility --json")
	s.run("topic create items value.schema.validation=payload")
	s.run("write items --value-subject items-value", `{"count":2}`)
	s.run("write items", "no schema")
	s.run("read items --json")
	s.run("schema delete items-value 2 --yes --json")
}

func playRegistryRoutes(s *scenario) {
	s.variables["subject"], s.variables["version"] = "numbers", "1"
	s.variables["id"], s.variables["context"] = "1", ".empty"
	const (
		schema  = `{"schema":"\"int\"","metadata":{"properties":{"owner":"ann"}}}`
		subject = "/subjects/{subject}"
		version = subject + "/versions/{version}"
	)
	call := func(request, body string) { s.call(registryPrefix+request, body) }
	call("POST "+subject+"/versions", schema)
	call("POST "+subject+"/versions", `{"schema":"wrong"}`)
	call("POST "+subject+"/versions", `{"schema":"\"string\""}`)
	call("POST "+subject+"/versions", `{"schema":"\"long\""}`)
	call("POST "+subject, schema)
	call("POST /compatibility"+subject+"/versions?verbose=true", schema)
	call("POST /compatibility"+version, schema)
	call("POST /", "{}")
	call("POST "+version+"/tags", "{}")
	var registered struct{ GUID string }
	s.must(json.Unmarshal(s.await(registryPrefix+"GET "+version, "").body, &registered))
	s.variables["guid"], s.variables["namespace"], s.variables["resource"] = registered.GUID, "-", "items"
	for _, path := range []string{
		"/", "/v1/metadata/id", "/contexts", "/schemas", "/schemas/types", "/schemas/ids/{id}",
		"/schemas/ids/{id}/schema", "/schemas/ids/{id}/subjects", "/schemas/ids/{id}/versions", "/subjects",
		subject + "/metadata?key=owner&value=ann", subject + "/versions", version, version + "/schema",
		version + "/referencedby", version + "/referencedBy", "/schemas/guids/{guid}", "/schemas/guids/{guid}/ids",
		"/associations" + subject, "/associations/resources/{resource}", "/associations/resources/{namespace}/{resource}",
		"/v1/metadata/deployment", "/v1/metadata/version",
	} {
		call("GET "+path, "")
	}
	for path, body := range map[string]string{"/config": `{"compatibility":"FULL"}`, "/mode": `{"mode":"READONLY"}`} {
		for _, scope := range []string{path, path + "/{subject}"} {
			call("PUT "+scope, body)
			call("GET "+scope, "")
			call("DELETE "+scope, "")
		}
	}
	call("DELETE "+version, "")
	call("DELETE "+subject, "")
	call("DELETE /contexts/{context}", "")
}
