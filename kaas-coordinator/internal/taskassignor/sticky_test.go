package taskassignor

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-coordinator/streams"
)

func TestPlacement(t *testing.T) {
	// A member is "process/active/standby/reported", with one digit for each task. Later members
	// report higher offsets.
	for _, c := range []struct {
		name, members string
		standbys      int
		want          string
	}{
		{"tasks spread over processes", "a/// a/// a/// b/// b/// b///", 0, "0/ 2/ / 1/ 3/ /"},
		{"a member keeps its lowest partitions", "a/0123// b///", 1, "01/23 23/01"},
		{"one process has no standbys", "a/0123// a///", 2, "01/ 23/"},
		{"standbys are promoted", "a/0/3/2 b/1/2/3", 0, "03/ 12/"},
		{"the highest offset wins", "a/0//2 b/1//2", 0, "03/ 12/"},
		{"another thread uses the state", "a/0/2/ b/1// c/// a///", 0, "0/ 1/ 3/ 2/"},
		{"a restarted process gets its tasks back", "a/0123// b///02", 0, "13/ 02/"},
		{"standbys go to former holders", "a/0//2 b/1//3 c/2//0 d/3//1", 1, "0/2 1/3 2/0 3/1"},
		{"unknown and repeated tasks", "a/0019/0/9 b/0/8/", 1, "01/23 23/01"},
	} {
		parse := func(digits string) (tasks []streams.Task) {
			for _, digit := range digits {
				tasks = append(tasks, streams.Task{Partition: digit - '0'})
			}
			return tasks
		}
		var members []Member
		var want []Assignment
		for i, text := range strings.Fields(c.members) {
			parts := strings.Split(text+"/"+strings.Fields(c.want)[i], "/")
			m := Member{Process: parts[0], Current: Assignment{parse(parts[1]), parse(parts[2])}}
			for _, id := range parse(parts[3]) {
				m.Offsets = append(m.Offsets, streams.TaskOffset{Task: id, Offset: int64(i)})
			}
			members, want = append(members, m), append(want, Assignment{parse(parts[4]), parse(parts[5])})
		}
		if got := Sticky(members, []Subtopology{{Tasks: 4, Stateful: true}}, c.standbys); !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %v, want %v", c.name, got, want)
		}
	}
}

func adopt(members []Member, assignments []Assignment) {
	for i := range members {
		members[i].Current = assignments[i]
	}
}

func TestPropertiesThroughRandomChanges(t *testing.T) {
	for seed := range uint64(100) {
		random := rand.New(rand.NewPCG(seed, 0))
		subtopologies := []Subtopology{{"0", 1 + random.Int32N(30), true}, {"1", 3, false}, {"2", 1, true}}
		members, standbys := []Member{{}}, random.IntN(3)
		for step := range 30 {
			i, process := random.IntN(len(members)), strconv.Itoa(random.IntN(5))
			switch random.IntN(9) {
			case 0:
				members = slices.Delete(members, i, min(i+2, len(members)-1))
			case 1:
				members[i].Process = process
			case 2:
				subtopologies[random.IntN(3)].Tasks = 1 + random.Int32N(20)
			case 3:
				standbys = random.IntN(4)
			case 4:
				for range 10 {
					id := streams.Task{Subtopology: strconv.Itoa(random.IntN(4)), Partition: random.Int32N(20) - 1}
					members[i].Offsets = append(members[i].Offsets, streams.TaskOffset{Task: id, Offset: random.Int64N(3)})
				}
			default:
				members = slices.Insert(members, i, Member{Process: process})
			}
			got := Sticky(members, subtopologies, standbys)
			if problem := violation(members, subtopologies, standbys, got); problem != "" {
				t.Fatalf("seed %d, step %d: %s\n%v\n%v", seed, step, problem, members, got)
			}
			if !reflect.DeepEqual(got, Sticky(members, subtopologies, standbys)) {
				t.Fatalf("seed %d, step %d: not deterministic", seed, step)
			}
			adopt(members, got)
			if !reflect.DeepEqual(got, Sticky(members, subtopologies, standbys)) {
				t.Fatalf("seed %d, step %d: tasks move without a change", seed, step)
			}
		}
	}
}

func violation(members []Member, subtopologies []Subtopology, standbys int, got []Assignment) string {
	processes, owners, assignees := map[string]bool{}, map[streams.Task][]int{}, map[streams.Task][]string{}
	for i, m := range members {
		processes[m.Process] = true
		if !slices.IsSortedFunc(got[i].Active, streams.Task.Compare) || !slices.IsSortedFunc(got[i].Standby, streams.Task.Compare) {
			return "not sorted"
		}
		for _, id := range got[i].Active {
			owners[id] = append(owners[id], i)
		}
		for _, id := range slices.Concat(got[i].Active, got[i].Standby) {
			if slices.Contains(assignees[id], m.Process) {
				return fmt.Sprint(id, " is twice in a process")
			}
			assignees[id] = append(assignees[id], m.Process)
		}
	}
	total := 0
	for _, s := range subtopologies {
		total += int(s.Tasks)
		want := 1
		if s.Stateful {
			want = min(1+standbys, len(processes))
		}
		for partition := range s.Tasks {
			if id := (streams.Task{Subtopology: s.ID, Partition: partition}); len(owners[id]) != 1 || len(assignees[id]) != want {
				return fmt.Sprint(id, " has the owners ", owners[id], " and the holders ", assignees[id])
			}
		}
	}
	load := func(i int) int { return len(got[i].Active) + len(got[i].Standby) }
	quota, kept, keepable, above := total/len(members), 0, 0, 0
	for i, m := range members {
		if extra := len(got[i].Active) - quota; extra < 0 || extra > 1 {
			return "uneven shares"
		}
		had := 0
		for _, id := range m.Current.Active {
			if had += len(owners[id]); slices.Contains(owners[id], i) {
				kept++
			}
		}
		if keepable += min(had, quota); had > quota {
			above++
		}
		for _, id := range got[i].Standby {
			for j, other := range members {
				if load(j)+1 < load(i) && (other.Process == m.Process || !slices.Contains(assignees[id], other.Process)) {
					return fmt.Sprint("standby ", id, " should move to member ", j)
				}
			}
		}
	}
	if keepable += min(above, total%len(members)); kept != keepable || len(assignees) != total {
		return fmt.Sprintf("%d of %d tasks stay, not %d of %d", kept, len(assignees), keepable, total)
	}
	return ""
}

// settledGroup has ten stateful subtopologies, and four members in each process.
func settledGroup(size int, tasks int32, standbys int) (members []Member, subtopologies []Subtopology) {
	for i := range 10 {
		subtopologies = append(subtopologies, Subtopology{strconv.Itoa(i), tasks / 10, true})
	}
	for i := range size {
		members = append(members, Member{Process: strconv.Itoa(i / 4)})
	}
	adopt(members, Sticky(members, subtopologies, standbys))
	return members, subtopologies
}

func TestOnlyANewMemberRestoresState(t *testing.T) {
	members, subtopologies := settledGroup(20, 1000, 1)
	got := Sticky(append(members, Member{Process: "new"}), subtopologies, 1)
	for i, m := range members {
		for _, id := range slices.Concat(got[i].Active, got[i].Standby) {
			if !slices.Contains(m.Current.Active, id) && !slices.Contains(m.Current.Standby, id) {
				t.Errorf("member %d must restore %v", i, id)
			}
		}
	}
}

func BenchmarkLeave(b *testing.B) {
	for _, c := range []struct{ members, tasks int }{{100, 1000}, {100, 100_000}, {10_000, 100_000}} {
		b.Run(fmt.Sprintf("%d members, %d tasks", c.members, c.tasks), func(b *testing.B) {
			members, subtopologies := settledGroup(c.members, int32(c.tasks), 2)
			b.ReportAllocs()
			for b.Loop() {
				Sticky(members[1:], subtopologies, 2)
			}
		})
	}
}
