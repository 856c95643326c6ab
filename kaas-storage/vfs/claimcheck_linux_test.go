//go:build !kaas_portable

package vfs

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

func TestStatxAloneIsTrustedOnlyWithoutDirectoryDelegations(t *testing.T) {
	for _, c := range []struct {
		mount, release, parameter string
		trusted                   bool
	}{
		{"nfs filer:/ rw,vers=3,hard", "7.3.11", "Y\n", true},
		{"nfs4 filer:/ rw,vers=4.0,hard", "7.3.11", "Y\n", true},
		{"nfs4 filer:/ rw,vers=4,minorversion=0", "7.3.11", "Y\n", true},
		{nfs41, "7.3.11", "N\n", true},
		{nfs41, "7.3.11", "Y\n", false},
		{nfs41, "7.3.11", "", false},
		{"nfs4 filer:/ rw,vers=4.2,hard", "7.3.11", "Y\n", false},
		{"nfs filer:/ rw", "7.3.11", "Y\n", false},
		{nfs41, "6.18.9+deb13-amd64", noParameter, true},
		{nfs41, "5.14.0-570.el9.x86_64", noParameter, true},
		{nfs41, "5.14.0-570.el9.x86_64", "Y\n", false},
		{nfs41, "6.12.57", noModule, false},
		{nfs41, "6.19.0-rc1", noParameter, false},
		{nfs41, "7.0.0", noParameter, false},
		{nfs41, "", noParameter, false},
	} {
		t.Run(fmt.Sprintf("%s on %q with %q", c.mount, c.release, c.parameter), func(t *testing.T) {
			client := &cachingClient{statxAsks: c.trusted}
			client.hold(t, newFakeKernel(t, c.release, c.parameter), c.mount)
			if listed := client.pass(t); listed == c.trusted || client.statxes != 1 || client.written(t) {
				t.Errorf("listed: %t, %d statx, written: %t", listed, client.statxes, client.written(t))
			}
			client.requireFence(t)
		})
	}
}

func TestTrustDoesNotReturnWithTheParameter(t *testing.T) {
	kernel := newFakeKernel(t, "7.3.11", "N\n")
	first, later := new(cachingClient), new(cachingClient)
	first.hold(t, kernel, nfs41)
	if first.pass(t) {
		t.Error("listed with N")
	}
	kernel.set(t, "Y\n")
	if !first.pass(t) {
		t.Error("not listed after the change to Y")
	}
	kernel.set(t, "N\n")
	first.requireFence(t)
	later.hold(t, kernel, nfs41)
	later.requireFence(t)
}

func TestCheckNoticesARemovalWhateverIsCached(t *testing.T) {
	for name, c := range map[string]struct {
		client  *cachingClient
		Setattr bool
	}{
		"statx is cached":                    {&cachingClient{}, false},
		"the server lists removed claims":    {&cachingClient{statxAsks: true, listsRemoved: true}, false},
		"another program lists the claim":    {&cachingClient{pageStays: true}, true},
		"the kernel lacks cachestat":         {&cachingClient{cachestatErr: unix.ENOSYS}, true},
		"cachestat is not permitted":         {&cachingClient{cachestatErr: unix.EPERM}, true},
		"the listing ends without any entry": {&cachingClient{listsNothing: true}, true},
	} {
		t.Run(name, func(t *testing.T) {
			c.client.hold(t, newFakeKernel(t, "7.3.11", "Y\n"), nfs41)
			for range 3 { // the later ones must rewind the handle and drop the page
				c.client.pass(t)
			}
			if written := c.client.written(t); written != c.Setattr {
				t.Errorf("setattr: %t, want %t", written, c.Setattr)
			}
			if d, _ := Describe(c.client.claim); (d.Check == CheckSetattr) != c.Setattr {
				t.Errorf("the check is described as %v", d.Check)
			}
			c.client.requireFence(t)
		})
	}
}

func TestListedClaimKeepsOneDescriptor(t *testing.T) {
	client := new(cachingClient)
	client.hold(t, newFakeKernel(t, "7.3.11", "Y\n"), nfs41)
	client.pass(t)
	parent, err := client.claim.Parent()
	if err != nil {
		t.Fatal(err)
	}
	defer parent.Close()
	descriptors, err := os.ReadDir("/proc/self/fd")
	if err != nil {
		t.Fatal(err)
	}
	open := 0
	for _, descriptor := range descriptors {
		if target, _ := os.Readlink("/proc/self/fd/" + descriptor.Name()); target == client.path {
			open++
		}
	}
	if open != 1 {
		t.Errorf("%d descriptors of the claim", open)
	}
}

func TestCheckSharesOnlyAListingThatBeganAfterIt(t *testing.T) {
	client := new(cachingClient)
	client.hold(t, newFakeKernel(t, "7.3.11", "Y\n"), nfs41)
	listings := &client.claim.listings
	before := listings.begun.Load()
	var during uint64
	client.beforeListing = func() { during = listings.begun.Load() }
	client.pass(t)
	client.beforeListing = nil
	if err := os.Remove(client.path); err != nil {
		t.Fatal(err)
	}
	if err := listings.confirm(client.claim.handle, before); err != nil || client.listings != 1 {
		t.Errorf("a check that began before the listing: %v, after %d listings", err, client.listings)
	}
	for range 2 { // a listing that has failed is not shared either
		if err := listings.confirm(client.claim.handle, during); !errors.Is(err, ErrUnlinked) {
			t.Errorf("a check that began during the listing: %v", err)
		}
	}
}

func TestProvenCacheStrengthensTheCheck(t *testing.T) {
	for name, c := range map[string]struct {
		client             *cachingClient
		mount, parameter   string
		delegations, lists bool
		check              ClaimCheck
	}{
		"nothing is cached":            {&cachingClient{statxAsks: true}, nfs41, "N\n", false, false, CheckStatx},
		"no proof restores the trust":  {&cachingClient{statxAsks: true}, nfs41, "Y\n", false, true, CheckStatx},
		"statx is cached as expected":  {&cachingClient{}, nfs41, "Y\n", true, true, CheckStatx},
		"statx is cached despite N":    {&cachingClient{}, nfs41, "N\n", true, true, CheckStatx},
		"statx is cached on NFSv3":     {&cachingClient{}, "nfs filer:/ rw,vers=3", "N\n", true, true, CheckStatx},
		"the listing is cached too":    {&cachingClient{hiddenCache: true}, nfs41, "N\n", true, false, CheckSetattr},
		"statx is cached with softerr": {&cachingClient{}, nfs41 + ",softerr", "Y\n", true, false, CheckSetattr},
	} {
		t.Run(name, func(t *testing.T) {
			kernel := newFakeKernel(t, "7.3.11", c.parameter)
			c.client.hold(t, kernel, c.mount)
			DetectCaches(&guardedClaim{inner: c.client.claim})

			// Another handle of the same mount knows what this one has found.
			other := &cachingClient{statxAsks: c.client.statxAsks, hiddenCache: c.client.hiddenCache}
			other.hold(t, kernel, c.mount)
			d, _ := Describe(other.claim)
			if lists := other.pass(t); d.Check != c.check || lists != c.lists {
				t.Errorf("check %v, lists: %t", d.Check, lists)
			}
			warning := DelegationWarning(&osFS{root: other.claim.handle})
			for _, remedy := range []string{"fs.leases-enable=0", "directory_delegations=N"} {
				if strings.Contains(warning, remedy) != c.delegations {
					t.Errorf("warning %q", warning)
				}
			}
			other.requireFence(t)
			if other.rusages > 0 {
				t.Error("a check has measured its calls")
			}
		})
	}
}

func TestOnlyFiveCallsInARowProveACache(t *testing.T) {
	// A call stays on its processor (.), leaves it (s), or fails (e).
	for calls, want := range map[string]bool{
		".....":                true,
		"s.s..s.....":          true,
		"ssss":                 false,
		"....s....s....s....s": false,
		"....e":                false,
	} {
		made := 0
		got := provesCache(func() (bool, error) {
			call := calls[made]
			made++
			if call == 'e' {
				return false, unix.EIO
			}
			return call == 's', nil
		})
		if got != want || made != len(calls) {
			t.Errorf("%s: %t after %d calls", calls, got, made)
		}
	}
}
