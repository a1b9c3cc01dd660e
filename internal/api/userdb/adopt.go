package userdb

import (
	"context"
	"errors"
)

// Adopt makes the files equal to the ledger. Without a ledger it does nothing.
func (s *Store) Adopt(context.Context) error {
	if s.cfg.Ledger == nil {
		return nil
	}
	return errors.ErrUnsupported
}
