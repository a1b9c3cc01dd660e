package doctor

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"testudo/internal/analysis/notify/forward"
	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/node"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/terminal"
)

// alerts reports what waits for the destinations of a stopped node. A running node raises
// conditions instead, which the check "node" shows.
func (x *exam) alerts(ctx context.Context) {
	if x.Running {
		return
	}
	root, err := confine.Open(x.Home)
	if err != nil {
		return // the check "files" reports it
	}
	defer root.Close()
	destinations, err := node.Destinations(x.cfg, root)
	if err != nil {
		x.fail("Correct it; the node can't start.", "A destination of alerts can't be used: %v.", err)
		return
	}
	ctx, cancel := context.WithTimeout(ctx, x.timeout)
	defer cancel()
	for _, b := range forward.Backlogs(ctx, root, destinations, len(x.cfg.Notifications.Unusable) > 0) {
		const remedy = "Start the node; 'testudo alerts test' shows whether the destination works."
		switch {
		case b.Err != nil:
			x.warn(remedy, "The backlog of %s can't be read: %v.", b.Destination, b.Err)
		case b.Oldest.IsZero():
			x.fine("No alerts wait for %s.", b.Destination)
		case b.Expires:
			x.warn(remedy, "Alerts wait for %s since %s, in %s of files. Those older than %s will be skipped (notifications.max_age).",
				b.Destination, b.Oldest.Local().Format(time.DateTime), terminal.Size(b.Bytes), x.cfg.Testudo.Notifications.MaxAge)
		default:
			x.warn(remedy, "Alerts wait for %s since %s, in %s of files.",
				b.Destination, b.Oldest.Local().Format(time.DateTime), terminal.Size(b.Bytes))
		}
	}
}

// indexer checks that exactly one program sends alerts to the indexer, and the files with
// which the node logs in there.
func (x *exam) indexer(context.Context) {
	set := &x.cfg.Indexer
	switch filebeat := findProcess(filebeatName); {
	case set.Alerts && filebeat > 0:
		x.warn("Stop and disable Filebeat, or turn off the alerts of its Wazuh module; or set indexer.alerts to false.",
			"Filebeat is running as process %d, and indexer.alerts is true: if it ships alerts.json, every alert is indexed twice.",
			filebeat)
	case set.Enabled && !set.Alerts && filebeat == 0:
		x.warn("Set indexer.alerts to true in "+layout.Settings+" and run 'testudo reload', "+
			"unless a program that doctor can't see ships alerts.json.",
			"No alerts reach the indexer: <indexer> is enabled, but indexer.alerts is off and no Filebeat runs on this machine.")
	case set.Alerts:
		x.fine("Only the node is set to send alerts to the indexer: no Filebeat runs on this machine.")
	case set.Enabled:
		x.fine("Filebeat is running as process %d, and the node leaves the indexer's alerts to it.", filebeat)
	}
	if !x.cfg.UsesIndexer() {
		return
	}
	secrets := []string{set.Client.PasswordFile, set.Client.TLS.Key}
	for _, path := range slices.Concat(secrets, []string{set.Client.TLS.Certificate}, set.Client.TLS.CAFiles) {
		if path != "" {
			x.credentialFile(path, slices.Contains(secrets, path))
		}
	}
}

// credentialFile checks that the node's account can read a file, and, for a secret, that
// not everyone can.
func (x *exam) credentialFile(path string, isSecret bool) {
	var err error
	open := func() { _, err = os.ReadFile(path) }
	reader := "this user"
	if os.Geteuid() == 0 && x.uid != 0 && home.RunAs(x.uid, x.gid, open) == nil {
		reader = "the account " + home.UserName(x.uid)
	} else {
		open()
	}
	if err != nil {
		x.fail(fmt.Sprintf("Put a copy below etc/ in the home, with the owner %s and mode 0640, "+
			"and name it in the section indexer of %s.", home.UserName(x.uid), layout.Settings),
			"Nothing reaches the indexer, because %s can't read %s: %s.", reader, path, reason(err))
	} else if info, err := os.Stat(path); err == nil && isSecret && info.Mode().Perm()&0o004 != 0 {
		x.warn("chmod o-r "+path+".", "Any user can read %s, which holds a secret for the indexer.", path)
	}
}

// filebeatName is the name of Filebeat's process. Tests change it, so that they don't see the
// machine's own.
var filebeatName = "filebeat"

// findProcess returns the id of a live process of the named program, or 0.
func findProcess(program string) int {
	files, _ := filepath.Glob("/proc/[0-9]*/comm") // the pattern is valid
	for _, file := range files {
		if name, err := os.ReadFile(file); err == nil && strings.TrimSpace(string(name)) == program {
			if pid, _ := strconv.Atoi(filepath.Base(filepath.Dir(file))); isAlive(pid) {
				return pid
			}
		}
	}
	return 0
}
