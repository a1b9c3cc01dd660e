package localsettings

import (
	"slices"
	"strings"
	"testing"

	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/sorted"
)

func conf(sections string) string { return "<ossec_config>\n" + sections + "</ossec_config>\n" }

const aKey = "0123456789abcdef0123456789abcdef"

// cases gives the master's file, the follower's, and the follower's afterwards.
var cases = []struct{ name, file, master, own, want string }{
	{
		"comments and layout stay", config.ConfPath,
		conf("  <cluster>\n    <!-- who -->\n    <node_name>a</node_name>\n\n    <!-- secret -->\n    <key>" + aKey + "</key>\n    <hidden>yes</hidden>\n  </cluster>\n  <!-- new -->\n"),
		conf("  <cluster>\n    <!-- who -->\n    <node_name>b</node_name>\n\n    <!-- secret -->\n    <hidden>no</hidden>\n    <port>1600</port>\n  </cluster>\n"),
		conf("  <cluster>\n    <!-- who -->\n    <node_name>b</node_name>\n    <port>1600</port>\n\n    <!-- secret -->\n    <hidden>yes</hidden>\n  </cluster>\n  <!-- new -->\n"),
	},
	{
		"several blocks, and the last section counts", config.ConfPath,
		conf("<auth><port>1</port></auth>\n") + conf("<auth><port>2</port><purge>no</purge></auth>\n"),
		conf("<auth><port>3</port></auth>\n"),
		conf("<auth></auth>\n") + conf("<auth><port>3</port><purge>no</purge></auth>\n"),
	},
	{
		"new syslog sections bind the node's address", config.ConfPath,
		conf("<remote><connection>secure</connection><port>1</port></remote>\n<remote><connection>syslog</connection><port>514</port><local_ip>10.0.0.1</local_ip></remote>\n"),
		conf("<remote><connection>secure</connection><port>2</port><local_ip>10.0.0.2</local_ip></remote>\n"),
		conf("<remote><connection>secure</connection><port>2</port><local_ip>10.0.0.2</local_ip></remote>\n" +
			"<remote><local_ip>10.0.0.2</local_ip><connection>syslog</connection><port>514</port></remote>\n"),
	},
	{
		"an IPv6 address brings ipv6 along", config.ConfPath,
		conf("<remote><connection>secure</connection></remote>\n<remote><connection>syslog</connection></remote>\n"),
		conf("<remote><connection>secure</connection><port>2</port><local_ip>fd00::2</local_ip><ipv6>yes</ipv6></remote>\n"),
		conf("<remote><connection>secure</connection><port>2</port><local_ip>fd00::2</local_ip><ipv6>yes</ipv6></remote>\n" +
			"<remote><local_ip>fd00::2</local_ip><ipv6>yes</ipv6><connection>syslog</connection></remote>\n"),
	},
	{
		"the master's ipv6 stays with its address", config.ConfPath,
		conf("<remote><connection>syslog</connection><local_ip>fd00::1</local_ip><ipv6>yes</ipv6></remote>\n"),
		conf("<remote><connection>syslog</connection><local_ip>10.0.0.2</local_ip></remote>\n<alerts/>\n"),
		conf("<remote><connection>syslog</connection><local_ip>10.0.0.2</local_ip></remote>\n"),
	},
	{
		"a node keeps its choice of services", config.ConfPath,
		conf("<remote><connection>secure</connection></remote>\n<alerts/>\n"),
		conf("<auth><port>3</port><purge>no</purge></auth>\n"),
		conf("<alerts/>\n") + "\n" + conf("<auth><port>3</port><purge>no</purge></auth>\n"),
	},
	{
		"the neighbour is now in a comment", config.ConfPath,
		conf("<auth>\n<!--\n<purge>no</purge>\n-->\n</auth>\n"),
		conf("<auth>\n<purge>no</purge>\n<port>3</port>\n</auth>\n"),
		conf("<auth>\n<port>3</port>\n<!--\n<purge>no</purge>\n-->\n</auth>\n"),
	},
	{
		"an empty tag, CR LF and a key in a comment", config.ConfPath,
		"<ossec_config>\r\n<auth/>\r\n<!-- <key>" + aKey + "</key> -->\r\n</ossec_config>\r\n",
		conf("<auth><port>3</port></auth>\n"),
		conf("<auth><port>3</port></auth>\n<!-- <key>***</key> -->\n"),
	},
	{
		"YAML keeps comments and takes the master's indentation", layout.Settings,
		"# head\nversion: 4.7.5\nenrolment:\n    # where\n    address: 10.0.0.1\n    connections: 5\nmasters:\n- {name: a, address: x}\n# tail\n",
		"# head\nversion: auto\nenrolment:\n  # where\n  address: 10.0.0.2 # mine\nservices:\n  mail: external\n",
		"# head\nversion: auto\nenrolment:\n    # where\n    address: 10.0.0.2 # mine\n    connections: 5\n# tail\nservices:\n  mail: external\n",
	},
	{
		"braces and dotted keys", layout.Settings,
		"enrolment: {address: 10.0.0.1, connections: 5}\nmetrics: {}\n",
		"{enrolment.address: 10.0.0.2, metrics: {address: ''}}",
		"enrolment:\n  connections: 5\nmetrics:\n  address: ''\nenrolment.address: 10.0.0.2\n",
	},
	{"the master has no file", layout.Settings, "", "log:\n  format: json\nsettings:\n  follow: true\n", "settings:\n  follow: true\n"},
	{
		"the API", config.APIConfPath,
		"host: ['0.0.0.0']\nport: 1\nhttps:\n  cert: a.crt\n  use_ca: yes\n", "port: 2\nhost:\n  - '::'\n",
		"https:\n  use_ca: yes\nport: 2\nhost:\n  - '::'\n",
	},
}

func TestMerge(t *testing.T) {
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			shared, err := Share(c.file, []byte(c.master))
			if err != nil || strings.Contains(string(shared), aKey) {
				t.Fatalf("Share = %q, %v", shared, err)
			}
			if got, err := Merge(c.file, shared, []byte(c.own)); err != nil || string(got) != c.want {
				t.Errorf("Merge: %v\n%s\nwant:\n%s", err, got, c.want)
			}
			if got, _ := Merge(c.file, shared, []byte(c.master)); string(got) != c.master {
				t.Errorf("the master's own file became:\n%s", got)
			}
		})
	}
}

func TestWithOwn(t *testing.T) {
	for text, want := range map[string]string{
		"":                                    "settings:\n  follow: false\n",
		"settings:\n  #follow: auto\nlog:\n":  "settings:\n  follow: false\n  #follow: auto\nlog:\n",
		"settings:\n    follow: true\nlog:\n": "settings:\n    follow: false\nlog:\n",
		"settings.follow: true\n":             "settings:\n  follow: false\n",
	} {
		if got, err := WithOwn([]byte(text), config.FollowSetting, "false"); err != nil || string(got) != want {
			t.Errorf("WithOwn(%q) = %q, %v", text, got, err)
		}
	}
}

func TestValues_Differences(t *testing.T) {
	of := func(sections string) Values { return ValuesOf(config.ConfPath, []byte(conf(sections))) }
	a := of("<global><email_to>x</email_to></global><integration><name>a</name><level>3</level></integration><integration><name>b</name></integration>")
	b := of("<global>\n<!-- c --><email_to> x </email_to></global><integration><name>a</name></integration><integration><name>b</name><level>3</level></integration>")
	if got := a.Differences(b); !slices.Equal(got, []string{"integration"}) {
		t.Errorf("an option that moved to another section gives %q", got)
	}
}

// FuzzMerge checks that a follower gets the master's shared values and keeps its own, and that a
// second merge changes no value.
func FuzzMerge(f *testing.F) {
	for _, c := range cases {
		f.Add(uint8(slices.Index(Files(), c.file)), c.master, c.own)
	}
	f.Fuzz(func(t *testing.T, number uint8, master, own string) {
		file := Files()[int(number)%len(Files())]
		shared, err := Share(file, []byte(master))
		if err != nil {
			return
		}
		for path := range ValuesOf(file, shared) {
			if IsOwn(path) && strings.Contains(path, ".") && !strings.HasPrefix(path, "remote.") {
				t.Fatalf("the shared form has %s:\n%s", path, shared)
			}
		}
		got, err := Merge(file, shared, []byte(own))
		if err != nil {
			return
		}
		result, ofMaster, ofNode := ValuesOf(file, got), ValuesOf(file, shared), ValuesOf(file, []byte(own))
		for _, path := range slices.Concat(result.Differences(ofMaster), result.Differences(ofNode)) {
			want := ofMaster[path]
			if IsOwn(path) {
				want = ofNode[path]
			}
			section, _, _ := strings.Cut(path, ".")
			if file == config.ConfPath && slices.Contains([]string{"auth", "remote", "cluster"}, section) {
				continue // TestMerge covers how these sections are paired
			}
			if !slices.Equal(sorted.Strings(slices.Values(result[path])), sorted.Strings(slices.Values(want))) {
				t.Fatalf("%s is %q, want %q:\n%s", path, result[path], want, got)
			}
		}
		if again, err := Merge(file, shared, got); err != nil || len(ValuesOf(file, again).Differences(result)) > 0 {
			t.Fatalf("a second merge gives %v:\n%s\nafter:\n%s", err, again, got)
		}
	})
}

func TestWithoutMastersSections(t *testing.T) {
	for _, text := range []string{
		"backup:\n  # the store\n  url: s3://vault\nbucket.url: s3://alerts\n",
		"bucket.url: s3://alerts\nbackup.url: s3://vault",
		`{"backup": {"url": "s3://vault"}, "bucket": {"url": "s3://alerts"}}`,
	} {
		shared, err := Share(layout.Settings, []byte(text))
		got := ValuesOf(layout.Settings, WithoutMastersSections(shared))
		if err != nil || len(got) != 1 || got["bucket.url"] == nil {
			t.Errorf("%q: got %v, %v", text, got, err)
		}
	}
}
