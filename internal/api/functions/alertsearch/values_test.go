package alertsearch

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/result"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/long"
	"testudo/internal/testkit/storetest"
)

// The folder has a day of randomAlerts, with its index and its piece in the format of Testudo 0.4.
const (
	withoutValues = "testdata/without-values/"
	oldPiece      = "b/alerts/2026-05-14/000-0000000000000-5e58e1ccfa6772ae-1582883277/0000000000000-0000000139391-9b7fda0c.json.gz"
)

var oldDay = fileID{Day: 20260514}

func readOld(t *testing.T, name string) []byte {
	data, err := os.ReadFile(withoutValues + name)
	check.Must(t, err)
	return data
}

// worldWith returns a world whose node b has a compressed file of oldDay, and an index unless that is nil.
func worldWith(t *testing.T, archives bool, packed, index []byte) *world {
	w := newWorld(t, "a", "b")
	n := w.nodes[1]
	d := n.dir(archives)
	for name, data := range map[string][]byte{d.Name(oldDay) + ".gz": packed, d.IndexNames(oldDay)[1]: index} {
		path := filepath.Join(n.cfg.Home, name)
		check.Must(t, os.MkdirAll(filepath.Dir(path), 0o750))
		if data != nil {
			check.Must(t, os.WriteFile(path, data, 0o600))
		}
	}
	return w
}

type asker func(User, Query) *Result

// indexedSources returns the ways of searching a file with the values.
func indexedSources(t *testing.T, archives bool, packed, oldIndex []byte) map[string]asker {
	indexed := worldWith(t, archives, packed, oldIndex)
	indexed.nodes[1].index()
	uploaded := withBucket(t, worldWith(t, archives, packed, oldIndex))
	check.Must(t, uploaded.newUploader(uploaded.nodes[1], archives).Flush(t.Context()))
	uploaded.nodes[1].Connected = false
	return map[string]asker{"the index": indexed.ask, "the bucket": uploaded.ask}
}

func drawIndexedQuery(t *rapid.T, depth int) string {
	if kind := rapid.IntRange(0, 5).Draw(t, "operator"); depth > 0 && kind < 3 {
		a, b := drawIndexedQuery(t, depth-1), drawIndexedQuery(t, depth-1)
		return []string{"(" + a + " " + b + ")", "(" + a + " or " + b + ")", "not " + a}[kind]
	}
	fields := map[string][]string{
		"user": oddAccounts, "data.user": oddAccounts, "data.dstuser": oddAccounts, "data.win.eventdata.subjectDomainName": oddDomains,
		"srcip": oddAddresses, "data.srcip": oddAddresses, "mitre": oddTags, "rule.groups": oddTags, "rule.pci_dss": oddTags,
	}
	field := rapid.SampledFrom([]string{
		"user", "user", "user", "data.user", "data.dstuser", "data.win.eventdata.subjectDomainName",
		"srcip", "data.srcip", "mitre", "rule.groups", "rule.pci_dss",
	}).Draw(t, "field")
	value := alertquery.Quote(rapid.SampledFrom(fields[field]).Draw(t, "value"))
	forms := []string{value, value, value, "=" + value, value + "*", "*" + value, "*", "5..9", "10.0.0.0/29", `corp\*`}
	return field + ":" + rapid.SampledFrom(forms).Draw(t, "form")
}

func describeCounts(r *Result) string { return fmt.Sprint(names(r), r.Counts, r.Top) }

// expectAsRead compares the answers of sources with those of a node that reads every line.
func expectAsRead(t *testing.T, archives bool, packed []byte, sources map[string]asker) {
	read := worldWith(t, archives, packed, nil)
	ofOddGroup := user(t, `{"rbac_mode":"white","agent:read":{"agent:id:001":"allow","agent:id:003":"allow"}}`)
	matched := 0
	rapid.Check(t, func(t *rapid.T) {
		who := rapid.SampledFrom([]User{admin, ofOddGroup}).Draw(t, "user")
		q := Query{
			Text: drawIndexedQuery(t, 2), Archives: archives, Since: "2026-05-14", Until: "2026-05-14", Rows: 10, Values: MaxValues,
			Top: []string{"user", "srcip", "mitre", "rule.groups", "data.user", "data.user.name", "rule.pci_dss"},
		}
		want := read.ask(who, q)
		matched += len(want.Rows)
		for name, ask := range sources {
			if got := describeCounts(ask(who, q)); got != describeCounts(want) {
				t.Fatalf("%s gives for %s\n%s, want\n%s", name, q.Text, got, describeCounts(want))
			}
		}
	})
	if matched == 0 {
		t.Error("no query has a match")
	}
}

func packAlerts(t *testing.T, lines string) []byte {
	n := newWorld(t, "a").nodes[0]
	n.write(oldDay, lines)
	n.compress(oldDay)
	packed, err := os.ReadFile(n.path(oldDay) + ".gz")
	check.Must(t, err)
	return packed
}

func TestValues_AgreeWithReadingEveryAlert(t *testing.T) {
	long.SkipUnderRace(t)
	for i, archives := range []bool{false, true} {
		start := time.Date(2026, 5, 14, 10, 0, 0, 0, time.UTC)
		lines := randomAlerts(uint64(i), start, 80)
		if !archives {
			lines = strings.Repeat(" ", 1<<20-20_000) + lines // a block ends among them
		}
		packed := packAlerts(t, lines)
		expectAsRead(t, archives, packed, indexedSources(t, archives, packed, nil))
	}
}

func TestValues_IndexAndBucketOfThePreviousRelease(t *testing.T) {
	long.SkipUnderRace(t)
	packed, index := readOld(t, "ossec-alerts-14.json.gz"), readOld(t, "20260514-0.gz.index")
	sources := indexedSources(t, false, packed, index)
	sources["the old index"] = worldWith(t, false, packed, index).ask

	old := withBucket(t, newWorld(t, "a", "b"))
	piece := readOld(t, "piece.json.gz")
	check.Must(t, storetest.Open(t, old.server.Config("prod")).Add(t.Context(), oldPiece, bytes.NewReader(piece), int64(len(piece))))
	old.nodes[1].Connected = false
	sources["the old bucket"] = old.ask
	expectAsRead(t, false, packed, sources)
}

// The text is spoilt after the indexing, so the answers can only come from the index.
func TestValues_CommonQuestionsReadNoAlerts(t *testing.T) {
	w := newWorld(t, "a")
	n := w.nodes[0]
	n.raise(daysAgo(1),
		testAlert{age: day, agent: 1, data: `{"srcip":"192.0.2.1","dstuser":"Ann","win":{"eventdata":{"user":"CORP\\\\ann"}}}`},
		testAlert{age: day, agent: 1, data: `{"srcip":"192.0.2.2","dstuser":"-","dstip":"[2001:0DB8::1]:22","system_name":"fw.example"}`},
		testAlert{age: day, agent: 2, data: `{"srcip":"192.0.2.3","dstuser":"ann"}`},
	)
	n.compress(daysAgo(1))
	n.index()
	packed, err := os.ReadFile(n.path(daysAgo(1)) + ".gz")
	check.Must(t, err)
	clear(packed[40:100])
	check.Must(t, os.WriteFile(n.path(daysAgo(1))+".gz", packed, 0o600))

	reader := user(t, withoutAgent2)
	for text, want := range map[string]int{
		"user:ann": 1, "not user:*": 1, "srcip:192.0.2.0/24": 2, "rule.groups:ssh*": 2, "not mitre:T1110": 2,
		"ip:192.0.2.1": 1, "ip:2001:db8::1": 1, "ip:192.0.2.3": 0, "host:fw": 1, "host:web-001": 2, "host:web-002": 0,
	} {
		if r := w.ask(reader, Query{Text: text, Since: "48h", Count: true}); r.Counts.Total() != want || !r.Complete() {
			t.Errorf("%s counts %d with the gaps %v, want %d", text, r.Counts.Total(), r.Gaps, want)
		}
	}
	r := w.ask(reader, Query{Since: "48h", Top: []string{"user", "srcip", "rule.groups"}, Values: 1})
	got := fmt.Sprint(r.Top[0].Values, r.Top[0].Missing, r.Top[1].Values, r.Top[2].Values, r.Gaps)
	if got != "[{ann 1  false}] 1 [{192.0.2.1 1  false}] [{sshd 2  false}] []" {
		t.Errorf("got %s", got)
	}
	wantGaps(t, w.ask(reader, Query{Text: "data.port:*", Since: "48h", Count: true}), "can’t read all")
}

// earlierRelease drops the flag KnowsAccounts from requests, or else from replies.
type earlierRelease struct {
	*world
	isAsker bool
}

func (e earlierRelease) Call(ctx context.Context, r *dapi.Request) dapi.Answer {
	drop := func(json []byte) []byte {
		return bytes.ReplaceAll(json, []byte(`"knows_accounts"`), []byte(`"unknown"`))
	}
	if e.isAsker {
		r.Args = slices.Clone(r.Args)
		for i := range r.Args {
			r.Args[i].Value = drop(r.Args[i].Value)
		}
	}
	a := e.world.Call(ctx, r)
	if plain, ok := a.Result.(*result.Plain); ok && !e.isAsker {
		plain.Body = drop(plain.Body)
	}
	return a
}

func TestUser_AnswerWithAnEarlierReleaseIsIncomplete(t *testing.T) {
	for isAsker, want := range map[bool]string{true: askerLacksAccounts, false: nodeLacksAccounts} {
		w := newWorld(t, "a")
		w.cfg.Calls = earlierRelease{w, isAsker}
		wantGaps(t, w.find(admin, "data.dstuser:ann srcip:192.0.2.1", 1, ""))
		wantGaps(t, w.find(admin, "user:=ann", 1, ""), want)
		wantGaps(t, w.ask(admin, Query{Top: []string{"user"}, Values: 1}), want)
		feed, err := w.Follow(t.Context(), admin, Query{Text: "user:ann", Since: "1h"}, "")
		check.Must(t, err)
		if len(feed.Gaps) != 1 || feed.Gaps[0].Reason != want {
			t.Errorf("a follower gets the gaps %v", feed.Gaps)
		}
	}
}
