//go:build browser

package web

import (
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp/kb"
)

// timesInOwnZone reads and types times around a night in which Berlin had 02:30 twice.
func timesInOwnZone(b *tab) {
	sendCommand(b, emulation.SetTimezoneOverride, emulation.SetTimezoneOverrideParams{TimezoneID: "Europe/Berlin"})
	defer sendCommand(b, emulation.SetTimezoneOverride, emulation.SetTimezoneOverrideParams{})
	b.open("/page/alerts?since=2020-10-24&until=2020-10-25T01:30Z")
	b.searched("0 alerts")
	b.sees("#summary", "from 2020-10-24 02:00 UTC+2 to 2020-10-25 02:30 UTC+1")
	b.click("#filters summary")
	b.sees("#filters", "From (Europe/Berlin)")
	b.until("document.querySelector('[name=until]').value === '2020-10-25 02:30'")

	b.evaluate("document.querySelector('[name=since]').select()")
	b.press("2020-07-01 09:30" + kb.Enter)
	b.until("decodeURIComponent(location.search).includes('since=2020-07-01T07:30Z&until=2020-10-25T01:30Z')")
	b.click("#filters summary")
	b.evaluate("document.querySelector('[name=until]').select()")
	b.press("2020-10-25" + kb.Enter)
	b.sees("#summary", "from 2020-07-01 09:30 UTC+2 to 2020-10-26 00:00 UTC+1")

	b.open("/page/alerts?view=list")
	b.sees("#chart", "UTC+")
	b.until("document.querySelector('#chart svg').ariaLabel.includes('UTC+') && document.querySelector('#alerts time').title.includes('UTC+')")
	checkBothLayouts(b, "alerts-in-zone")
	b.click("#alerts .what a")
	b.sees(".opened header", "UTC+")
}
