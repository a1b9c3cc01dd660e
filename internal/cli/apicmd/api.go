// Package apicmd has the commands that call the HTTP API and manage its users: api and users.
package apicmd

// API holds the subcommands of "testudo api", which use and administer the HTTP API.
type API struct {
	Call     apiCallCmd       `cmd:"" help:"Call any operation of the API and print the answer."`
	Token    apiTokenCmd      `cmd:"" help:"Log in and print a token for other programs."`
	Password usersPasswordCmd `cmd:"" hidden:"" help:"Set a user's password on the master, without logging in."`
}
