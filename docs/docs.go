// Package docs holds the manual, which the web UI serves as its help.
package docs

import "embed"

// Manual has the pages for users, and their pictures. It leaves out the folder internals.
//
//go:embed *.md *.png reference/*.md
var Manual embed.FS
