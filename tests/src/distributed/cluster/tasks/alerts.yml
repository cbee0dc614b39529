# Tests of the alerting rules for promtool. alerts.sh appends one for each alarm.
rule_files: [lissom.rules.yml]
tests:
  - name: A restart and the errors that clients expect give no alert.
    interval: 1m
    input_series:
      - {series: 'up{job="lissom",instance="a"}', values: 1 0 0 1x30}
      - {series: 'lissom_ready{job="lissom",instance="a"}', values: 1 _ _ 0 1x30}
      - {series: 'lissom_alarm{job="lissom",instance="b",name="server_down"}', values: _ 1 1 stale}
      - {series: 'lissom_commands_total{job="lissom",instance="b"}', values: 0+1000x30}
      - {series: 'lissom_errors_total{job="lissom",instance="b",kind="TRYAGAIN"}', values: 0 9x30}
      - {series: 'lissom_errors_total{job="lissom",instance="b",kind="MOVED"}', values: 0+900x30}
      - {series: 'lissom_errors_total{job="lissom",instance="b",kind="ERR"}', values: 0+10x30}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS{alertstate="firing"}[30m])', eval_time: 30m}
  - name: Lasting faults give one alert each.
    interval: 1m
    input_series:
      - {series: 'up{job="lissom-eu",instance="a"}', values: 0x30}
      - {series: 'up{job="other",instance="z"}', values: 0x30}
      - {series: 'lissom_ready{job="lissom-eu",instance="b"}', values: 0x30}
      - {series: 'lissom_caught_up{job="lissom-eu",instance="b"}', values: 0x30}
      - {series: 'lissom_alarm{job="lissom-eu",instance="b",name="no_majority"}', values: 1x30}
      - {series: 'lissom_alarm{job="lissom-eu",instance="c",name="no_majority"}', values: 1x30}
      - {series: 'lissom_commands_total{job="lissom-eu",instance="b"}', values: 0+1000x30}
      - {series: 'lissom_errors_total{job="lissom-eu",instance="b",kind="UNKNOWN"}', values: 0+1x30}
      - {series: 'lissom_errors_total{job="lissom-eu",instance="b",kind="ERR"}', values: 0+60x30}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="LissomNotScraped",instance="a"}', value: 1}
          - {labels: '{alertname="LissomNotReady",instance="b"}', value: 1}
          - {labels: '{alertname="LissomUnavailable"}', value: 1}
          - {labels: '{alertname="LissomCallsFail"}', value: 1}
          - {labels: '{alertname="LissomManyErrors"}', value: 1}
  - name: Nothing is scraped.
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples: [{labels: '{alertname="LissomNoTargets"}', value: 1}]
