package integration

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"testudo/internal/platform/lazyregexp"
	"testudo/internal/platform/openfile"
)

// Scripts expect the API key and the hook URL as their second and third arguments, but
// every user can read the arguments of a process. So the interpreter gets the secrets in
// these environment variables, and a prelude moves them into the script's arguments.
const (
	keyVariable  = "TESTUDO_API_KEY"
	hookVariable = "TESTUDO_HOOK_URL"

	pythonArguments = `import sys, os
del sys.argv[0]
sys.argv[2:4] = os.environ.pop("` + keyVariable + `"), os.environ.pop("` + hookVariable + `")
`
	// pythonSplit imitates a launcher that passes $@ without quotes: it splits the
	// arguments at white space and drops empty ones.
	pythonSplit = `sys.argv[1:] = " ".join(sys.argv[1:]).split()
`
	pythonRun = `if sys.path[0] == "": sys.path[0] = os.path.dirname(os.path.realpath(sys.argv[0]))
import runpy
runpy.run_path(sys.argv[0], run_name="__main__")`

	shellPrelude = `set -- "$1" "$` + keyVariable + `" "$` + hookVariable + `" "$4" "$5" ${6+"$6"}
unset ` + keyVariable + ` ` + hookVariable + `
. "$0"`
)

const (
	bundledPython = "framework/python/bin/python3"
	scriptBytes   = 16 << 10 // how much of a script is examined
)

// hidingCommand returns a command line that runs the script at path without secrets among
// its arguments: a prelude takes them from the environment (see keyVariable). It returns an
// error if the program isn't a shell or Python script that can be run this way.
func hidingCommand(path, home string) ([]string, error) {
	script, err := readStart(path)
	if err != nil {
		return nil, err
	}
	line, _, _ := strings.Cut(script, "\n")
	line, isScript := strings.CutPrefix(line, "#!")
	words := strings.Fields(line)
	// The interpreter is the last word that isn't a flag: "/usr/bin/env python3 -u".
	var interpreter string
	for _, word := range words {
		if isScript && word[0] != '-' {
			interpreter = filepath.Base(word)
		}
	}
	isShell := slices.Contains([]string{"sh", "ash", "bash", "dash", "ksh"}, interpreter)
	launch := pythonLaunch.FindString(script)
	switch {
	case strings.HasPrefix(interpreter, "python"):
		return append(words, "-c", pythonArguments+pythonRun, path), nil
	case isShell && launch == "":
		return append(words, "-c", shellPrelude, path), nil
	case isShell && isWazuhLauncher(path, script):
		prelude := pythonArguments
		if !strings.Contains(launch, `"$@"`) {
			prelude += pythonSplit
		}
		return []string{findPython(home), "-c", prelude + pythonRun, path + ".py"}, nil
	}
	return nil, fmt.Errorf(`%s would show api_key and hook_url in the process list; `+
		`allow that with <integration secrets="arguments">, or change the program and write secrets="environment"`, path)
}

// pythonLaunch matches a line of a shell script that passes all arguments on to Python. The
// secrets would then be visible in the Python process's command line.
var pythonLaunch = lazyregexp.New(`(?im)^[^#\n]*python.*\$[@*].*`)

// isWazuhLauncher reports whether a shell script is a copy of Wazuh's standard launcher for
// integrations. The launcher only runs NAME.py with the bundled Python, so NAME.py can be
// run directly instead.
func isWazuhLauncher(path, script string) bool {
	_, err := os.Stat(path + ".py")
	return err == nil && strings.Contains(script, bundledPython) && strings.Contains(script, "PYTHON_SCRIPT") && !strings.Contains(script, "export ")
}

// findPython returns the Python of Wazuh's installation, or else that of the system.
func findPython(home string) string {
	path := filepath.Join(home, bundledPython)
	if _, err := os.Stat(path); err != nil {
		return "python3"
	}
	return path
}

func readStart(path string) (string, error) {
	file, _, err := openfile.Regular(os.OpenFile, path)
	if err != nil {
		return "", err
	}
	text, err := io.ReadAll(io.LimitReader(file, scriptBytes))
	return string(text), errors.Join(err, file.Close())
}
