# Prometheus alerting rules for a fleet of provers.  Load with `rule_files`; scrape `tandem prover fleet serve`.
groups:
  - name: tandem-fleet
    rules:
      - alert: TandemFleetNotScraped
        expr: absent(tandem_fleet_up)
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "No metrics of the fleet arrive"
          description: See whether `tandem prover fleet serve` runs, and whether its job store hangs.
          runbook: docs/operate/proving.md#watch-the-fleet
      - alert: TandemFleetStoreDown
        expr: tandem_fleet_up == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: the job store cannot be read"
          description: Nothing is proven meanwhile. `tandem prover fleet status` names the cause.
          runbook: docs/operate/proving.md#watch-the-fleet
      - alert: TandemFleetNoWorkers
        expr: sum without (state) (tandem_fleet_workers{state!="gone"}) == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: no worker is alive"
          description: Start `tandem prover work`; the exit code of the last one says why it ended.
          runbook: docs/operate/proving.md#keep-the-fleet-busy
      - alert: TandemFleetBacklog
        expr: tandem_fleet_oldest_job_seconds > 3600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: a job has been open for {{ $value | humanizeDuration }}"
          description: Look at `tandem prover list`. While jobs wait for a worker, more machines help.
          runbook: docs/operate/proving.md#keep-the-fleet-busy
      - alert: TandemFleetJobFailed
        expr: tandem_fleet_jobs{state="failed"} > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} jobs have failed for good"
          description: Run `tandem prover list` for the cause, then `tandem prover retry`.
          runbook: docs/operate/proving.md#when-a-job-fails
      - alert: TandemFleetBadProof
        expr: tandem_fleet_last_hour_failures{fault="proof"} > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: a worker made a proof that does not verify"
          description: It was thrown away. `tandem prover fleet status` shows who fails; check that machine.
          runbook: docs/operate/proving.md#leases-and-failures
      - alert: TandemFleetAttemptsFail
        expr: tandem_fleet_last_hour_failures{fault!="proof"} > 5
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} attempts failed in an hour ({{ $labels.fault }})"
          description: Workers die, lack memory, or run another release. Look at `tandem prover list`.
          runbook: docs/operate/proving.md#leases-and-failures
      - alert: TandemFleetGpuUnusable
        expr: tandem_fleet_gpu_workers{state="unusable"} > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} workers cannot use their GPU"
          description: Find them with `tandem prover fleet status`, and run `tandem doctor` there.
          runbook: docs/operate/gpu.md#the-self-check
      - alert: TandemFleetGpuFails
        expr: increase(tandem_fleet_gpu_failures_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: a GPU had a fault or made a wrong proof"
          description: Find the worker with `tandem prover fleet status`; its log has the cause.
          runbook: docs/operate/gpu.md#the-self-check
      - alert: TandemFleetGpuFallsBack
        expr: increase(tandem_fleet_gpu_fallbacks_total[1h]) > 0
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.instance }}: a GPU left proofs to the CPU"
          description: The GPU fails or has too little memory; the worker's log says which.
          runbook: docs/operate/gpu.md#the-self-check
