package storagecheck

import (
	"crypto/rand"
	"errors"
	"flag"
	"fmt"
	"strings"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Options are the command line of a check. Flags sets their defaults.
type Options struct {
	Dir         string // a directory of the volume
	SecondMount string // the same directory through another mount, for the holder
	Role        string // holder or 0, taker or 1; empty runs both
	Peer        string // name of the check, the same on both machines
	ClaimCheck  string // name of a vfs.ClaimCheck
	JSON        bool
	Speed       bool          // also measure latency, throughput and failover; the holder ignores it
	ByHand      bool          // also wait until the operator has frozen the holder's machine
	Freeze      time.Duration // for which the holder makes no file call
	Wait        time.Duration // for the other side
}

const (
	roleHolder = "holder"
	roleTaker  = "taker"
)

// Flags binds the options, except Dir, to flags.
func (o *Options) Flags(set *flag.FlagSet) {
	set.StringVar(&o.SecondMount, "second-mount", "", "the same directory through another mount of this machine, as `DIR`")
	set.StringVar(&o.Role, "role", "", "`holder|taker` (or 0|1) of a check on two machines; both by default")
	set.StringVar(&o.Peer, "peer", "", "`NAME` of the check, the same on both machines")
	set.StringVar(&o.ClaimCheck, "claim-check", "auto", "`NAME` of the claim check, as in kaas.storage.claim.check")
	set.BoolVar(&o.JSON, "json", false, "report as JSON")
	set.BoolVar(&o.Speed, "speed", false, "also measure latency, throughput and failover, for about a minute")
	set.BoolVar(&o.ByHand, "by-hand", false, "also wait until you freeze the holder's machine")
	set.DurationVar(&o.Freeze, "freeze", 8*time.Second, "`TIME` for which the holder is frozen")
	set.DurationVar(&o.Wait, "wait", 5*time.Minute, "`TIME` to wait for the other side")
}

// Help explains the check. command is what a user types before the directory.
func Help(command string) string {
	return strings.ReplaceAll(`COMMAND DIR [flags]

Tests whether a volume is safe for kaas: a leader that was replaced must notice
it before it acknowledges another record. It also says which mount options to
change, and how long syncs and claim checks take.

On one mount, which is enough for a local disk:

    COMMAND /mnt/volume

A shared volume needs two clients, each with its own caches. Use two mounts, or
start one side on each of two machines, in any order:

    COMMAND /mnt/a --second-mount /mnt/b

    host-a$ COMMAND /mnt/volume --role holder --peer trial1
    host-b$ COMMAND /mnt/volume --role taker  --peer trial1

The holder leads a log and acknowledges records. The taker takes the log over:
while the holder is at work, while it is frozen with its files open, and with
--by-hand while you have frozen its whole machine. Then it looks for every
acknowledged record. The taker prints the report.

With --speed, the taker then runs the log engine for about a minute, and reports
produce latency, throughput, calls a second and the time of a failover. That
stores at most 1 GiB and a quarter of the free space. It loads the volume fully,
and so slows down brokers that use it.

    COMMAND /mnt/volume --speed

Brokers may be running. Only the directory kaas-substrate-NAME in DIR is written,
and it is removed at the end, also after Ctrl-C. After a crash, use rm -r.

Exit status of both sides: 0 safe, 1 unsafe, 2 the check could not be completed.
`, "COMMAND", command)
}

// complete validates the options and fills in what follows from them.
func (o *Options) complete() (vfs.ClaimCheck, error) {
	switch o.Role { // the indexes of a Kubernetes Job
	case "0":
		o.Role = roleHolder
	case "1":
		o.Role = roleTaker
	}
	var err error
	switch alone := o.Role == ""; {
	case o.Dir == "": // which would check the working directory
		err = errors.New("no directory to check")
	case !alone && o.Role != roleHolder && o.Role != roleTaker:
		err = fmt.Errorf("--role is holder or taker, not %q", o.Role)
	case alone && o.Peer != "":
		err = errors.New("--peer names a check on two machines, and needs --role")
	case !alone && o.Peer == "":
		err = errors.New("--role needs --peer NAME, the same on both machines")
	case !alone && o.SecondMount != "":
		err = errors.New("--second-mount runs both sides, and cannot be used with --role")
	case strings.ContainsAny(o.Peer, "/\\\x00"):
		err = fmt.Errorf("--peer %q cannot be part of a file name", o.Peer)
	case o.Freeze < 2*stillness:
		err = fmt.Errorf("--freeze %v: it takes %v to see that the holder is frozen", o.Freeze, 2*stillness)
	case o.Wait <= 0:
		err = fmt.Errorf("--wait %v is not positive", o.Wait)
	case alone:
		o.Peer = strings.ToLower(rand.Text()[:8])
	}
	if err != nil {
		return vfs.CheckAuto, err
	}
	return vfs.ParseClaimCheck(o.ClaimCheck)
}

// workDir is the directory of this check, in Dir.
func (o *Options) workDir() string { return "kaas-substrate-" + o.Peer }

func (o *Options) logPath() string { return o.workDir() + "/log" }
