package settings

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/ledger"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/ledgertest"
	"testudo/internal/testkit/pairtest"
)

const webhook = "<integration><name>slack</name><hook_url_file>%s</hook_url_file><alert_format>json</alert_format></integration>"

func TestFollow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b := pair(t)
		a.edit(">3<", ">7<")
		a.edit("<use_password>no", "<use_password>yes")
		a.add(fmt.Sprintf(webhook, a.path("etc/hooks/slack")) + fmt.Sprintf(webhook, "/run/secrets/other"))
		a.write("etc/hooks/slack", "https://192.0.2.9/hidden\n")
		a.write(layout.Settings, "version: 4.7.5\nnotifications:\n  max_age: 1h\n")
		a.write(layout.LocalInternalOptions, "analysisd.debug=1\n")
		a.write("ruleset/sca/new.yml", "policy")
		check.Must(t, os.Remove(a.path("ruleset/rules/3.xml")))
		aSecond()
		a.wantLevel(7)
		b.wantLevel(7)
		b.wantFile(config.ConfPath, "<node_name>b<", "<key>bbbb", "<port>2098<", ">etc/hooks/slack<")
		b.wantFile("etc/hooks/slack", "hidden")
		b.wantFile(layout.LocalInternalOptions, "debug=1")
		b.wantFile("ruleset/sca/new.yml", "policy")
		b.wantNoFile("ruleset/rules/3.xml", layout.UndoneDir, layout.SettingsJournal)
		if got := b.read(layout.Settings); got != "notifications:\n  max_age: 1h\nsettings:\n  follow: true\n" {
			t.Errorf("testudo.yaml is:\n%s", got)
		}
		password := a.read(layout.EnrolPassword)
		if len(password) < 32 || b.read(layout.EnrolPassword) != password {
			t.Errorf("the nodes have the passwords %q and %q", password, b.read(layout.EnrolPassword))
		}
		a.log.Want(t, "/run/secrets/other, which is outside etc/")
		if logs := a.log.String() + b.log.String(); strings.Contains(logs, "hidden") || strings.Contains(logs, password[:32]) {
			t.Errorf("a secret is in the log:\n%s", logs)
		}

		a.write("etc/hooks/slack", "https://192.0.2.9/second\n")
		aSecond()
		b.wantFile("etc/hooks/slack", "second")
		a.edit(fmt.Sprintf(webhook, a.path("etc/hooks/slack")), "")
		check.Must(t, os.RemoveAll(a.path("etc/hooks")), os.RemoveAll(a.path("ruleset/sca")))
		aSecond()
		b.wantNoFile("etc/hooks/slack", "ruleset/sca/new.yml")
	})
}

func TestNothingHappensWithoutFollowers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b := newNode(t, "a", "auto"), newNode(t, "b", "auto")
		a.lead(nil)
		b.follow(a)
		a.edit(">3<", ">7<")
		b.edit(">3<", ">5<")
		aWhile()
		b.wantFile(config.ConfPath, ">5<")
		for _, n := range []*testNode{a, b} {
			n.wantLevel(0)
			n.wantNoFile(layout.SettingsState)
		}
	})
}

func TestRescanWaitsForACopy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, _ := pair(t)
		a.write("ruleset/rules/4.xml", "<group/>")
		var rescan sync.WaitGroup
		rescan.Go(func() { a.master.Rescan(t.Context()) })
		pairtest.Quiet(settleTime / 2)
		if a.master.Review().Accepted["ruleset/rules/4.xml"] != nil {
			t.Error("half of the copy is accepted")
		}
		a.write("ruleset/rules/5.xml", "<group/>")
		rescan.Wait()
		if a.master.Review().Accepted["ruleset/rules/5.xml"] == nil {
			t.Error("Rescan has returned before the copy was accepted")
		}
	})
}

func TestCrashBetweenTwoFiles(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newNode(t, "b", "true")
		b.write(layout.SettingsJournal, string(Set{
			"ruleset/rules/0.xml": []byte("new"),
			"ruleset/rules/1.xml": []byte("new"),
			"ruleset/rules/2.xml": nil,
			layout.Keys:           []byte("x"),
		}.encode()))
		b.write("ruleset/rules/1.xml", "edited since")
		journal, err := os.Stat(b.path(layout.SettingsJournal))
		check.Must(t, err, os.Chtimes(b.path("ruleset/rules/1.xml"), journal.ModTime(), journal.ModTime().Add(idlePoll)))
		if notes := b.start(); !strings.Contains(notes, "completed") {
			t.Errorf("notes: %s", notes)
		}
		b.wantFile("ruleset/rules/0.xml", "new")
		b.wantFile("ruleset/rules/1.xml", "edited since")
		b.wantNoFile("ruleset/rules/2.xml", layout.SettingsJournal, layout.Keys)
	})
}

func TestEditsOnAFollower(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b := pair(t)
		b.edit("2098", "3000")
		b.edit("<alerts>", "<!-- a note --><alerts>")
		aWhile()
		b.wantFile(config.ConfPath, "<port>3000<", "a note")
		b.wantNoFile(layout.UndoneDir)

		b.edit(">3<", ">5<")
		b.edit("3000", "3001")
		b.write("ruleset/rules/mine.xml", "mine")
		aWhile()
		b.wantFile(config.ConfPath, "<port>3001<", ">3<")
		b.wantNoFile("ruleset/rules/mine.xml")
		b.log.Want(t, "Undoing a local change to alerts.log_alert_level, ruleset/rules/mine.xml", "on the master, a,", layout.Overrides)
		if !strings.Contains(b.saved(config.ConfPath), ">5<") || b.saved("ruleset/rules/mine.xml") != "mine" {
			t.Error("the edits aren't saved")
		}

		b.write(config.ConfPath, "<ossec_config>")
		b.write(layout.Overrides, "alerts.log_alert_level: 11\n")
		a.edit(">3<", ">7<")
		aWhile()
		b.wantFile(config.ConfPath, "<port>3001<", ">7<")
		b.wantLevel(11)
	})
}

func TestReplacedCommentsAreSaved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b := pair(t)
		b.add("<remote><connection>secure</connection></remote>") // the master has none
		b.write(config.APIConfPath, "# mine\n")                   // nor this file
		b.edit("<alerts>", "<!-- a note --><alerts>")
		aWhile()
		b.start()
		b.follow(a)
		a.edit(">3<", ">7<")
		a.write(config.APIConfPath, "# the master's\n")
		aSecond()
		b.wantLevel(7)
		b.log.Want(t, "Undoing a local change to api/configuration/api.yaml, etc/ossec.conf")
		if !strings.Contains(b.saved(config.ConfPath), "a note") || b.saved(config.APIConfPath) != "# mine\n" {
			t.Errorf("the comments aren't saved:\n%s", b.log)
		}

		a.edit(">7<", ">8<")
		aSecond()
		b.wantLevel(8)
		if b.log.Count("Undoing") != 1 {
			t.Errorf("an unedited file counts as edited:\n%s", b.log)
		}
	})
}

func TestFollowerThatCantFollow(t *testing.T) {
	for reason, c := range map[string]struct {
		file, text string // on the follower
	}{
		"etc/overrides.yaml:1": {layout.Overrides, "syslog_output.port: 1514\n"},
		"ruleset/rules/new":    {"ruleset/rules/new.xml/.hidden", ""}, // fails after ossec.conf is written
	} {
		t.Run(reason, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				a, b := pair(t)
				a.add("<syslog_output><server>192.0.2.5</server></syslog_output>")
				aSecond()
				b.write(c.file, c.text)
				aWhile()
				before := b.read(config.ConfPath)
				a.add("<syslog_output><server>192.0.2.6</server></syslog_output>")
				a.write("ruleset/rules/new.xml", "<group/>")
				aSecond()
				b.wantCondition(condUnusable.Name, reason)
				a.wantCondition(condNotFollowed.Name, "b: ")
				if b.read(config.ConfPath) != before {
					t.Errorf("ossec.conf has changed:\n%s", b.read(config.ConfPath))
				}
				check.Must(t, os.RemoveAll(b.path(strings.TrimSuffix(c.file, "/.hidden"))))
				aWhile()
				b.wantFile(config.ConfPath, "192.0.2.6")
				b.wantCondition(condUnusable.Name, "")
				a.wantCondition(condNotFollowed.Name, "")
			})
		})
	}
}

func TestWazuhsDaemonsKeepTheirOptions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const options = "syscheck.debug=0\nwazuh_clusterd.debug=0\n"
		a, b, c := newNode(t, "a", "true"), newNode(t, "b", "true"), newNode(t, "c", "true")
		a.write(config.OptionsPath, "wazuh_clusterd.debug=0\n")
		a.lead(nil)
		b.write(layout.Settings, "settings:\n  follow: true\nservices:\n  analysis: external\n")
		for _, n := range []*testNode{b, c} { // c has replaced the daemon
			n.write("bin/"+config.AnalysisService.Daemon(), "")
			n.write(config.OptionsPath, options)
			n.follow(a)
		}
		b.wantCondition(condUnusable.Name, "add them there: syscheck.debug")
		b.wantFile(config.OptionsPath, options)
		c.wantCondition(condUnusable.Name, "")

		a.write(config.OptionsPath, "syscheck.debug=1\nwazuh_clusterd.debug=0\n")
		aSecond()
		b.wantCondition(condUnusable.Name, "")
		b.wantFile(config.OptionsPath, "syscheck.debug=1")
	})
}

func TestFaultsOfTheMasterAndOfAFollower(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b := pair(t)
		a.write(layout.Overrides, "integration.hook_url: https://192.0.2.9/\nintegration.name: slack\nintegration.alert_format: json\n")
		a.add("<integration><name>slack</name></integration>") // works on the master only
		aSecond()
		a.wantCondition(condHeld.Name, "integration")
		b.wantCondition(condUnusable.Name, "")
		a.edit(">3<", ">7<")
		aSecond()
		a.accept.Store(true)
		aSecond()
		b.wantLevel(7)

		a, b = pair(t)
		b.write(layout.Overrides, "integration.hook_url: []\nintegration.alert_format: []\n")
		a.add("<integration><name>slack</name><hook_url>https://192.0.2.9/</hook_url><alert_format>json</alert_format></integration>")
		aSecond()
		a.wantCondition(condHeld.Name, "")
		b.wantCondition(condUnusable.Name, "integration")
	})
}

func TestFailover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l ledgertest.Ledger
		a, b, c := newNode(t, "a", "true"), newNode(t, "b", "true"), newNode(t, "c", "false")
		a.lead(l.Elect())
		a.edit(">3<", ">7<")
		aSecond()

		lease := l.Elect()
		a.edit(">7<", ">8<") // too late for the ledger
		aSecond()
		commits := l.Commits()
		b.lead(lease)
		b.wantLevel(7) // before it serves, and although it never heard from a
		a.follow(b)
		a.wantFile(config.ConfPath, ">7<")
		if !strings.Contains(a.saved(config.ConfPath), ">8<") || l.Commits() != commits {
			t.Errorf("the late edit isn't saved, or the new master has changed the settings:\n%s", a.log)
		}

		b.stop()
		c.edit(">3<", ">12<")
		c.lead(l.Elect())
		b.edit(">7<", ">9<")
		b.follow(c)
		b.wantFile(config.ConfPath, ">7<")
		c.wantFile(config.ConfPath, ">12<")
		c.wantCondition(condHeld.Name, "doesn't follow")
		if !c.master.Publishes() || c.master.Applies() {
			t.Error("c must pass the settings on, and not count its own files as applied")
		}
	})
}

func TestElectedMasterHasNoHistoryOfItsOwnFiles(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l ledgertest.Ledger
		for _, c := range []struct {
			follow string
			want   bool
		}{{"auto", false}, {"true", true}, {"false", false}} {
			a, b := newNode(t, "a", c.follow), newNode(t, "b", c.follow)
			if c.follow == "false" { // a follower makes it pass the ledger's settings on
				b = newNode(t, "b", "true")
			}
			a.lead(l.Elect())
			b.follow(a)
			if got := a.master.Review() != nil; got != c.want {
				t.Errorf("with follow: %s, the history gets the settings: %t", c.follow, got)
			}
		}
	})
}

func TestUpload(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l ledgertest.Ledger
		a, b := newNode(t, "a", "true"), newNode(t, "b", "true")
		a.lead(l.Elect())
		b.follow(a)
		upload := func(n *testNode, to func(context.Context, []byte, func() error) error, old, text string) error {
			text = n.edited(old, text)
			return to(t.Context(), []byte(text), func() error { n.write(config.ConfPath, text); return nil })
		}
		commits := l.Commits()
		check.Must(t, upload(a, a.master.Upload, ">3<", ">7<"))
		a.wantLevel(7)
		if l.Commits() != commits+1 {
			t.Error("the upload was answered before its commit")
		}
		if err := upload(a, a.master.Upload, "<alerts>", fmt.Sprintf(webhook, "etc/absent")+"<alerts>"); !errors.Is(err, ErrRefused) {
			t.Errorf("a broken upload gives %v", err)
		}
		aSecond()
		check.Must(t, upload(b, b.worker.Upload, "2098", "3000"))
		if err := upload(b, b.worker.Upload, ">7<", ">5<"); !errors.Is(err, ErrRefused) || !strings.Contains(err.Error(), "alerts.log_alert_level on the master, a,") {
			t.Errorf("an upload to a follower gives %v", err)
		}
		l.Elect()
		if err := upload(a, a.master.Upload, ">7<", ">9<"); !errors.Is(err, ledger.ErrDeposed) {
			t.Errorf("an upload to a deposed master gives %v", err)
		}
		a.wantFile(config.ConfPath, ">7<")
		b.wantFile(config.ConfPath, ">7<", "3000")
	})
}

func TestJoinAndMigrate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b, c := newNode(t, "a", "true"), newNode(t, "b", "auto"), newNode(t, "c", "auto")
		a.edit(">3<", ">7<")
		a.edit("<use_password>no</use_password>", "<use_source_ip>no</use_source_ip>") // both are defaults
		a.write("ruleset/rules/0.xml", "other")
		a.lead(nil)
		snapshot, err := a.master.Snapshot(t.Context())
		_, joinErr := Join(b.dir, snapshot, false)
		check.Must(t, err, joinErr)
		b.wantFile(config.ConfPath, ">7<", "<node_name>b<")
		b.wantFile("ruleset/rules/0.xml", "<group/>")

		c.follow(a)
		if names, err := c.worker.Differences(t.Context()); err != nil || !slices.Equal(names, []string{"alerts.log_alert_level", "ruleset/"}) {
			t.Errorf("Differences = %q, %v", names, err)
		}
		check.Must(t, c.keeper.SetFollow(true))
		aWhile()
		c.wantLevel(7)
		c.log.Want(t, "now follows")
	})
}
