# Run with: promtool test rules alerts.test.yml
rule_files: [alerts.yml]
evaluation_interval: 15s
tests:
  - name: a handover with a short gap and overlap
    interval: 15s
    input_series:
      - series: election_is_leader{election_name="shop",instance="a"}
        values: 1x10 0x30
      - series: election_is_leader{election_name="shop",instance="b"}
        values: 0x9 1x10 0x2 1x20
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 3m
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 6m

  - name: no leader
    interval: 15s
    input_series:
      - series: election_is_leader{election_name="shop",instance="a"}
        values: 0x20
      - series: election_is_leader{election_name="shop",instance="b"}
        values: 0x20
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 30s
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - { labels: '{alertname="ElectionHasNoLeader"}', value: 1 }

  - name: two leaders
    interval: 15s
    input_series:
      - series: election_is_leader{election_name="shop",instance="a"}
        values: 1x20
      - series: election_is_leader{election_name="shop",instance="b"}
        values: 1x20
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - { labels: '{alertname="ElectionHasTwoLeaders"}', value: 1 }

  - name: failovers
    interval: 15s
    input_series:
      - series: election_failovers_total{election_name="shop",instance="a"}
        values: 0x10 1x40 2x40
      - series: election_failovers_total{election_name="shop",instance="b"}
        values: 0x30 1x60
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - { labels: '{alertname="ElectionFailsOverOften"}', value: 1 }

  - name: a partition that is overdue on one node
    interval: 15s
    input_series:
      - series: election_job_overdue_seconds{election_name="shop",instance="a",election_job="report"}
        values: 0x8 15+15x20
      - series: election_job_overdue_seconds{election_name="shop",instance="b",election_job="report"}
        values: 0x30
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 1m
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples:
          - { labels: '{alertname="ElectionJobIsOverdue"}', value: 1 }

  - name: a failed night that moves to another node and is then retried, beside a failure that is soon overcome
    interval: 1m
    input_series:
      - series: election_job_unfinished{election_name="shop",instance="a",election_job="invoices"}
        values: 1x20
      - series: election_job_unfinished{election_name="shop",instance="b",election_job="invoices"}
        values: 0x20 1x19 0x10
      - series: election_job_unfinished{election_name="shop",instance="b",election_job="report"}
        values: 1x20 0x30
    promql_expr_test:
      - expr: count by (alertname, election_job) (ALERTS{alertstate="firing"})
        eval_time: 25m
      - expr: count by (alertname, election_job) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="ElectionJobHasUnfinishedRuns",election_job="invoices"}', value: 1 }
      - expr: count by (alertname, election_job) (ALERTS{alertstate="firing"})
        eval_time: 43m

  - name: a node that is cut off, and then all nodes
    interval: 15s
    input_series:
      - series: election_job_overdue_seconds{election_name="shop",instance="a",election_job="report"}
        values: 15+15x40
      - series: election_store_outage_seconds{election_name="shop",instance="a"}
        values: 60+15x40
      - series: election_job_overdue_seconds{election_name="shop",instance="b",election_job="report"}
        values: 0x20 15+15x20
      - series: election_store_outage_seconds{election_name="shop",instance="b"}
        values: 0x15 15+15x25
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - { labels: '{alertname="ElectionStoreIsUnavailable"}', value: 1 }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples:
          - { labels: '{alertname="ElectionStoreIsUnavailable"}', value: 1 }
          - { labels: '{alertname="ElectionJobIsOverdue"}', value: 1 }

  - name: a service that keeps failing, beside a job within its grace period
    interval: 1m
    input_series:
      - series: election_job_unhealthy{election_name="shop",instance="a",election_job="reader",reason="failing"}
        values: 1x10
      - series: election_job_unhealthy{election_name="shop",instance="a",election_job="report",reason="failed"}
        values: 1x10
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples:
          - { labels: '{alertname="ElectionWorkIsNotDone"}', value: 1 }

  - name: unowned partitions
    interval: 15s
    input_series:
      - series: election_partitions_unowned{election_name="shop",instance="a",election_job="report"}
        values: 3x40
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 2m
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 7m
        exp_samples:
          - { labels: '{alertname="ElectionPartitionsAreUnowned"}', value: 1 }

  - name: a partition that fails between retries
    interval: 15s
    input_series:
      - series: election_partitions{election_name="shop",instance="a",election_job="report",status="failed"}
        values: 1x3 0 1x10 0 1x20 0 1x20
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 5m
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 12m
        exp_samples:
          - { labels: '{alertname="ElectionPartitionsAreFailing"}', value: 1 }

  - name: the first stale write
    interval: 15s
    input_series:
      - series: election_stale_writes_refused_total{election_name="shop",instance="a"}
        values: _x60 1x100
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 17m
        exp_samples:
          - { labels: '{alertname="ElectionRefusedStaleWrites"}', value: 1 }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m

  - name: pushed, a rolling update in which each leader ends without a last sample
    interval: 1m
    input_series:
      - series: election_is_leader{election_name="shop",election_node_id="a"}
        values: 1x5
      - series: election_is_leader{election_name="shop",election_node_id="b"}
        values: 0x5 1
      - series: election_is_leader{election_name="shop",election_node_id="c"}
        values: 0x6 1
      - series: election_is_leader{election_name="shop",election_node_id="d"}
        values: _x7 0 1x12
      - series: election_partitions_unowned{election_name="shop",election_node_id="a"}
        values: 0x4 3
      - series: election_partitions_unowned{election_name="shop",election_node_id="c"}
        values: _x7 3
      - series: election_job_overdue_seconds{election_name="shop",election_node_id="a"}
        values: 0x4 5
      - series: election_job_unhealthy{election_name="shop",election_node_id="a",reason="failing"}
        values: _x5 1
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertstate="firing"}[1h])
        eval_time: 20m

  - name: pushed, terms that fall between the samples
    interval: 1m
    input_series:
      - series: election_is_leader{election_name="shop",election_node_id="a"}
        values: 0x10
      - series: election_led_seconds_total{election_name="shop",election_node_id="a"}
        values: 0+30x10
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertstate="firing"}[1h])
        eval_time: 10m

  - name: pushed, the leader dies and has no successor
    interval: 1m
    input_series:
      - series: election_is_leader{election_name="shop",election_node_id="a"}
        values: 1x5
      - series: election_is_leader{election_name="shop",election_node_id="b"}
        values: 0x20
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 9m
        exp_samples:
          - { labels: '{alertname="ElectionHasNoLeader"}', value: 1 }

  - name: pushed, two leaders
    interval: 1m
    input_series:
      - series: election_is_leader{election_name="shop",election_node_id="a"}
        values: 1x10
      - series: election_is_leader{election_name="shop",election_node_id="b"}
        values: 1x10
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 3m45s
        exp_samples:
          - { labels: '{alertname="ElectionHasTwoLeaders"}', value: 1 }

  - name: pushed, a node that cannot use the store is replaced
    interval: 1m
    input_series:
      - series: election_store_outage_seconds{election_name="shop",election_node_id="a"}
        values: 0+60x5
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - { labels: '{alertname="ElectionStoreIsUnavailable"}', value: 1 }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 7m

  - name: pushed, each new node takes over before its first sample
    interval: 1m
    input_series:
      - series: election_failovers_total{election_name="shop",election_node_id="a"}
        values: 0x35
      - series: election_failovers_total{election_name="shop",election_node_id="b"}
        values: _x36 1
      - series: election_failovers_total{election_name="shop",election_node_id="c"}
        values: _x38 1
      - series: election_failovers_total{election_name="shop",election_node_id="d"}
        values: _x40 1
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 39m
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 41m
        exp_samples:
          - { labels: '{alertname="ElectionFailsOverOften"}', value: 1 }

  - name: each term ends after a few milliseconds
    interval: 1m
    input_series:
      - series: election_is_leader{election_name="shop",election_node_id="a"}
        values: 0x10
      - series: election_led_seconds_total{election_name="shop",election_node_id="a"}
        values: 0+0.01x10
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - { labels: '{alertname="ElectionHasNoLeader"}', value: 1 }

  - name: pushed, a former leader returns with the same labels and takes over
    interval: 15s
    input_series:
      - series: election_is_leader{election_name="shop",election_node_id="a"}
        values: 1 _x3 1 _x3 1 _x3 1 _x11 1 _x3 1 _x3 1 _x3 1
      - series: election_is_leader{election_name="shop",election_node_id="b"}
        values: _ 0 _x3 0 _x3 0 _x3 1 _x3 1 _x3 1 _x3 0 _x3 0 _x3 0
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertstate="firing"}[1h])
        eval_time: 10m

  - name: two failovers on nodes that end soon afterward
    interval: 1m
    input_series:
      - series: election_failovers_total{election_name="shop",election_node_id="a"}
        values: 0x40 1
      - series: election_failovers_total{election_name="shop",election_node_id="b"}
        values: 0x41 1
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertstate="firing"}[2h])
        eval_time: 100m

  - name: a failed scrape long after a stale write
    interval: 1m
    input_series:
      - series: election_stale_writes_refused_total{election_name="shop",election_node_id="a"}
        values: 1x40 stale 1x30
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertstate="firing"}[40m])
        eval_time: 70m
