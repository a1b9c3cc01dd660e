// Package hostinfo decodes the results of port scans, and remembers each host's open
// ports in queue/fts/hostinfo (docs/reference/modules.md#host-information).
package hostinfo

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/module"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/sorted"
)

const (
	// File gets a line "ADDRESS PORTS" for each change. An address's last line holds its
	// current ports.
	File     = "queue/fts/hostinfo"
	fileMode = 0o640
	// maxBytes limits the total size of the latest line of each host. Superseded lines can
	// make the file up to twice as large.
	maxBytes = 4 << 20
	// maxMovedBytes limits the lines that move to another node with one agent.
	maxMovedBytes = 256 << 10
)

// Decoder implements module.Decoder. Any agent can scan any host, so all analysis
// workers share one Decoder. It is safe for concurrent use.
type Decoder struct {
	Wait func(agentID string) // see module.Env.WaitMemory; may be nil

	path           string
	limit          int
	added, changed event.Decoder

	mu       sync.Mutex
	ports    map[string]string // each host's ports, by address; nil until the file has been read
	scanners map[string]string // the agent that last reported each host in ports, since the start
	size     int               // total size of each host's latest line, in bytes
	fileSize int64             // file size after the last write; if it differs, the file is rewritten
}

// New returns a Decoder. If home is "", it keeps the hosts in memory only.
func New(home string) *Decoder {
	d := &Decoder{
		limit:    maxBytes,
		scanners: map[string]string{},
		added:    event.Decoder{Name: "hostinfo_new", Type: module.Type},
		changed:  event.Decoder{Name: "hostinfo_modified", Type: module.Type},
	}
	if home != "" {
		d.path = filepath.Join(home, File)
	}
	return d
}

// Decode reads "Host: ADDRESS (NAME), PORTS". The event goes to the rules if the host is
// new or its ports have changed.
func (d *Decoder) Decode(_ context.Context, e *event.Event) (toRules bool, err error) {
	rest, isHost := strings.CutPrefix(strings.ReplaceAll(e.Log, "\n", " "), "Host: ")
	host, ports, hasPorts := strings.Cut(rest, ",")
	if !isHost || !hasPorts {
		return false, errors.New(`expected "Host: ADDRESS, PORTS"`)
	}
	address, _, _ := strings.Cut(host, " ")
	ports = strings.TrimPrefix(ports, " ")
	if d.Wait != nil {
		d.Wait(e.AgentID)
	}

	d.mu.Lock()
	defer d.mu.Unlock()
	e.Decoder = &d.added
	if err := d.load(); err != nil {
		return true, err
	}
	defer d.noteScanner(address, e.AgentID)
	old, known := d.ports[address]
	if old, known = e.SettleFound("ports", old, known); known {
		if old == ports {
			return false, nil
		}
		e.Decoder = &d.changed
	}
	if !d.remember(address, ports) {
		return true, fmt.Errorf("%s is full; delete it and restart the node to forget all hosts", File)
	}
	if err := d.save(line(address, ports)); err != nil {
		return true, fmt.Errorf("save the host: %w", err)
	}
	return true, nil
}

func (d *Decoder) noteScanner(address, agentID string) {
	if _, known := d.ports[address]; known && d.scanners[address] != agentID {
		d.scanners[strings.Clone(address)] = strings.Clone(agentID)
	}
}

// ScannedBy returns the ports of the hosts that an agent was the last to report, by address.
func (d *Decoder) ScannedBy(agentID string) map[string]string {
	d.mu.Lock()
	defer d.mu.Unlock()
	hosts := map[string]string{}
	size := 0
	for address, scanner := range d.scanners {
		if scanner == agentID && size < maxMovedBytes {
			hosts[address] = d.ports[address]
			size += len(line(address, hosts[address]))
		}
	}
	return hosts
}

// Adopt stores the result of ScannedBy on another node. It skips the hosts that have no room.
func (d *Decoder) Adopt(agentID string, hosts map[string]string) error {
	if len(hosts) == 0 {
		return nil
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if err := d.load(); err != nil {
		return err
	}
	var lines strings.Builder
	for address, ports := range hosts {
		fitsLine := !strings.ContainsAny(address, " \n") && !strings.Contains(ports, "\n")
		if fitsLine && d.remember(address, ports) {
			d.noteScanner(address, agentID)
			lines.WriteString(line(address, ports))
		}
	}
	return d.save(lines.String())
}

func line(address, ports string) string { return address + " " + ports + "\n" }

// load reads the file, unless it has been read already.
func (d *Decoder) load() error {
	if d.ports != nil {
		return nil
	}
	text, err := os.ReadFile(d.path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("read the known hosts: %w", err)
	}
	d.ports = map[string]string{}
	for l := range strings.Lines(string(text)) {
		if l, isWhole := strings.CutSuffix(l, "\n"); isWhole {
			address, ports, _ := strings.Cut(l, " ")
			d.remember(address, ports)
		}
	}
	return nil
}

// remember stores a host's ports in memory. It returns false if there is no room.
func (d *Decoder) remember(address, ports string) bool {
	size := d.size + len(line(address, ports))
	if old, known := d.ports[address]; known {
		size -= len(line(address, old))
	}
	if size > d.limit {
		return false
	}
	d.ports[strings.Clone(address)], d.size = strings.Clone(ports), size
	return true
}

// save appends a line to the file. It rewrites the file instead if it has grown too
// large, or may end in half a line.
func (d *Decoder) save(line string) error {
	if d.path == "" {
		return nil
	}
	info, err := os.Stat(d.path)
	if err != nil || d.fileSize == 0 || info.Size() != d.fileSize || int(d.fileSize)+len(line) > 2*d.limit {
		return d.rewrite()
	}
	file, err := os.OpenFile(d.path, os.O_APPEND|os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	d.fileSize += int64(len(line))
	_, err = file.WriteString(line)
	return errors.Join(err, file.Close())
}

func (d *Decoder) rewrite() error {
	text := make([]byte, 0, d.size)
	for _, address := range sorted.Keys(d.ports) {
		text = append(text, line(address, d.ports[address])...)
	}
	dir, err := os.OpenRoot(filepath.Dir(d.path))
	if err != nil {
		return err
	}
	defer dir.Close()
	d.fileSize = int64(len(text))
	return atomicfile.Write(dir, filepath.Base(d.path), text, atomicfile.Options{Mode: fileMode})
}
