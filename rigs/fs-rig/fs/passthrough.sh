# shellcheck shell=bash disable=SC2154
# libfuse's example passthrough_ll, which mirrors a local directory. MOUNT_OPTIONS='-o writeback'
# switches on the kernel's write-back cache. VOLUME_OPTIONS=-DHAVE_FALLOCATE adds fallocate.

install_packages() { debian gcc libc6-dev pkg-config libfuse3-dev; }

start_servers() {
  local flags
  read -ra flags <<<"${VOLUME_OPTIONS:-} $(pkg-config --cflags --libs fuse3)"
  mkdir "$state/source"
  gcc -O -o "$state/passthrough_ll" /usr/share/doc/libfuse3-dev/examples/passthrough_ll.c "${flags[@]}"
}

start_client() {
  spawn "client$1" "$state/passthrough_ll" -f -o "source=$state/source" "${options[@]}" "$dir/$1"
}
