package localfile

import (
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"testudo/internal/analysis/event/unwrap"
	"testudo/internal/platform/openfile"
)

const (
	dockerConfig    = "config.v2.json"
	maxDockerConfig = 4 << 20
	// nameTime is how long a container's name is cached. It can be renamed.
	nameTime = time.Minute
)

// ContainerName adds a container's name to the entries of its json-file log, which only has the id.
// The zero value is ready to use.
type ContainerName struct {
	name string
	read time.Time
}

var namePath = []string{unwrap.NameMember}

// AddTo returns a line of the log at path. If it is an entry of Docker, it gets the name from the
// container's configuration beside the log.
func (c *ContainerName) AddTo(line, path string) string {
	if !strings.HasPrefix(line, `{"log":`) {
		return line
	}
	if time.Since(c.read) > nameTime {
		c.read = time.Now()
		if name := readContainerName(path); name != "" { // a removed container keeps its name
			c.name = name
		}
	}
	if c.name == "" || !strings.HasSuffix(line, "}") {
		return line
	}
	return addLabel(line, namePath, c.name)
}

// readContainerName returns "" if the name is unknown.
func readContainerName(log string) string {
	if !strings.Contains(filepath.Base(log), "-json.log") {
		return ""
	}
	configPath := filepath.Join(filepath.Dir(log), dockerConfig)
	file, _, err := openfile.Regular(os.OpenFile, configPath)
	if err != nil {
		return ""
	}
	defer file.Close()
	var container struct{ Name string }
	if json.NewDecoder(io.LimitReader(file, maxDockerConfig)).Decode(&container) != nil {
		return ""
	}
	return strings.TrimPrefix(container.Name, "/")
}
