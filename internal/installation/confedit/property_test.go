package confedit

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/long"
)

// TestDraft_KeepsEveryOtherByte sets and unsets random keys in random files of users. After each step,
// the key has its value, no other key has changed, and only lines of that key differ.
func TestDraft_KeepsEveryOtherByte(t *testing.T) {
	const steps = 25
	for seed := range uint64(long.Pick(16, 400)) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			w := &writer{Rand: rand.New(rand.NewPCG(seed, 0))}
			d := newDraft(t, Files{config.ConfPath: w.conf(), layout.Settings: w.settings()})
			for range steps {
				changeRandomKey(t, w, d)
				d = d.Clone() // forget which keys this step has set
			}
		})
	}
}

func changeRandomKey(t *testing.T, w *writer, d *Draft) {
	name := pick(w, popularKeys...)
	if w.IntN(3) == 0 {
		name = pick(w, d.keys...).Path
	}
	k, err := d.Key(name)
	check.Must(t, err)
	before := d.Clone()
	typed := w.valueFor(k)
	protocols, _ := d.Get(d.fixedKey("syslog.protocol"))
	isRefused := name == "syslog.port" && slices.Equal(protocols, []string{overTLS})
	if w.IntN(3) == 0 || typed == nil || isRefused {
		typed = nil
		check.Must(t, d.Unset(name))
	} else {
		check.Must(t, d.Set(name, typed...))
	}
	defer func() {
		if t.Failed() {
			t.Fatalf("%s = %q has turned\n%s\ninto\n%s", name, typed, before.files[k.File], d.files[k.File])
		}
	}()

	got, isSet := d.Get(k)
	want, _ := k.Parse(typed)
	isSyslog := strings.HasPrefix(name, "syslog.")
	if isSyslog && !isSet {
		got = k.Default
	}
	switch {
	case typed == nil && isSet && (!isSyslog || !sameItems(got, k.Default)):
		t.Errorf("it is still %q", got)
	case typed != nil && !sameItems(got, want):
		t.Errorf("it is %q", got)
	}
	checkOtherKeys(t, before, d, k)
	for _, file := range []string{config.ConfPath, layout.Settings} {
		checkOtherBytes(t, string(before.files[file]), string(d.files[file]), linesOf(k, file))
	}

	if typed != nil {
		again := d.Clone()
		check.Must(t, again.Set(name, typed...))
		if !maps.EqualFunc(again.files, d.files, slices.Equal) {
			t.Error("a second Set has changed the files")
		}
	}
}

func sameItems(a, b []string) bool {
	return slices.Equal(slices.Sorted(slices.Values(a)), slices.Sorted(slices.Values(b)))
}

var mailSettings = regexp.MustCompile(`^(global\.|mail|notifications\.unusable)`)

// checkOtherKeys compares the settings as the node reads them.
func checkOtherKeys(t *testing.T, before, after *Draft, k *Key) {
	isRelated := func(setting string) bool {
		stem := strings.TrimSuffix(k.Setting, "_file")
		isMail := strings.HasPrefix(k.Path, "mail.") && mailSettings.MatchString(setting)
		isSyslog := strings.HasPrefix(k.Path, "syslog.") && strings.HasPrefix(setting, "remote.") && !strings.Contains(setting, "secure")
		return strings.HasPrefix(setting, stem) || isMail || isSyslog
	}
	was, is := before.Config(), after.Config()
	if strings.HasPrefix(k.Path, "services.") { // it decides which sections the node reads
		return
	}
	for _, setting := range was.Changes(is) {
		if !isRelated(setting) {
			t.Errorf("%s has changed too", setting)
		}
	}
}

var userComment = regexp.MustCompile(`note \d+`)

// checkOtherBytes checks that all comments stay, and in their order all lines that isOwn doesn't match.
func checkOtherBytes(t *testing.T, before, after string, isOwn *regexp.Regexp) {
	before, hadMark := strings.CutPrefix(before, "\ufeff")
	after, hasMark := strings.CutPrefix(after, "\ufeff")
	if hadMark != hasMark {
		t.Error("the byte order mark differs")
	}
	if !slices.Equal(userComment.FindAllString(before, -1), userComment.FindAllString(after, -1)) {
		t.Error("the comments differ")
	}
	if strings.Contains(before, "\r\n") && strings.Count(after, "\n") != strings.Count(after, "\r\n") {
		t.Error("the line ends are mixed")
	}
	if isOwn == nil {
		if before != after {
			t.Error("another file has changed")
		}
		return
	}
	others := func(text string) []string {
		lines := strings.Split(strings.ReplaceAll(text, "\r\n", "\n"), "\n")
		return slices.DeleteFunc(lines, isOwn.MatchString)
	}
	// The comment of a removed line gets a line of its own, and a new key can need a section.
	isLeftOver := regexp.MustCompile(`^\s*(# note \d+|( ?<!-- note \d+ -->)+|\w+:|</?(global|alerts)>)\s*$`).MatchString
	kept := others(before)
	for _, line := range others(after) {
		if len(kept) > 0 && line == kept[0] {
			kept = kept[1:]
		} else if !isLeftOver(line) {
			t.Errorf("the line %q is new", line)
		}
	}
	if len(kept) > 0 {
		t.Errorf("the line %q has changed", kept[0])
	}
}

// linesOf returns a pattern for the lines of a file that a change of k may touch, or nil for none.
func linesOf(k *Key, file string) *regexp.Regexp {
	section, option, isNested := strings.Cut(k.Setting, ".")
	switch {
	case file != k.File:
		return nil
	case k.Setting == "remote.syslog":
		return regexp.MustCompile(`</?(remote|connection|protocol|port|allowed-ips|ipv6|local_ip)>`)
	case file == config.ConfPath:
		return regexp.MustCompile(`<` + option + `[ />]|<` + section + `/>`)
	case section == listsSection:
		return regexp.MustCompile(`name: |url|every: `)
	case !isNested:
		option = section
	}
	option = strings.TrimSuffix(option, "_file")
	return regexp.MustCompile(`^[^#]*(\b` + option + `(_file)?"?:|` + section + `: [{~]|^ *- item)`)
}

// popularKeys are those that the generated files have, or whose edits are the most intricate.
var popularKeys = strings.Fields(`archives.enabled alerts.level agents.disconnected_after mail.to mail.server mail.level
	enrolment.password enrolment.port syslog.networks syslog.port syslog.protocol
	retention.alert_days retention.max_size mail.username mail.password indexer.suffixes log.format trusted_proxies
	heartbeat.url heartbeat.interval sigma.url backup.secret_key lists.blocked.url lists.tor.url`)

// writer makes files and values as different users would write them.
type writer struct {
	*rand.Rand
	notes int
}

func pick[T any](w *writer, choices ...T) T { return choices[w.IntN(len(choices))] }

// maybe returns a comment with a new number in a format, or "".
func (w *writer) maybe(format string) string {
	if w.IntN(3) > 0 {
		return ""
	}
	w.notes++
	return fmt.Sprintf(format, fmt.Sprint("note ", w.notes))
}

// save gives a text the line ends and the marks of a random editor.
func (w *writer) save(text string) []byte {
	text = pick(w, text, strings.TrimSuffix(text, "\n"))
	return []byte(pick(w, "", "\ufeff") + strings.ReplaceAll(text, "\n", pick(w, "\n", "\r\n")))
}

func (w *writer) conf() []byte {
	indent := pick(w, "  ", "\t", "")
	section := func(name string, options ...string) string {
		text := w.maybe(indent+"<!-- %s: <logall_json>yes</logall_json> é -->\n") + indent + "<" + name + ">\n"
		for _, option := range options {
			name, value, _ := strings.Cut(option, " ")
			text += w.maybe(indent + indent + "<!-- %s -->\n")
			text += indent + indent + element(name, value+w.maybe("<!-- %s -->")) + w.maybe(" <!-- %s -->") + "\n"
		}
		return text + indent + "</" + name + ">\n" + pick(w, "", "\n")
	}
	sections := []string{
		section("cluster", "key 9d273b53510fef702b54a92e9cffc82e", "disabled no", "nodes <node>192.0.2.1</node>"),
		section("remote", "connection secure", "port 1514"),
		section("auth", "port 1515", "use_password no"),
		pick(w, "", section("global", "logall_json no", "email_to a@example.org")),
		pick(w, "", section("global", "email_to b@example.org", "agents_disconnection_time 600", "logall_json yes")),
		pick(w, "", indent+"<alerts/>\n", section("alerts", "log_alert_level 3")),
		pick(w, "", section("remote", "connection syslog", "protocol udp", "allowed-ips 10.0.0.0/8", "allowed-ips 192.0.2.7")),
		section("localfile", "log_format syslog", "location /var/log/a & b.log"),
	}
	w.Shuffle(len(sections), func(i, j int) { sections[i], sections[j] = sections[j], sections[i] })
	text := w.maybe("<!-- %s -->\n") + "<ossec_config>\n"
	for _, s := range sections {
		text += s + pick(w, "", "", "</ossec_config>\n\n<ossec_config>\n")
	}
	return w.save(text + "</ossec_config>\n")
}

func (w *writer) settings() []byte {
	if w.IntN(5) == 0 {
		return w.save(config.Reference(nil))
	}
	indent := pick(w, "  ", "    ")
	line := func(text string) string { return w.maybe("# %s: é\n") + text + w.maybe("  # %s") + "\n" }
	section := func(name string, members ...string) string {
		switch w.IntN(5) {
		case 0:
			return line(name + ": {" + strings.Join(members, ", ") + "}")
		case 1:
			return line(name + "." + members[0])
		case 2:
			return pick(w, "", line(name+":"), line(name+": ~"))
		}
		text := line(name + ":")
		for _, member := range members {
			text += line(indent + member)
		}
		return text + pick(w, "", "\n")
	}
	sections := []string{
		section("retention", "alert_days:   30", `max_size: "70%"`),
		section("mail", "username: 'o''hara # x'", "tls: auto"),
		section("heartbeat", `url: "https://example.org/ping"`, "interval: 60s"),
		section("log", "format: text"),
		pick(w, "", line("indexer:")+line(indent+"suffixes:")+line(indent+"- item1")+line(indent+"- item2")+line(indent+"geoip: no")),
		pick(w, "", line("lists:")+line(indent+"- name: blocked")+line(indent+"  url: https://example.org/a")),
		line("auto_rebalance: on"),
	}
	w.Shuffle(len(sections), func(i, j int) { sections[i], sections[j] = sections[j], sections[i] })
	return w.save(pick(w, "", "---\n") + strings.Join(sections, ""))
}

// valueFor returns a random value that a key takes, or nil if it finds none.
func (w *writer) valueFor(k *Key) []string {
	number := fmt.Sprint(1 + w.IntN(16))
	candidates := slices.Concat(k.Choices, k.Default, []string{
		"yes", "off", number, number + "m", number + "d", "90s", number + "GiB", number + "%", "0.25", "4096",
		"a" + number + "@example.org,b@example.org", "10." + number + ".0.0/16, 2001:db8::1", "tcp,tls", "smtp.example.org:587",
		"https://example.org/" + number, "https://user:secret@example.org/?key=" + number, "s3://bucket/" + number,
		`it's "odd": #1, {really} \ & é`, "null", "010", "- x", certificate,
	})
	w.Shuffle(len(candidates), func(i, j int) { candidates[i], candidates[j] = candidates[j], candidates[i] })
	for _, text := range candidates {
		values, err := k.Parse([]string{text})
		_, escapeErr := escape(strings.Join(values, ""))
		fitsFile := k.File != config.ConfPath || k.IsHidden() || escapeErr == nil
		keepsServices := !strings.HasPrefix(k.Path, "services.") || text == cmp.Or(k.Default...)
		if err == nil && fitsFile && keepsServices {
			return []string{text}
		}
	}
	return nil
}
