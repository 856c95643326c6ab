# shellcheck shell=bash
# Reads Debian 13 and its backports from the mirror that the host's apt uses. The lists and the cache
# are the rig's own, so the host's packages and sources do not change.

readonly release=trixie
readonly keyring=/usr/share/keyrings/debian-archive-keyring.gpg

# release_apt PROGRAM ARGUMENT... runs apt-get or apt-cache as on a machine without any package.
release_apt() {
	local dir=${home:?}/apt
	"$1" -o Dir::Etc::SourceList="$dir/sources.list" -o Dir::Etc::SourceParts=/dev/null \
		-o Dir::Etc::Preferences=/dev/null -o Dir::Etc::PreferencesParts=/dev/null \
		-o Dir::State::Lists="$dir/lists" -o Dir::State::status=/dev/null -o Dir::Cache="$dir/cache" \
		-o Dir::Cache::pkgcache=pkgcache.bin -o Acquire::Languages=none -o Acquire::Retries=3 "${@:2}"
}

# host_mirror LABEL prints the address of the host's first source with that label.
host_mirror() {
	# shellcheck disable=SC2016 # apt expands it
	apt-get indextargets --format '$(REPO_URI)' 'Origin: Debian' "Label: $1" 'Identifier: Packages' | sed -n 1p
}

# update_release fetches the lists, unless it did so today. apt verifies their signatures.
update_release() {
	local dir=$home/apt mirror security
	[ "$(cat "$dir/day" 2>/dev/null)" != "$(date -u +%F)" ] || return 0
	mirror=$(host_mirror Debian)
	security=$(host_mirror Debian-Security)
	if [ -z "$mirror" ]; then
		echo "build: apt knows no mirror of Debian (run apt-get update first?)" >&2
		return 1
	fi
	mkdir -p "$dir/lists/partial" "$dir/cache/archives/partial"
	{
		echo "deb [arch=amd64 signed-by=$keyring] $mirror $release main"
		echo "deb [arch=amd64 signed-by=$keyring] $mirror $release-backports main"
		[ -z "$security" ] || echo "deb [arch=amd64 signed-by=$keyring] $security $release-security main"
	} >"$dir/sources.list"
	quietly release_apt apt-get update --error-on=any
	date -u +%F >"$dir/day"
}

# quietly runs a command, and shows the end of its output only if it fails.
quietly() {
	local output
	output=$("$@" 2>&1) && return
	tail -5 <<<"$output" >&2
	echo "build: failed: $*" >&2
	return 1
}
