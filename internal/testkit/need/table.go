package need

import (
	"cmp"
	"os"
	"runtime"
)

// Data and programs from outside the repository. An environment variable gives the path of
// each.
var (
	// Recordings is the directory that package recording reads.
	Recordings = row(Need{
		tests:  "replays of recorded traffic, and tests with Wazuh's ruleset",
		remedy: "name the recordings' directory in " + RecordingsVariable,
		find:   findRecordings,
		gaps:   holds("%s", "golden", "spec", "data/ruleset"),
	})
	// Reference is the directory with the programs that wrap Wazuh 4.7.5.
	Reference = row(Need{
		tests:  "interoperability with Wazuh 4.7.5",
		remedy: "see docs/internals/testing.md#tests-with-wazuh-nodes",
		find:   variable("TESTUDO_REFERENCE_HOME"),
		gaps:   holds("%s", "control", "ask", "call", "glue", "apid", "authd", "agent-auth", "listener", "remoted", "agent", "modules"),
	})
	// Releases is a directory with one reference installation of Wazuh for each release, in
	// VERSION/home.
	Releases = row(Need{
		tests:  "interoperability with other releases",
		remedy: "see docs/internals/testing.md#tests-with-wazuh-nodes",
		find:   variable("TESTUDO_REFERENCE_RELEASES"),
		gaps:   holds("%s.*/home", "4.4", "4.5", "4.6", "4.7", "4.8", "4.9", "4.10", "4.11", "4.12", "4.13", "4.14"),
	})
	// PreviousRelease is the program of the release before this one. Tests that need it are in
	// e2e/cluster and have "PreviousRelease" in their names, by which .ci/run finds them.
	PreviousRelease = row(Need{
		tests:  "clusters with nodes of the release before",
		remedy: "run .ci/run upgrade, or see CONTRIBUTING.md",
		find:   variable("TESTUDO_PREVIOUS_RELEASE"),
	})
	// GeoIPRuleTests is a directory with Wazuh's rule tests for GeoIP.
	GeoIPRuleTests = row(Need{
		tests:  "Wazuh's rule tests for GeoIP",
		remedy: "see CONTRIBUTING.md",
		find:   variable("TESTUDO_GEOIP_RULE_TESTS"),
	})
	// OpenSearch is the directory in which micromamba has installed OpenSearch and Java.
	OpenSearch = row(Need{
		tests:  "delivery to a real OpenSearch",
		remedy: "see CONTRIBUTING.md",
		find:   variable("TESTUDO_OPENSEARCH"),
		gaps:   holds("%s", "libexec/opensearch", "lib/jvm"),
	})
	// OIDCProvider is the directory in which npm has installed oidc-provider.
	OIDCProvider = row(Need{
		tests:  "single sign-on with a real provider",
		remedy: "see CONTRIBUTING.md",
		find:   variable("TESTUDO_OIDC_PROVIDER"),
		gaps:   holds("%s", "node_modules/oidc-provider"),
	})
	// Axe is the directory in which npm has installed axe-core.
	Axe = row(Need{
		tests:  "the accessibility of the web UI",
		remedy: "see CONTRIBUTING.md",
		find:   variable("TESTUDO_AXE"),
		gaps:   holds("%s", "node_modules/axe-core"),
	})
	// Collector is a build of the OpenTelemetry Collector, such as tools/otelcol or otelcol-contrib.
	Collector = row(Need{
		tests:  "logs from the OpenTelemetry Collector",
		remedy: "run .ci/release otlp, or see CONTRIBUTING.md",
		find:   variable("TESTUDO_OTELCOL"),
	})
	// SeaweedFS is the directory in which micromamba has installed SeaweedFS.
	SeaweedFS = row(Need{
		tests:  "alerts and backups in a real S3 server",
		remedy: "see CONTRIBUTING.md",
		find:   variable("TESTUDO_SEAWEEDFS"),
		gaps:   holds("%s", "bin/weed"),
	})
)

// Installed programs. If a Need covers several programs, Find returns the path of the
// first.
var (
	Chromium = row(Need{
		tests:  "the web UI in a browser",
		remedy: "install chromium, or name it in TESTUDO_CHROMIUM",
		find:   func() (string, error) { return programs(cmp.Or(os.Getenv("TESTUDO_CHROMIUM"), "chromium"))() },
		gaps:   chromiumStarts,
	})
	Nginx = row(Need{
		tests:  "agents behind nginx",
		remedy: "install nginx with its stream module",
		find:   findNginx,
	})
	Postfix = row(Need{
		tests:  "mail through Postfix",
		remedy: "install postfix, sasl2-bin and libsasl2-modules",
		find:   programs("/usr/sbin/postfix", "/usr/sbin/saslpasswd2"),
	})
	Journal = row(Need{
		tests:  "reading systemd's journal",
		remedy: "install systemd and systemd-journal-remote",
		find:   programs("journalctl", JournalWriter),
	})
	Rsyslog = row(Need{
		tests:  "logs from rsyslog, and alerts to it",
		remedy: "install rsyslog and rsyslog-gnutls",
		find:   findRsyslog,
	})
	SyslogNG   = row(Need{tests: "logs from syslog-ng", remedy: "run .ci/run, or install syslog-ng-core", find: programs(inPathOr("/usr/sbin/syslog-ng"))})
	FluentBit  = row(Need{tests: "logs from Fluent Bit", remedy: "install fluent-bit", find: programs(inPathOr("/opt/fluent-bit/bin/fluent-bit"))})
	Prometheus = row(Need{tests: "the alerting rules and the dashboard", remedy: "install prometheus", find: programs("prometheus", "promtool")})
	Nftables   = row(Need{tests: "blocking addresses", remedy: "install nftables and iproute2", find: programs("nft", "ip")})
	Kubernetes = row(Need{
		tests:  "the Helm chart",
		remedy: "install kubernetes-helm, kubernetes-server, kubernetes-client and etcd from conda-forge",
		find:   programs("helm", "kube-apiserver", "kubectl", "etcd"),
	})
	Compose = row(Need{
		tests:  "the compose file",
		remedy: "install haproxy and curl, and docker-compose from conda-forge",
		find:   programs("docker-compose", "/usr/sbin/haproxy", "curl"),
	})
	Guest = row(Need{
		tests:  "systemd, Docker and Podman in a virtual machine",
		remedy: "install qemu-system-x86, debootstrap, e2fsprogs and git",
		find:   programs("qemu-system-x86_64", "debootstrap", "mkfs.ext4", "dpkg-deb", "unshare", "git"),
	})
	KVM           = row(Need{tests: "the demo in a virtual machine", remedy: "use a machine with KVM", find: opens("/dev/kvm")})
	ComposePlugin = row(Need{tests: "Compose in a virtual machine", remedy: "install docker-compose from conda-forge", find: programs("docker-compose")})
	Namespaces    = row(Need{tests: "processes that stand for containers", remedy: "install iproute2 and util-linux", find: programs("unshare", "nsenter", "ip")})

	PowerShell = row(Need{tests: "the commands for Windows hosts", remedy: "install powershell from conda-forge", find: programs("pwsh")})

	OpenSSL = row(Need{tests: "comparisons with OpenSSL", remedy: "install openssl", find: programs("openssl")})
	HAProxy = row(Need{tests: "a real agent behind HAProxy", remedy: "install haproxy", find: programs("/usr/sbin/haproxy")})
	Python  = row(Need{tests: "integration scripts, packages read by Python, and comparisons with libpcre2", remedy: "install python3", find: programs("python3")})
	Curl    = row(Need{tests: "printed curl lines", remedy: "install curl", find: programs("curl")})
	Logger  = row(Need{tests: "syslog from logger", remedy: "install util-linux", find: programs("logger")})
	Setpriv = row(Need{tests: "nodes started by another account", remedy: "install util-linux", find: programs("setpriv")})

	// This entry is only for the report: the test scripts of cli and testreport check for these
	// programs themselves, with [exec:NAME].
	_ = row(Need{tests: "scripts of the command line and of .ci", remedy: "install tar, flock, bash and git", find: programs("tar", "flock", "bash", "git")})
)

// JournalWriter is the path of the program that writes journal files. It is part of the
// [Journal] need.
var JournalWriter = inPathOr("/lib/systemd/systemd-journal-remote")

// Accounts and rights.
var (
	// Root is met if the process runs as root and can change the owners of files.
	Root = row(Need{
		tests:  "owners of files, and giving up root",
		remedy: "run the tests as root, with the default TMPDIR",
		find:   noPath(isRoot),
		gaps:   rootGaps,
	})
	NotRoot = row(Need{
		tests:  "unreadable files",
		remedy: "run the tests as another account too",
		find:   noPath(func() error { return unless(os.Geteuid() != 0, "root can read every file") }),
	})
	// Account is met if Root is met and both the user and the group wazuh exist.
	Account = row(Need{
		tests:  "homes of the account wazuh",
		remedy: "run useradd --system --user-group wazuh, and the tests as root",
		find:   noPath(hasAccount),
	})
	// Mount is the right to mount a tmpfs.
	Mount            = row(Need{tests: "full disks, and root's commands in a user's home", remedy: "run the tests with CAP_SYS_ADMIN", find: noPath(mayMount)})
	NetworkNamespace = row(Need{tests: "listening at every address, and blocking addresses", remedy: "run the tests with CAP_SYS_ADMIN", find: noPath(mayUnshareNetwork)})
	// LoopDevice is the right to mount a file as a disk, with the programs that make and freeze it.
	LoopDevice = row(Need{tests: "power cuts and hanging disks", remedy: "install e2fsprogs, and run the tests as root", find: noPath(mayMountImage)})
	// UserNamespace is the right to create a user namespace and to mount in it.
	UserNamespace = row(Need{tests: "files that are mount points", remedy: "allow user namespaces", find: noPath(mayUnshareUser)})
)

// Properties of the system.
var (
	Linux = row(Need{
		tests:  "TCP states, lost datagrams and times of change",
		remedy: "run the tests on Linux",
		find:   noPath(func() error { return unless(runtime.GOOS == "linux", "the system is "+runtime.GOOS) }),
	})
	ShiftedClocks = row(Need{
		tests:  "nodes with wrong clocks, and days that pass",
		remedy: "run the tests on Linux on amd64",
		find:   noPath(func() error { return unless(runtime.GOOS+runtime.GOARCH == "linuxamd64", "it isn't Linux on amd64") }),
	})
	Proc    = row(Need{tests: "examining other processes", remedy: "mount /proc", find: opens("/proc/self/cmdline")})
	DevFull = row(Need{tests: "writes that fail", remedy: "run the tests on Linux", find: opens("/dev/full")})
	// SecondFileSystem is a writable directory, usually on another file system than TMPDIR.
	SecondFileSystem = row(Need{tests: "moves between file systems", remedy: "mount a tmpfs there", find: writable("/dev/shm")})
	IPv6             = row(Need{tests: "IPv6", remedy: "enable IPv6 on the loopback interface", find: noPath(hasIPv6)})
	Inotify          = row(Need{tests: "noticing changed files without polling", remedy: "raise fs.inotify.max_user_instances", find: noPath(mayWatchFiles)})
	// ManyFiles is met if the process may open 4,400 files.
	ManyFiles = row(Need{tests: "a thousand clients of the API", remedy: "raise ulimit -Hn", find: noPath(mayOpenManyFiles)})
)
