#!/usr/bin/env bash
# Asks a real redis-server 7.0 all requests of testdata/redis.txt again and
# writes its answers there. To add exchanges, write the requests into the file
# and run this. Debian's package redis-tools is enough.
#
#   tests/src/distributed/server/record_redis.sh [build/test/tests/src/distributed/server/src_distributed_server_redis_test]
set -euo pipefail
cd "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/../../../.."
program=${1:-build/test/tests/src/distributed/server/src_distributed_server_redis_test}

directory=$(mktemp -d)
server=
trap '[[ -z $server ]] || kill "$server"; wait; rm -r "$directory"' EXIT
# The same program is a server if it has that name.
ln -s /usr/bin/redis-check-rdb "$directory/redis-server"
address=127.$((16 + ($$ >> 14) % 200)).$((($$ >> 7) & 127)).$((1 + ($$ & 127)))
"$directory/redis-server" --bind "$address" --port 7379 --save "" \
  --appendonly no --dir "$directory" >"$directory/log" &
server=$!
until redis-cli -h "$address" -p 7379 ping >/dev/null 2>&1; do
  kill -0 "$server" || { cat "$directory/log" >&2; exit 1; }
done
LISSOM_REDIS=$address:7379 "$program" --gtest_filter=RedisTest.GivesTheSameAnswers
