package cli

import (
	"strings"
	"testing"
)

func TestPasswordFile(t *testing.T) {
	if password, err := readPassword("-", strings.NewReader("\ufefflovelace\r\n")); password != "lovelace" || err != nil {
		t.Errorf("read %q, %v", string(password), err)
	}
	if _, err := readPassword("/dev/zero", nil); err == nil || !strings.Contains(err.Error(), "limit") {
		t.Errorf("an endless file: %v", err)
	}
}
