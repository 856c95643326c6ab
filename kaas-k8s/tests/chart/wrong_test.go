package chart

import (
	"strings"
	"testing"
)

// Wrong values are refused before anything is installed, with a sentence that says what to change.
func TestWrongValues(t *testing.T) {
	eachSampledFile(t, "wrong", func(t *testing.T, file string) {
		_, message, ok := template(t, file)
		if ok {
			t.Fatal("accepted")
		}
		refused := comments(t, file, "refused:")
		if len(refused) == 0 {
			t.Fatal("the file does not say what the user must read")
		}
		for _, words := range refused {
			if !strings.Contains(message, words) {
				t.Errorf("does not say %q:\n%s", words, message)
			}
		}
	})
}
