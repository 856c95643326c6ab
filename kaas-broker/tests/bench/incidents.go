package main

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// incidents are the events in which a healthy broker was blamed, or came close to it.
type incidents struct {
	Fences            int `json:"fences"`
	Elections         int `json:"elections"`
	Standbys          int `json:"standbys"`
	HeartbeatTimeouts int `json:"heartbeat_timeouts"`
}

// logWatch counts incidents in the brokers' logs, because a sampled gauge would miss short ones.
type logWatch struct {
	incidents
	victim      int  // the broker that the benchmark has struck, which is rightly blamed
	electionDue bool // the victim was the active controller
	read        [clusterSize]int
}

// look counts the lines since its last call.
func (w *logWatch) look(c *cluster) error {
	for i, s := range c.brokers {
		text, err := os.ReadFile(filepath.Join(s.dir, "server.log"))
		if err != nil {
			return err
		}
		for line := range bytes.Lines(text[w.read[i] : bytes.LastIndexByte(text, '\n')+1]) {
			w.read[i] += len(line)
			w.count(i+1, line)
		}
	}
	return nil
}

func (w *logWatch) count(node int, line []byte) {
	var entry struct {
		Message, To string
		Broker      int
	}
	if json.Unmarshal(line, &entry) != nil || w.victim != 0 && entry.Broker == w.victim {
		return
	}
	faults := []assignment.Standby{assignment.Unstable, assignment.Unreachable, assignment.Slow, assignment.WriteErrors}
	switch elected := entry.Message == "this broker is controller"; {
	case entry.To == string(assignment.Fenced):
		w.Fences++
	case slices.Contains(faults, assignment.Standby(entry.To)):
		w.Standbys++
	case elected && w.electionDue:
		w.electionDue = false
	case elected:
		w.Elections++
	case strings.HasPrefix(entry.Message, "other brokers may consider") && node != w.victim:
		w.HeartbeatTimeouts++
	}
}

// metricSum adds up all series of a metric on the running brokers.
func (c *cluster) metricSum(ctx context.Context, name string) (sum float64, err error) {
	for _, s := range c.brokers {
		if !s.running {
			continue
		}
		text, err := s.metrics(ctx)
		if err != nil {
			return 0, err
		}
		for line := range strings.Lines(string(text)) {
			if fields := strings.Fields(line); strings.HasPrefix(line, name+" ") || strings.HasPrefix(line, name+"{") {
				value, err := strconv.ParseFloat(fields[len(fields)-1], 64)
				if err != nil {
					return 0, err
				}
				sum += value
			}
		}
	}
	return sum, nil
}

func (s *server) metrics(ctx context.Context) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+healthAddress(s.address)+"/metrics", nil)
	if err != nil {
		return nil, err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	return io.ReadAll(response.Body)
}
