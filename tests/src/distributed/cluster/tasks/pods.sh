#!/usr/bin/env bash
# The scripts of the StatefulSet, with a network namespace for each pod. Pods create a
# cluster by name, come back at other addresses, are updated one at a time, and leave when
# they are not wanted.
# It needs root, ip and jq. The namespaces have no way out.
if [[ -z ${LISSOM_IS_ISOLATED:-} ]]; then
  LISSOM_IS_ISOLATED=1 exec unshare --net --mount --pid --fork --kill-child --mount-proc \
    bash "$0" "$@"
fi
# shellcheck source=tests/src/distributed/cluster/tasks/lib.sh
source "$(dirname -- "$0")/lib.sh"

manifest=$source_dir/examples/kubernetes/lissom.yaml
grep -q 'updateStrategy: {type: OnDelete' "$manifest" || fail "Kubernetes updates the pods itself"
# The autoscaler's arithmetic, in thousandths, for each number of pods that is wanted.
target=$(sed -n 's/.*averageValue: \([0-9]*\)m}/\1/p' "$manifest")
max=$(sed -n 's/^  maxReplicas: //p' "$manifest")
for ((pods = 3; pods <= max; ++pods)); do
  for wanted in $((pods - 1)) $((pods + 1)); do
    ((wanted <= max)) || continue
    gap=$((wanted * 1000 - pods * target))
    ((${gap#-} * 10 > pods * target && (wanted * 1000 + target - 1) / target == wanted)) ||
      fail "the autoscaler does not go from $pods pods to $wanted"
  done
done

mount -t tmpfs tmpfs /run  # For the names of the namespaces.
echo '127.0.0.1 localhost' >hosts
mount --bind hosts /etc/hosts
ip link add pods type bridge
ip address add 10.7.0.1/24 dev pods
ip link set pods up

ln -s /bin/true bin/kubectl
mkdir secrets
namespace=store
from_manual ../../examples/kubernetes/README.md kubernetes
ln -s "$PWD/certificates/lissom-clients" secrets/tls
ln -s "$PWD" secrets/users
export LISSOM_DOMAIN=lissom.$namespace.svc LISSOM_SECRETS=$PWD/secrets
export REDISCLI_AUTH
REDISCLI_AUTH=$(<password)

last_address=1
start_pod() {  # Each start has a new address.
  local address=10.7.0.$((++last_address)) net=net$last_address others
  ip netns add "$net"
  ip link add "$net" master pods up type veth peer name eth0 netns "$net"
  ip -n "$net" address add "$address/24" dev eth0
  ip -n "$net" link set eth0 up
  ip -n "$net" link set lo up
  others=$(grep -v " lissom-$1\\." hosts)
  printf '%s\n' "$others" "$address lissom-$1.$LISSOM_DOMAIN" >hosts
  mkdir -p "volume$1"
  echo "$net" >"pod$1.net"
  POD_NAME=lissom-$1 LISSOM_DATA=$PWD/volume$1 ip netns exec "$net" \
    "$source_dir/examples/kubernetes/start.sh" --scale-up-disk 100 --scale-up-load 100 \
    2>>"pod$1.log" &
  pid_of[$1]=$!
}
await_pod() {
  await curl -fsS --noproxy '*' --cacert secrets/tls/ca.crt \
    "https://lissom-$1.$LISSOM_DOMAIN:8379/ready"
}
ask() {
  command redis-cli --tls --cacert secrets/tls/ca.crt --user operator \
    -h "lissom-$1.$LISSOM_DOMAIN" "${@:2}"
}
server_is() {  # server_is POD N FILTER
  [[ $(ask "$1" LISSOM STATUS | jq "any(.servers[]; .number == $2 and $3)") == true ]]
}

for pod in 3 0 1 2; do start_pod $pod; done
for pod in 0 1 2 3; do await_pod $pod; done
await prints OK ask 0 SET otter urchins
await server_is 1 4 .spare

echo 'A founder is restarted.'
stop 1
start_pod 1
await_pod 1
await prints urchins ask 1 GET otter

echo 'An idle spare is removed.'
stop 3
await server_is 0 4 '.state == "gone"'
await prints OK ask 0 LISSOM WAIT 1000

echo 'Its pod comes back while the first founder is down.'
stop 0
start_pod 3
await server_is 1 5 .spare
start_pod 0
await_pod 0

echo 'A pod that is needed is restarted, and keeps its number and its data.'
await ask 1 -e LISSOM WEIGHT 5 1
await prints OK ask 3 LISSOM WAIT 1000
await prints '"servers_wanted": 4' ask 3 LISSOM STATUS
kill -HUP "${pid_of[3]}"
await grep -q 'has read the users again' pod3.log
stop 3
start_pod 3
await_pod 3
expect '"server": 5,' ask 3 LISSOM STATUS
await prints urchins ask 3 GET otter

ln -sf "$source_dir/tests/src/distributed/cluster/tasks/fake_kubectl.sh" bin/kubectl
set_pod() { echo "$2 $3" >"pod$1.state"; }  # set_pod POD REVISION STARTED
start_update() {
  echo "$1" >revision
  "$source_dir/examples/kubernetes/update.sh" -n $namespace >update.log 2>&1 &
  update=$!
}

echo 'An update waits for a founder that is down, and then restarts one pod at a time.'
for pod in 0 1 2 3; do set_pod $pod old true; done
stop 0  # As after the loss of its node, Kubernetes still thinks that it is ready.
start_update new
await grep -q 'waits for lissom-' update.log
[[ ! -e deleted ]] || fail "the update has deleted $(<deleted) while a founder is down"
start_pod 0
for pod in 3 2 1 0; do
  await test -s deleted
  expect "lissom-$pod" cat deleted
  expect '"settled": true' ask $pod LISSOM STATUS
  stop $pod
  set_pod $pod new true
  rm deleted
  await prints OK ask $(((pod + 1) % 4)) SET "key$pod" written
  start_pod $pod
done
wait $update || fail "the update has failed"

echo 'All pods are down, and an update brings them back.'
for pod in 0 1 2 3; do
  stop $pod
  set_pod $pod new false
done
start_update newer
for pod in 3 2 1 0; do
  await test -s deleted
  expect "lissom-$pod" cat deleted
  start_pod $pod
  set_pod $pod newer true
  rm deleted
done
wait $update || fail "the update has failed"
for pod in 0 1 2 3; do await prints written ask $pod GET "key$pod"; done

echo 'The whole set is removed, with an idle spare.'
start_pod 4
await server_is 4 6 .spare
for pod in 0 1 2 3 4; do stop $pod; done
echo 'All is as it should be.'
