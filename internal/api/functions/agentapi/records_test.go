package agentapi

import (
	"fmt"
	"slices"
	"testing"

	"testudo/internal/installation/agent"
)

func TestRecords(t *testing.T) {
	store := newFixture(t, "m3", allInDatabase).store
	for _, db := range []Database{Embedded{store}, External{&fakeForeign{Store: store, maxReply: 1 << 16}}} {
		for _, of := range []Range{{From: 2, Limit: 2}, {From: 2, IDs: []agent.ID{1, 2, 3, 99}}} {
			records, err := New(Config{Database: db}).Records(t.Context(), of)
			got := ""
			for _, r := range records {
				got += fmt.Sprintf("%s web:%t db:%t; ", r.ID, slices.Contains(r.Groups, "web"), slices.Contains(r.Groups, "db"))
			}
			if err != nil || got != "002 web:false db:true; 003 web:true db:true; " {
				t.Errorf("%T %+v: got %s, %v", db, of, got, err)
			}
		}
	}
}
