package keyadmin_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"testudo/internal/agents/enrol/keyadmin"
	"testudo/internal/agents/enrol/keystore"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
)

func lines(t *testing.T, dir string) []string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(dir, layout.Keys))
	if err != nil {
		t.Fatal(err)
	}
	return strings.Split(strings.TrimSpace(string(text)), "\n")
}

func TestFile_AddsAndRemoves(t *testing.T) {
	dir := newHome(t, "master", "007 web-01 10.0.0.7 k7\n")
	keys := open(t, dir, keyadmin.File)
	k, err := keys.Add(t.Context(), keyadmin.Addition{Name: "db-01"})
	if err != nil || k.Text != "008" || k.Address != "any" || !regexp.MustCompile(`^[0-9a-f]{64}$`).MatchString(k.Secret.Reveal()) {
		t.Errorf("got %v, %v", k, err)
	}
	// This agent conflicts with two others: one by name and one by address.
	k, err = keys.Add(t.Context(), keyadmin.Addition{Name: "db-01", Address: "10.0.0.7", Key: agent.NewSecret("k9"), Replace: true})
	if err != nil || k.Text != "009" {
		t.Errorf("got %v, %v", k, err)
	}
	if got := strings.Join(lines(t, dir), "; "); got != "009 db-01 10.0.0.7 k9" {
		t.Errorf("the file holds %q", got)
	}
	if err := keys.Remove(t.Context(), "009", false); err != nil {
		t.Error(err)
	}
	if err := keys.Remove(t.Context(), "009", false); !errors.Is(err, keyadmin.ErrUnknown) {
		t.Errorf("removed twice: %v", err)
	}
}

func TestFile_RejectsInvalidAdditions(t *testing.T) {
	host, err := os.Hostname()
	if err != nil {
		t.Fatal(err)
	}
	dir := newHome(t, "master", "007 web-01 10.0.0.7 k7\n")
	keys := open(t, dir, keyadmin.File)
	for name, c := range map[string]struct {
		a    keyadmin.Addition
		want error
	}{
		"name":       {keyadmin.Addition{Name: "web-01"}, keystore.ErrDuplicateName},
		"address":    {keyadmin.Addition{Name: "web-02", Address: "10.0.0.7"}, keystore.ErrDuplicateAddress},
		"id":         {keyadmin.Addition{Name: "web-02", ID: "007"}, keystore.ErrDuplicateID},
		"own name":   {keyadmin.Addition{Name: host}, keystore.ErrDuplicateName},
		"groups":     {keyadmin.Addition{Name: "web-02", Groups: []string{"default"}}, keyadmin.ErrGroups},
		"a bad key":  {keyadmin.Addition{Name: "web-02", Key: agent.NewSecret("a b")}, keystore.ErrEntry},
		"a long id":  {keyadmin.Addition{Name: "web-02", ID: "123456789"}, keystore.ErrEntry},
		"no address": {keyadmin.Addition{Name: "web-02", Address: "10.0.0"}, nil},
	} {
		_, err := keys.Add(t.Context(), c.a)
		if err == nil || c.want != nil && !errors.Is(err, c.want) {
			t.Errorf("%s: got %v", name, err)
		}
	}
	if got := lines(t, dir); len(got) != 1 {
		t.Errorf("the file holds %q", got)
	}
}

func TestFile_ManyAtOnce(t *testing.T) {
	dir := newHome(t, "master", "002 a2 any other\n")
	keys := open(t, dir, keyadmin.File)
	var list []agent.Key
	for i := 1; i <= 300; i++ {
		id := agent.ID(i)
		list = append(list, agent.Key{ID: id, Text: id.String(), Name: fmt.Sprintf("a%d", i), Address: "any", Secret: agent.NewSecret("key" + id.String())})
	}
	list[1].Name = "a-2" // conflicts with the existing agent 002
	reported := 0
	err := keys.Import(t.Context(), list, false, func(k agent.Key, outcome keyadmin.Outcome, err error) {
		if want := list[reported]; !reflect.DeepEqual(k, want) {
			t.Fatalf("reported %s, want %s", k.Text, want.Text)
		}
		if failed := k.Text == "002"; failed != (outcome == keyadmin.Failed) || failed != errors.Is(err, keystore.ErrDuplicateID) {
			t.Errorf("%s: %v, %v", k.Text, outcome, err)
		}
		reported++
	})
	if err != nil || reported != 300 {
		t.Errorf("reported %d keys, %v", reported, err)
	}
	var ids []string
	kept := 0
	if err := keys.Import(t.Context(), list[2:], false, func(k agent.Key, outcome keyadmin.Outcome, _ error) {
		ids = append(ids, k.Text)
		if outcome == keyadmin.Kept {
			kept++
		}
	}); err != nil || kept != 298 {
		t.Errorf("kept %d, %v", kept, err)
	}
	most := 0
	removed, err := keys.RemoveAll(t.Context(), append(ids, "999"), func(done, total int) { most = max(most, done*1000/total) })
	if err != nil || removed != 298 || most < 990 {
		t.Errorf("removed %d, %v; progress reached %d per mille", removed, err, most)
	}
	if got := lines(t, dir); len(got) != 2 {
		t.Errorf("%d lines are left", len(got))
	}
}

// Import treats "7" and "007" as the same id. It refuses an agent if the other spelling is
// in client.keys or earlier in the imported list.
func TestFile_ImportsNoIDTwice(t *testing.T) {
	dir := newHome(t, "master", "007 web-01 any k7\n009 !old any k9\n")
	keys := open(t, dir, keyadmin.File)
	var list []agent.Key
	for i, id := range []string{"7", "0008", "008", "9", "007"} {
		number, err := agent.ParseID(id)
		if err != nil {
			t.Fatal(err)
		}
		list = append(list, agent.Key{ID: number, Text: id, Name: fmt.Sprint("new-", i), Address: "any", Secret: agent.NewSecret("k")})
	}
	list[4] = agent.Key{ID: 7, Text: "007", Name: "web-01", Address: "any", Secret: agent.NewSecret("k7")}
	var got []string
	err := keys.Import(t.Context(), list, false, func(k agent.Key, outcome keyadmin.Outcome, err error) {
		got = append(got, fmt.Sprintf("%s %v %v", k.Text, outcome, errors.Is(err, keystore.ErrDuplicateID)))
	})
	if want := "7 2 true; 0008 0 false; 008 2 true; 9 0 false; 007 1 false"; err != nil || strings.Join(got, "; ") != want {
		t.Errorf("got %q, %v", got, err)
	}
}

// client.keys may be edited while a node without enrolment service is running.
func TestFile_NodeWithoutEnrolment(t *testing.T) {
	dir := newHome(t, "master", "")
	settings := filepath.Join(dir, "etc/testudo.yaml")
	text, err := os.ReadFile(settings)
	if err != nil {
		t.Fatal(err)
	}
	changed := strings.Replace(string(text), `#enrolment: "embedded"`, `enrolment: "external"`, 1)
	if changed == string(text) {
		t.Fatal("no setting of enrolment in a new home")
	}
	if err := os.WriteFile(settings, []byte(changed), 0o600); err != nil {
		t.Fatal(err)
	}
	addWhileLocked(t, dir, "")
}

func TestFile_NodeStartedAsClusterDaemon(t *testing.T) {
	dir := newHome(t, "master", "")
	withAuth(t, dir)
	addWhileLocked(t, dir, home.Daemon)
}

// addWhileLocked adds an agent while a node holds the lock on the installation
// directory.
func addWhileLocked(t *testing.T, dir, as string) {
	t.Helper()
	lock, err := home.LockAs(dir, as)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = lock.Release() }()
	keys := open(t, dir, keyadmin.File)
	if _, err := keys.Add(t.Context(), keyadmin.Addition{Name: "web-01"}); err != nil {
		t.Error(err)
	}
}
