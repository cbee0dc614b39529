#!/usr/bin/env bash
# Runs lissomd in a pod of the StatefulSet in lissom.yaml, and passes its arguments on.
#
# Pods 0 to 2 create the cluster. Later pods join as spares. SIGTERM does not say whether
# a pod is restarted or removed, so the pod decides as the autoscaler does: if the cluster
# wants fewer servers than this pod's place in the set, its server leaves the cluster
# first. If that pod comes back, it joins as a new spare. Any other server just stops.
set -euo pipefail
pod=${POD_NAME:?is the name of the pod, such as lissom-0}
domain=${LISSOM_DOMAIN:?is the domain of the headless service}
data=${LISSOM_DATA:-/data}
secrets=${LISSOM_SECRETS:-/etc/lissom}
ordinal=${pod##*-}
founders=("${pod%-*}"-{0,1,2}."$domain")
leaving=$data/leaving  # Has the number of this server from when it asks to leave.

say() { printf 'start-lissomd: %s\n' "$*" >&2; }

ask() {  # ask HOST COMMAND...
  REDISCLI_AUTH=$(<"$secrets/users/password") timeout 10 redis-cli -e --tls \
    --cacert "$secrets/tls/ca.crt" --user operator -h "$1" "${@:2}" 2>&1
}

# is_true HOST FILTER asks jq about the status of a server.
is_true() { [[ $(ask "$1" LISSOM STATUS | jq "$2" 2>/dev/null) == true ]]; }

ready_founder() {
  local founder
  for founder in "${founders[@]}"; do
    if is_true "$founder" .ready; then
      echo "$founder"
      return
    fi
  done
  return 1
}

# A server is gone only when the others have all its data.
remove_directory_if_gone() {
  local founder
  [[ -s $leaving ]] && founder=$(ready_founder) || return 0
  is_true "$founder" "any(.servers[]; .number == $(<"$leaving") and .state == \"gone\")" ||
    return 0
  say "server $(<"$leaving") has left the cluster, so this pod starts over as a new server"
  rm -rf "$data/db"
  rm "$leaving"
  sync -f "$data"
}

# The server ends by itself when it has left.
leave_if_not_wanted() {
  local number
  ((ordinal >= 3)) || return 0
  is_true 127.0.0.1 "(.servers_wanted // infinite) <= $ordinal" || return 0
  number=$(ask 127.0.0.1 LISSOM STATUS | jq -e .server) || return 0
  echo "$number" >"$leaving"
  sync -f "$data"
  say "the cluster does not need this pod, so server $number leaves it"
  # Without the founders, the whole set is being removed.
  while kill -0 "$server" 2>/dev/null && ready_founder >/dev/null; do
    # The command can be repeated. ERR means that the cluster needs this server.
    if [[ $(ask 127.0.0.1 LISSOM LEAVE "$number" || true) == ERR* ]]; then
      rm "$leaving"
      return
    fi
    sleep 1
  done
}

trap 'exit 0' TERM INT
if ((ordinal < 3)); then
  place=(--servers "${founders[0]}:6379,${founders[1]}:6379,${founders[2]}:6379")
else
  remove_directory_if_gone
  # Only a new directory needs a founder that answers.
  contact=${founders[0]}
  until [[ -d $data/db ]] || contact=$(ready_founder); do
    say "waits for one of the first three pods"
    sleep 2
  done
  place=(--join "$contact:6379" --spare)
fi

signal=
trap 'signal=TERM' TERM INT
trap 'signal=${signal:-HUP}' HUP
lissomd --dir "$data/db" --listen 0.0.0.0:6379 --advertise "$pod.$domain:6379" \
  --http 0.0.0.0:8379 --tls-dir "$secrets/tls" --users "$secrets/users/users" \
  "${place[@]}" "$@" &
server=$!
while kill -0 "$server" 2>/dev/null; do
  if [[ -z $signal ]]; then
    # A signal may come just before the wait, so the wait is short.
    sleep 1 &
    wait $! || true
    continue
  fi
  pending=$signal signal=
  [[ $pending == HUP ]] || leave_if_not_wanted
  kill "-$pending" "$server" 2>/dev/null || true
done
wait "$server"
