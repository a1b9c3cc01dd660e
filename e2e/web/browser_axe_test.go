//go:build browser

package web

import (
	"os"
	"path/filepath"

	"testudo/internal/testkit/check"
	"testudo/internal/testkit/need"
)

// runAxe is a script that puts axe-core's serious findings into window.findings.
const runAxe = `window.findings = undefined;
axe.run({ resultTypes: ['violations'], preload: false }).then(({ violations }) => {
	const serious = violations.filter((v) => v.impact === 'serious' || v.impact === 'critical');
	window.findings = serious.map((v) => v.id + ' at ' + v.nodes[0].html.slice(0, 200)).join('\n');
}, (error) => { window.findings = String(error); })`

// checkAccessibility runs axe-core on the open view, if it is installed.
func checkAccessibility(b *tab, name string) {
	b.t.Helper()
	dir, err := need.Axe.Find()
	if err != nil {
		return // TestReport in package need lists it
	}
	if b.lacksScripts { // axe-core needs timers; the page's own script stays unloaded
		b.allowScripts(true)
		defer b.allowScripts(false)
	}
	if b.evaluate("'axe' in window") == "false" {
		library, err := os.ReadFile(filepath.Join(dir, "node_modules/axe-core/axe.min.js"))
		check.Must(b.t, err)
		b.execute(string(library))
	}
	b.execute(runAxe)
	b.until("window.findings !== undefined")
	if findings := b.evaluate("window.findings"); findings != "" {
		b.t.Errorf("%s: axe-core finds %s", name, findings)
	}
}
