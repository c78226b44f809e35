# `promtool test rules` for the L1 rules of docs/monitoring/alerts.yml: quiet while all is well, firing when it is not.
rule_files: [../../docs/monitoring/alerts.yml]
tests:
  - interval: 1m
    input_series:
      # Ethereum's finality moves every 384 s; then it stops.
      - {series: 'tandem_l1_origin_age_seconds{instance="n0"}', values: "0+60x6 0+60x130"}
      - {series: 'tandem_l1_balance_ether{instance="n0"}', values: "5x20 0.4x120"}
      - {series: 'tandem_l1_read_blocked{instance="n0"}', values: "0x20 1x10 0x110"}
      - {series: 'tandem_l1_settle_blocked{instance="n0"}', values: "0x20 1x10 0x110"}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertname=~"Tandem(L1|Settlement).*"})
        eval_time: 19m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertname=~"Tandem(L1|Settlement).*", alertstate="firing"})
        eval_time: 29m
        exp_samples:
          - {labels: '{alertname="TandemL1BalanceLow"}', value: 1}
          - {labels: '{alertname="TandemL1Unreadable"}', value: 1}
          - {labels: '{alertname="TandemSettlementBlocked"}', value: 1}
      - expr: count by (alertname) (ALERTS{alertname=~"TandemL1Origin.*", alertstate="firing"})
        eval_time: 40m
        exp_samples:
          - {labels: '{alertname="TandemL1OriginOld"}', value: 1}
      - expr: count by (alertname) (ALERTS{alertname="TandemL1OriginExpiring", alertstate="firing"})
        eval_time: 135m
        exp_samples:
          - {labels: '{alertname="TandemL1OriginExpiring"}', value: 1}
  - interval: 1m
    input_series:
      - {series: 'tandem_backlog_units{instance="n0"}', values: "7200x20 14400x20 22000x20"}
      - {series: 'tandem_backlog_bound_units{instance="n0"}', values: "21600x62"}
      - {series: 'tandem_proving_capacity{instance="n0"}', values: "1x62"}
      - {series: 'tandem_backlog_blocked{instance="n0"}', values: "0x41 1x20"}
    alert_rule_test:
      - {alertname: TandemBacklogHigh, eval_time: 20m, exp_alerts: []}
      - {alertname: TandemBacklogBlocked, eval_time: 40m, exp_alerts: []}
      - alertname: TandemBacklogHigh
        eval_time: 40m
        exp_alerts:
          - exp_labels: {instance: n0, severity: warning}
            exp_annotations:
              summary: "n0: 4 hours of work are unproven, over half the bound"
              description: Look at `tandem prover list`, and add workers.
              runbook: docs/operate/capacity.md#watch-it
    promql_expr_test:
      - expr: count(ALERTS{alertname="TandemBacklogBlocked", alertstate="firing"})
        eval_time: 50m
        exp_samples: [{labels: "{}", value: 1}]
