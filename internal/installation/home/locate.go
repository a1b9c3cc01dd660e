package home

import (
	"os"
	"os/exec"
	"path/filepath"

	"testudo/internal/installation/config"
)

// Variable is the environment variable that holds the path of the installation
// directory.
const Variable = "TESTUDO_HOME"

// Installed is the default path of a Wazuh installation.
const Installed = "/var/ossec"

// Locate returns the installation directory and a few words on how it was chosen. It
// uses the first of these:
//   - flag, the value of --home;
//   - $TESTUDO_HOME;
//   - DIR, if the executable is in DIR/bin and DIR/etc/ossec.conf exists;
//   - /var/ossec.
func Locate(flag string) (dir, why string) {
	return locate(flag, os.Getenv(Variable), executables())
}

func locate(flag, variable string, executables []string) (dir, why string) {
	switch {
	case flag != "":
		return absolute(flag), "--home"
	case variable != "":
		return absolute(variable), "$" + Variable
	}
	for _, file := range executables {
		bin := filepath.Dir(file)
		above := filepath.Dir(bin)
		if filepath.Base(bin) != "bin" {
			continue
		}
		if info, err := os.Stat(filepath.Join(above, config.ConfPath)); err == nil && info.Mode().IsRegular() {
			return above, "above the executable " + file
		}
	}
	return Installed, "where installations are"
}

// executables returns the paths of the running program: first the path by which it was
// invoked, which may be a symbolic link in an installation's bin/, and then the
// resolved path.
func executables() (files []string) {
	if called, err := exec.LookPath(os.Args[0]); err == nil {
		files = append(files, absolute(called))
	}
	if file, err := os.Executable(); err == nil {
		files = append(files, file)
	}
	return files
}

func absolute(dir string) string {
	if full, err := filepath.Abs(dir); err == nil {
		return full
	}
	return dir
}
