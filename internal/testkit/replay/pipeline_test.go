package replay

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"testudo/internal/analysis/alerts/agentlabels"
	"testudo/internal/analysis/alerts/alert"
	"testudo/internal/analysis/alerts/mitre"
	"testudo/internal/analysis/event"
	"testudo/internal/analysis/module"
	"testudo/internal/analysis/module/builtin"
	"testudo/internal/analysis/rules/engine"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/analysis/service"
	"testudo/internal/installation/config"
	"testudo/internal/testkit/recording"
	"testudo/internal/testkit/shortdir"
)

// host is the host name of the manager in the recordings.
const host = "vm"

// pipeline does the steps of an analysis worker, one message at a time and at the recorded
// times. It also serves as the decoders' database and sender.
type pipeline struct {
	modules   module.Decoder
	engine    *engine.Worker
	renderer  *alert.Renderer
	labels    *agentlabels.LabelCache
	responses *responses
	database  module.Database // nil to use the recorded answers

	current *record
	asked   map[int]bool // indexes of the entries in current.Requests that have already been replayed
	got     results
}

// newPipeline recreates the installation in which the records were made. Only the live
// recording had local rules and labels.
func newPipeline(t *testing.T, isLive bool, records []record, realDatabase bool) *pipeline {
	t.Helper()
	home, settings := newHome(t, isLive)
	rules, problems, err := ruleset.Load(home, service.RulesetSettings(settings))
	if err != nil {
		t.Fatal(err, problems)
	}
	e, err := engine.New(rules, engine.Options{Home: home, DropFirewall: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { e.Close() })
	p := &pipeline{engine: e.Worker(), renderer: alert.New(alert.Options{
		Manager: host, Zone: time.UTC, LogLevel: settings.LogAlertLevel, MailLevel: settings.EmailAlertLevel, Techniques: mitre.BuiltIn(),
	})}
	var own []alert.Label
	if isLive {
		own = []alert.Label{{Key: "site", Value: "hq"}, {Key: "hid", Value: "zz", Hidden: true}}
	}
	p.labels = agentlabels.NewLabelCache(newGlobalAnswers(records), agentlabels.LabelOptions{Own: own})
	p.responses = newResponses(t, settings)
	if realDatabase {
		p.database = newDatabase(t, home)
	}
	env := module.Env{Database: p, Sender: p, Log: slog.New(slog.DiscardHandler)}
	p.modules = builtin.New(builtin.Options{Env: env, Settings: settings, Home: home}).Worker()
	return p
}

func newHome(t testing.TB, isLive bool) (string, *config.Analysis) {
	t.Helper()
	home := shortdir.New(t)
	for from, to := range map[string]string{"decoders": "ruleset/decoders", "rules": "ruleset/rules", "lists": "etc/lists"} {
		if err := os.CopyFS(filepath.Join(home, to), os.DirFS(recording.Path(t, "data/ruleset/"+from))); err != nil {
			t.Fatal(err)
		}
	}
	var files map[string]string
	err := json.Unmarshal(recording.Read(t, "golden/analysis/live-config.json"), &files)
	for _, dir := range []string{"etc/rules", "etc/decoders", "queue/db", "queue/fts"} {
		err = errors.Join(err, os.MkdirAll(filepath.Join(home, dir), 0o750))
	}
	// Testudo requires the cluster to be enabled.
	conf := strings.NewReplacer("<key></key>", "<key>"+strings.Repeat("k", 32)+"</key>", "<disabled>yes</disabled>", "").Replace(files["ossec.conf"])
	err = errors.Join(err, os.WriteFile(filepath.Join(home, config.ConfPath), []byte(conf), 0o600))
	local := "etc/rules/local_rules.xml"
	if isLive {
		err = errors.Join(err, os.WriteFile(filepath.Join(home, local), []byte(files[local]), 0o600))
	}
	read, problems := config.Load(config.LoadOptions{Home: home})
	if err := errors.Join(err, config.Error(problems)); err != nil {
		t.Fatal(err)
	}
	return home, &read.Analysis
}

// process analyses a record's message.
func (p *pipeline) process(t *testing.T, r *record) results {
	t.Helper()
	p.current, p.asked, p.got = r, map[int]bool{}, results{}
	e := new(event.Event)
	// The recording stores the invalid UTF-8 bytes of a message as "ÿþ".
	if err := e.Parse(strings.ReplaceAll(r.Message, "ÿþ", "\xff\xfe"), r.received(t), host); err != nil {
		return p.got
	}
	var v event.Verdict
	if strings.IndexByte("89pd3f5ue", e.Kind) < 0 {
		v = p.engine.Process(e)
	} else if toRules, _ := p.modules.Decode(t.Context(), e); toRules {
		v = p.engine.Evaluate(e)
	} else {
		return p.got
	}
	if !v.Dropped {
		p.render(e, &v)
		p.respond(t, e, &v)
	}
	return p.got
}

func (p *pipeline) render(e *event.Event, v *event.Verdict) {
	labels := p.labels.Labels(e.AgentID, e.Received)
	if p.renderer.IsAlert(v.Rule) {
		text, _ := p.renderer.AppendText(nil, e, v, labels)
		object, _ := p.renderer.AppendJSON(nil, e, v, labels, alert.Alert)
		p.got["alerts.log"], p.got["alerts.json"] = string(text), string(object)+"\n"
	}
	if !strings.HasSuffix(e.Location, "ossec-keepalive") {
		object, _ := p.renderer.AppendJSON(nil, e, v, labels, alert.Archive)
		p.got["archives.log"], p.got["archives.json"] = string(p.renderer.AppendArchive(nil, e)), string(object)+"\n"
	}
}

// Send implements module.Sender.
func (p *pipeline) Send(to module.Socket, message string) {
	p.got["sent"] += string(to) + " " + message + "\n"
}

// Post implements module.Database.
func (p *pipeline) Post(ctx context.Context, request string) error {
	p.got["requests"] += request + "\n"
	if p.database != nil {
		return p.database.Post(ctx, request)
	}
	return nil
}

// Query implements module.Database.
func (p *pipeline) Query(ctx context.Context, request string) (string, error) {
	r := p.current
	p.got["requests"] += request + "\n"
	if p.database != nil {
		return p.database.Query(ctx, request)
	}
	for i, exchange := range r.Requests {
		if !p.asked[i] && r.mask(exchange[0]) == r.mask(request) {
			p.asked[i] = true
			return exchange[1], nil
		}
	}
	return "ok", nil // not in the recording; the test reports that when it compares the requests
}

// globalAnswers replays the recorded answers to requests for the global database.
type globalAnswers map[string]string

func newGlobalAnswers(records []record) globalAnswers {
	answers := globalAnswers{}
	for _, r := range records {
		for _, exchange := range r.Requests {
			answers[exchange[0]] = exchange[1]
		}
	}
	return answers
}

func (a globalAnswers) Query(_ context.Context, request string) (string, error) {
	if answer, ok := a[request]; ok {
		return answer, nil
	}
	return "ok []", nil
}
