package groups

import (
	"slices"
	"testing"

	"testudo/internal/files/manifest"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
)

func TestBuilder_TheNextMasterWritesNothing(t *testing.T) {
	items := manifest.DefaultItems()
	first, second := newFixture(t), newFixture(t)
	for _, w := range []*fixture{first, second} {
		w.cfg.Excluded = items.Excluded
		w.source.set("default,web")
		if err := w.root.MkdirAll("queue/alerts", 0o750); err != nil {
			t.Fatal(err)
		}
		if err := WriteCommands(w.root, ""); err != nil {
			t.Fatal(err)
		}
	}
	written := []string{"default/agent.conf", "web/agent.conf", "web/agent.conf~", "web/sub/list.txt", "web/sub/list.tmp", "web/ossec.conf"}
	for _, name := range written {
		first.put(layout.SharedDir+"/"+name, "content of "+name)
	}
	first.scan()

	for _, name := range append(written, "default/merged.mg", "web/merged.mg") {
		if _, err := items.Match(layout.SharedDir + "/" + name); err == nil {
			second.put(layout.SharedDir+"/"+name, first.read(layout.SharedDir+"/"+name))
		}
	}
	multigroup := layout.MultigroupsDir + "/" + agent.GroupHash("default,web") + "/" + layout.MergedName
	second.put(multigroup, first.read(multigroup))
	if r := second.scan(); r.Written > 0 || r.Groups != 2 || r.Multigroups != 1 {
		t.Errorf("got %+v, want two groups, one multigroup and nothing written", r)
	}
}

func TestRemoveRemnants(t *testing.T) {
	w := newFixture(t)
	for _, name := range []string{"default/a~", "known/a~", "backup/a~", "nested/sub/a.tmp", "files/a~", "files/sub/b"} {
		w.put(layout.SharedDir+"/"+name, "text")
	}
	if err := w.root.Mkdir(layout.SharedDir+"/empty", 0o750); err != nil {
		t.Fatal(err)
	}
	if err := RemoveRemnants(w.root, func(name string) bool { return name == "known" }, manifest.DefaultItems().Excluded); err != nil {
		t.Fatal(err)
	}
	if got, err := List(w.root); err != nil || !slices.Equal(got, []string{"default", "files", "known"}) {
		t.Errorf("groups left: %v, error %v", got, err)
	}
}
