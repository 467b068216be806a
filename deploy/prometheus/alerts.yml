# Alerts for runs that nobody watches. Some need rules.yml. Thresholds are a start: change them to what
# your locks promise. Counters begin at 0 with every run, so `> 0` means: in this run.
groups:
  # Every second: a run may be over after five.
  - name: lockmark-safety
    interval: 1s
    rules:
      - alert: LockmarkViolation
        expr: sum without (kind) (lockmark_violations_total{kind!="possible"}) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.lock }} on {{ $labels.topology }} is no lock"
          description: "{{ $value }} violations in {{ $labels.scenario }}; run.json has the first."

      - alert: LockmarkStuck
        expr: lockmark_run_progress{state="stuck"} > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.lock }} on {{ $labels.topology }} is stuck"
          description: "A key could not be acquired although no client held it; see run.json."

      # Errors are expected in a run that injects faults.
      - alert: LockmarkErrors
        expr: lockmark_run_top_error > 0 unless ignoring (error, fault) lockmark_fault_active
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.lock }} on {{ $labels.topology }} had errors"
          description: "{{ $value }} x {{ $labels.error }}"

      - alert: LockmarkRenewalLost
        expr: lockmark_renewals_total{outcome="lost"} > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.lock }} on {{ $labels.topology }} lost leases while it held"
          description: "{{ $value }} holds went on without the lock."

      - alert: LockmarkReleaseNotOwner
        expr: lockmark_release_failures_total{reason="not_owner"} > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.lock }} on {{ $labels.topology }} was gone before its release"
          description: "{{ $value }} holders found that the lock was not theirs any more."

      - alert: LockmarkDoubts
        expr: run:lockmark_doubts:ratio_rate15s > 0.01
        for: 10s
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.lock }} on {{ $labels.topology }} leaves attempts in doubt"
          description: "Of more than 1 % of the attempts nobody knows whether they got the lock."

  - name: lockmark-availability
    interval: 5s
    rules:
      # Somebody waits and nobody holds: a long hold is no outage.
      - alert: LockmarkUnavailable
        expr: |
          run:lockmark_grants:rate15s == 0
            and lockmark_lock_waiters > 0
            and lockmark_holders == 0
        for: 5s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.lock }} on {{ $labels.topology }} is granted to nobody"
          description: "Clients wait, nobody holds, and there was no grant for 15 s."

      - alert: LockmarkServerSilent
        expr: lockmark_server_silent_seconds > 3
        labels: {severity: critical}
        annotations:
          summary: "no server of {{ $labels.topology }} answers"
          description: "Asked for {{ $value }} s in {{ $labels.scenario }}, without an answer."

      - alert: LockmarkSuccessLow
        expr: run:lockmark_success:ratio_rate15s < 0.9
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.lock }} on {{ $labels.topology }} refuses many attempts"
          description: "Fewer than 90 % of the attempts get the lock in time."

  - name: lockmark-belief
    interval: 5s
    rules:
      - alert: LockmarkRunInvalid
        expr: lockmark_run_validity{verdict="invalid"} > 0
        labels: {severity: warning}
        annotations:
          summary: "the figures of {{ $labels.scenario }} with {{ $labels.lock }} are INVALID"
          description: "Do not use them; run.json has the reasons."

      # The harness's own error.
      - alert: LockmarkSentLate
        expr: run:lockmark_send_lag_seconds:p99_rate15s{cause="timer"} > 0.01
        for: 10s
        labels: {severity: warning}
        annotations:
          summary: "the harness sends late in {{ $labels.scenario }}"
          description: "1 in 100 attempts is sent 10 ms late although a client was free."
