package bench

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"syscall"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/fileowner"
)

// wazuhConf leaves everything but the address at the values of a new manager. It takes the port
// and the elements that name the lists.
const wazuhConf = `<ossec_config>
<global><jsonout_output>yes</jsonout_output><alerts_log>yes</alerts_log></global>
<alerts><log_alert_level>3</log_alert_level></alerts>
<remote><connection>secure</connection><protocol>tcp</protocol><local_ip>127.0.0.1</local_ip><port>%d</port></remote>
<syscheck><alert_new_files>yes</alert_new_files></syscheck>
<ruleset>
<decoder_dir>ruleset/decoders</decoder_dir><rule_dir>ruleset/rules</rule_dir><rule_exclude>0215-policy_rules.xml</rule_exclude>
%s</ruleset>
</ossec_config>
`

// ruleset returns a directory with the copy's decoders, rules and lists.
func (w *wazuhCopy) ruleset() string { return w.path(path.Dir(layout.ShippedRulesDir)) }

// makeHome makes a new home with the programs and the ruleset of the installation in from.
func (w *wazuhCopy) makeHome(from string, port int, keys []agent.Key) error {
	parent, err := filepath.EvalSymlinks(filepath.Dir(w.home))
	if err != nil {
		return err
	}
	if strings.Contains(parent, "/bin") {
		return fmt.Errorf(`below %s, Wazuh would take the path before "/bin" for its home; choose another --dir`, parent)
	}
	if os.Geteuid() != 0 {
		return errors.New("only root can start Wazuh's daemons; use sudo, or leave out --home")
	}
	if err := w.copyFrom(from); err != nil {
		return fmt.Errorf("--home must name an installed Wazuh manager: %w", err)
	}
	if err := install(w.home, "", keys); err != nil {
		return err
	}
	lists, err := listElements(w.home)
	if err != nil {
		return err
	}
	if err := os.WriteFile(w.path(config.ConfPath), fmt.Appendf(nil, wazuhConf, port, lists), 0o640); err != nil {
		return err
	}
	if err := w.keepFileLimit(); err != nil {
		return err
	}
	return w.ownLike(filepath.Join(from, layout.DatabaseDir))
}

// shippedFileLimit is the number of open files that Wazuh's daemons ask for.
const shippedFileLimit = 458_752

// keepFileLimit has the daemons ask for no more open files than the hard limit. Where they may not
// raise that, as in a container, they would be left with the soft limit.
func (w *wazuhCopy) keepFileLimit() error {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		return fmt.Errorf("read the limit of open files: %w", err)
	}
	const options = "analysisd.rlimit_nofile=%[1]d\nremoted.rlimit_nofile=%[1]d\nwazuh_db.rlimit_nofile=%[1]d\n"
	return os.WriteFile(w.path(layout.LocalInternalOptions), fmt.Appendf(nil, options, min(limit.Max, shippedFileLimit)), 0o640)
}

func (w *wazuhCopy) copyFrom(from string) error {
	for _, dir := range []string{
		"bin", "stats", "tmp", "logs/wazuh", "var/download", path.Dir(layout.MitreDB), path.Join(layout.SharedDir, agent.DefaultGroup),
		layout.RunDir, layout.MultigroupsDir, layout.AlertsDir, layout.ArchivesDir, layout.FirewallDir, layout.DatabaseDir, "queue/router",
		layout.DatabaseBackupDir, layout.SocketDir, layout.ResponseSocketDir, layout.CountersDir, layout.DiffDir, layout.FirstSeenDir,
	} {
		if err := os.MkdirAll(w.path(dir), 0o770); err != nil {
			return err
		}
	}
	for _, d := range []daemon{wazuhDB, analysisd, remoted, execd, monitord} {
		if err := copyFile(filepath.Join(from, d.program), w.path(d.program)); err != nil {
			return err
		}
		if err := os.Chmod(w.path(d.program), 0o750); err != nil {
			return err
		}
	}
	// Without MITRE's names, Wazuh would log a warning for most alerts.
	for _, name := range []string{config.OptionsPath, layout.MitreDB} {
		if err := copyFile(filepath.Join(from, name), w.path(name)); err != nil {
			return err
		}
	}
	for _, dir := range []string{layout.ShippedDecodersDir, layout.ShippedRulesDir, layout.ListsDir} {
		if err := copyInto(w.path(dir), filepath.Join(from, dir)); err != nil {
			return fmt.Errorf("copy %s: %w", dir, err)
		}
	}
	libraries, err := filepath.Abs(filepath.Join(from, "lib"))
	if err != nil {
		return err
	}
	if err := os.Symlink(libraries, w.path("lib")); err != nil {
		return err
	}
	return os.Symlink(w.path(layout.ListsDir), filepath.Join(w.ruleset(), "lists"))
}

// ownLike gives the daemons' data to the owner of model. The programs, which root starts, stay root's.
func (w *wazuhCopy) ownLike(model string) error {
	info, err := os.Stat(model)
	if err != nil {
		return fmt.Errorf("find Wazuh's account: %w", err)
	}
	owner := fileowner.Of(info)
	root, err := os.OpenRoot(w.home)
	if err != nil {
		return err
	}
	defer root.Close()
	return fs.WalkDir(root.FS(), ".", func(name string, _ fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case name == ".":
			return root.Chmod(name, 0o755)
		case name == "bin":
			return fs.SkipDir
		}
		return root.Lchown(name, owner.UID, owner.GID)
	})
}
