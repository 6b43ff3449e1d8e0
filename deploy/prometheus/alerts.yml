# Alerts for AspireElection, with the metric names of OpenTelemetry's Prometheus exporter. If several applications or
# environments use the same election name, add the label that distinguishes them to each "by" clause. Replace
# docs/guides/alerts.md with the address of your copy.
groups:
  - name: aspire-election
    rules:
      - alert: ElectionHasNoLeader
        expr: max by (election_name) (election_is_leader) == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.election_name }} has no leader"
          runbook_url: docs/guides/alerts.md#no-leader

      - alert: ElectionHasTwoLeaders
        expr: sum by (election_name) (election_is_leader) > 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.election_name }} has more than one leader"
          runbook_url: docs/guides/alerts.md#two-leaders

      # increase() extrapolates, so three failovers do not give exactly 3.
      - alert: ElectionFailsOverOften
        expr: sum by (election_name) (increase(election_failovers_total[30m])) > 2.5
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
            election_job_overdue_seconds unless on (instance, election_name) election_store_outage_seconds > 0
          ) > 0
          or min by (election_name, election_job) (election_job_overdue_seconds) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The job {{ $labels.election_job }} of {{ $labels.election_name }} has not succeeded in time"
          runbook_url: docs/guides/alerts.md#overdue-job

      - alert: ElectionPartitionsAreUnowned
        expr: max by (election_name, election_job) (election_partitions_unowned) > 0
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
            or (election_stale_writes_refused_total unless election_stale_writes_refused_total offset 10m)
          ) > 0
        labels:
          severity: warning
        annotations:
          summary: "A former leader of {{ $labels.election_name }} tried to write"
          runbook_url: docs/guides/alerts.md#stale-writes

      - alert: ElectionStoreIsUnavailable
        expr: max by (election_name) (election_store_outage_seconds) > 30
        labels:
          severity: critical
        annotations:
          summary: "A node of {{ $labels.election_name }} cannot use the store"
          runbook_url: docs/guides/alerts.md#store-unavailable
