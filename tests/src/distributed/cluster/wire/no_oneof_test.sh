#!/usr/bin/env bash
# cluster.proto must have no oneof, because the code that protoc generates for one crashes
# after a failed allocation.
set -euo pipefail
cd -- "$(dirname -- "${BASH_SOURCE[0]}")/../../../../.."

without_comments=$(sed 's|//.*||' src/distributed/cluster/wire/cluster.proto)
if grep -nw oneof <<<"$without_comments"; then
  echo "Use optional fields in cluster.proto, and reject a message that sets more than one."
  exit 1
fi
