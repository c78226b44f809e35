# Prometheus alerting rules for Tandem.  Load with `rule_files`; scrape each node's ops port
# (`metrics_path: /metrics`).  Durations fit 1 s blocks: multiply for slower chains.
# Each `runbook` names the section of the manual that says what to do.  A rule leaves out what only
# follows from another's fault, so a node without peers has TandemNoPeers alone.
# tests/services/test_alerts.py makes each rule fire, on series that a running node exports.
groups:
  - name: tandem-chain
    rules:
      - alert: TandemBlocksStopped
        expr: >-
          tandem_head_age_seconds > 15 unless on (instance) (tandem_chain_info and on (chain_id)
          ((tandem_head_age_seconds <= 15) * on (job, instance) group_left (chain_id) tandem_chain_info))
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: no node of its chain has a block younger than 15 s"
          description: The chain has stopped. /status of any node says why in `cause`.
          runbook: docs/operate/troubleshooting.md#no-blocks
      - alert: TandemNodeBehind
        expr: tandem_head_age_seconds > 15 unless on (instance) sum by (instance) (tandem_peers) == 0
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has had no block for {{ $value | humanizeDuration }}"
          description: Others may go on. Look at its /readyz, then at its peers and its disk.
          runbook: docs/operate/watch.md#a-node-is-slow-or-behind
      - alert: TandemNodeSyncing
        expr: tandem_syncing == 1 unless on (instance) sum by (instance) (tandem_peers) == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is not at a head that its peers confirm"
          description: Compare its tandem_head_height with tandem_highest_known_height, and look at its /readyz.
          runbook: docs/operate/watch.md#a-node-is-slow-or-behind
      - alert: TandemNodeDown
        # A target counts as a node if it has been one within a day, if its job is named so, or while this rule holds.
        # A node is also down if something else answers in its place.
        expr: >-
          up == 0 and on (job, instance) (last_over_time(tandem_build_info[1d]) or up{job=~"(?i).*tandem.*"}
          or ALERTS{alertname="TandemNodeDown"})
          or (up and on (job, instance) last_over_time(tandem_build_info[1d]) unless on (job, instance) tandem_build_info)
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          description: See whether the process runs; its exit code says why it ended.
          runbook: docs/operate/watch.md#a-node-does-not-answer
      - alert: TandemNodeFlaps
        # Each answer in between restarts the wait of every other rule.
        expr: changes(up[10m]) > 5 and on (job, instance) last_over_time(tandem_build_info[1h])
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has stopped answering three times in ten minutes"
          description: It may be restarting in a loop. Read its log.
          runbook: docs/operate/watch.md#a-node-does-not-answer
      - alert: TandemNodeUnlisted
        expr: last_over_time(tandem_build_info[1h]) unless on (job, instance) up
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has left Prometheus's targets within the last hour"
          description: No rule watches it any more. Unless that was meant, look at the service discovery.
          runbook: docs/operate/watch.md#a-node-does-not-answer
      - alert: TandemNotScraped
        expr: absent(tandem_build_info)
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: No node is scraped, so the other rules check nothing
          description: Add each node's ops port to Prometheus's targets.
          runbook: docs/operate/watch.md#a-node-does-not-answer
      - alert: TandemQuorumLost
        # A node that was cut off regains its peers one by one, and gets blocks from the first.
        expr: >-
          tandem_quorum_margin < 0
          unless on (instance) (sum by (instance) (tandem_peers) == 0 or tandem_head_age_seconds <= 5)
        for: 10s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} sees {{ $value }} stake to a quorum"
          description: Blocks stop until validators come back. /status lists who is offline.
          runbook: docs/operate/troubleshooting.md#no-blocks
      - alert: TandemQuorumThin
        expr: >-
          tandem_quorum_margin >= 0 and tandem_quorum_margin <= tandem_quorum_margin_max / 2
          and tandem_quorum_margin_max > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} misses half or more of the stake that the chain can do without"
          description: The chain goes on; another loss may stop it.
          runbook: docs/operate/troubleshooting.md#no-blocks
      - alert: TandemExecutionBehind
        expr: tandem_final_height - tandem_head_height > 3
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} executes {{ $value }} blocks behind what is ordered"
          description: Ordering waits at 3. The machine is too slow, or its disk is.
          runbook: docs/operate/watch.md#a-node-is-slow-or-behind
      - alert: TandemHeightsDiffer
        # Nodes are scraped seconds apart, which is hundreds of blocks on a fast chain.  So a node is compared
        # with the others' heights of a minute ago, which needs a scrape at least once a minute.
        expr: >-
          max by (chain_id) (tandem_head_height offset 1m * on (job, instance) group_left (chain_id) tandem_chain_info)
          - on (chain_id) group_right ()
          (tandem_head_height * on (job, instance) group_left (chain_id) tandem_chain_info) > 30
          unless on (instance) sum by (instance) (tandem_peers) == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is {{ $value }} blocks behind where its chain was a minute ago"
          description: It catches up, or cannot. Look at its /readyz.
          runbook: docs/operate/watch.md#a-node-is-slow-or-behind
      - alert: TandemRoundsTimeOut
        # A leader that is gone is skipped, which costs almost no time.  A node without its signer loses its own rounds.
        expr: >-
          rate(tandem_round_changes_total{reason="timeout"}[5m])
          - ignoring (reason) rate(tandem_rounds_skipped_total[5m]) > 0.1
          unless on (instance) min_over_time(tandem_remote_signer_attached[5m]) == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: rounds end by timeout"
          description: Leaders are slow, or links are worse than delta_ms allows.
          runbook: docs/operate/watch.md#a-node-is-slow-or-behind
      - alert: TandemNotSigning
        # Other rules cover a missing signer, and a node that gets no blocks.
        expr: >-
          tandem_duty{state="not_signing"} == 1
          unless on (instance) (tandem_remote_signer_attached == 0 or tandem_head_age_seconds > 15)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has a validator's key and does not vote"
          description: "`tandem status` says why."
          runbook: docs/operate/watch.md#am-i-signing
      - alert: TandemNotInSet
        expr: tandem_duty{state="not_in_set"} == 1
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: its key is not in the validator set"
          description: It has left, was evicted or slashed, or still waits to join. See `tandem validator info`.
          runbook: docs/operate/watch.md#am-i-signing
      - alert: TandemLeaderSlotsMissed
        # Not on a standby, nor for the turns of a time without a signer or a quorum.
        expr: >-
          increase(tandem_missed_leader_slots_total[10m]) > 2
          unless on (instance) (min_over_time(tandem_remote_signer_attached[10m]) == 0
          or min_over_time(tandem_quorum_margin[10m]) < 0)
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} missed {{ $value }} of its turns to propose"
          runbook: docs/operate/watch.md#why-a-turn-was-missed
      - alert: TandemEquivocation
        expr: increase(tandem_equivocations_seen_total[1h]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has seen a validator sign twice"
          description: Evidence is kept. Find out whose key runs on two machines.
          runbook: docs/operate/join.md#slashing
      - alert: TandemSignatureRefused
        expr: increase(tandem_sign_refused_total[10m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: the sign guard refused a signature ({{ $labels.reason }})"
          description: Do not restart it with another guard database. See the operator's manual.
          runbook: docs/operate/troubleshooting.md#safety-halt-exit-80
      - alert: TandemCommitsSlow
        expr: histogram_quantile(0.99, sum by (instance, le) (rate(tandem_commit_latency_seconds_bucket[5m]))) > 2.5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: one block in a hundred takes over 2.5 s to become final"
          runbook: docs/operate/watch.md#a-node-is-slow-or-behind
  - name: tandem-machine
    rules:
      - alert: TandemSignerAway
        expr: >-
          tandem_remote_signer_attached == 0
          unless on (instance) (tandem_duty{state="standby"} == 1 or sum by (instance) (tandem_peers) == 0)
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is without its remote signer and signs nothing"
          description: Its /healthz says why.
          runbook: docs/operate/keys.md#while-the-signer-is-away
      - alert: TandemDiskLow
        expr: tandem_disk_free_bytes < 4294967296
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanize1024 }}B of disk left"
          description: At storage.min_free_bytes the node is no longer ready.
          runbook: docs/operate/troubleshooting.md#disk-full
      - alert: TandemDiskFillsUp
        expr: predict_linear(tandem_disk_free_bytes[6h], 86400) < 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: the disk is full within a day at this pace"
          runbook: docs/operate/troubleshooting.md#disk-full
      - alert: TandemFsyncSlow
        expr: histogram_quantile(0.99, sum by (instance, le) (rate(tandem_db_fsync_seconds_bucket[5m]))) > 0.25
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: commits to disk take over 250 ms"
          runbook: docs/operate/watch.md#a-node-is-slow-or-behind
      - alert: TandemClockOff
        expr: abs(tandem_clock_skew_seconds) > 0.5
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: its clock is {{ $value }} s from the others'"
          description: See whether time synchronization runs.
          runbook: docs/operate/watch.md#a-node-is-slow-or-behind
      - alert: TandemNoPeers
        # A sole sequencer that makes blocks needs none.
        expr: >-
          sum by (instance) (tandem_peers) == 0
          unless on (instance) (tandem_quorum_single_key == 1 and tandem_head_age_seconds <= 15)
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has no peers"
          runbook: docs/operate/watch.md#peers-and-relays
      - alert: TandemRelayDown
        expr: tandem_p2p_relay_silence_seconds > 20
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has not heard from its relay {{ $labels.relay }}"
          description: No peer and no health check comes from there. Look at that machine and its proxy.
          runbook: docs/operate/watch.md#peers-and-relays
      - alert: TandemFramesRejected
        expr: rate(tandem_p2p_frames_rejected_total[5m]) > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} turns away frames ({{ $labels.reason }})"
          description: A peer runs another version, or attacks.
          runbook: docs/operate/watch.md#peers-and-relays
      - alert: TandemFaultsActive
        expr: sum by (instance, kind) (tandem_fault_active) > 0
        for: 1h
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.instance }}: fault {{ $labels.kind }} has been injected for an hour"
          runbook: docs/operate/watch.md#peers-and-relays
  - name: tandem-l1
    rules:
      - alert: TandemL1OriginOld
        expr: tandem_l1_origin_age_seconds > 1800
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: the L1 origin has not advanced for {{ $value | humanizeDuration }}"
          description: Deposits wait. Either L1 does not finalize, or a third of the stake cannot read it.
          runbook: docs/operate/l1-endpoints.md#when-reading-fails
      - alert: TandemL1OriginExpiring
        expr: tandem_l1_origin_age_seconds > 7200
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: the L1 origin has not advanced for {{ $value | humanizeDuration }}"
          description: From four hours on, all blocks are empty. Check /healthz on every validator.
          runbook: docs/operate/l1-endpoints.md#when-reading-fails
      - alert: TandemL1Unreadable
        expr: tandem_l1_read_blocked == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot read L1"
          description: /healthz says why, and `tandem doctor` tests each endpoint.
          runbook: docs/operate/l1-endpoints.md#when-reading-fails
      - alert: TandemL1EndpointDown
        expr: tandem_l1_endpoint_up == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: {{ $labels.endpoint }} does not answer"
          description: The other endpoints may still form a quorum. Run `tandem doctor`.
          runbook: docs/operate/l1-endpoints.md#when-reading-fails
      - alert: TandemSettlementBlocked
        expr: tandem_l1_settle_blocked == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: settlement is held up"
          description: /healthz says why.
          runbook: docs/operate/troubleshooting.md#nothing-reaches-l1
      - alert: TandemL1BalanceLow
        expr: tandem_l1_balance_ether < 0.5
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: the L1 account has {{ $value | humanize }} ETH left"
          description: A proof costs about 0.3 ETH at 30 gwei. `tandem l1 status` names the account.
          runbook: docs/reference/l1-sending.md#an-account-with-too-little-ether
      - alert: TandemL1BalanceRunsOut
        expr: predict_linear(tandem_l1_balance_ether[6h], 172800) < 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: the L1 account is empty within two days at this rate"
          runbook: docs/reference/l1-sending.md#an-account-with-too-little-ether
      - alert: TandemL1Silent
        expr: tandem_l1_head_age_seconds > 300
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has seen no block of L1 for {{ $value | humanizeDuration }}"
          description: Nothing is lost; what waits is sent when L1 answers. `tandem doctor` names the endpoints.
          runbook: docs/operate/l1-endpoints.md#when-reading-fails
      - alert: TandemBatchesWait
        # Commits go at once, and an idle chain ends only one batch in an hour.
        expr: tandem_l1_batch_lag > 0 unless tandem_l1_budget_until_seconds > time()
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} batches have ended and are not on L1"
          description: Run `tandem l1 status`; it says what they wait for.
          runbook: docs/operate/troubleshooting.md#nothing-reaches-l1
      - alert: TandemProofsLag
        expr: tandem_proof_delay_seconds > 3600
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: a proof has been due for {{ $value | humanizeDuration }}"
          description: Run `tandem l1 status`, look at `tandem prover list`, and add workers.
          runbook: docs/operate/troubleshooting.md#nothing-reaches-l1
      - alert: TandemProofsStopped
        # Also without `tandem settle`. Even empty blocks are proven within eleven hours.
        expr: tandem_safe_height < tandem_head_height offset 14h
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: blocks from 14 hours ago have no proof on L1"
          description: After a day, mempools close. Run `tandem l1 status` beside a validator that proves.
          runbook: docs/operate/troubleshooting.md#nothing-reaches-l1
      - alert: TandemBacklogHigh
        expr: >-
          tandem_backlog_units / (tandem_proving_capacity > 0) / 3600
          and tandem_backlog_units > tandem_backlog_bound_units / 2
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value | humanize }} hours of work are unproven, over half the bound"
          description: Look at `tandem prover list`, and add workers.
          runbook: docs/operate/capacity.md#watch-it
      - alert: TandemBacklogBlocked
        expr: tandem_backlog_blocked == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: transactions wait for proofs"
          description: Run `tandem status`; it says why.
          runbook: docs/operate/capacity.md#watch-it
      - alert: TandemMempoolPaused
        expr: tandem_mempool_paused == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} takes no transactions: L1 is too far behind"
          runbook: docs/operate/troubleshooting.md#nothing-reaches-l1
      - alert: TandemL1EndpointLies
        expr: increase(tandem_l1_endpoint_troubles_total{reason="outvoted"}[10m]) > 5
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: {{ $labels.endpoint }} says something else than the others"
          description: It lags, is on another fork, or lies. Replace it in [l1] endpoints.
          runbook: docs/operate/l1-endpoints.md#when-reading-fails
      - alert: TandemFrozen
        expr: tandem_fault_frozen == 1 or tandem_council_frozen == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: the chain is frozen on L1"
          description: "`tandem status` says by whom and until when."
          runbook: docs/operate/proving.md#during-a-freeze
      - alert: TandemFaultStands
        expr: tandem_fault_stands == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: L1 has accepted contradicting proofs on a chain of this deployment"
          description: The flaw can reach every chain that is not frozen. Tell the council at once.
          runbook: docs/use/governance.md#in-an-emergency
      - alert: TandemBatchUnprovable
        expr: tandem_batch_unprovable == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: the guest cannot prove a batch"
          description: /healthz names the blocks. If other provers fail too, all exits stop, so tell the council.
          runbook: docs/operate/proving.md#when-the-guest-fails
      - alert: TandemEscape
        expr: tandem_escape_open == 1 or tandem_era_closed == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: users are leaving without the validators"
          description: Run `tandem escape --status`.
          runbook: docs/use/escape.md#restart-a-chain
      - alert: TandemUpgradePending
        expr: tandem_pending_upgrades > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: the timelock has scheduled {{ $value }} operations"
          description: Read them with `tandem gov list` while there is time to leave.
          runbook: docs/use/governance.md#the-exit-window
      - alert: TandemEnvelopes
        expr: tandem_envelope_key_faulty == 1 or tandem_payer_blocked == 1 or tandem_encryption{state="lapsed"} == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: encrypted transactions are impaired"
          description: "`tandem status` has the reason."
          runbook: docs/use/encrypted.md#run-a-validator
