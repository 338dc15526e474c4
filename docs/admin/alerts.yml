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

      # For running groups of which the context expects nothing else.
      - alert: KafkaGroupBehind
        expr: >
          kr_group_lag_seconds > 900 and kr_group_lag_members > 0
          unless kr_group_lag_abandoned unless kr_group_lag_ignored unless kr_group_lag_allowed_seconds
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
