package webui

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"io/fs"
	"maps"
	"net/http"
	"path"
	"slices"
	"sync"
	"time"
)

// styleSheet is the name under which browsers get the files of static/style, joined in the order of their names.
const styleSheet = "style.css"

// staticFiles returns the scripts and the style sheet by name.
var staticFiles = sync.OnceValue(func() map[string][]byte {
	all := make(map[string][]byte)
	for _, file := range must(fs.Glob(files, "static/*.js")) {
		all[path.Base(file)] = must(files.ReadFile(file))
	}
	for _, file := range must(fs.Glob(files, "static/style/*.css")) {
		all[styleSheet] = append(all[styleSheet], must(files.ReadFile(file))...)
	}
	return all
})

// staticVersion returns a digest of the static files. It is part of their URLs, so that
// browsers can keep them until an upgrade.
var staticVersion = sync.OnceValue(func() string {
	digest := sha256.New()
	for _, name := range slices.Sorted(maps.Keys(staticFiles())) {
		digest.Write(staticFiles()[name])
	}
	return hex.EncodeToString(digest.Sum(nil)[:6])
})

func staticAddress(file string) string { return prefix + "static/" + file + "?v=" + staticVersion() }

func serveStatic(w http.ResponseWriter, r *http.Request) {
	file := r.PathValue("file")
	data, found := staticFiles()[file]
	if !found {
		http.NotFound(w, r)
		return
	}
	// Allow caching only if the URL names this node's version. During an upgrade, a load
	// balancer may send this node the requests for another version.
	if r.URL.Query().Get("v") == staticVersion() {
		w.Header().Set("Cache-Control", "max-age=31536000, immutable")
	}
	http.ServeContent(w, r, file, time.Time{}, bytes.NewReader(data))
}
