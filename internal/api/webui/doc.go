// Package webui serves the web UI (docs/page.md): HTML that the node renders,
// a style sheet and its scripts, all embedded in the binary.
//
// A request passes these files in order:
//
//   - webui.go finds its view in the table in routes.go.
//   - session.go opens the cookie, checks the user's token and, for a POST, the CSRF
//     token.
//   - The view's function collects the data, with the user's permissions.
//   - render.go puts the data into the view's template, inside the layout.
//
// To add a view, write its function, a file in templates that defines "main", and a
// line in routes.go. The files in templates/parts are available to all templates, and
// so are the functions in format.go. Its styles go into a file in static/style, and use the
// palette and the parts in the first four files there.
//
// The script loads an open page again every five seconds and replaces the elements that
// have an id and the attribute data-live. A view must therefore be cheap: it takes
// costly data from a [shared] cache. The views of alerts and of the fleet set their own [pace].
//
// Text from logs, agents and other nodes is escaped by html/template. Never convert it
// to template.HTML.
package webui
