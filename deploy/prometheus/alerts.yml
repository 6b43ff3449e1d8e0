# Alerts for AspireElection, with the metric names of OpenTelemetry's Prometheus exporter. If several applications or
# environments use the same election name, add the label that distinguishes them to each "by" clause. Replace
# docs/guides/alerts.md with the address of your copy.
#
# The metrics may be scraped or pushed, at least once a minute. Prometheus keeps the last value of a pushed series for
# five minutes after its process has ended, so "and last_over_time(...[90s])" selects the nodes that still report.
groups:
  - name: aspire-election
    rules:
      # In a rolling update, a whole term can fall between two samples. Only the time as leader shows it.
      - alert: ElectionHasNoLeader
        expr: |
          max by (election_name) (election_is_leader and last_over_time(election_is_leader[90s])) == 0
          unless on (election_name) election_led_seconds_total - election_led_seconds_total offset 1m > 5
        for: 90s
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.election_name }} has no leader"
          runbook_url: docs/guides/alerts.md#no-leader

      # Nodes report at different times, so this counts those that led both before and after the same moment.
      - alert: ElectionHasTwoLeaders
        expr: |
          count by (election_name) (
            election_is_leader == 1
            and min_over_time(election_is_leader[90s]) == 1
            and count_over_time(election_is_leader[2m]) > 1
            and election_is_leader offset 2m == 1
          ) > 1
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.election_name }} has more than one leader"
          runbook_url: docs/guides/alerts.md#two-leaders

      # A new node counts from zero, unless the whole election is new to Prometheus. increase() extrapolates, so it is
      # used only for a counter that was reset.
      - alert: ElectionFailsOverOften
        expr: |
          sum by (election_name) (
            (
              max_over_time(election_failovers_total[30m])
              unless last_over_time(election_failovers_total[1h] offset 30m)
              unless resets(election_failovers_total[30m]) > 0
              and on (election_name) election_failovers_total offset 30m
            )
            or (
              max_over_time(election_failovers_total[30m]) - min_over_time(election_failovers_total[30m])
              unless resets(election_failovers_total[30m]) > 0
            )
            or increase(election_failovers_total[30m])
          ) > 2.5
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.election_name }} has failed over at least three times in 30 minutes"
          runbook_url: docs/guides/alerts.md#frequent-failovers

      # A node that cannot read the store sees no new successes, so it counts only if all nodes agree.
      # The delay covers a handover during a long run.
      - alert: ElectionJobIsOverdue
        expr: |
          max by (election_name, election_job) (
            election_job_overdue_seconds and last_over_time(election_job_overdue_seconds[90s])
            unless on (instance, election_node_id, election_name) election_store_outage_seconds > 0
          ) > 0
          or min by (election_name, election_job) (
            election_job_overdue_seconds and last_over_time(election_job_overdue_seconds[90s])
          ) > 0
        for: 100s
        labels:
          severity: warning
        annotations:
          summary: "The job {{ $labels.election_job }} of {{ $labels.election_name }} has not succeeded in time"
          runbook_url: docs/guides/alerts.md#overdue-job

      # A run is listed from its first failure, so the delay leaves time for its next attempts. A replaced node's last
      # value bridges the time until its partitions report from their next owner.
      - alert: ElectionJobHasUnfinishedRuns
        expr: max by (election_name, election_job) (max_over_time(election_job_unfinished[90s])) > 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "The job {{ $labels.election_job }} of {{ $labels.election_name }} has failed or missed occurrences"
          runbook_url: docs/guides/alerts.md#unfinished-runs

      # The other reasons have their own rules. The delay outlasts the last sample of a replaced node.
      - alert: ElectionWorkIsNotDone
        expr: |
          max by (election_name, election_job, reason) (
            election_job_unhealthy{reason=~"failing|hung|blocked|missing"}
            and last_over_time(election_job_unhealthy[90s])
          ) > 0
        for: 3m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.election_job }} of {{ $labels.election_name }} is {{ $labels.reason }}"
          runbook_url: docs/guides/alerts.md#work-is-not-done

      - alert: ElectionPartitionsAreUnowned
        expr: |
          max by (election_name, election_job) (
            election_partitions_unowned and last_over_time(election_partitions_unowned[90s])
          ) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Partitions of {{ $labels.election_job }} have no owner"
          runbook_url: docs/guides/alerts.md#unowned-partitions

      - alert: ElectionPartitionsAreFailing
        expr: sum by (election_name, election_job) (max_over_time(election_partitions{status="failed"}[2m])) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Partitions of {{ $labels.election_job }} keep failing"
          runbook_url: docs/guides/alerts.md#failing-partitions

      # The series begins with the first refused write, which increase() does not count.
      - alert: ElectionRefusedStaleWrites
        expr: |
          sum by (election_name) (
            increase(election_stale_writes_refused_total[10m]) > 0
            or (
              election_stale_writes_refused_total
              unless last_over_time(election_stale_writes_refused_total[1h] offset 10m)
            )
          ) > 0
        labels:
          severity: warning
        annotations:
          summary: "A former leader of {{ $labels.election_name }} tried to write"
          runbook_url: docs/guides/alerts.md#stale-writes

      - alert: ElectionStoreIsUnavailable
        expr: |
          max by (election_name) (
            election_store_outage_seconds and last_over_time(election_store_outage_seconds[90s])
          ) > 30
        labels:
          severity: critical
        annotations:
          summary: "A node of {{ $labels.election_name }} cannot use the store"
          runbook_url: docs/guides/alerts.md#store-unavailable
