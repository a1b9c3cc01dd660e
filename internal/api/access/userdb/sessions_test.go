package userdb

import (
	"fmt"
	"testing"
	"time"
)

func TestEndSession_IsBounded(t *testing.T) {
	for lasts, isRevoked := range map[time.Duration]bool{-time.Hour: false, time.Hour: true} {
		s := newStore(t)
		expires := time.Now().Add(lasts)
		update(t, s, func(tx *Tx) error { return tx.EndSession("oldest", 1, expires) })
		update(t, s, func(tx *Tx) (err error) {
			for id := 2; id <= maxEndedSessions && err == nil; id++ {
				err = tx.insertEnded(fmt.Sprint(id), endedSession{id, dashboardUser, expires})
			}
			return err
		})
		db := update(t, s, func(tx *Tx) error { return tx.EndSession("latest", dashboardUser, expires) })
		if len(db.ended) != maxEndedSessions || db.HasEnded("oldest") || !db.HasEnded("2") || !db.HasEnded("latest") {
			t.Errorf("%d sessions are stored, or the wrong ones", len(db.ended))
		}
		if db.RevokedUntil(db.Users[1], nil, false).IsZero() == isRevoked || !db.RevokedUntil(db.Users[dashboardUser], nil, false).IsZero() {
			t.Errorf("after forgetting a session that lasts for %s, the revocations are %v", lasts, db.revoked)
		}
	}
}
