package simulation

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-controller/active"
)

// firstIterations is the least that brokers take for a password.
const firstIterations = 4096

// users gives a user new passwords, each with one iteration more than the last, and looks at all
// brokers.
type users struct {
	run    *run
	random *rand.Rand
	names  int
	// confirmed is what was acknowledged or shown, tried the last attempt. The password is between
	// them.
	confirmed, tried int32
	changes          int
	// shown is what each process has shown of which user: it must not go back.
	shown map[string]int32
}

func newUsers(r *run) *users {
	u := &users{run: r, random: rand.New(rand.NewPCG(r.seed, 100+keeper)), shown: map[string]int32{}}
	u.next()
	return u
}

func (u *users) name() string { return fmt.Sprintf("user-%d", u.names) }

// next leaves a user whose last password may still be on its way: it could arrive behind later
// ones.
func (u *users) next() {
	u.names++
	u.confirmed, u.tried = 0, firstIterations-1
}

func (u *users) change(ctx context.Context) {
	for ctx.Err() == nil {
		time.Sleep(time.Duration(1+u.random.IntN(500)) * time.Millisecond)
		if u.random.IntN(2) == 0 {
			u.look(1 + u.random.IntN(u.run.cluster.Size()))
			continue
		}
		u.tried++
		code, err := u.send(u.run.cluster.Process(1 + u.random.IntN(u.run.cluster.Size())))
		switch failure := kerr.ErrorForCode(code); {
		case errors.Is(err, syscall.ECONNREFUSED): // nothing was sent
		case err != nil, errors.Is(failure, kerr.RequestTimedOut):
			u.run.cluster.Notef("%s is left alone: %v %v", u.name(), err, failure)
			u.next()
		case failure == nil:
			u.confirmed = u.tried
			u.changes++
		case !kerr.IsRetriable(failure):
			u.run.t.Errorf("%s: password %d was refused: %v", u.name(), u.tried, failure)
		}
	}
}

func (u *users) send(target *process) (code int16, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	upsertion := kmsg.NewAlterUserSCRAMCredentialsRequestUpsertion()
	upsertion.Name, upsertion.Mechanism, upsertion.Iterations = u.name(), 1, u.tried
	upsertion.Salt, upsertion.SaltedPassword = []byte("salt"), make([]byte, 32)
	request := kmsg.NewPtrAlterUserSCRAMCredentialsRequest()
	request.Upsertions = append(request.Upsertions, upsertion)
	client := u.run.client(keeper, kgo.SeedBrokers(target.Address()), kgo.RequestRetries(0))
	defer client.Close()
	response, err := client.SeedBrokers()[0].Request(ctx, request)
	if err != nil {
		return 0, err
	}
	row := response.(*kmsg.AlterUserSCRAMCredentialsResponse).Results[0]
	if row.ErrorMessage != nil && strings.HasPrefix(*row.ErrorMessage, active.ErrUnconfirmed.Error()) {
		return 0, nil // it is stored, so all brokers must come to show it
	}
	return row.ErrorCode, nil
}

// look compares what a broker shows with what is known, and reports whether it shows the newest.
func (u *users) look(node int) bool {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	process := u.run.cluster.Process(node)
	client := u.run.client(keeper, kgo.SeedBrokers(process.Address()), kgo.RequestRetries(0))
	defer client.Close()
	request := kmsg.NewPtrDescribeUserSCRAMCredentialsRequest()
	wanted := kmsg.NewDescribeUserSCRAMCredentialsRequestUser()
	wanted.Name = u.name()
	request.Users = append(request.Users, wanted)
	response, err := client.SeedBrokers()[0].Request(ctx, request)
	if err != nil {
		return false
	}
	var iterations int32
	if found := response.(*kmsg.DescribeUserSCRAMCredentialsResponse).Results[0]; found.ErrorCode == 0 {
		iterations = found.CredentialInfos[0].Iterations
	}
	shown := process.Name + " " + u.name()
	if iterations > u.tried || iterations < u.shown[shown] {
		u.run.t.Errorf("%s shows password %d; it has shown %d, and %d was tried last", shown, iterations, u.shown[shown], u.tried)
	}
	u.shown[shown] = iterations
	return iterations >= u.confirmed
}

// judge waits until all brokers show the last password that was confirmed.
func (u *users) judge() {
	for node := range u.run.cluster.Size() {
		u.run.await(fmt.Sprintf("broker %d shows the password of %s", node+1, u.name()), func(ctx context.Context) {
			for ctx.Err() == nil && !u.look(node+1) {
				time.Sleep(100 * time.Millisecond)
			}
		}, func() {})
	}
}
