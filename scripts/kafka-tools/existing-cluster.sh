# shellcheck shell=bash disable=SC2154 # ../kafka-tools.sh sets work
# Sourced by ../kafka-tools.sh when BOOTSTRAP names a cluster, which may hold real data. The scripts then start and stop no broker, and change no broker
# settings, ACLs, quotas, users or features. They create topics and groups whose names start with PREFIX, which are deleted at the end, also after Ctrl-C.
export TARGET=existing BOOTSTRAP
address='(\[[0-9A-Fa-f:.]+\]|[A-Za-z0-9._-]+):[0-9]{1,5}'
[[ $BOOTSTRAP =~ ^$address(,$address)*$ ]] || die "BOOTSTRAP must be HOST:PORT, or several with commas between them, not: $BOOTSTRAP"
[[ -z ${UPDATE:-} ]] || die "the baseline is not about your cluster: give UPDATE or BOOTSTRAP, not both"
[[ -z ${COMMAND_CONFIG:-} || (-r $COMMAND_CONFIG && ! -d $COMMAND_CONFIG) ]] || die "cannot read COMMAND_CONFIG: $COMMAND_CONFIG"
unset SECURED LOGIN DATA VOLUME
reached=''

open_cluster() {
  if [[ -n ${COMMAND_CONFIG:-} ]]; then
    export KAAS_COMMAND_CONFIG=$work/client.properties
    connection_properties <"$COMMAND_CONFIG" >"$KAAS_COMMAND_CONFIG"
  fi
  "$KAAS" topics create "${PREFIX}probe" --dry-run --bootstrap-server "$BOOTSTRAP" --timeout 5s >"$work/probe" 2>&1 ||
    die "cannot create topics at $BOOTSTRAP. Check the address, COMMAND_CONFIG for TLS and SASL, and the ACLs for topics that start with kaas-tools-."$'\n'"$(<"$work/probe")"
  reached=1
  echo "Using the cluster at $BOOTSTRAP. The names of this run's topics and groups start with $PREFIX"
}

# close_cluster repeats the deletion, because a group stays in use until the session of a killed member has expired.
close_cluster() {
  [[ -n $reached ]] || return 0
  local end=$((SECONDS + 60))
  until remove_all; do
    if ((SECONDS >= end)); then
      echo "kafka-tools: delete the topics and groups that start with $PREFIX yourself: $(<"$work/removal")" >&2
      return 1
    fi
    sleep 1
  done
  echo "No topic or group that starts with $PREFIX is left."
}

expected() { [[ $2 != fail ]]; }

remove_all() {
  local status=0
  : >"$work/removal"
  remove topics || status=1
  remove groups || status=1
  return "$status"
}

# remove topics|groups: deletes those of this run.
remove() {
  local names
  "$KAAS" "$1" list --bootstrap-server "$BOOTSTRAP" --timeout 10s >"$work/list" 2>>"$work/removal" || return
  mapfile -t names < <(awk -v prefix="$PREFIX" 'index($1, prefix) == 1 { print $1 }' "$work/list")
  ((${#names[@]} == 0)) || "$KAAS" "$1" delete "${names[@]}" --bootstrap-server "$BOOTSTRAP" >>"$work/removal" 2>&1
}

# connection_properties: keeps the properties for TLS and SASL, with their continuation lines. An application's group.id or transactional.id would make
# a tool join that group or fence that producer.
connection_properties() {
  awk '{ sub(/\r$/, "") }
    !continued && /^[ \t]*[#!]/ { next }
    !continued { keep = /^[ \t]*(security\.|ssl\.|sasl\.|config\.providers|client\.dns\.lookup)/ }
    keep { print }
    { continued = match($0, /\\+$/) && RLENGTH % 2 }'
}
