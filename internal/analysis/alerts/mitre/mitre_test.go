package mitre

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"testudo/internal/platform/sqlitedb"
	"testudo/internal/testkit/recording"
)

func bundle(t testing.TB) string {
	t.Helper()
	text, err := os.ReadFile("testdata/bundle.json")
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func write(t *testing.T, path string, content []byte) string {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o750); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, content, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// converted returns the path of a database made from a bundle.
func converted(t *testing.T, text string) string {
	t.Helper()
	content, _, err := Convert(strings.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	return write(t, filepath.Join(t.TempDir(), "mitre.db"), content)
}

// rows returns the result of a query as JSON without quotes.
func rows(t *testing.T, path, query string) string {
	t.Helper()
	var text []byte
	if err := Read(t.Context(), path, func(c *sqlitedb.Conn) (err error) {
		text, err = sqlitedb.SelectJSON(c, query, 1<<20)
		return err
	}); err != nil {
		t.Fatal(err)
	}
	return strings.ReplaceAll(string(text), `"`, "")
}

func TestConvert(t *testing.T) {
	path := converted(t, bundle(t))
	for query, want := range map[string]string{
		"* FROM metadata": "{key:db_version,value:1},{key:attack_version,value:99.1},{key:copyright,value:No rights reserved},{key:mitre_version,value:2.1}",
		"* FROM technique LIMIT 1": "{id:attack-pattern--1,name:Trying Doors,description:One door after another,created_time:2020-01-01 00:00:00.000000," +
			"modified_time:2021-02-03 04:05:06.789000,mitre_version:1.2,network_requirements:0,remote_support:1,deprecated:0}",
		"revoked_by, deprecated, subtechnique_of FROM technique LIMIT 3 OFFSET 1": "{deprecated:0,subtechnique_of:attack-pattern--1},{revoked_by:attack-pattern--2,deprecated:0},{deprecated:1}",

		"name, revoked_by FROM `group`":     "{name:Burglars},{name:Visitors,revoked_by:intrusion-set--1}",
		"name, deprecated FROM software":    "{name:Crowbar,deprecated:0},{name:Ladder,deprecated:1}",
		"alias, type FROM alias":            "{alias:Burglars,type:group},{alias:Visitors,type:group},{alias:Jemmy,type:software}",
		"platform FROM platform":            "{platform:Linux},{platform:Windows}",
		"* FROM impact":                     "{id:attack-pattern--1,impact:Availability}",
		"source_type, target_type FROM use": "{source_type:group,target_type:software},{source_type:software,target_type:technique}",
		"* FROM mitigate":                   "{id:relationship--8,source_id:course-of-action--1,target_id:attack-pattern--2}",

		"source, external_id, description FROM reference WHERE id = 'attack-pattern--1'": "{source:mitre-attack,external_id:T1110},{source:paper,description:A paper}",
	} {
		if got := rows(t, path, "SELECT "+query); got != "["+want+"]" {
			t.Errorf("%s\ngives %s\nwant  [%s]", query, got, want)
		}
	}
	// A file beside the database would be synchronised too.
	if entries, err := os.ReadDir(filepath.Dir(path)); err != nil || len(entries) != 1 {
		t.Errorf("reading has left %v, %v", entries, err)
	}
	if again, _, err := Convert(strings.NewReader(bundle(t))); err != nil || !bytes.Equal(again, read(t, path)) {
		t.Errorf("the same bundle gives another file: %v", err)
	}
	older := strings.NewReplacer(`"spec_version": "2.1",`, "", `"type": "bundle",`, `"type": "bundle", "spec_version": "2.0",`).Replace(bundle(t))
	if got := rows(t, converted(t, older), "SELECT value FROM metadata WHERE key = 'mitre_version'"); got != "[{value:2.0}]" {
		t.Errorf("STIX 2.0 gives %s", got)
	}
}

func read(t *testing.T, path string) []byte {
	t.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return content
}

func TestConvert_WrongFile(t *testing.T) {
	good := bundle(t)
	for text, want := range map[string]string{
		"":                  "incomplete or isn't STIX",
		"<!DOCTYPE html>":   "incomplete or isn't STIX",
		good[:len(good)/2]:  "incomplete or isn't STIX",
		`{"techniques": 1}`: "isn't a STIX bundle",
		strings.ReplaceAll(good, `name": "mitre-attack"`, `name": "mitre-ics-attack"`): "no technique of ATT&CK for Enterprise",
		strings.ReplaceAll(good, `"x-mitre-tactic",`, `"other",`):                      `lacks the tactics of "attack-pattern--1"`,
		strings.ReplaceAll(good, `"external_id": "TA9002",`, ""):                       `"x-mitre-tactic--2" lacks`,
	} {
		if _, _, err := Convert(strings.NewReader(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestConvert_TooManyObjects(t *testing.T) {
	_, _, err := Convert(strings.NewReader(`{"objects":[` + strings.Repeat("{},", maxObjects) + "{}]}"))
	if !errors.Is(err, errObjects) {
		t.Errorf("got %v", err)
	}
}

func FuzzConvert(f *testing.F) {
	f.Add(bundle(f))
	f.Add(`{"type":"bundle","objects":[null,{}]}`)
	f.Fuzz(func(t *testing.T, text string) {
		content, _, err := Convert(strings.NewReader(text))
		if err != nil {
			return
		}
		if _, err := Load(t.Context(), write(t, filepath.Join(t.TempDir(), "mitre.db"), content)); err != nil {
			t.Errorf("an accepted bundle can't be used: %v", err)
		}
	})
}

func TestLoad(t *testing.T) {
	names, err := Load(t.Context(), converted(t, bundle(t)))
	if err != nil {
		t.Fatal(err)
	}
	for id, want := range map[string]string{
		"T1110":     "{Trying Doors [{TA9002 Staying} {TA9001 Entering}]}",
		"T9001":     "{Replaced [{TA9001 Entering}]}",
		"T9002":     "{Outdated [{TA9002 Staying}]}",
		"T1021.004": "{SSH [{TA0008 Lateral Movement}]}",
		"T9":        "{ []}",
	} {
		if got := fmt.Sprint(names[id]); got != want {
			t.Errorf("%s is %s, want %s", id, got, want)
		}
	}
	for _, content := range []string{"", strings.Repeat("damaged ", 100)} {
		names, err := Load(t.Context(), write(t, filepath.Join(t.TempDir(), "mitre.db"), []byte(content)))
		if err == nil || names["T1110"].name != "Brute Force" {
			t.Errorf("a file with %.8q gives %v, %v", content, names["T1110"], err)
		}
	}
}

func TestFind(t *testing.T) {
	home := t.TempDir()
	shared, own := Paths(home)[0], Paths(home)[1]
	write(t, filepath.Join(shared, "agent.conf"), nil)
	if got := Find(home); got != "" {
		t.Errorf("with only a group named mitre.db: %s", got)
	}
	if err := os.RemoveAll(shared); err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{own, shared} {
		write(t, path, nil)
		if got := Find(home); got != path {
			t.Errorf("got %s, want %s", got, path)
		}
	}
}

// The built-in names give each recorded alert of Wazuh 4.7.5 its names and tactics.
func TestBuiltIn_Recorded(t *testing.T) {
	member, count := regexp.MustCompile(`"mitre": ?(\{"id"[^}]*\})`), 0
	for _, name := range []string{"live", "builtin", "ruleset-stock", "ruleset-win"} {
		for _, found := range member.FindAllSubmatch(recording.Read(t, "golden/analysis/"+name+".jsonl"), -1) {
			var want, got struct{ ID, Tactic, Technique []string }
			if err := json.Unmarshal(found[1], &want); err != nil {
				t.Fatal(err)
			}
			for _, id := range want.ID {
				got.ID, got.Technique = append(got.ID, id), append(got.Technique, BuiltIn()[id].name)
				for _, tactic := range BuiltIn()[id].tactics {
					if !slices.Contains(got.Tactic, tactic.Name) {
						got.Tactic = append(got.Tactic, tactic.Name)
					}
				}
			}
			count++
			if fmt.Sprintf("%q", got) != fmt.Sprintf("%q", want) {
				t.Errorf("got %q, want %q", got, want)
			}
		}
	}
	if count == 0 {
		t.Error("no recorded alert has a technique")
	}
}
