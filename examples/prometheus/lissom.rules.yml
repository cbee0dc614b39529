# Alerting rules for lissomd. Add this file to `rule_files` of Prometheus. Scrape /metrics of
# every server, with one job for each cluster whose name begins with "lissom".
#
# All servers show the alarms of their cluster, so most rules give one alert for each job.
groups:
  - name: lissom-alarms
    rules:
      - alert: LissomUnavailable
        expr: max by (job, name) (lissom_alarm{name=~"no_majority|no_voter_majority"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} has lost a majority ({{ $labels.name }})."
          description: &advice LISSOM STATUS TEXT and the status page say what to do.
      - alert: LissomDataAtRisk
        expr: max by (job, name) (lissom_alarm{name=~"disk_full|writes_refused|unreadable_data"}) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "A server of {{ $labels.job }} cannot write or read ({{ $labels.name }})."
          description: *advice
      - alert: LissomServerDown
        expr: max by (job, name) (lissom_alarm{name="server_down"}) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Servers of {{ $labels.job }} are down: {{ $value }}."
          description: *advice
      - alert: LissomCertificateExpiring
        expr: lissom_alarm{name="certificate_expiring"} > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A certificate of {{ $labels.instance }} expires within 30 days."
          description: *advice
      # The scrape fails, too, unless its connection stays open or it checks no certificate.
      - alert: LissomCertificateExpired
        expr: lissom_alarm{name="certificate_expired"} > 0
        labels: {severity: critical}
        annotations:
          summary: "A certificate of {{ $labels.instance }} has expired."
          description: The log of that server says what to do.
      # All alarms that have no rule above, also those of later releases.
      - alert: LissomAlarm
        expr: >
          max by (job, name) (lissom_alarm{
            name!~"no_majority|no_voter_majority|disk_full|writes_refused|unreadable_data",
            name!~"server_down|certificate_expiring|certificate_expired"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} has the alarm {{ $labels.name }}."
          description: *advice

  - name: lissom-servers
    rules:
      - alert: LissomNotScraped
        expr: up{job=~"lissom.*"} == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot be scraped."
          description: Check that it runs, that its certificate is valid, and the scraper's password.
      - alert: LissomNoTargets
        expr: absent(up{job=~"lissom.*"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Prometheus has no job whose name begins with lissom.
          description: Without one it cannot notice a server that does not answer.
      - alert: LissomNotReady
        expr: lissom_ready == 0 or lissom_caught_up == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is not ready."
          description: LISSOM STATUS TEXT at that server says what it waits for.

  - name: lissom-errors
    rules:
      # A change of leaders causes a few of these, so they must go on for a while.
      - alert: LissomCallsFail
        expr: sum by (job) (rate(lissom_errors_total{kind=~"TRYAGAIN|UNKNOWN"}[5m])) > 0
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "Clients of {{ $labels.job }} keep getting TRYAGAIN or UNKNOWN."
          description: Look for alarms, and at the load in LISSOM STATUS TEXT.
      # Clients expect MOVED and NOSCRIPT.
      - alert: LissomManyErrors
        expr: >
          sum by (job) (rate(lissom_errors_total{kind!~"TRYAGAIN|UNKNOWN|MOVED|NOSCRIPT"}[5m]))
          > 0.05 * sum by (job) (rate(lissom_commands_total[5m]))
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Many commands of {{ $labels.job }} get errors."
          description: INFO errorstats and INFO commandstats show which.
