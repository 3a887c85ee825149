package pages

import "sync"

var loadOnce, filesOnce sync.Once

// loadFiles parses the templates and reads the static files. The first request does that, and not the start
// of the node.
func loadFiles() { filesOnce.Do(func() { templates, statics = parseTemplates(), readStatics() }) }

// load registers the pages, once for all consoles. Every program that embeds a node imports this package. A
// package initialiser, even one that only calls sync.OnceValue, would keep the linker from leaving the
// console out of programs that do not use it.
func load() {
	loadOnce.Do(func() {
		addAccessPage()
		addQuotasPage()
		addUserPage()
		addRolesPage()
		addTenantsPage()
		addGroupPage()
		addGroupsPage()
		addTransactionPages()
		addClientsPages()
		addNodesPage()
		addNodePages()
		addChartsPage()
		addReconcilerPage()
		addEventsPage()
		addMirrorPages()
		addOverviewPage()
		addRecordsPage()
		addRecordPage()
		addSchemaPages()
		addSettingsPage()
		addTopicPage()
		addTopicsPage()
		addTreePage()
		addActorPage()
	})
}
