# Example rules for a Prometheus that scrapes `kr pulse --listen`.
groups:
  - name: kafka
    rules:
      # One alert for each cause, with the labels cause, severity and target. Late groups have their own alert below.
      - alert: KafkaProblem
        expr: kr_pulse_cause{severity=~"error|warning", cause!="late-group", explains=""}
        for: 1m
        annotations:
          summary: "{{ $labels.cause }} in {{ $labels.target }}; run kr explain"

      # An unknown value has no sample, so no other alert can start for it.
      - alert: KafkaNotFullyWatched
        expr: kr_pulse_complete == 0 or absent(kr_pulse_complete)
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "parts of the cluster cannot be read; kr pulse names them"

  # These rules remember what the exporter forgets when it restarts. Keep them in one group and in this order.
  # If a restart changes other labels than instance and pod, add them to each `without`.
  - name: kafka-groups
    interval: 30s
    rules:
      # Members of each group, for the topics that count.
      - record: kr:group_members
        expr: >
          max without (instance, pod) (kr_group_lag_members unless kr_group_lag_ignored
            unless (kr_group_lag_abandoned unless kr_group_lag_allowed_seconds))

      # Clusters whose list of groups is unknown. A cluster that has not been scraped for a day is forgotten.
      - record: kr:groups_unlisted
        expr: >
          group by (cluster_id) (last_over_time(kr_pulse_up[1d]))
          unless on (cluster_id) kr_group_lag_list_complete == 1

      # 1 from the time that a group has had members for twelve minutes. 0 when it is deleted or gives up the topic.
      - record: kr:group_service
        expr: >
          sgn(kr:group_members{group!~"console-consumer-.*"} > 0
            and kr:group_members offset 12m > 0
            and min_over_time(kr:group_members[12m]) > 0)
          or 0 * (last_over_time(kr:group_service[1h]) == 1
            unless last_over_time(kr:group_members[3m])
            unless on (cluster_id, group) last_over_time(kr_group_lag_unmeasured[3m])
            unless on (cluster_id) last_over_time(kr:groups_unlisted[3m]))
          or last_over_time(kr:group_service[1h]) == 1

      # Groups with neither members nor a declared limit, in which a record has waited for two minutes.
      - record: kr:group_stopped
        expr: >
          kr:group_members == 0
          and on (cluster_id, group, topic) kr_group_lag_seconds > 120
          unless on (cluster_id, group) last_over_time(kr_group_lag_allowed_seconds[10m])

      # An alert lasts three minutes longer than its reason. A new exporter needs that time to judge all groups.
      - record: kr:group_firing
        expr: >
          last_over_time(kr:group_late[3m])
          and on (cluster_id, group) ALERTS{cause="late-group", alertstate="firing"}

      # A group is late if the exporter says so, or if it is a service that has stopped.
      # It stays late while it is stopped or cannot be read.
      - record: kr:group_late
        expr: >
          group without (instance, pod, cause, severity, target, topic) (
            label_replace(kr_pulse_cause{cause="late-group"}, "group", "$1", "target", "(?s)group (.*)")
            or (kr:group_stopped and kr:group_service == 1)
            or (kr:group_firing and on (cluster_id, group) (kr:group_stopped or kr_group_lag_unmeasured))
            or (kr:group_firing and on (cluster_id, group)
              (kr:group_members unless on (cluster_id, group, topic) kr_group_lag_end_offsets))
            or (kr:group_firing and on (cluster_id) kr:groups_unlisted unless on (cluster_id, group) kr_group_lag_members)
          )

      # One alert for each late group, whatever explains it.
      - alert: KafkaGroupBehind
        expr: kr:group_late or kr:group_firing
        for: 1m
        labels:
          severity: warning
          cause: late-group
          target: "group {{ $labels.group }}"
        annotations:
          summary: "group {{ $labels.group }} is late; run kr explain --group {{ $labels.group }}"
          description: >-
            {{ $group := printf "{cluster_id=%q, group=%q}" $labels.cluster_id $labels.group -}}
            {{ $cause := printf "{cluster_id=%q, target=%q, explains='late-group'}" $labels.cluster_id (print "group " $labels.group) -}}
            {{ range printf "group by (cause) (kr_pulse_cause%s)" $cause | query }}Reason: {{ .Labels.cause }}. {{ end -}}
            {{ range printf "topk(5, max by (topic) (kr_group_lag_seconds%s > 0 and on (cluster_id, group, topic) kr:group_members))" $group | query -}}
            A record in {{ .Labels.topic }} has waited for {{ humanizeDuration .Value }}. {{ end -}}
            {{ range printf "max(kr_group_lag_members%s)" $group | query }}Members: {{ .Value }}. {{ end -}}
            {{ range printf "max(kr_group_lag_allowed_seconds%s)" $group | query }}Limit: {{ humanizeDuration .Value }}. {{ end -}}
            A single command may not see this delay.
