// Package clock provides the time for expiring records, offsets and ids.
//
// The age of a stored timestamp cannot be measured with the monotonic clock. If the wall clock
// jumps forward by mistake, everything looks old at once, and correcting the clock does not bring
// deleted data back. A [Clock] therefore accepts a forward jump only after an hour. It accepts a
// backward jump at once, because that only keeps data for longer. A process that starts with a
// wrong clock trusts it, unless it knows an earlier time (see [Resume]).
//
// Any program that deletes data by its age can take its time from [New].
package clock
