package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/route"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/clientconfig"
)

// Survey is what the brokers have told `kaas doctor`.
type Survey struct {
	Status Status
	// Brokers has every registered broker, in the order of the ids.
	Brokers []BrokerSurvey
	// Topics are asked for only with the diagnostics. TopicsErr says why some or all are missing.
	Topics    []TopicSettings
	TopicsErr error
}

// BrokerSurvey is one broker's part of a Survey.
type BrokerSurvey struct {
	ID int32
	// Checkup is nil if there is an Err. It may lack diagnostics that were asked for: ACLs deny them.
	Checkup *adminapi.Checkup
	Err     error
	// Sent and Received enclose the moment at which the broker read its clock.
	Sent, Received time.Time
	// Settings are asked for only with the diagnostics. Older releases have them too.
	Settings []Setting
}

// Why a broker has no Checkup.
var (
	errNoCheckup = errors.New("it runs Apache Kafka, or a release of kaas before v0.1.0")
	errNoACL     = errors.New("this user needs DescribeConfigs on the cluster")
	errSilent    = errors.New("it has not answered in time")
)

// fencedTimeout is how long the bootstrap servers have to answer for a fenced broker.
const fencedTimeout = 4 * time.Second

// Survey asks all brokers at once, so that a frozen one costs one timeout. It fails only if no broker
// returns metadata. Afterwards the client has all of the bootstrap servers as its seeds.
func (c *Client) Survey(ctx context.Context, bootstrap []string, query adminapi.CheckupQuery) (s Survey, err error) {
	ids, err := c.runningBrokers(ctx)
	if err != nil {
		return s, err
	}
	asking, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	s.Brokers = make([]BrokerSurvey, len(ids))
	var requests sync.WaitGroup
	for i, id := range ids {
		requests.Go(func() {
			b := checkup(asking, route.To(asking, c.raw, id), query)
			if b.ID = id; query.Diagnostics {
				resource := BrokerResource(strconv.Itoa(int(id)))
				b.Settings, _ = c.settingsWith(asking, resource, []string{"kaas.*"}) // the report names missing ones
			}
			s.Brokers[i] = b
		})
	}
	if query.Diagnostics {
		requests.Go(func() { s.Topics, s.TopicsErr = c.topicSettings(asking) })
	}
	s.Status, err = c.Status(ctx)
	requests.Wait()
	for _, b := range s.Status.Brokers {
		if !slices.Contains(ids, b.ID) {
			absent := fmt.Errorf("it is %s, and is not among the bootstrap servers that answer", b.State)
			s.Brokers = append(s.Brokers, BrokerSurvey{ID: b.ID, Err: absent})
		}
	}
	// The client has only the bootstrap server that answered first.
	bootstrap, _ = clientconfig.Addresses(bootstrap) // connecting has checked them
	if len(s.Brokers) > len(ids) && c.raw.UpdateSeedBrokers(bootstrap...) == nil {
		c.askFenced(ctx, s.Brokers[len(ids):], query)
	}
	slices.SortFunc(s.Brokers, func(a, b BrokerSurvey) int { return cmp.Compare(a.ID, b.ID) })
	return s, err
}

// askFenced looks for fenced brokers among the bootstrap servers. Metadata omits them, but one whose
// mount hangs still answers.
func (c *Client) askFenced(ctx context.Context, fenced []BrokerSurvey, query adminapi.CheckupQuery) {
	ctx, cancel := context.WithTimeout(ctx, fencedTimeout)
	defer cancel()
	seeds := c.raw.SeedBrokers()
	answers := make([]BrokerSurvey, len(seeds))
	var requests sync.WaitGroup
	for i, seed := range seeds {
		requests.Go(func() { answers[i] = checkup(ctx, seed, query) })
	}
	requests.Wait()
	for _, answer := range answers {
		for i := range fenced {
			if answer.Checkup != nil && answer.ID == fenced[i].ID {
				fenced[i] = answer
			}
		}
	}
}

func checkup(ctx context.Context, broker kmsg.Requestor, query adminapi.CheckupQuery) BrokerSurvey {
	sent := time.Now()
	answer, err := route.Call(ctx, broker, adminapi.OpCheckup, query)
	switch denied := errors.Is(err, kerr.ClusterAuthorizationFailed); {
	case errors.Is(err, context.DeadlineExceeded):
		return BrokerSurvey{Err: errSilent}
	case !isAnswer(err):
		return BrokerSurvey{Err: fmt.Errorf("it does not answer: %w", err)}
	case errors.Is(err, adminapi.ErrNotKaas):
		return BrokerSurvey{Err: errNoCheckup}
	case denied && query.Diagnostics:
		return checkup(ctx, broker, adminapi.CheckupQuery{})
	case denied:
		return BrokerSurvey{Err: errNoACL}
	case err != nil:
		return BrokerSurvey{Err: err}
	}
	return BrokerSurvey{ID: answer.Broker, Checkup: &answer, Sent: sent, Received: time.Now()}
}
