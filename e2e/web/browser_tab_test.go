//go:build browser

package web

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/log"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"

	"testudo/internal/lab/poll"
	"testudo/internal/testkit/apitest"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
	"testudo/internal/testkit/need"
	"testudo/internal/testkit/shortdir"
)

// tab is the one tab of a browser. Its methods end the test if they fail.
type tab struct {
	t   *testing.T // the running subtest
	ctx context.Context
	url string // the node's URL; set it before opening a page

	lacksScripts bool

	provider string // the URL of the provider of single sign-on, or ""

	mu         sync.Mutex
	complaints []string // errors in the console, and requests to other hosts
}

// openTab starts Chromium. It skips the test if Chromium is missing or can't run on this
// machine, for example because a container forbids its sandbox.
func openTab(t *testing.T) *tab {
	chromium := need.Chromium.Require(t)
	dir, err := os.MkdirTemp(shortdir.Parent(), "t") // a short path, because Chromium puts a socket there
	check.Must(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(dir) }) // ignore the error: a child of Chromium may still be writing
	options := append(slices.Clone(chromedp.DefaultExecAllocatorOptions[:]),
		chromedp.ExecPath(chromium), chromedp.UserDataDir(filepath.Join(dir, "profile")), chromedp.Env("HOME="+dir, "TMPDIR="+dir),
		chromedp.DisableGPU, chromedp.IgnoreCertErrors, chromedp.Flag("no-sandbox", os.Geteuid() == 0),
		chromedp.Flag("disable-quic", true), chromedp.Flag("disable-component-update", true), chromedp.Flag("no-proxy-server", true),
		chromedp.Flag("disable-features", "Translate,MediaRouter,OptimizationHints,AutofillServerCommunication,"+ // disabled because they use the network
			"BackForwardCache,RenderDocument,SpareRendererForSitePerProcess,WebUIOmniboxPopup,WebUIOmniboxAimPopup,InitialWebUI"), // disabled so that Chrome starts fewer processes
		// Keep the window tiny to save CPU time, because even headless Chromium paints it.
		// The page's size is emulated separately.
		chromedp.Flag("kiosk", true), chromedp.Flag("screen-info", "{200x200}"), chromedp.Flag("force-prefers-reduced-motion", true),
		chromedp.Flag("host-resolver-rules", "MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE localhost"),
	)
	ctx, stop := chromedp.NewExecAllocator(context.WithoutCancel(t.Context()), options...)
	t.Cleanup(stop)
	ctx, closeTab := chromedp.NewContext(ctx)
	t.Cleanup(func() {
		limited, cancel := context.WithTimeout(ctx, 10*time.Second)
		defer cancel()
		_ = chromedp.Cancel(limited) // if the browser doesn't close, stop kills it
		closeTab()
	})
	b := &tab{t: t, ctx: ctx}
	defer time.AfterFunc(e2e.Patience, stop).Stop() // not a timeout on ctx, which would also kill the browser after it has started
	if err = chromedp.Listen(ctx, b.observe); err == nil {
		_, err = chromedp.Run(ctx, chromedp.Navigate("data:text/html,started"))
	}
	if err != nil {
		need.Chromium.Skip(t, fmt.Sprintf("Chromium doesn't start: %.500v", err))
	}
	return b
}

func (b *tab) observe(event any) {
	complaint := ""
	switch e := event.(type) {
	case *network.EventRequestWillBeSent:
		if !strings.HasPrefix(e.Request.URL, "data:") && !strings.HasPrefix(e.Request.URL, b.url+"/") && !strings.HasPrefix(e.Request.URL, b.provider+"/") {
			complaint = "request to " + e.Request.URL
		}
	case *runtime.EventExceptionThrown:
		complaint = fmt.Sprint("exception: ", e.ExceptionDetails.Text, e.ExceptionDetails.Exception)
	case *runtime.EventConsoleAPICalled:
		complaint = fmt.Sprint("console.", e.Type)
	case *log.EventEntryAdded:
		if e.Entry.Level == "error" {
			complaint = e.Entry.Text + " " + e.Entry.URL
		}
	}
	if complaint != "" {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.complaints = append(b.complaints, complaint)
	}
}

// step runs a subtest in a wide window with the light theme. Any entry in b.complaints
// fails the subtest, unless it contains one of the tolerated texts.
func (b *tab) step(name string, f func(), tolerated ...string) {
	tolerated = append(tolerated, "status of 503") // a node timed out; the method until then reloads the page
	parent := b.t
	defer func() { b.t = parent }()
	parent.Run(name, func(t *testing.T) {
		b.t = t
		b.resize(1280)
		b.setScheme("light")
		f()
		b.mu.Lock()
		defer b.mu.Unlock()
		for _, complaint := range b.complaints {
			if !slices.ContainsFunc(tolerated, func(text string) bool { return strings.Contains(complaint, text) }) {
				t.Errorf("the browser complains: %s", complaint)
			}
		}
		b.complaints = nil
	})
}

func runAction[T any](b *tab, action chromedp.Action[T]) T {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(b.ctx, e2e.Patience)
	defer cancel()
	result, err := chromedp.Run(ctx, action)
	check.Must(b.t, err)
	return result
}

// sendCommand sends a command of the DevTools protocol, and returns its result.
func sendCommand[P, R any](b *tab, c cdp.Command[P, R], params P) R {
	b.t.Helper()
	return runAction(b, func(ctx context.Context, t *chromedp.Target) (R, error) {
		return cdp.Call(ctx, t, c, params)
	})
}

// isLoggedInAt reports whether a node accepts the tab's cookies. The tab stays as it is.
func (b *tab) isLoggedInAt(n *apitest.Node) bool {
	b.t.Helper()
	client := n.Client()
	request := client.NewRequest(http.MethodGet, "/page/groups", "")
	for _, cookie := range sendCommand(b, network.GetCookies, network.GetCookiesParams{}).Cookies {
		request.AddCookie(&http.Cookie{Name: cookie.Name, Value: cookie.Value})
	}
	request.Close = true
	return strings.Contains(string(client.Send(request).Body), "Logged in as")
}

func (b *tab) resize(width int64) { runAction(b, chromedp.EmulateViewport(width, 800)) }

func (b *tab) allowScripts(isAllowed bool) {
	b.lacksScripts = !isAllowed
	sendCommand(b, emulation.SetScriptExecutionDisabled, emulation.SetScriptExecutionDisabledParams{Value: !isAllowed})
}

func (b *tab) setScheme(scheme string) {
	sendCommand(b, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: scheme}}})
}

func (b *tab) open(path string) {
	b.t.Helper()
	runAction(b, chromedp.Navigate(b.url+path))
	b.until("true")
}

func (b *tab) press(keys string) {
	b.t.Helper()
	runAction(b, chromedp.KeyEvent(keys))
}

// evaluate returns the value of a JavaScript expression, as text.
func (b *tab) evaluate(expression string) string {
	b.t.Helper()
	return runAction(b, chromedp.Evaluate[string]("String("+expression+")"))
}

// execute runs JavaScript statements.
func (b *tab) execute(script string) {
	b.t.Helper()
	runAction(b, chromedp.Evaluate[bool](script+";\ntrue"))
}

// until waits until the page has loaded and a JavaScript expression is true. The page may
// change meanwhile. If the page says that a node was too slow, the method reloads it,
// unless the test is watching its updates.
func (b *tab) until(expression string) {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(b.ctx, e2e.Patience)
	defer cancel()
	script := fmt.Sprintf(`if (document.readyState !== 'complete' || window.reloading) false;
		else if (location.hash === '#hurry' || !document.body.textContent.includes(%q)) Boolean(%s);
		else { window.reloading = true; location.reload(); false; }`, tooSlow, expression)
	err := poll.UntilTrue(ctx, 25*time.Millisecond, func() bool {
		ok, err := chromedp.Run(ctx, chromedp.Evaluate[bool](script))
		return err == nil && ok
	})
	if err != nil {
		b.t.Fatalf("%s never holds on %s: %.1000s", expression, b.evaluate("location.href"), b.evaluate("document.body.innerText"))
	}
}

// sees waits until an element shows a text.
func (b *tab) sees(selector, text string) {
	b.t.Helper()
	b.until(fmt.Sprintf("document.querySelector(%q).checkVisibility() && document.querySelector(%[1]q).innerText.includes(%q)", selector, text))
}

// click clicks the middle of an element's first line with the mouse.
func (b *tab) click(selector string) {
	b.t.Helper()
	at := runAction(b, chromedp.Evaluate[[2]float64](fmt.Sprintf(`{
		const element = document.querySelector(%q);
		element.scrollIntoView({ block: 'nearest' });
		const box = element.getClientRects()[0];
		[box.x + box.width / 2, box.y + box.height / 2];
	}`, selector)))
	runAction(b, chromedp.MouseClickXY(at[0], at[1]))
}

// photograph saves a screenshot if $TESTUDO_SCREENSHOTS names a directory.
func (b *tab) photograph(name string) {
	b.t.Helper()
	if dir := os.Getenv("TESTUDO_SCREENSHOTS"); dir != "" {
		check.Must(b.t, os.MkdirAll(dir, 0o750))
		check.Must(b.t, os.WriteFile(filepath.Join(dir, name+".png"), runAction(b, chromedp.FullScreenshot(100)), 0o600))
	}
}

// illustrate renews a picture of the manual, if $TESTUDO_PICTURES is set.
func (b *tab) illustrate(name string) {
	b.t.Helper()
	if os.Getenv("TESTUDO_PICTURES") != "" {
		check.Must(b.t, os.WriteFile("../../docs/"+name+".png", runAction(b, chromedp.CaptureScreenshot()), 0o600))
	}
}
