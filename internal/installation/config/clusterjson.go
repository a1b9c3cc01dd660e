package config

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"testudo/internal/installation/errcode"
	"testudo/internal/installation/layout"
)

// readClusterJSON applies a cluster.json on top of c. A missing file changes nothing.
func (r *report) readClusterJSON(c *Config, overlay bool) {
	data, err := r.read()
	if errors.Is(err, fs.ErrNotExist) {
		return
	}
	if err != nil {
		r.add(SeverityError, errcode.ClusterJSON, 0, "", systemText(err, r.file))
		return
	}
	r.clusterJSON(c, data, overlay)
}

// importedJSON holds glob patterns for the copies of cluster.json that Wazuh's cluster
// daemon reads. The copy is in the installed Python package, or in a Python egg before
// Wazuh 4.8.
var importedJSON = []string{
	"framework/python/lib/python3.*/site-packages/wazuh/core/cluster/cluster.json",
	"framework/python/lib/python3.*/site-packages/wazuh-*.egg/wazuh/core/cluster/cluster.json",
}

// compareImportedJSON warns if r.file differs from every copy of cluster.json that Wazuh's
// cluster daemon may read (see importedJSON). It doesn't warn if the operator has already
// created OwnJSONPath.
func (r *report) compareImportedJSON(home string) {
	installed, err := readSmall(r.file)
	if _, ownErr := os.Stat(filepath.Join(home, OwnJSONPath)); err != nil || ownErr == nil {
		return
	}
	differing := ""
	for _, pattern := range importedJSON {
		names, _ := fs.Glob(os.DirFS(home), pattern) // the patterns are valid
		for _, name := range names {
			switch imported, err := readSmall(filepath.Join(home, name)); {
			case err != nil:
			case bytes.Equal(imported, installed):
				return
			default:
				differing = name
			}
		}
	}
	if differing != "" {
		r.warnf(0, "", "Wazuh's cluster daemon reads %s, which differs from this file; put the changes that you need into %s", differing, OwnJSONPath)
	}
}

func (r *report) clusterJSON(c *Config, data []byte, overlay bool) {
	r.code = errcode.ClusterJSON
	root, err := parseJSON(data)
	if err != nil {
		r.malformed(err)
		return
	}
	if !overlay && sendsGroupFiles(root) {
		r.warnf(root.line, "", "this file belongs to a release before 4.4 and is ignored; put your own changes into %s", OwnJSONPath)
		return
	}
	d := newDecoder(r, c, intervalFields(), true)
	items := itemsDecoder{decoder: d, items: &c.Items, overlay: overlay}
	d.special["files"] = items.files
	d.object(root, "")
	items.checkOverlaps()
}

// sendsGroupFiles reports whether n is the cluster.json of a Wazuh release before 4.4.
// It recognises one by the setting that made workers send queue/agent-groups to the
// master. Upgrading Wazuh replaces that file.
func sendsGroupFiles(n *node) bool {
	for _, key := range []string{"files", layout.OldGroupsDir + "/", "extra_valid"} {
		i := slices.IndexFunc(n.members, func(m member) bool { return m.key == key || m.key == "/"+key })
		if i < 0 {
			return false
		}
		n = n.members[i].value
	}
	return n.text == "true"
}

// clusterRelations checks the settings of cluster.json for conflicts.
func (c *Config) clusterRelations() (problems []Problem) {
	com := c.Intervals.Communication
	if com.MinZipSize > com.MaxZipSize {
		r, line := c.place(errcode.ClusterJSON, minZip, maxZip)
		r.errorf(line, minZip, "%d is more than max_zip_size, %d", com.MinZipSize, com.MaxZipSize)
		problems = append(problems, r.problems...)
	}
	alive, allowed := c.Intervals.Worker.KeepAlive, c.Intervals.Master.MaxAllowedTimeWithoutKeepAlive
	if alive >= allowed {
		r, line := c.place(0, keepAlive, allowedSilence)
		r.warnf(line, keepAlive, "%s is not less than %s, %s: healthy workers will be disconnected",
			alive, allowedSilence, allowed)
		problems = append(problems, r.problems...)
	}
	return problems
}

// Paths of the settings that the conflict checks refer to.
const (
	minZip         = "intervals.communication.min_zip_size"
	maxZip         = "intervals.communication.max_zip_size"
	keepAlive      = "intervals.worker.keep_alive"
	allowedSilence = "intervals.master.max_allowed_time_without_keepalive"
	metricsAddress = "metrics.address"
	uploadBytes    = "limits.upload_bytes"
)

// malformed reports a syntax error in the file.
func (r *report) malformed(err error) {
	line, text := 0, err.Error()
	if at, ok := errors.AsType[*lineError](err); ok {
		line = at.line
	}
	r.add(SeverityError, r.code, line, "", text)
}

var errTooLarge = errors.New("larger than 1 MiB")

// readSmall reads a file of at most maxFileBytes.
func readSmall(name string) ([]byte, error) {
	file, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	data, err := io.ReadAll(io.LimitReader(file, maxFileBytes+1))
	if err == nil && len(data) > maxFileBytes {
		err = errTooLarge
	}
	return data, err
}
