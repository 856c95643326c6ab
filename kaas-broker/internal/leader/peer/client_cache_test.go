package peer

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"
)

func TestClientForgetsFormerAddresses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := NewClient(ClientOptions{})
		for port := range 10 {
			time.Sleep(time.Hour)
			c.At(fmt.Sprint("127.0.0.1:", port))
		}
		if len(c.peers) != 1 {
			t.Errorf("%d addresses are kept", len(c.peers))
		}
	})
}
