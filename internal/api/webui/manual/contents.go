package manual

import "slices"

// tasks orders the pages for the table of contents.
var tasks = []struct {
	title string
	pages []string
}{
	{"Start", []string{"getting-started.md", "page.md", "install.md", "security.md", "settings.md", "glossary.md", "containers.md", "coming-from-wazuh.md"}},
	{"Get events", []string{"enrolment.md", "agents.md", "get-logs-in.md", "shippers.md"}},
	{"Find weak spots", []string{"vulnerabilities.md", "files-and-policies.md", "coverage.md", "fleet.md"}},
	{"Detect", []string{"detect.md", "alerts.md", "writing-rules.md", "sigma.md", "ruleset.md"}},
	{"Respond and notify", []string{"break-in.md", "active-response.md", "notifications.md", "opensearch.md"}},
	{"Keep your data", []string{"backup.md", "disasters.md", "disk.md", "bucket.md"}},
	{"Run a cluster", []string{"cluster.md", "operating.md", "upgrading.md", "failover.md", "haproxy.md", "files.md"}},
	{"Find a fault", []string{"troubleshooting.md", "monitoring.md", "performance.md"}},
	{"Give access", []string{"users.md", "api.md"}},
	{"Look up", []string{"reference/README.md", "reference/search.md", "reference/settings.md", "reference/commands.md"}},
}

// Chapter is a task in the table of contents.
type Chapter struct {
	Title string
	Pages []Link
}

// Contents returns the table of contents. The last chapter also gets the pages that no task lists,
// except for the reference, which has its own index.
func (m *Manual) Contents() []Chapter {
	titles := slices.DeleteFunc(slices.Clone(m.index()), func(s section) bool { return s.Level > 1 })
	chapters := make([]Chapter, len(tasks))
	for i, task := range tasks {
		chapters[i].Title = task.title
		for _, name := range task.pages {
			if at := slices.IndexFunc(titles, func(s section) bool { return s.page == name }); at >= 0 {
				chapters[i].Pages = append(chapters[i].Pages, Link{titles[at].Text, m.base + name})
				titles = slices.Delete(titles, at, at+1)
			}
		}
	}
	last := &chapters[len(chapters)-1]
	for _, s := range titles {
		if !s.isReference() {
			last.Pages = append(last.Pages, Link{s.Text, m.base + s.page})
		}
	}
	return chapters
}
