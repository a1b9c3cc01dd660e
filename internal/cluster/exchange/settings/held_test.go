package settings

import (
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"

	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/pairtest"
)

func TestBrokenChangeIsHeld(t *testing.T) {
	for reason, damage := range map[string]func(a *testNode){
		"etc/ossec.conf:":          func(a *testNode) { a.edit("</alerts>", "") },
		"etc/ossec.conf is missin": func(a *testNode) { check.Must(a.t, os.Remove(a.path(config.ConfPath))) },
		"text outside a section":   func(a *testNode) { a.edit("</ossec_config>", "</ossec_config>\n<oops") },
		"is outside":               func(a *testNode) { a.edit("</ossec_config>", "</ossec_config>\n<labels></labels>") },
		"etc/testudo.yaml:1":       func(a *testNode) { a.write(layout.Settings, "nonsense: 1\n") },
		"api.yaml:1":               func(a *testNode) { a.write(config.APIConfPath, "max_upload_size: huge\n") },
		"integration":              func(a *testNode) { a.add("<integration><name>slack</name></integration>") },
		"etc/absent":               func(a *testNode) { a.add(fmt.Sprintf(webhook, "etc/absent")) },
		"authd.pass":               func(a *testNode) { a.edit("<use_password>no", "<use_password>yes"); a.write(layout.EnrolPassword, "") },
		"invalid argument":         func(a *testNode) { a.write("ruleset/rules/0.xml", "broken") },
	} {
		t.Run(reason, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				a, b := pair(t)
				good := a.edited(">3<", ">7<")
				a.write(config.ConfPath, good)
				damage(a)
				aWhile()
				a.wantCondition(condHeld.Name, reason)
				a.wantLevel(3)
				b.wantLevel(3)
				if a.log.Count("are held back") != 1 {
					t.Errorf("want one line in:\n%s", a.log)
				}

				a.write(config.ConfPath, good)
				a.write(layout.Settings, "")
				a.write(config.APIConfPath, "")
				a.write("ruleset/rules/0.xml", "<group/>")
				aSecond()
				a.wantCondition(condHeld.Name, "")
				b.wantLevel(7)
			})
		})
	}
}

func TestSyntaxErrorIsNamedPlainly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, _ := pair(t)
		a.edit("</alerts>", "</alert>")
		aSecond()
		a.wantCondition(condHeld.Name, "etc/ossec.conf:14: closing tag")
	})
}

// A directory in the place of a file can't be read by any account.
func TestUnreadableFileHidesNoEdit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, _ := pair(t)
		good := a.read(config.ConfPath)
		check.Must(t, os.Mkdir(a.path("etc/token"), 0o750))
		a.add(fmt.Sprintf(webhook, "etc/token"))
		aSecond()
		r := a.master.Review()
		if len(r.Edited) != 1 || r.Edited[config.ConfPath] == nil || !strings.Contains(r.Held.Error(), "etc/token") {
			t.Fatalf("the held edits are %q, because of %v", r.Edited, r.Held)
		}
		check.Must(t, a.master.Restore(t.Context(), Set{config.ConfPath: r.Accepted[config.ConfPath]}, false))
		a.wantFile(config.ConfPath, good)

		check.Must(t, os.Mkdir(a.path(layout.EnrolPassword), 0o750))
		aSecond()
		if r := a.master.Review(); len(r.Edited) > 0 || r.Unread != layout.EnrolPassword {
			t.Errorf("the held edits are %q and %q", r.Edited, r.Unread)
		}
	})
}

func TestMissingPermissionNamesTheRemedy(t *testing.T) {
	h := home{options: config.LoadOptions{Home: t.TempDir()}}
	const want = "can't read etc/authd.pass; as root in the home, run 'chgrp --reference=etc etc/authd.pass && chmod ug+rX etc/authd.pass'"
	if err := h.explain(layout.EnrolPassword, &os.PathError{Op: "openat", Err: syscall.EACCES}); !strings.HasSuffix(err.Error(), want) {
		t.Error(err)
	}
}

func TestUndoneEditRaisesAWarning(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b := pair(t)
		b.edit(">3<", ">5<")
		aWhile()
		b.wantCondition(condUndone.Name, "etc/ossec.conf was undone, because the settings follow the master; the edited files are saved in "+undonePrefix)
		if remedy := b.health.All()[0].Remedy; !strings.Contains(remedy, "on the master, a,") {
			t.Error(remedy)
		}
		a.edit(">3<", ">5<")
		aSecond()
		b.wantCondition(condUndone.Name, "")

		b.edit(">5<", ">6<")
		aWhile()
		b.wantCondition(condUndone.Name, "was undone")
		b.stop() // an hour of polling takes too long
		a.stop()
		pairtest.Quiet(undoneTime)
		b.wantCondition(condUndone.Name, "")
	})
}

func TestLossOfPasswordNeedsTheOperator(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b := pair(t)
		a.write(layout.EnrolPassword, "chosen\n")
		a.edit("<use_password>no", "<use_password>yes")
		aSecond()
		check.Must(t, os.Remove(a.path(layout.EnrolPassword)))
		aWhile()
		a.wantCondition(condHeld.Name, "authd.pass is missing")
		a.wantNoFile(layout.EnrolPassword)
		b.wantFile(layout.EnrolPassword, "chosen")
		a.accept.Store(true)
		aSecond()
		if password := a.read(layout.EnrolPassword); len(password) < 32 || b.read(layout.EnrolPassword) != password {
			t.Errorf("the nodes have the passwords %q and %q", password, b.read(layout.EnrolPassword))
		}
	})
}

func TestLossOfRulesetNeedsTheOperator(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b := pair(t)
		for i := range 3 {
			check.Must(t, os.Remove(a.path(fmt.Sprintf("ruleset/rules/%d.xml", i))))
		}
		aWhile()
		a.wantCondition(condHeld.Name, "only 1 of its 4 files")
		b.wantFile("ruleset/rules/0.xml", "group")
		a.start()
		if a.keeper.CheckLoss() == nil {
			t.Error("after a restart the analysis may load the remains")
		}
		a.lead(nil)
		b.follow(a)
		a.accept.Store(true)
		aSecond()
		b.wantNoFile("ruleset/rules/0.xml")
		check.Must(t, a.keeper.CheckLoss(), b.keeper.CheckLoss())
	})
}

func TestRestartWithBrokenFiles(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b := pair(t)
		good := a.read(config.ConfPath)
		a.edit("</alerts>", "oops")
		aSecond()
		if notes := a.start(); !strings.Contains(notes, "last good settings") || a.read(config.ConfPath) != good || !strings.Contains(a.saved(config.ConfPath), "oops") {
			t.Fatalf("notes: %s\n%s", notes, a.read(config.ConfPath))
		}
		a.edit(">3<", ">9<") // while the node is off
		a.start()
		a.lead(nil)
		b.follow(a)
		b.wantLevel(9)

		a.stop()
		a.write(layout.Settings, "integrity:\n  hold_broken: false\n")
		a.add(fmt.Sprintf(webhook, "etc/absent"))
		if notes := a.start(); notes != "" {
			t.Errorf("without hold_broken: %s", notes)
		}
	})
}

func TestNewKeyOutlivesAHeldChange(t *testing.T) {
	key := strings.Repeat("n", 32)
	for name, steps := range map[string]func(a *testNode, setKey func()){
		"rotation, then a file that can't be parsed": func(a *testNode, setKey func()) {
			lock := a.keeper.Locker()
			lock.Lock()
			setKey()
			lock.Unlock()
			a.edit("</alerts>", "")
			a.start()
		},
		"edit beside an error": func(a *testNode, setKey func()) {
			setKey()
			a.write(layout.Settings, "nonsense: 1\n")
			a.start()
		},
		"edit, then a rollback": func(a *testNode, setKey func()) {
			setKey()
			check.Must(a.t, a.master.Restore(a.t.Context(), Set{config.ConfPath: a.master.Review().Accepted[config.ConfPath]}, false))
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				a, _ := pair(t)
				want := a.edited(strings.Repeat("a", 32), key)
				a.add(fmt.Sprintf(webhook, "etc/absent"))
				aSecond()
				steps(a, func() { a.edit(strings.Repeat("a", 32), key) })
				if got := a.read(config.ConfPath); got != want {
					t.Errorf("ossec.conf is:\n%s", got)
				}
			})
		})
	}
}

func TestHeldEditShowsNoOwnValues(t *testing.T) {
	for _, edit := range [][2]string{{"</alerts>", ""}, {"<key>", "<kye>"}, {"<key>", "<key"}, {"<key>aaaa", "<kye>new_"}} {
		synctest.Test(t, func(t *testing.T) {
			a, _ := pair(t)
			a.edit(edit[0], edit[1])
			aSecond()
			got := string(a.master.Review().Edited[config.ConfPath])
			if !strings.Contains(got, "<alerts>") || strings.Contains(got, "aaaaaaaa") || strings.Contains(got, "<node_name>") {
				t.Errorf("after the edit %q, the diff gets:\n%s", edit, got)
			}
		})
	}
}

func TestHeldOverridesCanBeDiscarded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, _ := pair(t)
		a.write(layout.Overrides, "alerts.log_alert_level: 5\n")
		aSecond()
		a.write(layout.Overrides, "[")
		aSecond()
		if got := a.master.Review().Edited; len(got) != 1 || string(got[layout.Overrides]) != "[" {
			t.Fatalf("the held edits are %q", got)
		}
		check.Must(t, a.master.Restore(t.Context(), Set{layout.Overrides: nil}, false))
		a.wantFile(layout.Overrides, "level: 5")
		a.wantCondition(condHeld.Name, "")
	})
}

func TestOverridesDontHideAnError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b := pair(t)
		a.write(layout.Overrides, "alerts.log_alert_level: 5\n")
		a.edit(">3<", ">high<")
		aSecond()
		a.wantCondition(condHeld.Name, "log_alert_level")
		b.wantCondition(condUnusable.Name, "")
	})
}
