package page

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"
)

func TestRequestLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var limit requestLimit
		expect := func(user string, update bool, want int) {
			t.Helper()
			admitted := 0
			for range 2 * maxUpdates {
				if limit.admit(user, update) == nil {
					admitted++
				}
			}
			if admitted != want {
				t.Errorf("%s has got %d requests through, want %d", user, admitted, want)
			}
		}
		for i, want := range []int{400, 400, 200, 0} {
			expect(fmt.Sprint("user ", i), true, want)
		}
		expect("user 0", false, maxVisitsPerUser) // open pages don't keep people out
		time.Sleep(updateInterval)
		expect("user 3", true, 400)
	})
}
