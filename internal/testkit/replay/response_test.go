package replay

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"testudo/internal/analysis/alerts/alert"
	"testudo/internal/analysis/event"
	"testudo/internal/analysis/module"
	"testudo/internal/analysis/respond/response"
	"testudo/internal/installation/config"
)

// responses is the stage of the pipeline that sends active responses.
type responses struct {
	*response.Responder
	sent chan string
}

// newResponses starts the stage with a database that has the versions of the recorded
// agents.
func newResponses(t *testing.T, settings *config.Analysis) *responses {
	t.Helper()
	home := t.TempDir()
	if err := os.MkdirAll(filepath.Join(home, "queue/db"), 0o750); err != nil {
		t.Fatal(err)
	}
	db := newDatabase(t, home)
	for i, version := range []string{"4.7.5", "4.2.3", "4.1.5"} {
		request := fmt.Sprintf(`global update-agent-data {"id":%d,"version":"Wazuh v%s","node_name":"node01",`+
			`"connection_status":"active","group_config_status":"synced"}`, i+1, version)
		if answer, err := db.Query(t.Context(), request); answer != "ok" {
			t.Fatal(answer, err)
		}
	}
	r := &responses{sent: make(chan string, 16)}
	r.Responder = response.New(response.Config{Node: "node01", Database: db, Sender: r, Log: slog.New(slog.DiscardHandler)}, settings)
	ctx, stop := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { _ = r.Run(ctx) })
	t.Cleanup(func() {
		stop()
		running.Wait()
	})
	return r
}

// Send implements module.Sender.
func (r *responses) Send(to module.Socket, message string) {
	r.sent <- string(to) + " " + message + "\n"
}

// respond sends the responses to an event. Responses for all agents are sent in the
// background, so it waits until there are as many as Wazuh sent.
func (p *pipeline) respond(t *testing.T, e *event.Event, v *event.Verdict) {
	t.Helper()
	if !p.responses.Selects(v.Rule) {
		return
	}
	p.responses.Respond(t.Context(), &response.Alert{Event: e, Verdict: v, Render: func(e *event.Event, v *event.Verdict, _ int64) []byte {
		object, _ := p.renderer.AppendJSON(nil, e, v, p.labels.Labels(e.AgentID, e.Received), alert.Alert)
		return object
	}})
	for len(p.responses.sent) > 0 || strings.Count(p.got["sent"], "\n") < len(p.current.Sent) {
		select {
		case line := <-p.responses.sent:
			p.got["sent"] += line
		case <-time.After(30 * time.Second):
			return // give up; the test reports the missing messages when it compares the results
		}
	}
}
