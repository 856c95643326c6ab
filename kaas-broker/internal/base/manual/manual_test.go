package manual

import "testing"

func TestLink(t *testing.T) {
	const page = "docs/runbook.md#problems"
	for address, want := range map[string]string{
		"":                               page,
		"https://example.com/kaas/docs":  "https://example.com/kaas/docs/runbook.md#problems",
		"http://example.com:81/manual/":  "http://example.com:81/manual/runbook.md#problems",
		"javascript:alert(1)":            page,
		"https://ada:secret@example.com": page,
		"https://example.com/?token=1":   page,
	} {
		t.Setenv(Variable, address)
		if got := Link(page); got != want {
			t.Errorf("with %q the link is %q, want %q", address, got, want)
		}
	}
}
