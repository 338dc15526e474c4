# Example rules for a Prometheus that scrapes `kr pulse --listen`.
groups:
  - name: kafka
    rules:
      # One alert for each cause, with the labels cause, severity and target.
      - alert: KafkaProblem
        expr: kr_pulse_cause{severity=~"error|warning"}
        for: 1m
        annotations:
          summary: "{{ $labels.cause }} in {{ $labels.target }}; run kr explain"

      - alert: KafkaGroupBehind
        expr: kr_group_lag_seconds > 900 unless kr_group_lag_abandoned
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.group }} is {{ $value | humanizeDuration }} behind in {{ $labels.topic }}"

      # An unknown value has no sample, so the rules above cannot fire for it.
      - alert: KafkaNotFullyWatched
        expr: kr_pulse_complete == 0 or absent(kr_pulse_complete)
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "parts of the cluster cannot be read; kr pulse names them"
