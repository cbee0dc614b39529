#!/usr/bin/env bash
# Six servers in three data centres, with TLS and users. One data centre is cut off and comes
# back; then each server restarts at a new address. Clients write and check throughout.
#
# It needs root. It runs in network and mount namespaces of its own, where names come only from
# its hosts file. Server N is in the namespace dbN and in data centre (N - 1) % 3, whose bridge
# has a trunk to the bridge "core". The founders have names, the others numeric addresses.
if [[ ${LISSOM_HAS_NAMESPACES:-} != 1 ]]; then
  LISSOM_HAS_NAMESPACES=1 exec unshare --net --mount --propagation private bash "$0" "$@"
fi
# shellcheck source=tests/src/distributed/cluster/tasks/lib.sh
source "$(dirname -- "$0")/lib.sh"

echo 'hosts: files' >nsswitch.conf
: >hosts
mount --bind nsswitch.conf /etc/nsswitch.conf
mount --bind hosts /etc/hosts
mount -t tmpfs tmpfs /run

ip link add core up type bridge
for dc in 0 1 2; do
  ip link add "dc$dc" up type bridge
  ip link add "trunk$dc" up master core type veth peer name "uplink$dc"
  ip link set "uplink$dc" up master "dc$dc"
done
for n in 1 2 3 4 5 6; do
  ip netns add "db$n"
  ip link add "port$n" up master "dc$(((n - 1) % 3))" type veth peer name eth0 netns "db$n"
  ip -n "db$n" link set lo up
  ip -n "db$n" link set eth0 up
done

declare -A ip_of=()
set_address() {  # set_address N IP
  ip_of[$1]=$2
  ip -n "db$1" address flush dev eth0
  ip -n "db$1" address add "$2/16" dev eth0
}
publish_names() {  # publish_names N...
  local n
  for n; do echo "${ip_of[$n]} db$n"; done >hosts
}

password='purple urchins'
bin/lissomd --make-user app:read,write,admin <<<"$password" >users
bin/lissomd --make-certificates certificates --names db1,db2,db3,db4,db5,db6 >/dev/null

# The block of the manual calls this function in a background job.
lissomd() { exec nsenter "--net=/run/netns/$name" "$scratch/bin/lissomd" --eventual-db 1 "$@"; }
start_server() {
  local name=db$1 dc=dc$((($1 - 1) % 3))
  if (($1 <= 3)); then
    from_manual operating.md names
  else
    lissomd --dir "$name" --listen 0.0.0.0:6379 --advertise "${ip_of[$1]}:6379" --join db1:6379 \
      --tls-dir "certificates/$name" --users users --dc "$dc" 2>"$name.log" &
  fi
  pid_of[$1]=$!
}
ask() {  # ask N [ARGUMENT...]
  REDISCLI_AUTH=$password nsenter "--net=/run/netns/db$1" redis-cli --tls \
    --cacert certificates/ca.crt --user app "${@:2}"
}
await_settled() {
  local n
  for n in 1 2 3 4 5 6; do await prints OK ask "$n" LISSOM WAIT 2000; done
}

echo 'The name of the third server appears late.'
for n in 1 2 3 4 5 6; do set_address "$n" "10.24.0.$n"; done
publish_names 1 2
for n in 1 2 3; do start_server "$n"; done
await prints 'cannot resolve the name' ask 1 LISSOM STATUS
await grep -q 'cannot resolve the name "db3"' db1.log
publish_names 1 2 3
for n in 4 5 6; do
  start_server "$n"
  await grep -q 'is ready' "db$n.log"
done
await_settled

# write DC writes new keys, with the key as the value, and notes those that were acknowledged. An
# eventual key must then be found at the other server of the data centre.
write() {
  local i key one other level='LISSOM LEVEL R LOCAL_QUORUM W LOCAL_QUORUM STRICT' output
  for ((i = 0; ; i++)); do
    [[ ! -e stop_writing ]] || return 0
    key=dc$1-$i one=$(($1 + 1 + i % 2 * 3)) other=$(($1 + 4 - i % 2 * 3))
    if prints OK ask "$one" SET "$key" "$key"; then echo "$key" >>"strong$1"; fi
    output=$(ask "$one" -n 1 <<<"$level"$'\n'"SET $key $key" 2>/dev/null) || true
    if [[ $output == $'OK\nOK' ]]; then
      echo "$key" >>"eventual$1"
      output=$(ask "$other" --no-raw -n 1 <<<"$level"$'\n'"GET $key" 2>/dev/null) || true
      [[ $output != *'(nil)'* ]] || echo "$key" >>missed
    fi
    sleep 0.3
  done
}
has_lines() { (($(wc -l <"$1") >= $2)); }
await_more() {  # await_more FILE...
  local file
  for file; do await has_lines "$file" $(($(wc -l <"$file") + 4)); done
}
writers=()
touch {strong,eventual}{0,1,2}
for dc in 0 1 2; do
  write "$dc" &
  writers+=($!)
done
await_more {strong,eventual}{0,1,2}

echo 'Data centre 0 is cut off.'
ip link set trunk0 nomaster
await prints '"down": true' ask 2 LISSOM STATUS
strong_before=$(wc -l <strong0)
await_more eventual{0,1,2} strong{1,2}
(($(wc -l <strong0) == strong_before)) || fail 'a minority has acknowledged a strong write'
output=$(ask 2 -n 1 <<<$'LISSOM LEVEL W EACH_QUORUM\nSET each 1')
[[ $output == *TRYAGAIN* ]] || fail "EACH_QUORUM answered '$output' during the cut"
ip link set trunk0 master core
await_more strong0
await_settled

for n in 1 2 3 4 5 6; do
  echo "Server db$n moves."
  stop "$n"
  set_address "$n" "10.24.1.$n"
  publish_names 1 2 3
  start_server "$n"
  await_settled
done
for n in 4 5 6; do expect "10.24.1.$n:16379" ask 1 LISSOM STATUS; done
await_more {strong,eventual}{0,1,2}
touch stop_writing
wait "${writers[@]}"
[[ ! -e missed ]] || fail "a local quorum has missed $(cat missed)"

has_all() {  # has_all N DATABASE FILE...
  [[ $({ echo "SELECT $2"; echo 'LISSOM LEVEL R LOCAL_QUORUM STRICT'; sed 's/^/GET /' "${@:3}"; } |
    ask "$1" | grep '^dc') == "$(cat "${@:3}")" ]]
}
for n in 1 2 3 4 5 6; do
  await has_all "$n" 0 strong{0,1,2}
  await has_all "$n" 1 eventual{0,1,2}
done
echo "Every server has all $(cat strong? | wc -l) strong and $(cat eventual? | wc -l) eventual writes."
