#!/usr/bin/env bash
# The alerting rules are valid, use the metrics of a real server, and fire when they should.
# It needs promtool.
# shellcheck source=tests/src/distributed/cluster/tasks/lib.sh
source "$(dirname -- "$0")/lib.sh"

cp "$source_dir/examples/prometheus/lissom.rules.yml" "$source_dir/tests/src/distributed/cluster/tasks/alerts.yml" .
promtool check rules lissom.rules.yml

start 1 --partitions 64 --http "$host:9101"
await_ready 1
curl -fsS --noproxy '*' "http://$host:9101/metrics" >metrics
grep -o 'lissom_[a-z_]*' lissom.rules.yml | while read -r metric; do
  grep -q "^# TYPE $metric " metrics || fail "lissomd has no metric $metric"
done
stop 1

grep -oP '(?<=name=)~?"[a-z_|]*' lissom.rules.yml | grep -o '[a-z_]*' | while read -r alarm; do
  grep -q "\"$alarm\"" "$source_dir/src/distributed/member/alarms.cc" || fail "there is no alarm $alarm"
done

# Each alarm gives exactly one alert, even one that the rules do not know.
for alarm in new_alarm $(grep -oP '(name = |status, )"\K[a-z_]+' "$source_dir/src/distributed/member/alarms.cc"); do
  cat <<END
  - interval: 1m
    input_series:
      - {series: 'lissom_alarm{job="lissom",instance="a",name="$alarm"}', values: 1x10}
    promql_expr_test:
      - expr: count by (name) (ALERTS{alertstate="firing",name!=""})
        eval_time: 6m
        exp_samples: [{labels: '{name="$alarm"}', value: 1}]
END
done >>alerts.yml
promtool test rules alerts.yml
