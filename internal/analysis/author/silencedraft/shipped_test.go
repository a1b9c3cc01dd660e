package silencedraft

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"testudo/internal/analysis/author/explain"
	"testudo/internal/analysis/module/winevent"
	"testudo/internal/analysis/rules/engine"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/long"
)

const starter = "../../../installation/home/starter"

var logLine = regexp.MustCompile(`(?m)^log *= *(.*)$`)

// shippedMessages returns the log lines and Windows events in the tests of the shipped rules.
func shippedMessages(t *testing.T) (messages []string) {
	files, err := filepath.Glob(starter + "/ruleset/rules/*.ini")
	check.Must(t, err)
	for _, file := range files {
		text, err := os.ReadFile(file)
		check.Must(t, err)
		for _, m := range logLine.FindAllStringSubmatch(string(text), -1) {
			if text, isWindows := winevent.FromPasted(m[1]); isWindows {
				messages = append(messages, "f:[001] (web) any->EventChannel:"+text)
			} else {
				messages = append(messages, "1:"+web+":"+text)
			}
		}
	}
	return messages
}

// Each alert of the shipped rules is confirmed by its explanation, and can be silenced by all of
// its values together.
func TestShippedRules(t *testing.T) {
	source, err := ruleset.Read(starter, ruleset.Settings{})
	check.Must(t, err)
	set, _, err := source.Compile()
	check.Must(t, err)
	indexed := engine.Index(set)
	var files []ruleset.File
	var silenced []string
	for _, message := range long.Sample(shippedMessages(t), 20) {
		for _, line := range indexedAlerts(t, indexed, message) {
			cause, err := explain.Alert(set, line)
			check.Must(t, err)
			x, err := New(set, cause)
			if err != nil {
				t.Errorf("%v: %s", err, line)
				continue
			}
			f, err := x.Draft(slices.DeleteFunc(x.Values, func(v Value) bool { return v.Unusable != "" }), Note{Reason: "test", Author: "ada"}, firstID+len(files))
			check.Must(t, err)
			files, silenced = append(files, ruleset.File{Name: f.Name, Text: []byte(f.Text)}), append(silenced, message)
		}
	}
	for _, f := range files {
		if ruleset.IsSigma(f.Name) {
			source.Sigma = append(source.Sigma, f)
		} else {
			source.Rules = append(source.Rules, f)
		}
	}
	set, problems, err := source.Compile()
	if err != nil || len(problems) > 0 || len(silenced) < 10 {
		t.Fatal(err, problems, len(silenced))
	}
	indexed = engine.Index(set)
	for i, message := range silenced {
		if lines := indexedAlerts(t, indexed, message); lines != nil {
			t.Errorf("%s\ndoesn't silence %s", files[i].Text, strings.Join(lines, "\n"))
		}
	}
}
