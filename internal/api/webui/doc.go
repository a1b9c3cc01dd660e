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
// # Adding a view
//
// To add a view, write its function, a file in templates that defines "main", and a
// line in routes.go. The files in templates/parts are available to all templates, and
// so are the functions in format.go. Its styles go into a file in static/style, and use the
// palette and the parts in the first four files there.
//
// Text from logs, agents and other nodes is escaped by html/template. Never convert it
// to template.HTML.
//
// # Updates
//
// The script loads an open page again every five seconds and replaces the elements that
// have an id and the attribute data-live. A view must therefore be cheap: it takes
// costly data from a [shared] cache. The views of alerts and of the fleet set their own [pace].
// No request runs between two updates, so an open page doesn't delay a stop of the node.
//
// # Sessions
//
// All nodes must decrypt the same cookies. If the master has an identity, it derives their secret
// from the key that signs login tokens, and gives it to any worker. Otherwise the secret is the
// cluster's key; a node that has this key always accepts such cookies too. See [cookieKeys].
//
// The cluster's key opens no session by itself, because the master renews a token only with a
// receipt from a login with the password.
//
// Single sign-on begins with a link and not with a form, because the security policy's
// "form-action 'self'" also stops a form's redirection to another site. The cookies are
// SameSite=Lax, so browsers send them on the way back from the provider.
//
// # Rules
//
// The views of rules read the ruleset from the memory of the node's analysis. So a node whose
// events another program analyses can't search, try, explain or silence rules. It only shows a
// rule's text, which comes from the API.
//
// # Editing
//
// The form holds the whole state of an edit: the text, and the file that the edit began with. So
// any node can take the next step, and show what somebody else has changed. If a request fails,
// even for lack of a session, the answer has the form again, unless the request came from another
// site. editorkeep.go bounds the memory for that.
//
// The master compares the file's digest under the lock of uploads, and again between syncing the
// new file and renaming it. A text editor, a rollback and a mounted file don't take that lock, so
// only a write between that last comparison and the rename is missed. The functions, in package
// editapi, are separate from Wazuh's uploads, so that no master can ignore a version.
package webui
