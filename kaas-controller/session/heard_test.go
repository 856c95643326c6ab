package session

import (
	"testing"
	"time"
)

func TestControllerInThisProcessIsHeardUntilItsSessionEnds(t *testing.T) {
	c := &Client{calls: here{}}
	before, _ := c.Heard()
	c.leave()
	if after, _ := c.Heard(); after.Before(before) || after.After(time.Now()) {
		t.Errorf("heard at %v during the session, and at %v after it", before, after)
	}
}
