#!/usr/bin/env bash
# What update.sh needs of kubectl, for pods.sh. The file `revision` has the wanted revision,
# and podN.state that of a pod and whether it has started. Each started pod counts as ready.
# A deletion writes the pod's name into `deleted`, and waits until pods.sh removes that.
set -euo pipefail
shift 2  # -n NAMESPACE
case "$1 $2" in
  'get statefulset')
    jq -n --arg revision "$(<revision)" '{metadata: {generation: 1}, spec: {replicas: 4},
      status: {observedGeneration: 1, updateRevision: $revision}}'
    ;;
  'get pods')
    for pod in 0 1 2 3; do echo "lissom-$pod $(<"pod$pod.state")"; done |
      jq -Rn '{items: [inputs | split(" ") | (.[2] == "true") as $started | {
        metadata: {name: .[0], labels: {"controller-revision-hash": .[1]}},
        status: {containerStatuses: [{name: "lissomd", started: $started}],
          conditions: [{type: "Ready", status: (if $started then "True" else "False" end)}]}}]}'
    ;;
  exec\ *) ip netns exec "$(<"pod${2##*-}.net")" "${@:6}" ;;
  'delete pod')
    echo "$3" >deleted
    while [[ -e deleted ]]; do sleep 0.05; done
    ;;
  *) exit 2 ;;
esac
