package cluster

import (
	"cmp"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"testudo/internal/analysis/input/httpinput"
	"testudo/internal/installation/config"
	"testudo/internal/lab/localcluster"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
)

// changeKinds has a function for each kind of state that TestPreviousRelease_RollingUpgrade changes.
// An error means that the cluster hasn't acknowledged the change.
var changeKinds = []func(change) (changeCheck, error){
	change.addGroup, change.addUser, change.addSender, change.removeSender,
	change.closeAlert, change.silenceAlert, change.addRule, change.editSetting,
}

// change is one attempt to change the cluster's state.
type change struct {
	t      *testing.T
	f      *localcluster.Cluster
	at     *localcluster.Node // runs the commands
	number int
}

// changeCheck returns an error unless a change is there exactly once.
type changeCheck func(*masterView) error

func (c change) name() string { return fmt.Sprintf("change%03d", c.number) }

func (c change) run(args ...string) (string, error) { return c.at.Run(c.t.Context(), "", args...) }

// listedBy returns a check that one line of a command's output has the change's name.
func (c change) listedBy(command string) changeCheck {
	return func(v *masterView) error { return v.wantOnce(c.name(), command) }
}

func (c change) addGroup() (changeCheck, error) {
	master := e2e.ElectedMaster(c.t, c.f)
	if _, err := master.Run(c.t.Context(), "", "groups", "add", c.name()); err != nil {
		return nil, err
	}
	_, err := master.Run(c.t.Context(), "", "agents", "groups", "001", "--add", c.name())
	return func(v *masterView) error {
		return cmp.Or(v.wantOnce(c.name(), "groups list"), v.wantOnce(c.name(), "agents groups 001"))
	}, err
}

func (c change) addUser() (changeCheck, error) {
	_, err := c.run("users", "add", c.name(), "--role", "readonly", "--random")
	return c.listedBy("users list"), err
}

var senderToken = regexp.MustCompile(`tsend_\w+`)

func (c change) addSender() (changeCheck, error) {
	out, err := c.run("senders", "add", c.name())
	return func(v *masterView) error { return v.wantStatus(senderToken.FindString(out), http.StatusOK) }, err
}

func (c change) removeSender() (changeCheck, error) {
	out, err := c.run("senders", "add", c.name())
	if err != nil {
		return nil, err
	}
	_, err = c.run("senders", "remove", c.name())
	return func(v *masterView) error { return v.wantStatus(senderToken.FindString(out), http.StatusUnauthorized) }, err
}

const doorRule = `<group name="shop,"><rule id="100700" level="8"><decoded_as>json</decoded_as>` +
	`<field name="door">change</field><description>A door is open</description></rule></group>`

var doorAlerts = regexp.MustCompile(`100700\.000\.\S+`)

// raiseAlert returns the inbox's ID of a new alert with the change's name.
func (c change) raiseAlert() (id string) {
	e2e.SendEvent(c.t, c.at, fmt.Sprintf(`1:app:{"door":%q}`, c.name()))
	check.Within(c.t, e2e.Patience, func() string {
		out, err := c.run("alerts", "inbox", "rule:100700", c.name())
		id = doorAlerts.FindString(out)
		if id == "" {
			return fmt.Sprintf("the inbox of %s lacks %s: %v\n%s", c.at.Name, c.name(), err, out)
		}
		return ""
	})
	return id
}

func (c change) closeAlert() (changeCheck, error) {
	_, err := c.run("alerts", "close", c.raiseAlert(), "--query", c.name(), "--reason", c.name())
	return func(v *masterView) error {
		return cmp.Or(v.wantOnce(c.name(), "alerts history"), v.wantOnce(c.name(), "alerts list --state closed --json"))
	}, err
}

func (c change) silenceAlert() (changeCheck, error) {
	_, err := c.run("silences", "add", c.raiseAlert(), "--field", "data.door", "--reason", "Jammed")
	return c.listedBy("silences list"), err
}

func (c change) addRule() (changeCheck, error) {
	path := "etc/rules/" + c.name() + ".xml"
	rule := fmt.Sprintf(`<group name="shop,"><rule id="%d" level="5"><match>^%s</match><description>New</description></rule></group>`,
		101000+c.number, c.name())
	e2e.Put(c.t, e2e.ElectedMaster(c.t, c.f), path, rule)
	return func(v *masterView) error {
		return cmp.Or(v.wantInFiles(rule, path), v.wantOnce(path, "config history --limit 0"))
	}, c.awaitCommit(path, rule)
}

func (c change) editSetting() (changeCheck, error) {
	setting := fmt.Sprintf("<white_list>192.0.2.%d</white_list>", c.number)
	check.Must(c.t, e2e.AddSection(e2e.ElectedMaster(c.t, c.f), "<global>"+setting+"</global>"))
	return func(v *masterView) error { return v.wantInFiles(setting, config.ConfPath) }, c.awaitCommit(config.ConfPath, setting)
}

// awaitCommit waits until an edit on the master's disk has reached all nodes, which acknowledges it.
func (c change) awaitCommit(path, text string) (err error) {
	view := masterView{f: c.f}
	check.Poll(e2e.Patience/3, 20*time.Millisecond, func() bool {
		err = view.wantInFiles(text, path)
		return err == nil
	})
	return err
}

// masterView asks a master about the cluster's state. It runs each command once.
type masterView struct {
	t       *testing.T
	f       *localcluster.Cluster
	master  *localcluster.Node
	outputs map[string]string // by command
}

// wantOnce returns an error unless exactly one line of a command's output has the text.
func (v *masterView) wantOnce(text, command string) error {
	out, hasRun := v.outputs[command]
	if !hasRun {
		var err error
		out, err = v.master.Run(v.t.Context(), "", strings.Fields(command)...)
		if err != nil {
			return err
		}
		v.outputs[command] = out
	}
	count := 0
	for line := range strings.Lines(out) {
		if strings.Contains(line, text) {
			count++
		}
	}
	if count != 1 {
		return fmt.Errorf("%q on %s has %s in %d lines:\n%s", command, v.master.Name, text, count, out)
	}
	return nil
}

// wantInFiles returns an error unless a file of each node has the text once.
func (v *masterView) wantInFiles(text, path string) error {
	for _, n := range v.f.Nodes() {
		if count := strings.Count(e2e.ReadFile(n, path), text); count != 1 {
			return fmt.Errorf("%s of %s has %s %d times", path, n.Name, text, count)
		}
	}
	return nil
}

// wantStatus returns an error unless each node's HTTP input answers a sender's token with the status.
func (v *masterView) wantStatus(token string, status int) error {
	for _, n := range v.f.Nodes() {
		r, err := http.NewRequestWithContext(v.t.Context(), http.MethodPost, n.APIURL()+httpinput.EventsPath, strings.NewReader("a line"))
		check.Must(v.t, err)
		r.Header.Set("Authorization", "Bearer "+token)
		answer, err := e2e.APITransport(v.t, n).RoundTrip(r)
		if err != nil {
			return err
		}
		answer.Body.Close()
		if answer.StatusCode != status {
			return fmt.Errorf("%s answers a sender with %s, want %d", n.Name, answer.Status, status)
		}
	}
	return nil
}
