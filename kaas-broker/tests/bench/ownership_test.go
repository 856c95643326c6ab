package main

import "testing"

func partitionSet(partitions ...int32) map[topicPartition]bool {
	set := map[topicPartition]bool{}
	for _, p := range partitions {
		set[topicPartition{partition: p}] = true
	}
	return set
}

func TestWhenAGroupHasSettled(t *testing.T) {
	type step struct {
		member     string
		epoch      int32
		partitions []int32
	}
	for name, c := range map[string]struct {
		steps   []step
		settled bool
	}{
		"balanced in a new epoch":   {[]step{{"a", 2, []int32{0, 1}}, {"b", 2, []int32{2, 3}}}, true},
		"a member is missing":       {[]step{{"a", 2, []int32{0, 1, 2, 3}}}, false},
		"a member is behind":        {[]step{{"a", 1, []int32{0, 1}}, {"b", 2, []int32{2, 3}}}, false},
		"the epoch is the old one":  {[]step{{"a", 1, []int32{0, 1}}, {"b", 1, []int32{2, 3}}}, false},
		"a partition has no owner":  {[]step{{"a", 2, []int32{0, 1}}, {"b", 2, []int32{2}}}, false},
		"the assignment is pending": {[]step{{"a", 2, []int32{0, 1, 2, 3}}, {"b", 2, nil}}, false},
	} {
		t.Run(name, func(t *testing.T) {
			o := newOwnership(4)
			apply := func(s step) {
				if _, err := o.assign(s.member, partitionSet(s.partitions...)); err != nil {
					t.Fatal(err)
				}
				o.acknowledge(s.member, s.epoch)
			}
			o.expect(1)
			apply(step{"a", 1, []int32{0, 1, 2, 3}})
			settled := o.expect(2)
			for _, s := range c.steps {
				apply(s)
			}
			if got := len(settled) == 1; got != c.settled {
				t.Errorf("settled is %t", got)
			}
		})
	}
}

func TestAPartitionHasOneOwner(t *testing.T) {
	o := newOwnership(2)
	if _, err := o.assign("a", partitionSet(0, 1)); err != nil {
		t.Fatal(err)
	}
	if _, err := o.assign("b", partitionSet(1)); err == nil {
		t.Error("a second owner was accepted")
	}
	o.remove("a")
	if _, err := o.assign("b", partitionSet(1)); err != nil {
		t.Errorf("after the owner left: %v", err)
	}
}
