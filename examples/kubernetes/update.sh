#!/usr/bin/env bash
# Restarts the outdated pods of the StatefulSet in lissom.yaml, without stopping a majority.
# Run it after `kubectl apply`. Its arguments go to kubectl:
#
#   update.sh -n NAMESPACE
#
# It waits without a limit, and says for what. You can interrupt it and run it again.
set -euo pipefail
options=("$@")
kube() { kubectl "${options[@]}" "$@"; }

# Prints the next step: "wait WHY", "replace POD", "restart POD" or "end". A server that
# does not start counts for no majority, and the update may be what it needs.
next_step() {  # next_step SET PODS
  jq -rs '
    .[0] as $set | .[1].items
    | map({name: .metadata.name,
           is_old: (.metadata.labels["controller-revision-hash"] != $set.status.updateRevision),
           ends: (.metadata.deletionTimestamp != null),
           has_started: any(.status.containerStatuses[]?; .name == "lissomd" and .started),
           is_ready: any(.status.conditions[]?; .type == "Ready" and .status == "True")})
    | sort_by(.name | sub(".*-"; "") | -tonumber)
    | map(select(.is_old and (.ends | not))) as $old
    | first(
        (select($set.status.observedGeneration != $set.metadata.generation)
          | "wait Kubernetes to see the change"),
        ($old[] | select(.has_started | not) | "replace \(.name)"),
        ($old[] | select(.is_ready | not)
          | "wait \(.name) to be ready; if it needs the change, run: kubectl delete pod \(.name)"),
        (.[] | select(.ends or (.is_ready | not)) | "wait \(.name) to be ready"),
        (select(length != $set.spec.replicas) | "wait \($set.spec.replicas) pods"),
        ($old[] | "restart \(.name)"),
        "end")' <<<"$1 $2"
}

# Kubernetes needs a while to notice a lost node, so each server is asked, too. Prints why
# it is not safe to stop one.
why_not_settled() {  # why_not_settled PODS
  local pod answer
  for pod in $(jq -r '.items[].metadata.name' <<<"$1"); do
    # shellcheck disable=SC2016  # The pod expands these.
    answer=$(kube exec "$pod" -c lissomd -- bash -c '
      cd "${LISSOM_SECRETS:-/etc/lissom}"
      REDISCLI_AUTH=$(<users/password) timeout 10 redis-cli --tls --cacert tls/ca.crt \
        --user operator LISSOM WAIT 1000' 2>&1) || true
    if [[ ${answer##*$'\n'} != OK ]]; then  # kubectl may print warnings first.
      echo "$pod: $answer"
      return
    fi
  done
}

while true; do
  set=$(kube get statefulset lissom -o json)
  pods=$(kube get pods -l app=lissom -o json)
  step=$(next_step "$set" "$pods")
  if [[ $step == restart* || $step == end ]]; then
    why=$(why_not_settled "$pods")
    [[ -z $why ]] || step="wait $why"
  fi
  case $step in
    end) break ;;
    wait*)
      [[ $step == "${last_step:-}" ]] || echo "update: waits for ${step#* }"
      sleep 1
      ;;
    *)
      echo "update: ${step%% *}s ${step#* }"
      kube delete pod "${step#* }"
      ;;
  esac
  last_step=$step
done
echo 'update: all pods are up to date, and the cluster is settled'
