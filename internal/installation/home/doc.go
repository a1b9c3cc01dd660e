// Package home locates and creates a node's installation directory (its "home"), and
// manages its lock, pid files and working files. The layout is that of a Wazuh 4.7.5
// installation (docs/reference/home.md#files).
package home
