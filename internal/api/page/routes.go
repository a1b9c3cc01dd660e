package page

// views returns all addresses of the page that need a signed-in user.
func (h *Handler) views() []view {
	return []view{
		{pattern: "GET /{$}", section: "Overview", withoutMaster: true, serve: h.overview},

		{pattern: "GET /page/", serve: notFound},
	}
}

// link is an entry of the navigation.
type link struct{ Name, Path string }

var navigation = []link{
	{"Overview", "/"},
	{"Alerts", "/page/alerts"},
	{"Agents", "/page/agents"},
	{"Groups", "/page/groups"},
	{"Rules", "/page/rules"},
	{"Nodes", "/page/nodes"},
}
