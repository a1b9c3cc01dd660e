package apiui_test

import (
	"context"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"testudo/internal/testkit/apitest"
)

// TestTryIt uses the forms in a browser, under the node's content security policy.
func TestTryIt(t *testing.T) {
	chromium, err := exec.LookPath("chromium")
	if err != nil || testing.Short() {
		t.Skip("needs the program chromium, and no -short")
	}
	node := apitest.Start(t, apitest.Options{Alone: true}).Master()
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	ctx, stop := chromedp.NewExecAllocator(ctx, append(chromedp.DefaultExecAllocatorOptions[:],
		chromedp.ExecPath(chromium), chromedp.IgnoreCertErrors, chromedp.DisableGPU, chromedp.WSURLReadTimeout(time.Minute),
		chromedp.Flag("no-sandbox", os.Geteuid() == 0), chromedp.Flag("disable-quic", true), chromedp.Flag("disable-component-update", true),
	)...)
	defer stop()
	ctx, closeTab := chromedp.NewContext(ctx)
	defer closeTab()

	type inputs = map[chromedp.CSS]string
	// Only the first request logs in; the others use the tab's token.
	for _, step := range []struct {
		operation string
		inputs    inputs
		want      string
	}{
		{"createGroup", inputs{"#user": apitest.Admin, "#password": apitest.AdminPassword, "#body": `{"group_id": "web"}`}, `"error": 0`},
		{"listGroupFiles", inputs{"[data-name=group_id]": "web", "[data-name=q]": "filename~agent;filename~conf"}, `"total_affected_items": 1`},
		{"getGroupConfig", inputs{"[data-name=group_id]": "nothing"}, `"error": 1710`},
	} {
		actions := make([]chromedp.Action[chromedp.Void], 0, len(step.inputs)+4)
		actions = append(actions, chromedp.Navigate(node.URL+"/ui/"+step.operation), chromedp.Click(chromedp.CSS("#try summary")))
		for input, value := range step.inputs {
			actions = append(actions, chromedp.SetValue(input, value))
		}
		actions = append(actions, chromedp.Click(chromedp.CSS("#send")), chromedp.WaitVisible(chromedp.CSS("#answer")))
		if err := chromedp.Do(ctx, actions...); err != nil {
			t.Fatalf("%s: %v", step.operation, err)
		}
		if answer, err := chromedp.Run(ctx, chromedp.Text(chromedp.CSS("#answer"))); err != nil || !strings.Contains(answer, step.want) {
			t.Fatalf("%s: got %s, %v; want %s", step.operation, answer, err, step.want)
		}
	}
}
