//go:build browser

package web

import (
	"fmt"

	"testudo/internal/testkit/apitest"
)

// tryReference opens the API reference at /ui in the browser and submits its forms.
func tryReference(b *tab) {
	b.open("/ui")
	b.sees("main", "/agents/{agent_id}/key")
	checkBothLayouts(b, "ui")

	b.open("/ui/listGroupFiles")
	b.click("#try summary")
	fillForm(b, map[string]string{
		"#user": apitest.Admin, "#password": apitest.AdminPassword,
		"[data-name=group_id]": "web", "[data-name=q]": "filename~agent;filename~conf",
	})
	b.click("#send")
	b.sees("#answer", `"total_affected_items": 1`)
	checkBothLayouts(b, "ui-operation")

	b.open("/ui/createGroup") // the tab has a token, so this form needs no password
	b.click("#try summary")
	fillForm(b, map[string]string{"#body": `{"group_id": "web"}`})
	b.click("#send")
	b.sees("#answer", `"error": 1711`)
}

// fillForm sets the values of the fields that match the selectors.
func fillForm(b *tab, values map[string]string) {
	b.t.Helper()
	for selector, value := range values {
		b.evaluate(fmt.Sprintf("document.querySelector(%q).value = %q", selector, value))
	}
}

// checkBothLayouts checks the open page in a narrow window with the dark theme, and in a
// wide one with the light theme.
func checkBothLayouts(b *tab, name string) {
	b.resize(360)
	b.setScheme("dark")
	b.until("innerWidth === 360")
	checkLayout(b, name+"-narrow-dark", true)
	b.resize(1280)
	b.setScheme("light")
	b.until("innerWidth === 1280")
	checkLayout(b, name, false)
}
