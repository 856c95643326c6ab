// Package operations mixes kaas's features one step at a time, because most faults lie where two of
// them meet. Races are the job of package simulation.
//
// A seed enables a few features, and draws a script of command lines, client requests and events,
// which replays alone. Package model predicts each line. One line in ten is canceled or loses a
// broker, and is then repeated. Four seeds in five are busy: they begin with groups, transactions,
// a snapshot and a backup, keep an application and a backup schedule running, and delete, damage
// and restore topics beside them. After each line, these rules must hold:
//
//	outcome, state  The exit code, and everything that clients can list or read, match the model.
//	refusal         A failed command alters nothing, unless it names what it has left out.
//	dry-run         A dry run alters nothing, predicts the real run, and names what that deletes.
//	copy            A copy keeps everything that the manual does not exclude.
//	response        Records, offsets and copied topics keep every field of the brokers' responses.
//	application     The application skips no record, unless a command was told to drop its offsets.
//	                It fetches between its heartbeats while its topic is replaced, and repeats none.
//	tasks           A task of a streams group is active once, is once in a process, and moves only in a rebalance.
//	deadline        Nothing goes before its deadline, and whatever is deleted frees its space in time.
//	problems        A quiet cluster lists the problems that the manual promises, and no unexpected one.
//
// Each script ends by restoring a new snapshot, deleting everything, and waiting. The volumes and the
// remote store must then hold only what an empty cluster has. Every third one ends instead with a
// line whose result the model cannot follow, if there is one. That line must lose no record.
//
// make test SUITE=operations plays ten seeds, and the scripts in testdata. These variables change that:
//
//	OPERATIONS=500 KAAS_FIRST_SEED=1000   other seeds; from 300 on, all features must have met
//	KAAS_SEED=17 KAAS_VERBOSE=1           one seed, with the brokers' logs
//	KAAS_SCRIPT=testdata/NAME.script      one script
//
// A failing script is shrunk and printed. Once its fault is fixed, it belongs in testdata.
//
// To add a command, a flag, a request or a topic setting, give it a rule in package model, and draw it
// in steps_test.go. TestNothingIsLeftOut fails until it has that, or an exemption with a reason.
//
// The test sees neither Kubernetes, nor real restic, nor the quirks of a real file system.
package operations
