package workspace

import (
	"os"
	"path/filepath"
	"strings"
)

func hasExt(path, ext string) bool { return strings.EqualFold(filepath.Ext(path), ext) }

// beside returns path with its extension replaced by ext, and whether that file exists.
func beside(path, ext string) (string, bool) {
	if hasExt(path, ext) {
		return path, true
	}
	stem := strings.TrimSuffix(path, filepath.Ext(path))
	for _, other := range []string{stem + ext, stem + strings.ToUpper(ext)} {
		if _, err := os.Stat(other); err == nil {
			return other, true
		}
	}
	return "", false
}

// ruleFiles returns the rule or decoder files beside a test file. Any other file stands for itself.
func ruleFiles(path string) (files []string) {
	if !hasExt(path, testExt) {
		return []string{path}
	}
	for _, ext := range []string{xmlExt, ".yml", ".yaml"} {
		if file, ok := beside(path, ext); ok {
			files = append(files, file)
		}
	}
	return files
}

func absolute(path string) string {
	if full, err := filepath.Abs(path); err == nil {
		return full
	}
	return path
}

// resolve returns the absolute path of a file with symbolic links resolved.
func resolve(path string) string {
	path = absolute(path)
	if target, err := filepath.EvalSymlinks(path); err == nil {
		return target
	}
	return path
}

// shorten makes a path relative if it is below the working directory.
func shorten(path string) string {
	return strings.TrimPrefix(absolute(path), absolute(".")+"/")
}
