package drill

import "time"

// Verdict is the result of a drill.
type Verdict string

// The verdicts.
const (
	Passed Verdict = "passed"
	Failed Verdict = "failed"
	// Inconclusive means that the drill found no violation, but did not complete its test.
	Inconclusive Verdict = "inconclusive"
	// Planned is the verdict of a dry run.
	Planned Verdict = "planned"
)

// Report is what a drill has done and found.
type Report struct {
	Verdict Verdict `json:"verdict"`
	// Error says why the drill has ended early, other than by a violation.
	Error  string  `json:"error,omitempty"`
	Rounds []Round `json:"rounds"`
	// Violations describes the first ones of each kind.
	Violations []string `json:"violations"`
}

// Round is one fault against one broker.
type Round struct {
	Fault  string `json:"fault"`
	Broker int32  `json:"broker"`
	Host   string `json:"host"`
	// Controller is set if the broker was the active controller.
	Controller bool `json:"controller"`
	// Moved counts the broker's partitions of the drill that have got a new leader epoch.
	Moved        int `json:"moved"`
	Acknowledged int `json:"acknowledged"`
	// Checked is false if the logs could not be read, so that Counts may be too low.
	Checked bool `json:"checked"`
	Counts
	// PauseMillis is the longest wait of a producer that follows the leader.
	PauseMillis int64 `json:"pauseMs"`
}

// Counts are the violations of each kind.
type Counts struct {
	// Lost records were acknowledged or read, and are not at their offset.
	Lost      int `json:"lost"`
	Repeated  int `json:"repeated"`
	Reordered int `json:"reordered"`
	// Torn are records with wrong bytes, and transactions of which only a part is visible.
	Torn          int `json:"torn"`
	ReusedOffsets int `json:"reusedOffsets"`
	// Uncommitted records belong to an aborted transaction, but are visible.
	Uncommitted int `json:"uncommitted"`
	// RewoundCommits counts the times that a committed offset was found below an acknowledged one.
	RewoundCommits int `json:"rewoundCommits"`
	// Damaged counts the partitions whose broker reports corrupt or missing data.
	Damaged int `json:"damaged"`
}

// byKind names the counts for the label of a metric.
func (c *Counts) byKind() map[string]*int {
	return map[string]*int{
		"lost": &c.Lost, "repeated": &c.Repeated, "reordered": &c.Reordered, "torn": &c.Torn, "reused_offset": &c.ReusedOffsets,
		"uncommitted": &c.Uncommitted, "rewound_commit": &c.RewoundCommits, "damaged": &c.Damaged,
	}
}

// findings are the violations of one check.
type findings struct {
	Counts

	messages []string
}

func (f *findings) add(other findings) {
	sums := f.byKind()
	for kind, count := range other.byKind() {
		*sums[kind] += *count
	}
	f.messages = append(f.messages, other.messages...)
}

// Pause is PauseMillis as a duration.
func (r *Round) Pause() time.Duration { return time.Duration(r.PauseMillis) * time.Millisecond }

// conclude sets the verdict. A violation outweighs an error.
func (r *Report) conclude(err error) {
	r.Verdict = Passed
	if err != nil {
		r.Verdict, r.Error = Inconclusive, err.Error()
	}
	if len(r.Violations) > 0 {
		r.Verdict = Failed
	}
}

func newReport() Report { return Report{Rounds: []Round{}, Violations: []string{}} }

// NotStarted is the report of a drill that could not begin.
func NotStarted(err error) Report {
	r := newReport()
	r.conclude(err)
	return r
}
