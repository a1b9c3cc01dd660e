package userdb

import "time"

// Version returns the version of the latest snapshot without waiting for the database. It
// shows this Store's writes at once, and those of other processes after the next Read.
func (s *Store) Version() uint64 { return s.version.Load() }

// Created returns when the user was created, or the zero time if that is unknown.
func (u *User) Created() time.Time {
	created, _ := time.Parse(timeLayout, u.created)
	return created
}
