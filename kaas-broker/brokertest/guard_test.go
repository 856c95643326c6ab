package brokertest

import "testing"

// slowReporter runs a function in the middle of each report.
type slowReporter struct {
	reporter
	meanwhile func()
}

func (r *slowReporter) Errorf(string, ...any) { r.meanwhile() }

// Otherwise a client could succeed, and the test end, before the panic has failed it.
func TestHookStaysOnUntilItsPanicIsReported(t *testing.T) {
	r, calls := &slowReporter{}, 0
	guard := (&Broker{t: r}).guardHook("HookFiles")
	r.meanwhile = func() { guard(func() { calls++ }) }
	guard(func() { panic("a mistake") })
	guard(func() { t.Error("the hook ran after the report") })
	if calls != 1 {
		t.Errorf("the hook ran %d times during the report, want once", calls)
	}
}
