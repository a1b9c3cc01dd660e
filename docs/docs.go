// Package docs holds the manual, which the web UI serves as its help.
package docs

import "embed"

// The tests named TestDocs write the generated tables. They take turns, because some share a page.
//go:generate go test -p 1 ../internal/analysis/rules/ruleset ../internal/api/functions ../internal/cli ../internal/feature/statetables ../internal/installation/confedit ../internal/installation/config ../internal/installation/errcode ../internal/installation/layout ../internal/node/remotectl ../internal/testkit/arch -run TestDocs -update

// Manual has the pages for users, and their pictures. It leaves out the folder internals.
//
//go:embed *.md *.png reference/*.md
var Manual embed.FS
