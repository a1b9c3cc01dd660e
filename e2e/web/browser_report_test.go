//go:build browser

package web

import (
	"context"
	"os"
	"path/filepath"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// printReport asks for a report by keyboard, and prints it beside the screenshots.
func printReport(b *tab) {
	b.open("/page/report")
	b.evaluate("document.querySelector('[name=group]').focus()")
	b.press(kb.Tab + "30d" + kb.Enter)
	b.until("location.search.includes('since=30d')")
	b.sees("#closed", "Reopened")
	b.until("!window.pwned")
	checkBothLayouts(b, "report")

	sendCommand(b, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Media: "print"})
	defer b.setScheme("light")
	b.until("![...document.querySelectorAll('nav, button, input')].some((element) => element.checkVisibility())")
	if dir := os.Getenv("TESTUDO_SCREENSHOTS"); dir != "" {
		runAction(b, chromedp.Func(func(ctx context.Context, t *chromedp.Target) error {
			printed, err := cdp.Call(ctx, t, page.PrintToPDF, page.PrintToPDFParams{})
			if err != nil {
				return err
			}
			return os.WriteFile(filepath.Join(dir, "report.pdf"), printed.Data, 0o600)
		}))
	}
}
